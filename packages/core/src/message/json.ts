// JSON that keeps 64-bit integers. Such integers pass through the reviver and the replacer as strings with a random tag.

import { randomUUID } from "node:crypto";

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** Written out, because V8 then skips ahead in the text, which it does not for `\d{16}`. */
const SIXTEEN_DIGITS = new RegExp("\\d".repeat(16));
/** Ends the search of `isPlainData` in a cycle. */
const MAX_PLAIN_DEPTH = 64;

/** Like `JSON.parse`, but an integer that a `number` would round becomes a `bigint`. */
export function parseExactly(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!SIXTEEN_DIGITS.test(text)) return value;

  const tag = randomUUID();
  const tagged = text.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d{16,}$/.test(token) && String(Number(token)) !== token ? `"${tag}${token}"` : token,
  );
  if (tagged === text) return value;
  return JSON.parse(tagged, (_, item: unknown) =>
    typeof item === "string" && item.startsWith(tag) ? BigInt(item.slice(tag.length)) : item,
  );
}

/**
 * Like `JSON.stringify`, but writes a `bigint` as a number.
 * @param opaqueType Names the type of an object whose content would be lost.
 * @throws A `RangeError` for NaN and the infinities, which `JSON.stringify` turns into null, and a `TypeError` for an opaque object.
 */
export function stringifyExactly(value: unknown, opaqueType: (item: object) => string | undefined): string | undefined {
  // Omit the replacer if it would change nothing, because any replacer makes `JSON.stringify` several times as slow.
  if (isPlainData(value, 0)) return JSON.stringify(value);

  let tag: string | undefined;
  const text: string | undefined = JSON.stringify(value, (key, item: unknown) => {
    if (typeof item === "number" && !Number.isFinite(item)) throw new RangeError(`${key || "the value"} is ${item}`);
    const type = typeof item === "object" && item !== null ? opaqueType(item) : undefined;
    if (type) throw new TypeError(`${key ? `the member "${key}"` : "the value"} has the type ${type}`);
    return typeof item === "bigint" ? `${(tag ??= randomUUID())}${item}` : item;
  });
  return tag === undefined ? text : text.replace(new RegExp(`"${tag}(-?\\d+)"`, "g"), "$1");
}

/** Whether a value consists only of plain objects, arrays, dates and the primitives that `JSON.stringify` writes exactly. */
function isPlainData(value: unknown, depth: number): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean" || value === undefined;
  if (value === null) return true;
  if (depth > MAX_PLAIN_DEPTH) return false;
  if ("toJSON" in value) return value.toJSON === Date.prototype.toJSON;

  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) if (!isPlainData(value[index], depth + 1)) return false;
    return true;
  }

  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name in value) if (!isPlainData((value as Record<string, unknown>)[name], depth + 1)) return false;
  return true;
}
