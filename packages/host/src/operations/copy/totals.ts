import type { Registry } from "@mqb/core";
import { wrapConsumer } from "@mqb/sdk";
import { totalsStepOf, wrapStoringSteps } from "../storing-steps.ts";
import type { PreparedCopy } from "./prepare.ts";

interface RowCounter {
  /** The registry that the copy must run with. */
  readonly registry: Registry;
  /** The rows that were settled without a nack, or `undefined` if the copy computes no totals. */
  rows(): number | undefined;
}

/** Counts the rows of a step that computes totals, because the route's counters mix them with the messages of the source. */
export function countingRows({ plan, registry }: PreparedCopy): RowCounter {
  if (!totalsStepOf(plan)) return { registry, rows: () => undefined };

  let rows = 0;
  const counting = wrapStoringSteps(registry, ["totals"], (open) => async (source, config, context) => {
    const step = await open(source, config, context);
    return wrapConsumer(step, {
      async receive(max, signal) {
        const delivery = await step.receive(max, signal);
        return {
          batch: delivery.batch,
          commit(dispositions) {
            rows += dispositions?.filter(({ type }) => type !== "nack").length ?? delivery.batch.length;
            return delivery.commit(dispositions);
          },
        };
      },
    });
  });
  return { registry: counting, rows: () => rows };
}
