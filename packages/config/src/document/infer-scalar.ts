import { parseInteger } from "../exact.ts";

const KEYWORDS: ReadonlyMap<string, boolean | null> = new Map([
  ...["", "~", "null", "Null", "NULL"].map((word) => [word, null] as const),
  ...["true", "True", "TRUE"].map((word) => [word, true] as const),
  ...["false", "False", "FALSE"].map((word) => [word, false] as const),
]);
/** Fast check that rules out most non-numeric strings. */
const NUMBER_START = /^[-+.\d]/;
const INTEGER = /^[-+]?\d+$/;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

/** Infers the YAML 1.2 type of an unquoted scalar that has no schema. */
export function inferScalar(text: string): string | number | bigint | boolean | null {
  const word = KEYWORDS.get(text);
  if (word !== undefined) return word;
  if (!NUMBER_START.test(text)) return text;
  if (INTEGER.test(text)) return parseInteger(text);
  if (FLOAT.test(text)) return Number(text);
  return text;
}
