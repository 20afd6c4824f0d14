import { deepEqual, ok } from "node:assert/strict";
import type {} from "@mqb/core/unstable";
import { slabOf } from "../../fakes/messages.ts";
import { receiveDuring } from "../exchange.ts";
import type { ConnectorScenario } from "../lab.ts";

const BATCH_SIZE = 20;
const POISON = "#";

/** A sink that waits for a server's confirmation has no reason to read the batch later, so it is checked as well. */
export const bufferReuse: ConnectorScenario = {
  name: "buffer reuse: messages arrive intact when the batch is overwritten as soon as send settles",
  skipReason: ({ output, fixture }) =>
    output?.unsafeBufferReuse || (output?.confirms && fixture.server) ? undefined : "the sink may retain batches",
  async run(lab) {
    const sent = lab.messages(3 * BATCH_SIZE);
    const received = await receiveDuring(lab, sent, async () => {
      const publisher = await lab.publisher();
      for (let from = 0; from < sent.length; from += BATCH_SIZE) {
        // The slab is a copy of `sent`; the payloads of its messages are views into it.
        const batch = slabOf(sent.slice(from, from + BATCH_SIZE));
        const sending = publisher.send(batch, new AbortController().signal).finally(() => {
          for (const { payload } of batch) payload.fill(POISON.charCodeAt(0));
        });
        const outcomes = await lab.withTimeout(sending, "a send");
        ok(!outcomes?.some((outcome) => outcome.type === "failed"), "the sink rejected a valid message");
      }
      await publisher.flush?.();
      await lab.withTimeout(publisher.close(), "closing the sink");
    });
    const corrupt = received.map((message) => message.text()).filter((text) => text.includes(POISON.repeat(3)));
    deepEqual(corrupt, [], "the sink read the batch after send had settled");
  },
};
