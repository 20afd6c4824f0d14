import { deepEqual, equal } from "node:assert/strict";
import { describeError } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, stored } from "../requirements.ts";

const COUNT = 40;
const LIMIT = 13;

export const routeLimit: ConnectorScenario = {
  name: "a route with a limit delivers that many messages and leaves the rest in the source",
  skipReason: requires(acknowledges, stored),
  async run(lab) {
    await lab.seed(lab.messages(COUNT));
    const sink = new CollectingPublisher();
    const route = lab.routes.from(sink, { batch_size: 8, limit: LIMIT });
    await lab.withTimeout(route.start(), "the start of the route");
    const result = await lab.withTimeout(route.done, "the end of the route");
    equal(result.outcome, "completed", describeError(result.error));
    const delivered = sink.messages.map((message) => lab.numberOf(message));
    equal(new Set(delivered).size, LIMIT);
    // Each message appears once: prefetched messages remain in the source, delivered ones do not.
    const all = [...delivered, ...(await lab.remaining())].sort((a, b) => a - b);
    deepEqual(
      all,
      Array.from({ length: COUNT }, (_, n) => n),
    );
  },
};
