import { hash } from "node:crypto";

/**
 * Shortens the name of a column to `maxBytes` of UTF-8: its start, an underscore and eight digits of its hash. The result depends
 * only on the name, so a later run finds the column again.
 */
export function shortenName(name: string, maxBytes: number): string {
  if (Buffer.byteLength(name) <= maxBytes) return name;

  const suffix = `_${hash("sha256", name).slice(0, 8)}`;
  const { read } = new TextEncoder().encodeInto(name, new Uint8Array(maxBytes - suffix.length));
  return name.slice(0, read) + suffix;
}
