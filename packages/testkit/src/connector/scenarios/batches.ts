import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { isEndOfInput } from "@mqb/core/plugin";
import type { ConnectorScenario } from "../lab.ts";
import { bounded, input, output, requires, stored } from "../requirements.ts";

export const batches: readonly ConnectorScenario[] = [
  {
    name: "a delivery can be read repeatedly with the same result",
    skipReason: requires(input),
    async run(lab) {
      const { reader, sent } = await lab.begin(lab.messages(3));
      const received = await reader.take(3);
      for (const { batch } of received.deliveries) {
        for (let i = 0; i < batch.length; i++) {
          equal(batch.at(i), batch.at(i), "the same object");
          equal(batch.id(i), batch.at(i).id);
          equal(Buffer.compare(batch.payload(i), batch.at(i).payload), 0);
          deepEqual([...batch.metadata(i)], [...batch.at(i).metadata]);
        }
        equal(
          batch.byteLength,
          Array.from(batch, (message) => message.payload.length).reduce((sum, length) => sum + length, 0),
        );
      }
      await reader.commit(received);
      await sent;
    },
  },
  {
    name: "payloads remain intact while later batches are received",
    skipReason: requires(input, stored),
    async run(lab) {
      await lab.seed(lab.messages(40));
      const reader = lab.reader();
      const early = await reader.take(10, 10);
      const copies = early.messages.map((message) => Buffer.from(message.payload));
      await reader.take(40 - early.messages.length, 10);
      early.messages.forEach((message, i) => {
        ok(copies[i]!.equals(message.payload), `the payload of message ${early.numbers[i]} was overwritten`);
      });
    },
  },
  {
    name: "a drained source reports the end of input, repeatedly",
    skipReason: requires(input, bounded, stored),
    async run(lab) {
      await lab.seed(lab.messages(2));
      const reader = lab.reader({ draining: true });
      await reader.commit(await reader.take(2));
      const consumer = await reader.open();
      for (let i = 0; i < 2; i++) {
        const end = lab.withTimeout(consumer.receive(10, new AbortController().signal), "the end of input");
        await rejects(end, isEndOfInput, "a bounded source must throw endOfInput() at the end of a drain");
      }
    },
  },
  {
    name: "a sink accepts an empty batch and writes nothing",
    skipReason: requires(output),
    async run(lab) {
      const publisher = await lab.publisher();
      deepEqual(await lab.send(publisher, []), []);
      await lab.withTimeout(Promise.resolve(publisher.flush?.()), "an empty flush");
    },
  },
];

export const receiveLimit: ConnectorScenario = {
  name: "receive returns at most the requested number of messages and keeps the rest",
  skipReason: requires(input),
  async run(lab) {
    const { reader, sent } = await lab.begin(lab.messages(20));
    const consumer = await reader.open();
    const seen = new Set<number>();
    for (const max of [1, 7, 1, 3]) {
      const delivery = await lab.withTimeout(consumer.receive(max, new AbortController().signal), "a receive");
      const { batch } = delivery;
      ok(batch.length <= max, `requested ${max}, got ${batch.length}`);
      for (const message of batch) seen.add(lab.numberOf(message));
      await lab.withTimeout(delivery.commit(), "a commit");
    }
    await reader.readUntil((message) => {
      seen.add(lab.numberOf(message));
      return seen.size === 20;
    });
    await sent;
    equal(seen.size, 20);
  },
};
