/** Keeps a spreadsheet from evaluating cells. The patterns match UTF-8 bytes that were decoded as Latin-1. */

import type { CsvSettings } from "../csv-dialect.ts";

/** `=`, `+`, `-`, `@` and their full-width forms. */
const SIGN = String.raw`(?:[=+\-@]|\xef\xbc[\x9d\x8b\x8d\xa0])`;
/** A sign, or a control character that a spreadsheet may skip. It also removes a leading `"` that is content in another dialect. */
const TRIGGER = String.raw`"?(?:${SIGN}|[\0\t\r\n])`;
const FORMULA = new RegExp(`^${TRIGGER}`);
/** A name that looks escaped is escaped again, so that a header can be read back. */
const FORMULA_NAME = new RegExp(`^'*${TRIGGER}`);
/**
 * A semicolon or line break before a formula. In many locales Excel splits at semicolons, whatever the file's separator is. It
 * then ignores quotes that do not follow a semicolon, so both start a cell. Numbers count too, because that cell runs on into
 * the next column.
 */
const INNER_FORMULA = new RegExp(String.raw`[;\r\n](?=["\0\t]*${SIGN})`, "g");
const INNER_FORMULA_NAME = new RegExp(String.raw`[;\r\n](?='*["\0\t]*${SIGN})`, "g");
const ESCAPED_INNER_NAME = new RegExp(String.raw`([;\r\n])'(?='*["\0\t]*${SIGN})`, "g");
const SEMICOLON = 0x3b;
/** A signed number in any locale. A plus with seven or more digits is a phone number, which would lose its plus. */
const NUMBER = /^(?!\+\d{7,}$)[+-](?:\d+(?:[.,]\d+)?|[.,]\d+|\d{1,3}(?:[.,]\d{3}){1,12}(?:[.,]\d+)?)(?:e[+-]?\d+|%)?$/i;

interface Dialect {
  readonly separator: number;
  readonly quote: number | null;
  readonly delimiter: Uint8Array;
  readonly nullMarker?: string;
}

/**
 * Returns encoded rows with `'` before each cell that starts like a formula and is neither a number nor null. Unless
 * the separator is a semicolon, a formula after a semicolon or line break within a cell gets one too.
 */
export function escapeFormulas(rows: Buffer, { separator, quote, delimiter, nullMarker = "" }: Dialect): Buffer {
  const mark = quote === null ? "" : String.fromCharCode(quote);
  const ends = new RegExp(`${patternOf([separator])}|${patternOf(delimiter)}|$`, "g");
  const nullCell = latin1(nullMarker);
  // If the apostrophe is the dialect's quote, it must be doubled in a quoted cell.
  const apostrophe = mark === "'" ? "''" : "'";

  const text = rows.toString("latin1");
  let [result, copied] = ["", 0];
  for (let start = 0; start < text.length; start = ends.lastIndex) {
    const isQuoted = text[start] === mark;
    ends.lastIndex = isQuoted ? afterQuoted(text, start, mark) : start;
    const end = ends.exec(text)!.index;
    const content = isQuoted ? text.slice(start + 1, end - 1) : text.slice(start, end);
    if (!isQuoted && content === nullCell) continue;

    let escaped = separator === SEMICOLON ? content : content.replace(INNER_FORMULA, `$&${apostrophe}`);
    if (FORMULA.test(content) && !NUMBER.test(content)) escaped = apostrophe + escaped;
    if (escaped.length === content.length) continue;

    const around = isQuoted || mark === "'" ? mark : "";
    result += text.slice(copied, start) + around + escaped + around;
    copied = end;
  }
  return result === "" ? rows : Buffer.from(result + text.slice(copied), "latin1");
}

/** Returns the index after the quoted cell at `start`. A pattern would overflow the stack on a cell with many quotes. */
function afterQuoted(text: string, start: number, mark: string): number {
  let at = start;
  while (text[at] === mark) at = text.indexOf(mark, at + 1) + 1 || text.length;
  return at;
}

/** Returns the header cell of a column. */
export function escapeName(name: string, separator: CsvSettings["separator"]): string {
  const escaped = separator === SEMICOLON ? name : replaceBytes(name, INNER_FORMULA_NAME, "$&'");
  return startsLikeFormula(name) ? `'${escaped}` : escaped;
}

/** Returns the column of a header cell. It reverses `escapeName`. */
export function unescapeName(cell: string, separator: CsvSettings["separator"]): string {
  const name = cell.startsWith("'") && startsLikeFormula(cell.slice(1)) ? cell.slice(1) : cell;
  return separator === SEMICOLON ? name : replaceBytes(name, ESCAPED_INNER_NAME, "$1");
}

function startsLikeFormula(name: string): boolean {
  return FORMULA_NAME.test(latin1(name)) && !NUMBER.test(name);
}

function replaceBytes(text: string, pattern: RegExp, replacement: string): string {
  return Buffer.from(latin1(text).replace(pattern, replacement), "latin1").toString();
}

function latin1(text: string): string {
  return Buffer.from(text).toString("latin1");
}

function patternOf(bytes: Iterable<number>): string {
  return Array.from(bytes, (byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
}
