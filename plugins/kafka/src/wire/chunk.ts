/** Records of one partition in offset order, as byte ranges of one buffer. */
export interface RecordChunk {
  readonly bytes: Buffer;
  readonly count: number;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  /** Start of each key, or -1 if it is null. `keyEnds` has the ends. */
  readonly keys: Int32Array;
  readonly keyEnds: Int32Array;
  /** The byte offset of each record's header count. */
  readonly headers: Uint32Array;
  readonly offsets: Float64Array;
  /** Milliseconds since the epoch; negative if the record has none. */
  readonly timestamps: Float64Array;
  /** Uncompressed size of the records in bytes. */
  readonly size: number;
  /** 1 for each null value. Undefined if there are none. */
  readonly nulls: Uint8Array | undefined;
  /** The offset after the last record, including skipped markers and aborted records. */
  readonly next: number;
}

/** Collects the byte ranges of up to `capacity` records. */
export class ChunkBuilder {
  private readonly capacity: number;
  private readonly starts: Uint32Array;
  private readonly ends: Uint32Array;
  private readonly keys: Int32Array;
  private readonly keyEnds: Int32Array;
  private readonly headers: Uint32Array;
  private readonly offsets: Float64Array;
  private readonly timestamps: Float64Array;
  private nulls: Uint8Array | undefined;
  count = 0;

  constructor(capacity: number) {
    this.capacity = capacity;
    this.starts = new Uint32Array(this.capacity);
    this.ends = new Uint32Array(this.capacity);
    this.keys = new Int32Array(this.capacity);
    this.keyEnds = new Int32Array(this.capacity);
    this.headers = new Uint32Array(this.capacity);
    this.offsets = new Float64Array(this.capacity);
    this.timestamps = new Float64Array(this.capacity);
  }

  /** A length of -1 is null. */
  add(
    offset: number,
    key: number,
    keyEnd: number,
    value: number,
    valueSize: number,
    headers: number,
    timestamp: number,
  ): void {
    const at = this.count++;
    this.offsets[at] = offset;
    this.timestamps[at] = timestamp;
    this.keys[at] = key;
    this.keyEnds[at] = keyEnd;
    this.starts[at] = value;
    this.ends[at] = valueSize < 0 ? value : value + valueSize;
    this.headers[at] = headers;
    if (valueSize < 0) (this.nulls ??= new Uint8Array(this.capacity))[at] = 1;
  }

  build(bytes: Buffer, next: number, size: number): RecordChunk {
    const { count, nulls } = this;
    return {
      bytes,
      count,
      starts: this.starts.subarray(0, count),
      ends: this.ends.subarray(0, count),
      keys: this.keys,
      keyEnds: this.keyEnds,
      headers: this.headers,
      offsets: this.offsets,
      timestamps: this.timestamps,
      size,
      nulls,
      next,
    };
  }
}
