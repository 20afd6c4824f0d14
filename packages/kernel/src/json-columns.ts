import { isUtf8 } from "node:buffer";
import { MAX_DEPTH, scanString, scanValue, skipWhitespace } from "./loops/json-walk.ts";

const NONE: ReadonlySet<string> = new Set();

/**
 * The distinct keys of a JSON object in order. With `flatten`, nested keys become `a.b`, unless the nested object is
 * empty or its name is in `known`. With `nulls: "omit"`, null values are skipped. Returns `undefined` for invalid JSON,
 * a non-object, an empty object or a key with a lone surrogate. Too slow to call per record.
 */
export function jsonColumns(
  record: Buffer,
  nested: "flatten" | "json",
  known: ReadonlySet<string> = NONE,
  nulls: "list" | "omit" = "list",
): string[] | undefined {
  const stack = new Uint8Array(MAX_DEPTH);
  const end = record.length;
  const start = skipWhitespace(record, 0, end);
  const valueEnd = scanValue(record, start, end, stack);
  if (record[start] !== 123 || valueEnd < 0 || skipWhitespace(record, valueEnd, end) < end || !isUtf8(record))
    return undefined;
  const names = new Set<string>();
  const flatten = nested === "flatten";
  const prefixes: string[] = [];
  let prefix = "";
  let p = skipWhitespace(record, start + 1, end);
  if (record[p] === 125) return undefined;
  // The JSON is known to be valid from here on.
  for (;;) {
    const close = scanString(record, p + 1, end);
    const name: string = prefix + JSON.parse(record.toString("utf8", p, close + 1));
    if (/\p{Surrogate}/u.test(name)) return undefined;
    p = skipWhitespace(record, skipWhitespace(record, close + 1, end) + 1, end);
    const inner = skipWhitespace(record, p + 1, end);
    if (flatten && record[p] === 123 && record[inner] !== 125 && !known.has(name)) {
      prefixes.push(prefix);
      prefix = `${name}.`;
      p = inner;
      continue;
    }
    if (nulls === "list" || record[p] !== 110) names.add(name);
    p = skipWhitespace(record, scanValue(record, p, end, stack), end);
    while (record[p] === 125) {
      const outer = prefixes.pop();
      if (outer === undefined) return [...names];
      prefix = outer;
      p = skipWhitespace(record, p + 1, end);
    }
    p = skipWhitespace(record, p + 1, end);
  }
}
