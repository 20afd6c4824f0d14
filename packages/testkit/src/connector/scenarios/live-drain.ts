import { deepEqual, equal } from "node:assert/strict";
import { describeError } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually } from "../../wait.ts";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, stored } from "../requirements.ts";

const INITIAL_COUNT = 200;
const WRITE_SIZE = 10;
const MAX_COUNT = 600;

export const liveDrain: ConnectorScenario = {
  name: "a drain with a concurrent producer delivers the initial backlog and loses no new message",
  skipReason: requires(acknowledges, stored),
  async run(lab) {
    await lab.seed(lab.messages(INITIAL_COUNT));
    let sent = INITIAL_COUNT;
    const produce = async (): Promise<void> => {
      await lab.seed(lab.messages(WRITE_SIZE, sent));
      sent += WRITE_SIZE;
    };
    const sink = new CollectingPublisher();
    // Stall the sink until the producer has written, so that the writes overlap with the drain.
    sink.stall();
    const route = lab.routes.from(sink, { exit_on_empty: true, concurrency: 4, batch_size: 16 });
    await lab.withTimeout(route.start(), "the start of the route");
    await eventually(() => sink.inFlight > 0, "a batch at the sink", lab.waitTimeoutMs);
    await produce();
    sink.release();
    let ended = false;
    const ending = route.done.finally(() => (ended = true));
    while (!ended && sent < MAX_COUNT) await produce();
    const result = await lab.withTimeout(ending, "the end of the drain");
    equal(result.outcome, "completed", describeError(result.error));

    const found = new Set(sink.messages.map((message) => lab.numberOf(message)));
    deepEqual(missing(INITIAL_COUNT, found), [], "messages of the initial backlog are missing");
    for (const n of await lab.remaining()) found.add(n);
    deepEqual(missing(sent, found), [], "these were neither drained nor left in the source");
  },
};

function missing(count: number, found: ReadonlySet<number>): number[] {
  return Array.from({ length: count }, (_, n) => n).filter((n) => !found.has(n));
}
