/** A frame is a length in 4 bytes, big-endian, and that many bytes of MessagePack. */
export const HEADER_BYTES = 4;

/** Maximum body size of a received frame. */
export const MAX_READ_BYTES = 100 * 1024 * 1024;

/** Maximum size of a sent frame. 100 MB is safe whether a reader's limit is 100 MB or 100 MiB. */
export const MAX_WRITTEN_BYTES = 100_000_000;

/** Read-ahead limit, but at least one frame. Buffered data is lost if the process is killed. */
export const READ_AHEAD_BYTES = 1024 * 1024;
