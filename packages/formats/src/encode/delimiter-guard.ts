import { describeDelimiter, splitsEarly } from "../delimiter.ts";
import { formatErrors } from "../errors.ts";
import { skipString } from "../json/scan.ts";

/**
 * Escapes a custom delimiter inside JSON strings as `\uXXXX`. Returns the same buffer if there is nothing to escape.
 * @throws A `permanent` error if the delimiter occurs outside a string.
 */
export function guardDelimiter(record: Buffer, delimiter: Buffer): Buffer {
  if (!splitsEarly(record, delimiter)) return record;
  const pieces: Buffer[] = [];
  let copied = 0;
  for (let at = 0; at < record.length; ) {
    if (record[at] !== 34) {
      if (startsWith(record, at, delimiter))
        throw formatErrors.DELIMITER_IN_SYNTAX({ delimiter: describeDelimiter(delimiter) });
      at++;
      continue;
    }
    const end = skipString(record, at, record.length);
    const next = record.indexOf(delimiter, at);
    if (next >= 0 && next < end) {
      pieces.push(record.subarray(copied, at), escapeIn(record.subarray(at, end), delimiter));
      copied = end;
    }
    at = end;
  }
  pieces.push(record.subarray(copied));
  const guarded = Buffer.concat(pieces);
  if (splitsEarly(guarded, delimiter))
    throw formatErrors.DELIMITER_IN_SYNTAX({ delimiter: describeDelimiter(delimiter) });
  return guarded;
}

/** Escapes every character of a JSON string that contains the delimiter's first byte. */
function escapeIn(json: Buffer, delimiter: Buffer): Buffer {
  const text = JSON.parse(json.toString()) as string;
  let out = "";
  for (const char of text)
    out += Buffer.from(char).includes(delimiter[0]!) ? unicodeEscape(char) : escaped(char, delimiter);
  return Buffer.from(`"${out}"`);
}

function escaped(char: string, delimiter: Buffer): string {
  const json = JSON.stringify(char).slice(1, -1);
  // The delimiter may be part of an escape sequence, such as the `n` of `\n`.
  return json.length > 1 && Buffer.from(json).includes(delimiter[0]!) ? unicodeEscape(char) : json;
}

function unicodeEscape(char: string): string {
  let out = "";
  for (let i = 0; i < char.length; i++) out += `\\u${char.charCodeAt(i).toString(16).padStart(4, "0")}`;
  return out;
}

function startsWith(bytes: Buffer, at: number, what: Buffer): boolean {
  for (let i = 0; i < what.length; i++) if (bytes[at + i] !== what[i]) return false;
  return true;
}
