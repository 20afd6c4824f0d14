/** Metadata key for the number of messages in a packed message. */
export const COUNT = "mqb.pack.count";

/** A range of messages in the batch. Rejected messages are skipped. */
export interface Frame {
  readonly from: number;
  /** Exclusive. */
  to: number;
  count: number;
  /** Size of the records without metadata. */
  bytes: number;
  /** Total size of the metadata. */
  metadataBytes: number;
  /** Messages that have metadata. */
  withMetadata: number;
}

/** Writes the messages of one batch into frames of one layout. */
export interface FrameWriter {
  /** A `permanent` error for each message that cannot be encoded, by index. */
  readonly rejections: ReadonlyMap<number, unknown> | undefined;
  /** Size of a record without its metadata. */
  recordBytes(index: number): number;
  /** Size of a record's metadata; 0 if it has none or the format omits it. */
  metadataBytes(index: number): number;
  sizeOf(frame: Frame): number;
  /** Returns the end offset. */
  write(frame: Frame, into: Buffer, at: number): number;
}
