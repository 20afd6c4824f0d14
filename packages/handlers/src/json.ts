import { isUtf8 } from "node:buffer";
import { randomUUID } from "node:crypto";
import type { Message } from "@mqb/core/plugin";

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * Like `JSON.parse`, but an integer that a `number` would round becomes a `bigint`.
 * @throws If the payload is not JSON or not UTF-8.
 */
export function parsePayload(message: Message): unknown {
  if (!isUtf8(message.payload)) throw new SyntaxError("it is not valid UTF-8");
  const text = message.text();
  const value: unknown = JSON.parse(text);
  if (!/\d{16}/.test(text)) return value;
  // Node.js 20 gives a reviver no access to the source text, so such integers pass through it as tagged strings.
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
 * @throws For NaN and the infinities, which `JSON.stringify` turns into null.
 */
export function stringify(value: unknown): string | undefined {
  let tag: string | undefined;
  const text: string | undefined = JSON.stringify(value, (key, item: unknown) => {
    if (typeof item === "number" && !Number.isFinite(item)) throw new RangeError(`${key || "the value"} is ${item}`);
    return typeof item === "bigint" ? `${(tag ??= randomUUID())}${item}` : item;
  });
  return tag === undefined ? text : text.replace(new RegExp(`"${tag}(-?\\d+)"`, "g"), "$1");
}
