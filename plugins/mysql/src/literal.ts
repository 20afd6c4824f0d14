import { isAscii, isUtf8 } from "node:buffer";

/** Values are interpolated as literals whose meaning does not depend on `sql_mode` or other server settings. */

/** Whether no character can end the literal, with or without backslash escapes. */
function isSafe(text: string): boolean {
  return !text.includes("'") && !text.includes("\\") && !text.includes("\u0000");
}

/** Returns a quoted string if that is safe, and a hex literal otherwise. */
export function textLiteral(text: string): string {
  return isSafe(text) ? `'${text}'` : `_utf8mb4 X'${Buffer.from(text).toString("hex")}'`;
}

/** Returns a binary string. A bare `X'…'` could be read as a number. */
export function bytesLiteral(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const ascii = isAscii(buffer);
  if (!ascii && !isUtf8(buffer)) return hexLiteral(buffer.toString("hex"));
  const text = buffer.toString(ascii ? "latin1" : "utf8");
  return isSafe(text) ? `_binary '${text}'` : hexLiteral(buffer.toString("hex"));
}

/** @param hex Two digits per byte. */
export function hexLiteral(hex: string): string {
  return `_binary X'${hex}'`;
}

/** Quotes an identifier. */
export function quoteName(name: string): string {
  return `\`${name.replaceAll("`", "``")}\``;
}
