import { deepEqual } from "node:assert/strict";
import type { Message } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually } from "../../wait.ts";
import type { ConnectorScenario } from "../lab.ts";
import { redelivers, requires, stored } from "../requirements.ts";

const COUNT = 20;

export const handlers: readonly ConnectorScenario[] = [
  {
    name: "a message is redelivered if its handler throws any value",
    skipReason: requires(redelivers, stored),
    async run(lab) {
      await lab.seed(lab.messages(COUNT));
      const failing = new Map<number, () => Message | Promise<Message>>([
        [1, () => fail(new Error("an error"))],
        [4, () => fail("a string")],
        [7, () => fail(null)],
        [11, () => Promise.reject(new Error("a rejection"))],
        [12, () => Promise.reject(undefined)],
      ]);
      const handler = (message: Message): Message | Promise<Message> => {
        const n = lab.numberOf(message);
        const first = failing.get(n);
        failing.delete(n);
        return first ? first() : message;
      };
      const sink = new CollectingPublisher();
      // With one attempt, a queue gets the nacks.
      const route = lab.routes.from(sink, { reconnect_interval_ms: 20, batch_size: 5, max_attempts: 1, handler });
      await lab.withTimeout(route.start(), "the start of the route");
      const arrived = () => new Set(sink.messages.map((message) => lab.numberOf(message)));
      await eventually(() => arrived().size === COUNT, "every message at the sink", lab.waitTimeoutMs);
      await lab.withTimeout(route.stop(), "the stop of the route");
      deepEqual([...failing.keys()], []);
    },
  },
];

function fail(thrown: unknown): never {
  throw thrown;
}
