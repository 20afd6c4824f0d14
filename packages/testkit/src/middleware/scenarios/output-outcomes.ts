import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { batchOf, kindOf, Message, MqbError } from "@mqb/core/plugin";
import { send } from "../helpers.ts";
import type { OutputScenario } from "../types.ts";

const REJECTED = new MqbError("MQB_TEST_REJECTED", "permanent", "the sink rejects this message");

export const outputOutcomes: readonly OutputScenario[] = [
  {
    name: "only the message that the sink rejects fails, at its own index",
    async run(lab) {
      lab.sink.failAt([1, 3], REJECTED);
      const outcomes = await send(lab, batchOf(lab.messages(5)));
      deepEqual(
        outcomes.map((outcome) => outcome.type === "accepted"),
        [true, false, true, false, true],
        "only valid messages may be reported as accepted",
      );
      for (const outcome of outcomes) {
        if (outcome.type === "failed") equal(kindOf(outcome.error, "retryable"), "permanent");
      }
    },
  },
  {
    name: "replies are returned at the indices of their messages",
    async run(lab) {
      const responses = new Map<Message, Message>();
      lab.sink.replyWith((message) => {
        const response = new Message(`re: ${message.text()}`);
        responses.set(message, response);
        return response;
      });
      const outcomes = await send(lab, batchOf(lab.messages(3)));
      const expected = [...lab.sink.messages].map((message) => responses.get(message)!.text());
      equal(outcomes.length, 3);
      outcomes.forEach((outcome, i) => {
        ok(outcome.type === "replied", `outcome ${i} is ${outcome.type}`);
        if (!lab.subject.tested.transforms) equal(outcome.message.text(), expected[i]);
      });
    },
  },
  {
    name: "filtered messages keep their indices among the outcomes",
    skipReason: ({ tested }) => (tested.filteredMessage ? undefined : "the test does not set filteredMessage"),
    async run(lab) {
      const removed = (n: number) => lab.subject.tested.filteredMessage!(n, "output");
      const [a, b, c] = lab.messages(3) as [Message, Message, Message];
      lab.sink.failWhen((message) => (message.id === b.id || message.text() === b.text() ? REJECTED : undefined));
      const outcomes = await send(lab, batchOf([removed(0), a, removed(1), b, c, removed(2)]));
      equal(lab.sink.messages.length, 2);
      const types = outcomes.map((outcome) => outcome.type);
      deepEqual([types[1], types[4]], ["accepted", "accepted"]);
      notEqual(types[3], "accepted", "the failure is reported at the wrong index");
      for (const position of [0, 2, 5]) {
        ok(
          types[position] === "filtered" || types[position] === "dead_lettered",
          `position ${position}: ${types[position]}`,
        );
      }
    },
  },
  {
    name: "an emptied batch succeeds without reaching the sink",
    skipReason: ({ tested }) => (tested.filteredMessage ? undefined : "the test does not set filteredMessage"),
    async run(lab) {
      const batch = batchOf([0, 1, 2].map((n) => lab.subject.tested.filteredMessage!(n, "output")));
      const outcomes = await send(lab, batch);
      ok(outcomes.every((outcome) => outcome.type === "filtered" || outcome.type === "dead_lettered"));
      equal(lab.sink.messages.length, 0);
    },
  },
];
