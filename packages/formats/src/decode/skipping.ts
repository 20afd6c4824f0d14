/** Records that a decoder skips, such as empty rows. They keep their numbers, because stored positions count them. */
import { batchOf } from "@mqb/core/plugin";
import type { DecodedBatch } from "./decoder.ts";

/** A batch that stands for `count` records which end at `offset`, and become no messages. */
export function skippedRecords(count: number, offset: number): DecodedBatch {
  return { batch: batchOf([]), offset, offsetAfter: () => offset, skipped: count };
}

/**
 * Returns the first `count` records of a batch without the empty ones. Those at the end are a second batch, because a batch
 * with messages ends with one.
 */
export function withoutEmpty(
  decoded: DecodedBatch,
  count: number,
  isEmpty: (index: number) => boolean,
): [DecodedBatch, DecodedBatch?] {
  let first = 0;
  while (first < count && !isEmpty(first)) first++;
  if (first === decoded.batch.length) return [decoded];

  const numbers = Uint32Array.from({ length: count }, (_, index) => index).filter((index) => !isEmpty(index));
  const covered = (numbers.at(-1) ?? -1) + 1;
  const rest = skippedRecords(count - covered, decoded.offsetAfter(count - 1));
  if (covered === 0) return [{ ...decoded, ...rest }];

  const offsetAfter = (index: number): number => decoded.offsetAfter(numbers[index]!);
  const kept = {
    ...decoded,
    batch: decoded.batch.select(numbers),
    offset: decoded.offsetAfter(covered - 1),
    offsetAfter,
    numbers,
  };
  return covered < count ? [kept, rest] : [kept];
}

/** The number of the batch's records before message `index`. */
export function recordsBefore(numbers: DecodedBatch["numbers"], index: number): number {
  return numbers?.[index] ?? index;
}

/** The number of records that a batch stands for. */
export function recordCount(decoded: Pick<DecodedBatch, "batch" | "oversize" | "skipped" | "numbers">): number {
  const { batch, oversize, skipped, numbers } = decoded;
  return oversize ? 1 : (skipped ?? recordsBefore(numbers, batch.length - 1) + 1);
}
