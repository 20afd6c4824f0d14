import { BYTE_ESCAPES, decodeByteEscapes } from "../escapes.ts";
import { fromText, InvalidLine, type LineFormat, Members, OTHER_LAYOUT } from "../line-format.ts";

/** Every word needs its `=`. Other parsers read a bare word as `true`, and therefore accept any prose. */
const PAIR = /\s*([^\s="]+)=(?:"([^"\\]*(?:\\.[^"\\]*)*)"|(?!")([^ \t\r\n]*))(?:[ \t\r\n]+|$)/sy;
const DECIMAL = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/;
/** A double holds any number of up to 15 digits. */
const MAX_EXACT_LENGTH = 15;
const LITERALS: ReadonlyMap<string, string> = new Map([
  ["true", "true"],
  ["false", "false"],
  ["null", "null"],
  ["-", "null"],
]);

/** The escapes of Go's string literals and of JSON. */
const ESCAPE = new RegExp(String.raw`\\(?:U[\dA-Fa-f]{8}|u[\dA-Fa-f]{4}|[abfnrtv"\\/])|(?i:${BYTE_ESCAPES})`, "g");
const CONTROLS: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };
const MAX_CODE_POINT = 0x10ffff;

export function logfmtFormat(): LineFormat {
  return { write: fromText(parse) };
}

function parse(line: string): string {
  const members = new Members();

  for (let at = 0; at < line.length; at = PAIR.lastIndex) {
    PAIR.lastIndex = at;
    const match = PAIR.exec(line);
    if (!match)
      throw new InvalidLine(`is not logfmt: no key=value or key="value" starts at character ${at + 1}`, OTHER_LAYOUT);

    const [, key = "", quoted, bare = ""] = match;
    members.add(key, quoted === undefined ? bareValue(bare) : JSON.stringify(decodeEscapes(quoted)));
  }
  return members.toJson();
}

function bareValue(text: string): string {
  return isExactNumber(text) ? text : (LITERALS.get(text) ?? JSON.stringify(text));
}

/** Whether every JSON reader gets the same digits back. That excludes `007`, the hash `12e45` and an id of 20 digits. */
function isExactNumber(text: string): boolean {
  if (!DECIMAL.test(text)) return false;
  if (text.length <= MAX_EXACT_LENGTH) return true;

  const value = Number(text);
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER && String(value) === text;
}

function decodeEscapes(quoted: string): string {
  if (!quoted.includes("\\")) return quoted;

  const text = quoted.replace(ESCAPE, decodeEscape);
  // Half of a surrogate pair is not valid in UTF-8, so such a value stays as it was written.
  return text.isWellFormed() ? text : quoted;
}

function decodeEscape(escaped: string): string {
  const letter = escaped.charAt(1);
  if (escaped.length === 2) return CONTROLS[letter] ?? letter;
  if (letter !== "u" && letter !== "U") return decodeByteEscapes(escaped);

  const codePoint = Number.parseInt(escaped.slice(2), 16);
  return codePoint <= MAX_CODE_POINT ? String.fromCodePoint(codePoint) : escaped;
}
