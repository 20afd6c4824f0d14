import {
  type Consumer,
  EMPTY_BATCH,
  EMPTY_DELIVERY,
  type MessageBatch,
  type OpenContext,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { stageConsumer, within } from "@mqb/sdk/unstable";
import type { Counter } from "./counter.ts";

/** A transaction costs the same for one message of a key as for many, so reads grow beyond the route's `batch_size`. */
const MAX_READ = 16_384;
/** Reads grow while they take less time and memory than this, and shrink at four times as much. */
const READ_MS = 250;
const READ_BYTES = 8 * 1024 * 1024;
/** How long a source may take to end an aborted read. */
const ABORT_GRACE_MS = 1000;

export interface Intake extends Consumer {
  /** For how long it has been working on one batch, or 0 while it waits for the source. */
  busyMs(): number;
}

/**
 * Reads a source, stores each batch and acknowledges it, all within `receive`. Its own deliveries are empty.
 *
 * The first attempt stores a batch only if all messages are valid. Otherwise the invalid ones become dead letters, and a
 * second attempt stores the rest. In the other order, a letter that fails or stops the route would leave counted messages
 * unacknowledged, and a source without positions would have them counted again.
 */
export function intakeOf(source: Consumer, counter: Counter, context: OpenContext): Intake {
  const { accounting, clock } = context;
  let countingSince: number | undefined;
  let reading: Promise<void> | undefined;
  let size = 0;

  const attempt = (isAllOrNone: boolean): Stage => ({
    uninterruptible: true,
    async process(batch): Promise<StageResult> {
      countingSince ??= clock.monotonic();
      const { isStored, rejected, repeated } = await counter.count(batch, isAllOrNone);
      if (!isStored) return { ...without(batch, rejected), rejected };

      accounting.settle("deduplicated", repeated);
      accounting.settle("merged", batch.length - rejected.length - repeated);
      return { batch: EMPTY_BATCH, origins: new Uint32Array(0), rejected, counted: true };
    },
  });
  const staged = stageConsumer(stageConsumer(source, attempt(true), context), attempt(false), context);

  async function read(max: number, signal: AbortSignal): Promise<void> {
    const { ackedMessages, bytes } = accounting.source;
    const startedAt = clock.monotonic();
    size = Math.max(size, max);
    try {
      await (await staged.receive(size, signal)).commit();
    } finally {
      countingSince = undefined;
    }

    const load = Math.max((clock.monotonic() - startedAt) / READ_MS, (accounting.source.bytes - bytes) / READ_BYTES);
    const wasFull = accounting.source.ackedMessages - ackedMessages >= size;
    if (wasFull && load < 1) size = Math.min(2 * size, MAX_READ);
    else if (load > 4) size >>= 1;
  }

  return {
    async receive(max, signal) {
      await (reading = read(max, signal));
      return EMPTY_DELIVERY;
    },
    busyMs: () => (countingSince === undefined ? 0 : clock.monotonic() - countingSince),
    /** A batch that is being stored must be acknowledged first. */
    async close() {
      const done = reading?.catch(() => {});
      if (done) await within(clock, ABORT_GRACE_MS, done);
      if (countingSince !== undefined) await done;
      await staged.close();
    },
  };
}

function without(batch: MessageBatch, rejected: readonly { readonly index: number }[]): StageResult {
  const invalid = new Set(rejected.map(({ index }) => index));
  const origins = Uint32Array.from({ length: batch.length }, (_, index) => index).filter(
    (index) => !invalid.has(index),
  );
  return { batch: batch.select(origins), origins };
}
