import { deepEqual, ok } from "node:assert/strict";
import { batchOf, MqbError } from "@mqb/core/plugin";
import { outcomesOf } from "../helpers.ts";
import type { OutputScenario } from "../types.ts";

const REJECTED = new MqbError("MQB_TEST_REJECTED", "permanent", "the sink rejects this message");

export const outputConcurrency: readonly OutputScenario[] = [
  {
    name: "concurrent batches get their own outcomes",
    skipReason: ({ tested }) =>
      tested.transforms && tested.rebatches ? "messages cannot be identified at the sink" : undefined,
    async run(lab) {
      const batches = Array.from({ length: 4 }, (_, n) => batchOf(lab.messages(3, n * 3)));
      const bad = new Set(batches.map((batch, n) => batch.at(n % 3)).map((message) => message.text()));
      const ids = new Set(batches.map((batch, n) => batch.id(n % 3)));
      lab.sink.failWhen((message) => (ids.has(message.id) || bad.has(message.text()) ? REJECTED : undefined));
      const sending = batches.map((batch) => lab.publisher.send(batch, new AbortController().signal));
      const results = await lab.settled(Promise.all(sending));
      results.forEach((result, n) => {
        deepEqual(
          outcomesOf(batches[n]!, result).map((outcome) => outcome.type === "accepted"),
          [0, 1, 2].map((position) => position !== n % 3),
          `batch ${n}`,
        );
      });
      ok(lab.sink.messages.length === 8);
    },
  },
];
