import type { Clock, Stage } from "@mqb/sdk";

/** The intended duration of one batch. It is below the 500 ms for which a stopping route waits for an input stage. */
const BATCH_MS = 400;
/** Limits the growth after a fast batch, which may have had only cache hits. */
const MAX_GROWTH = 4;

/**
 * Makes an input stage read only as many messages as it has recently processed in `BATCH_MS`, so that slow requests are
 * published and acknowledged as they finish.
 * @param concurrency The size of the first read, and the smallest size: fewer messages would not finish sooner.
 */
export function withTimedReads(stage: Stage, concurrency: number, clock: Clock): Stage {
  let size = concurrency;
  return {
    ...stage,
    beforeRead({ max }) {
      size = Math.min(size, max);
      return size;
    },
    async process(batch, call) {
      const startedAt = clock.monotonic();
      const result = await stage.process(batch, call);

      const roundMs = (clock.monotonic() - startedAt) / Math.ceil(batch.length / concurrency);
      const rounds = Math.max(1, Math.floor(BATCH_MS / roundMs));
      size = Math.min(rounds * concurrency, MAX_GROWTH * size);
      return result;
    },
  };
}
