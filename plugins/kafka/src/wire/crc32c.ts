const POLYNOMIAL = 0x82f63b78;
const TABLES = createTables();

/** Returns the CRC-32C of `bytes[start..end)`, continuing from a previous result or 0. */
export function crc32c(bytes: Uint8Array, start: number, end: number, previous = 0): number {
  let crc = ~previous;
  let at = start;
  // Slicing-by-16.
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (const last = end - 15; at < last; at += 16) {
    crc =
      slice(crc ^ words.getInt32(at, true), 12 * 256) ^
      slice(words.getInt32(at + 4, true), 8 * 256) ^
      slice(words.getInt32(at + 8, true), 4 * 256) ^
      slice(words.getInt32(at + 12, true), 0);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ TABLES[(crc ^ bytes[at]!) & 255]!;
  return ~crc >>> 0;
}

/** Looks up the bytes of a word in the four tables from `first` on. */
function slice(word: number, first: number): number {
  return (
    TABLES[first + 768 + (word & 255)]! ^
    TABLES[first + 512 + ((word >>> 8) & 255)]! ^
    TABLES[first + 256 + ((word >>> 16) & 255)]! ^
    TABLES[first + (word >>> 24)]!
  );
}

function createTables(): Int32Array {
  const tables = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
    tables[byte] = crc;
  }
  for (let at = 256; at < tables.length; at++) {
    const previous = tables[at - 256]!;
    tables[at] = (previous >>> 8) ^ tables[previous & 255]!;
  }
  return tables;
}
