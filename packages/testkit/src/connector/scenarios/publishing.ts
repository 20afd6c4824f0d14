import { deepEqual, equal, ok } from "node:assert/strict";
import { kindOf, type Message, type Publisher } from "@mqb/core/plugin";
import { ScriptedConsumer } from "../../fakes/scripted-consumer.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import {
  commitsInOrder,
  idempotent,
  output,
  rejectedMessage,
  requires,
  sinkAcknowledges,
  sinkWithoutReplies,
  stored,
  unordered,
} from "../requirements.ts";

export const publishing: readonly ConnectorScenario[] = [
  {
    name: "sequential batches are stored in order",
    skipReason: requires(output, stored, (s) => (s.input ? commitsInOrder(s) : undefined)),
    async run(lab) {
      const publisher = await lab.publisher();
      for (let from = 0; from < 100; from += 5) await lab.send(publisher, lab.messages(5, from));
      await finish(lab, publisher);
      deepEqual(numbers(lab, await lab.readWritten(100)), range(100));
    },
  },
  {
    name: "concurrent batches arrive complete and without duplicates",
    skipReason: requires(output, stored, unordered),
    async run(lab) {
      const publisher = await lab.publisher();
      const sending = Array.from({ length: 8 }, (_, n) => lab.send(publisher, lab.messages(25, n * 25)));
      for (const outcomes of await Promise.all(sending)) ok(outcomes.every((outcome) => outcome.type !== "failed"));
      await finish(lab, publisher);
      const arrived = numbers(lab, await lab.readWritten(200));
      deepEqual(
        arrived.sort((a, b) => a - b),
        range(200),
      );
    },
  },
  {
    name: "a message that is sent twice is stored once",
    skipReason: requires(idempotent, stored),
    async run(lab) {
      const sent = lab.messages(10);
      const publisher = await lab.publisher();
      await lab.send(publisher, sent);
      await lab.send(publisher, sent.slice(3, 7));
      await lab.send(publisher, sent);
      await finish(lab, publisher);
      deepEqual(await lab.stored(10), range(10));
    },
  },
  {
    name: "accepted messages are stored once send resolves and the sink is closed",
    skipReason: requires(sinkAcknowledges, stored),
    async run(lab) {
      const publisher = await lab.publisher();
      await lab.send(publisher, lab.messages(7));
      await lab.withTimeout(publisher.close(), "closing the sink");
      const arrived = new Set(numbers(lab, await lab.readWritten(7)));
      equal(arrived.size, 7);
    },
  },
  {
    name: "a rejected message is reported in the outcomes and the rest of its batch arrives",
    skipReason: requires(output, stored, rejectedMessage),
    async run(lab) {
      const publisher = await lab.publisher();
      const rejected = lab.tested.fixture.rejectedMessage!();
      const outcomes = await lab.send(publisher, [lab.message(0), rejected, lab.message(1), lab.message(2)]);
      deepEqual(
        outcomes.map((outcome) => (outcome.type === "replied" ? "accepted" : outcome.type)),
        ["accepted", "failed", "accepted", "accepted"],
      );
      const [, outcome] = outcomes;
      if (outcome!.type === "failed") equal(kindOf(outcome!.error, "retryable"), "permanent");
      await finish(lab, publisher);
      deepEqual(await lab.stored(3), range(3));
    },
  },
  {
    name: "a sink without reply support never returns a reply",
    skipReason: requires(sinkWithoutReplies, stored),
    async run(lab) {
      const publisher = await lab.publisher();
      for (const outcome of await lab.send(publisher, lab.messages(3))) ok(outcome.type !== "replied");
    },
  },
  {
    name: "a route writes every message from its source to the sink",
    skipReason: requires(output, stored),
    async run(lab) {
      const source = new ScriptedConsumer();
      for (let from = 0; from < 100; from += 10) source.push(lab.messages(10, from));
      source.pushEnd();
      const route = lab.routes.into(source, { exit_on_empty: true, concurrency: 4, batch_size: 7 });
      await lab.withTimeout(route.start(), "the start of the route");
      equal((await lab.withTimeout(route.done, "the end of the route")).outcome, "completed");
      deepEqual(await lab.stored(100), range(100));
    },
  },
];

async function finish(lab: ConnectorLab, publisher: Publisher): Promise<void> {
  await lab.withTimeout(Promise.resolve(publisher.flush?.()), "a flush");
  await lab.withTimeout(publisher.close(), "closing the sink");
}

function numbers(lab: ConnectorLab, messages: readonly Message[]): number[] {
  return messages.map((message) => lab.numberOf(message));
}

function range(count: number): number[] {
  return Array.from({ length: count }, (_, n) => n);
}
