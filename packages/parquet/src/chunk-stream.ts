/** Reads the column chunks of a row group side by side, with few requests and little memory. */

/** Returns exactly the bytes of the file from `start` to `end`, exclusive. */
export type ReadRange = (start: number, end: number) => Promise<Uint8Array>;

export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** The chunks share this in proportion to their sizes, so that each reads ahead by about as many rows. */
const READ_AHEAD_BYTES = 8 * 1024 * 1024;
const MIN_READ_AHEAD_BYTES = 64 * 1024;
/** Reading this much between two chunks, such as a Bloom filter, is cheaper than another request. */
const MAX_GAP_BYTES = 1024 * 1024;
/** Holds the header of a page, unless it has very long statistics. */
const NEXT_HEADER_BYTES = 16 * 1024;
const NO_BYTES = new Uint8Array();

/** Reads one column chunk from its start to its end. Calls must not overlap. */
export class ChunkStream {
  /** The bytes that were read ahead. */
  buffered: Uint8Array = NO_BYTES;
  private readonly read: ReadRange;
  private readonly readAhead: number;
  private readonly end: number;
  /** The offset in the file that follows `buffered`. */
  private position: number;

  constructor({ start, end }: ByteRange, readAhead: number, read: ReadRange) {
    this.position = start;
    this.end = end;
    this.readAhead = readAhead;
    this.read = read;
  }

  get remaining(): number {
    return this.buffered.length + this.end - this.position;
  }

  /** Doubles `buffered` or more, unless the chunk ends before. */
  async extend(): Promise<void> {
    const bytes = await this.fetch(this.buffered.length + this.readAhead);
    this.buffered = this.buffered.length === 0 ? bytes : Buffer.concat([this.buffered, bytes]);
  }

  /** Returns the next `size` bytes, which must not exceed `remaining`. */
  async take(size: number): Promise<Uint8Array> {
    const { buffered } = this;
    const missing = size - buffered.length;
    if (missing <= 0) {
      this.skip(size);
      return buffered.subarray(0, size);
    }

    if (size > this.readAhead) {
      // Such a page needs a request of its own anyway. Requesting its start again saves a copy of all of it.
      this.position -= buffered.length;
      const bytes = await this.fetch(size + NEXT_HEADER_BYTES);
      // A view would keep the page in memory.
      this.buffered = new Uint8Array(bytes.subarray(size));
      return bytes.subarray(0, size);
    }

    const bytes = await this.fetch(missing + this.readAhead);
    this.buffered = bytes.subarray(missing);
    return Buffer.concat([buffered, bytes.subarray(0, missing)]);
  }

  /** Passes `size` bytes without requesting them. */
  skip(size: number): void {
    const { buffered } = this;
    this.position += Math.max(size - buffered.length, 0);
    this.buffered = size < buffered.length ? buffered.subarray(size) : NO_BYTES;
  }

  private fetch(size: number): Promise<Uint8Array> {
    const start = this.position;
    this.position = Math.min(start + size, this.end);
    return this.read(start, this.position);
  }
}

/** Returns a stream for each chunk. Adjacent chunks that are small enough to be read at once share one request. */
export function openChunks(chunks: readonly ByteRange[], read: ReadRange): ChunkStream[] {
  const total = chunks.reduce((sum, { start, end }) => sum + end - start, 0);
  const share = READ_AHEAD_BYTES / Math.max(total, 1);
  const streams = new Array<ChunkStream>(chunks.length);

  let shared: SharedRequest | undefined;
  for (const [index, chunk] of [...chunks.entries()].sort(([, a], [, b]) => a.start - b.start)) {
    const size = chunk.end - chunk.start;
    const readAhead = Math.max(Math.ceil(size * share), MIN_READ_AHEAD_BYTES);
    if (size > readAhead) shared = undefined;
    else if (!shared?.tryAdd(chunk)) shared = new SharedRequest(chunk, read);
    streams[index] = new ChunkStream(chunk, readAhead, shared?.read ?? read);
  }
  return streams;
}

/** One request for several chunks, each of which reads its part once. */
class SharedRequest {
  private readonly readFile: ReadRange;
  private readonly start: number;
  private end: number;
  private waiting = 1;
  private response: Promise<Uint8Array> | undefined;

  constructor({ start, end }: ByteRange, read: ReadRange) {
    this.start = start;
    this.end = end;
    this.readFile = read;
  }

  tryAdd({ start, end }: ByteRange): boolean {
    if (start - this.end > MAX_GAP_BYTES || end - this.start > READ_AHEAD_BYTES) return false;
    this.end = Math.max(this.end, end);
    this.waiting++;
    return true;
  }

  readonly read: ReadRange = async (start, end) => {
    const response = this.response ?? this.readFile(this.start, this.end);
    this.response = --this.waiting > 0 ? response : undefined;
    return (await response).subarray(start - this.start, end - this.start);
  };
}
