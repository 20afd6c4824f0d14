import { ok } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import type { Message } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input } from "../requirements.ts";

const BATCHES = 24;
const MESSAGES_PER_BATCH = 6;
const KEYS = 7;

/**
 * Measures lag in batches rather than time: the sink holds each batch until the producer has written six more
 * messages, one at a time. A source that fills its batches stays about one batch behind, however slow the machine is.
 * One that returns a single fetch per batch, or favors a partition, falls further behind with every batch.
 */
export const liveTraffic: ConnectorScenario = {
  name: "live traffic into a slow sink: batches fill from the backlog and no partition starves",
  skipReason: input,
  async run(lab) {
    const { withKey, ephemeral } = lab.tested.fixture;
    const sent: Message[] = [];
    const writes: Promise<unknown>[] = [];
    const write = await openProducer(lab);
    const produce = async (): Promise<void> => {
      const message = lab.message(sent.length);
      const writing = write(withKey?.(message, `key-${sent.length % KEYS}`) ?? message);
      sent.push(message);
      writes.push(writing);
      // Without a broker, a write may complete only when the route acknowledges it.
      await (ephemeral ? Promise.race([writing, delay(10)]) : writing);
      // Lets the source fetch this message separately from the next one.
      await delay(1);
    };

    const sink = new CollectingPublisher();
    sink.stall();
    const route = lab.routes.from(sink, { concurrency: 1, batch_size: 100 });
    if (!ephemeral) await produce();
    await lab.withTimeout(route.start(), "the start of the route");
    if (ephemeral) await produce();
    for (let batch = 1; batch <= BATCHES; batch++) {
      await lab.withTimeout(sink.sent(batch), `batch ${batch}`);
      for (let i = 0; i < MESSAGES_PER_BATCH; i++) await produce();
      sink.release();
      sink.stall();
    }
    const overdue = lab.missing(sent.slice(0, sent.length / 2), sink.messages);
    const sizes = sink.sends.map((batch) => batch.length).join(", ");
    sink.release();
    ok(
      overdue.length === 0,
      `the source fell behind: messages ${overdue.join(", ")} are overdue; batch sizes: ${sizes}`,
    );
    await eventually(() => lab.missing(sent, sink.messages).length === 0, "delivery of the rest", lab.waitTimeoutMs);
    await Promise.all(writes);
  },
};

async function openProducer(lab: ConnectorLab): Promise<(message: Message) => Promise<void>> {
  if (lab.target.seed || lab.tested.fixture.ephemeral) return (message) => lab.seed([message]);
  const publisher = await lab.publisher();
  return async (message) => {
    const [outcome] = await lab.send(publisher, [message]);
    if (outcome?.type === "failed") throw outcome.error as Error;
    await publisher.flush?.();
  };
}
