/** The default record delimiter. */
export const LINE_FEED = Buffer.from("\n");

/**
 * Parses a `delimiter`: a UTF-8 string or one byte as `0xNN`. Defaults to LF. Returns undefined if it is empty or
 * longer than 16 bytes.
 */
export function parseDelimiter(text: string | null | undefined): Buffer | undefined {
  if (text === undefined || text === null) return LINE_FEED;
  const hex = /^0x([0-9a-f]{2})$/i.exec(text);
  const bytes = hex ? Buffer.from(hex[1]!, "hex") : Buffer.from(text);
  return bytes.length === 0 || bytes.length > 16 ? undefined : bytes;
}

/**
 * Whether a reader would split the record early: it contains the delimiter, or its end overlaps with the delimiter that
 * follows (`a|` before `||`).
 */
export function splitsEarly(record: Uint8Array, delimiter: Buffer): boolean {
  const bytes = Buffer.from(record.buffer, record.byteOffset, record.length);
  if (bytes.indexOf(delimiter) >= 0) return true;
  for (let overlap = 1; overlap < delimiter.length && overlap <= bytes.length; overlap++) {
    const overlaps = delimiter.compare(delimiter, overlap, delimiter.length, 0, delimiter.length - overlap) === 0;
    if (overlaps && bytes.compare(delimiter, 0, overlap, bytes.length - overlap) === 0) return true;
  }
  return false;
}

/** Formats a delimiter for messages: `"\n"`, `0x00`. */
export function describeDelimiter(bytes: Uint8Array): string {
  const printable = bytes.every((byte) => (byte >= 32 && byte < 127) || byte === 10 || byte === 13 || byte === 9);
  return printable ? JSON.stringify(Buffer.from(bytes).toString()) : `0x${Buffer.from(bytes).toString("hex")}`;
}
