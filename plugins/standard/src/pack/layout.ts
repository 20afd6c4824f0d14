/**
 * An `mqb` frame consists of the magic, version and flags (16-bit little-endian each), a count, and the records. A
 * record has an id (16 bytes, little-endian, with `HAS_IDS`), a length-prefixed payload, and with `HAS_METADATA` a pair
 * count and length-prefixed keys and values. Counts and lengths are LEB128.
 */
export const MAGIC = Buffer.from("MQB1");
export const VERSION = 1;
export const HEADER_BYTES = 8;
export const ID_BYTES = 16;
/** Some record of the frame has metadata. */
export const HAS_METADATA = 1;
export const HAS_IDS = 2;
