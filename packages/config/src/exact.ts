/** Private use characters delimit integers that JSON.parse would round and JSON.stringify would reject. */
const MARKED = /^\uE000(-?\d+)\uE001$/;
const MARKED_IN_JSON = /"\uE000(-?\d+)\uE001"/g;
const STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
/** Numbers with fewer digits are exact. */
const MANY_DIGITS = /\d{16}/;

/** Parses an integer, as a bigint if it is outside the safe range. */
export function parseInteger(text: string): number | bigint {
  const number = Number(text);
  return Number.isSafeInteger(number) ? number : BigInt(text);
}

/**
 * Like JSON.parse, but returns unsafe integers as bigints.
 * @throws SyntaxError for invalid JSON.
 */
export function parseExactJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!MANY_DIGITS.test(text)) return value;
  const marked = text.replace(STRING_OR_NUMBER, (token) => {
    const isUnsafe = /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
    return isUnsafe ? `"\uE000${token}\uE001"` : token;
  });
  return JSON.parse(marked, (_, member: unknown) => {
    const digits = typeof member === "string" ? MARKED.exec(member)?.[1] : undefined;
    return digits === undefined ? member : BigInt(digits);
  });
}

/** Like JSON.stringify, but writes bigints as numbers and unsupported values as `null`. */
export function exactJson(value: unknown, indent?: number): string {
  let hasBigInt = false;
  const mark = (_: string, member: unknown): unknown => {
    if (typeof member !== "bigint") return member;
    hasBigInt = true;
    return `\uE000${member}\uE001`;
  };
  const text = JSON.stringify(value, mark, indent) ?? "null";
  return hasBigInt ? text.replace(MARKED_IN_JSON, "$1") : text;
}
