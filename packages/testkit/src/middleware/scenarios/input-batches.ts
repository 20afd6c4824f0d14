import { equal, ok, rejects } from "node:assert/strict";
import { isEndOfInput } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { slabOf } from "../../fakes/messages.ts";
import { assertSameMessages, receive, receiveAll } from "../helpers.ts";
import type { InputScenario } from "../types.ts";

export const inputBatches: readonly InputScenario[] = [
  ...[1, 1024].map(
    (size): InputScenario => ({
      name: `passes a batch of ${size}, in order`,
      async run(lab) {
        const sent = lab.messages(size);
        lab.source.push(sent);
        const { messages, deliveries } = await receiveAll(lab, size);
        equal(messages.length, size);
        if (!lab.subject.tested.transforms) assertSameMessages(messages, sent);
        for (const delivery of deliveries) await lab.settled(delivery.commit());
        ok(lab.source.deliveries.every((delivery) => delivery.commits === 1));
      },
    }),
  ),
  {
    name: "returns and requests at most the given number of messages",
    async run(lab) {
      lab.source.push(lab.messages(20));
      for (let remaining = 20; remaining > 0; ) {
        const delivery = await receive(lab, 8);
        ok(delivery.batch.length <= 8, `requested 8, got ${delivery.batch.length}`);
        remaining -= delivery.batch.length;
        await lab.settled(delivery.commit());
      }
      if (!lab.subject.tested.rebatches)
        ok(Math.max(...lab.source.requested) <= 8, `the source received requests for ${lab.source.requested}`);
    },
  },
  {
    name: "an empty batch is passed on and committed",
    async run(lab) {
      lab.source.pushEmpty();
      const delivery = await receive(lab);
      equal(delivery.batch.length, 0);
      await lab.settled(delivery.commit());
      equal(lab.source.commits.length, 1, "the source's own empty delivery is committed too");
    },
  },
  {
    name: "passes on the end of input, and can be read again after it",
    async run(lab) {
      lab.source.pushEnd().push(lab.messages(1));
      await rejects(receive(lab), isEndOfInput);
      const { deliveries } = await receiveAll(lab, 1);
      for (const delivery of deliveries) await lab.settled(delivery.commit());
    },
  },
  {
    name: "does not copy the bytes of a slab",
    skipReason: ({ tested }) => (tested.transforms ? "it changes payloads" : undefined),
    async run(lab) {
      const lines = slabOf(lab.messages(16));
      lab.source.push(lines);
      const delivery = await receive(lab);
      for (let i = 0; i < delivery.batch.length; i++) {
        equal(delivery.batch.payload(i).buffer, lines.payload(i).buffer, "the payload was copied");
      }
      if (!lab.subject.tested.inspectsMessages) ok(delivery.batch.unsafeSlab, "the slab was not preserved");
      await lab.settled(delivery.commit());
    },
  },
];
