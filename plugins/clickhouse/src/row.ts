/**
 * Rows in the format JSONEachRow. Its strings can hold any bytes, so a row is not always UTF-8. In a parsed row, a byte
 * that is not part of a UTF-8 sequence is a lone surrogate from U+DC80 to U+DCFF, as in PEP 383.
 */
import { isUtf8 } from "node:buffer";
import { isJsonObject, type JsonObject, type JsonValue, parseJson, writeJson } from "@mqb/json";
import { asBuffer, errors } from "@mqb/sdk";

const ESCAPE_BASE = 0xdc00;
/** A UTF-8 sequence as in RFC 3629, or else one invalid byte, in a Latin-1 string. */
const NON_ASCII =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf]{2}|([\x80-\xff])/g;

export function parseRow(bytes: Uint8Array, target: string): JsonObject {
  const row = parseJson(isUtf8(bytes) ? bytes : escapeBytes(asBuffer(bytes)), { duplicateKeys: "reject" });
  if (isJsonObject(row)) return row;
  throw errors.REJECTED({ target, reason: "the payload is not a JSON object" });
}

/** The inverse of `parseRow`. */
export function writeRow(row: JsonObject): Buffer {
  const json = writeJson(row);
  if (!json.includes("\\udc")) return json;
  const restore = (match: string, hex?: string) => (hex ? String.fromCharCode(Number.parseInt(hex, 16)) : match);
  return Buffer.from(json.toString("latin1").replace(/\\(?:udc([89a-f][\da-f])|.)/g, restore), "latin1");
}

/** Whether every string of a value is Unicode text. */
export function isText(value: JsonValue): boolean {
  const json = writeJson(value);
  return !json.includes("\\ud") || !json.toString("latin1").replaceAll("\\\\", "").includes("\\ud");
}

/** Returns the bytes of a string of a parsed row. */
export function bytesOf(text: string): Buffer {
  const latin1 = text.replace(/([\udc80-\udcff])|[^\p{ASCII}\udc80-\udcff]+/gu, (run, byte?: string) =>
    byte ? String.fromCharCode(byte.charCodeAt(0) - ESCAPE_BASE) : Buffer.from(run).toString("latin1"),
  );
  return Buffer.from(latin1, "latin1");
}

/** Returns a string that `writeRow` writes as these bytes. */
export function stringOf(bytes: Buffer): string {
  return bytes
    .toString("latin1")
    .replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(ESCAPE_BASE + byte.charCodeAt(0)));
}

function escapeBytes(bytes: Buffer): Buffer {
  const escaped = bytes
    .toString("latin1")
    .replace(NON_ASCII, (match, byte?: string) => (byte ? `\\udc${byte.charCodeAt(0).toString(16)}` : match));
  return Buffer.from(escaped, "latin1");
}
