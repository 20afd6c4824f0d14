export type BomEncoding = "utf-8" | "utf-16le" | "utf-16be";

/** The encoding indicated by a byte-order mark at `bytes[start]`, if any. UTF-32LE is reported as UTF-16LE. */
export function detectBom(bytes: Uint8Array, start = 0): BomEncoding | undefined {
  const first = bytes[start];
  const second = bytes[start + 1];
  if (first === 0xef && second === 0xbb && bytes[start + 2] === 0xbf) return "utf-8";
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  return undefined;
}
