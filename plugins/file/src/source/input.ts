/** The bytes `bytes[start, end)` of an input, owned by the caller. */
export interface Chunk {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** A sequential source of chunks. Calls must not overlap. */
export interface ByteInput {
  /** Returns the next chunk, or `end` if no data is available. Rejects with coded errors. */
  next(): Promise<Chunk | "end">;
  /**
   * Called after `end` when no more data is expected. Returns any buffered remainder, or rejects with a coded error if
   * the data is incomplete. `next` may still return data afterwards.
   */
  finish?(): Promise<Chunk | "end">;
  /** Recycles the buffer of a chunk that is no longer referenced. */
  recycle?(bytes: Buffer): void;
  /** Releases buffers, and waits for a pending read. The file or stream stays open. */
  release?(): Promise<void>;
}

/** Maximum size of one read. */
export const CHUNK_BYTES = 1024 * 1024;
