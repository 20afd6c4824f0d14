import { ok } from "node:assert/strict";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually, isPending } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { kibibytes, LARGE_COUNT, LARGE_PAYLOAD, settledMemory } from "../memory.ts";
import { arbitraryPayloads, input, limitedCapacity, preserves, requires, stored } from "../requirements.ts";

const MAX_GROWTH = (LARGE_COUNT * LARGE_PAYLOAD) / 2;

export const backpressure: readonly ConnectorScenario[] = [
  {
    name: "an idle source applies backpressure: memory does not grow with the backlog",
    skipReason: requires(input, stored, preserves("large"), arbitraryPayloads),
    async run(lab) {
      await seedLarge(lab);
      const before = await settledMemory();
      const { batch } = await lab.withTimeout(
        (await lab.consumer()).receive(1, new AbortController().signal),
        "the first message",
      );
      ok(batch.length <= 1);
      const growth = (await settledMemory()) - before;
      ok(growth < MAX_GROWTH, `after receiving one message, memory has grown by ${kibibytes(growth)}`);
    },
  },
  {
    name: "a send into a full sink waits for a consumer",
    skipReason: requires(limitedCapacity),
    async run(lab) {
      const { capacity, fresh } = lab.tested.fixture.limitedCapacity!;
      await using limited = lab.withTarget(await fresh());
      const publisher = await limited.publisher();
      await limited.send(publisher, limited.messages(capacity));
      const waiting = limited.send(publisher, limited.messages(1, capacity));
      waiting.catch(() => {});
      ok(await isPending(waiting, 200), `the sink accepted a message beyond its capacity of ${capacity}`);
      const reader = limited.reader();
      await reader.commit(await reader.take(1));
      await limited.withTimeout(waiting, "the send, now that there is capacity");
      await reader.commit(await reader.take(1));
    },
  },
];

/** Seeds more data than a source may prefetch. */
async function seedLarge(lab: ConnectorLab): Promise<void> {
  const filler = ".".repeat(LARGE_PAYLOAD);
  for (let from = 0; from < LARGE_COUNT; from += 64) {
    const part = lab.messages(64, from);
    await lab.seed(part.map((message) => message.with({ payload: Buffer.from(message.text() + filler) })));
  }
}

export const stalledSink: ConnectorScenario = {
  name: "a stalled sink applies backpressure to the source, and every message arrives when it resumes",
  skipReason: requires(input, stored, preserves("large"), arbitraryPayloads),
  async run(lab) {
    await seedLarge(lab);
    const before = await settledMemory();
    const sink = new CollectingPublisher();
    sink.stall();
    const route = lab.routes.from(sink, { concurrency: 2, batch_size: 4 });
    await lab.withTimeout(route.start(), "the start of the route");
    await eventually(() => sink.inFlight > 0, "a batch at the sink", lab.waitTimeoutMs);
    const growth = (await settledMemory()) - before;
    ok(growth < MAX_GROWTH, `the sink has accepted nothing, and memory has grown by ${kibibytes(growth)}`);
    sink.release();
    const seen = () => new Set(sink.messages.map((message) => lab.numberOf(message)));
    // Count first, because decoding all payloads at every poll is slow.
    const hasAll = () => sink.messages.length >= LARGE_COUNT && seen().size === LARGE_COUNT;
    await eventually(hasAll, "every message at the sink", lab.waitTimeoutMs);
    await lab.withTimeout(route.stop(), "the stop of the route");
  },
};
