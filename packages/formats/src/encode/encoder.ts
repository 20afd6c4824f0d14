import type { MessageBatch } from "@mqb/core/plugin";

export interface Refused {
  readonly index: number;
  /** A `permanent` error, or a `connection` error if the target cannot take a valid message. */
  readonly error: unknown;
}

/** The records of one batch, ready to be written one chunk after another with nothing between. */
export interface EncodedBatch {
  /** Views of the batch where that saves copying; not to be written to. Empty when every message was refused. */
  readonly chunks: readonly Buffer[];
  /** Messages that have no record in this format, ascending. */
  readonly refused: readonly Refused[];
}

/** Turns batches into the bytes of their records, each followed by the delimiter. */
export interface RecordEncoder {
  encode(batch: MessageBatch): EncodedBatch;
  /** The chunks of a batch have been written and nobody looks at them any more. Not calling it costs memory only. */
  release(chunks: readonly Buffer[]): void;
}

/**
 * Called per batch for records that were written but will not be read back unchanged.
 * @param describe Completes the sentence "N records ...".
 */
export type OnLoss = (kind: string, count: number, describe: () => string) => void;

export const NONE_REFUSED: readonly Refused[] = [];
