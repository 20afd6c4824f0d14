import { equal, ok } from "node:assert/strict";
import type { ConnectorScenario } from "../lab.ts";
import { input, unless } from "../skip-reasons.ts";

export const receiveLimit: ConnectorScenario = {
  name: "receive returns at most the requested number of messages and keeps the rest",
  skipReason: unless(input),
  async run(lab) {
    const { reader, sent } = await lab.begin(lab.messages(20));
    const consumer = await reader.open();
    const seen = new Set<number>();
    for (const max of [1, 7, 1, 3]) {
      const delivery = await lab.withTimeout(consumer.receive(max, new AbortController().signal), "a receive");
      const { batch } = delivery;
      ok(batch.length <= max, `asked for ${max}, got ${batch.length}`);
      for (const message of batch) seen.add(lab.number(message));
      await lab.withTimeout(delivery.commit(), "a commit");
    }
    await reader.readUntil((message) => {
      seen.add(lab.number(message));
      return seen.size === 20;
    });
    await sent;
    equal(seen.size, 20);
  },
};
