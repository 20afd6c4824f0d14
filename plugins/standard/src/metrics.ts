import {
  type Clock,
  type Consumer,
  defineMiddleware,
  type Delivery,
  isEndOfInput,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { METRICS, MetricsRegistry, type SideMetrics } from "@mqb/sdk/unstable";
import * as z from "zod";

const metricsSchema = z.strictObject({});

export type MetricsConfig = z.input<typeof metricsSchema>;

export const metrics = defineMiddleware({
  description: "Counts messages and measures how long they take, for each side of a route",
  schema: metricsSchema,
  readOnly: true,
  effects: () => ({}),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: (inner, _, context) => measuredConsumer(inner, sideOf(context), context.clock),
  output: (inner, _, context) => measuredPublisher(inner, sideOf(context), context.clock),
});

function sideOf({ local, route, side }: OpenContext): SideMetrics {
  return local(METRICS, () => new MetricsRegistry()).of(route, side);
}

/** Records receive and commit metrics, once per batch. */
function measuredConsumer(inner: Consumer, side: SideMetrics, clock: Clock): Consumer {
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const start = clock.monotonic();
      let delivery: Delivery;
      try {
        delivery = await inner.receive(max, signal);
      } catch (error) {
        // An aborted receive is not a failure.
        if (!signal.aborted && !isEndOfInput(error)) side.failed(kindOf(error, "connection"), 1);
        throw error;
      }
      const { batch } = delivery;
      if (batch.length === 0) return delivery;
      const received = clock.monotonic();
      side.count(batch.length, batch.length, batch.byteLength, received - start);
      return measuredDelivery(delivery, side, clock, received);
    },
    close() {
      side.abandonUncommitted();
      return inner.close();
    },
  });
}

function measuredDelivery(delivery: Delivery, side: SideMetrics, clock: Clock, received: number): Delivery {
  const measure = commitMeter(side, clock, delivery.batch.length, received);
  return {
    batch: delivery.batch,
    commit: measure((dispositions) => delivery.commit(dispositions)),
    // The metrics describe whole batches.
    commitPart: delivery.commitPart?.bind(delivery),
    unsafeRecycle: () => delivery.unsafeRecycle?.(),
    unsafeDetach() {
      const ack = delivery.unsafeDetach?.();
      return ack && measure(ack);
    },
  };
}

/** Counts the messages as uncommitted, and returns a decorator for the function that commits them. */
function commitMeter(side: SideMetrics, clock: Clock, length: number, received: number) {
  const end = side.begin(length, received);
  return (commit: Delivery["commit"]): Delivery["commit"] =>
    async (dispositions) => {
      try {
        await commit(dispositions);
      } catch (error) {
        side.failed(kindOf(error, "connection"), 1);
        throw error;
      } finally {
        end();
      }
      side.commits.observe((clock.monotonic() - received) / 1000);
    };
}

/** Records send metrics once per batch, or per message if the sink returns individual outcomes. */
function measuredPublisher(inner: Publisher, side: SideMetrics, clock: Clock): Publisher {
  return wrapPublisher(inner, {
    async send(batch, signal) {
      const start = clock.monotonic();
      side.inFlight += batch.length;
      let outcomes: readonly Outcome[] | undefined;
      try {
        outcomes = await inner.send(batch, signal);
      } catch (error) {
        side.failed(kindOf(error, "retryable"), batch.length);
        throw error;
      } finally {
        side.inFlight -= batch.length;
      }
      const ms = clock.monotonic() - start;
      if (outcomes) countEach(side, batch, outcomes, ms);
      else side.count(batch.length, batch.length, batch.byteLength, ms);
      return outcomes;
    },
  });
}

function countEach(side: SideMetrics, batch: MessageBatch, outcomes: readonly Outcome[], ms: number): void {
  let handled = 0;
  let bytes = 0;
  for (let i = 0; i < batch.length; i++) {
    const outcome = outcomes[i];
    if (outcome?.type === "failed") side.failed(kindOf(outcome.error, "retryable"), 1);
    else {
      handled++;
      bytes += batch.payload(i).length;
    }
  }
  side.count(handled, batch.length, bytes, ms);
}
