import { kindOf, type MessageBatch, type OpenContext } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

/** The result of encoding a batch. */
export interface Encoded {
  /** The messages that were omitted. */
  readonly rejected: readonly { readonly index: number; readonly error: unknown }[];
}

/**
 * Honors `OpenContext.stopsAtFailure` for a sink that encodes a whole batch at once: if a message is invalid, only those
 * before it are encoded, and those after it are listed as `NOT_ATTEMPTED`.
 * @param encode Called again with the start of the batch, which may be empty.
 */
export function encodeUntilFailure<Result extends Encoded>(
  batch: MessageBatch,
  context: Pick<OpenContext, "stopsAtFailure">,
  target: string,
  encode: (batch: MessageBatch) => Result,
): Result {
  const whole = encode(batch);
  if (!context.stopsAtFailure || whole.rejected.length === 0) return whole;
  const first = whole.rejected.reduce((a, b) => (b.index < a.index ? b : a));
  if (kindOf(first.error, "retryable") !== "permanent") return whole;
  const before = batch.select(Uint32Array.from({ length: first.index }, (_, index) => index));
  const start = encodeUntilFailure(before, context, target, encode);
  const error = errors.NOT_ATTEMPTED({ target });
  const rejected = [...start.rejected, first];
  for (let index = first.index + 1; index < batch.length; index++) rejected.push({ index, error });
  return { ...start, rejected };
}
