/** The part of a timestamp whose digits vary between the values of one column. The offset follows it. */
const VARIABLE_PART = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?)?/;
const ZERO = 0x30;
const NINE = 0x39;
/** Stands for any digit in a layout. */
const DIGIT = 0;

/** Tests the JSON of a value, which is `bytes[start .. end)`. */
export type LayoutTest = (bytes: Uint8Array, start: number, end: number) => boolean;

/**
 * Returns a test for the strings that differ from a timestamp only in the digits of its date and time. Two such strings are the
 * same instant only if they have the same bytes. Returns `undefined` if the text does not start with an ISO 8601 date.
 */
export function compileLayoutTest(time: string): LayoutTest | undefined {
  const length = VARIABLE_PART.exec(time)?.[0].length;
  if (length === undefined) return undefined;

  const layout = Buffer.from(JSON.stringify(time)).map((byte, at) => (at <= length && isDigit(byte) ? DIGIT : byte));
  return (bytes, start, end) => {
    if (end - start !== layout.length) return false;
    for (let at = 0; at < layout.length; at++) {
      const byte = bytes[start + at]!;
      if (layout[at] === DIGIT ? !isDigit(byte) : byte !== layout[at]) return false;
    }
    return true;
  };
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= NINE;
}
