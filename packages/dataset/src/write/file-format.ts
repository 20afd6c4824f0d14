import type { RejectedRecord } from "@mqb/formats";
import type { MessageBatch } from "@mqb/sdk";

/** The format of the files that one output writes. It holds what those files have in common, such as a Parquet schema. */
export interface FileFormat {
  /**
   * Validates a batch against the format. The messages that are not rejected are certain to fit a file that `accepts` them.
   * The result does not refer to the batch's memory once its messages are appended.
   */
  prepare(batch: MessageBatch): Promise<PreparedBatch>;
  /** Starts a file. */
  create(): FileEncoder;
  /**
   * What a later run needs in order to write the same types, or `undefined`. The writer stores it before it completes a file,
   * and passes it to the function that opens the format. It fixes all types that were still open.
   * @param stored What is stored now, possibly by another process. The result includes it.
   * @throws A `connection` error if `stored` contradicts this format. Discard the open files and open the format again.
   */
  state(stored?: string): string | undefined;
}

export interface PreparedBatch {
  readonly rejected: readonly RejectedRecord[];
}

/** Encodes one file as consecutive chunks. Calls never overlap. */
export interface FileEncoder {
  /** An estimate of the memory that the records that are not encoded yet occupy, in bytes. */
  readonly bufferedBytes: number;
  /** `false` if the batch needs a new file, because it has a column or type that the encoded part of this one lacks. */
  accepts(batch: PreparedBatch): boolean;
  /** Adds the messages at these ascending indices, and returns the next bytes of the file, if there are any. */
  append(batch: PreparedBatch, indices: Uint32Array): Promise<readonly Buffer[]>;
  /** Encodes the buffered records, to release their memory. */
  drain(): Promise<readonly Buffer[]>;
  /** For an encoder that keeps its records on disk until it has seen all: yields their bytes. Called once, before `finish`. */
  encodeSpooled?(): AsyncIterable<Buffer>;
  /** Returns the last bytes of the file. */
  finish(): Promise<readonly Buffer[]>;
  /** Releases a temporary file. */
  close?(): Promise<void>;
}
