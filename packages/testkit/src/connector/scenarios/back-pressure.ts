import { ok } from "node:assert/strict";
import { isPending } from "../../wait/eventually.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { kibibytes, LARGE_COUNT, LARGE_PAYLOAD, settledMemory } from "../memory.ts";
import { holds, input, narrow, ownPayloads, stored, unless } from "../skip-reasons.ts";

const BOUND = (LARGE_COUNT * LARGE_PAYLOAD) / 2;

export const backPressure: readonly ConnectorScenario[] = [
  {
    name: "an idle source applies backpressure: memory does not grow with the backlog",
    skipReason: unless(input, stored, holds("large"), ownPayloads),
    async run(lab) {
      await seedLarge(lab);
      const before = await settledMemory();
      const { batch } = await lab.withTimeout(
        (await lab.consumer()).receive(1, new AbortController().signal),
        "the first message",
      );
      ok(batch.length <= 1);
      const grown = (await settledMemory()) - before;
      ok(grown < BOUND, `after receiving one message, memory has grown by ${kibibytes(grown)}`);
    },
  },
  {
    name: "a send into a full sink waits for a consumer",
    skipReason: unless(narrow),
    async run(lab) {
      const { capacity, fresh } = lab.tested.fixture.limitedCapacity!;
      await using inside = lab.in(await fresh());
      const publisher = await inside.publisher();
      await inside.send(publisher, inside.messages(capacity));
      const waiting = inside.send(publisher, inside.messages(1, capacity));
      waiting.catch(() => {});
      ok(await isPending(waiting, 200), `${capacity} messages are there already, and another one was accepted`);
      const reader = inside.reader();
      await reader.commit(await reader.take(1));
      await inside.withTimeout(waiting, "the send, now that there is capacity");
      await reader.commit(await reader.take(1));
    },
  },
];

/** Seeds more data than a source may prefetch. */
export async function seedLarge(lab: ConnectorLab): Promise<void> {
  const filler = ".".repeat(LARGE_PAYLOAD);
  for (let from = 0; from < LARGE_COUNT; from += 64) {
    const part = lab.messages(64, from);
    await lab.seed(part.map((message) => message.with({ payload: Buffer.from(message.text() + filler) })));
  }
}
