import { deepEqual, equal, ok } from "node:assert/strict";
import { describeError, type Publisher } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually } from "../../wait.ts";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, stored } from "../requirements.ts";

const INITIAL_COUNT = 200;
const BACKLOG_COUNT = 40;
const WRITE_SIZE = 10;
const MAX_COUNT = 600;
/** A source that finds its backlog by a server's clock, which may have whole seconds, also reads the first second's messages. */
const MIN_PRODUCER_MS = 3000;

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

/** The producer replaces every batch before it is acked, so the source is never empty. */
export const backlogDrain: ConnectorScenario = {
  name: "a drain with drain_end: backlog ends although the source is never empty",
  skipReason: requires(acknowledges, stored, ({ input }) =>
    input!.bounded && !input!.orderedCommit ? undefined : "the source is not a queue that can see its end",
  ),
  async run(lab) {
    await lab.seed(lab.messages(BACKLOG_COUNT));
    let sent = BACKLOG_COUNT;
    const found = new Set<number>();
    let startedAt: number | undefined;
    let hasProducerStopped = false;
    const sink: Publisher = {
      async send(batch) {
        for (let index = 0; index < batch.length; index++) found.add(lab.numberOf(batch.at(index)));
        startedAt ??= performance.now();
        hasProducerStopped ||= sent >= MAX_COUNT && performance.now() - startedAt >= MIN_PRODUCER_MS;
        if (hasProducerStopped) return undefined;
        sent += batch.length;
        await lab.seed(lab.messages(batch.length, sent - batch.length));
        return undefined;
      },
      close: async () => {},
    };
    const route = lab.routes.from(sink, { exit_on_empty: true, drain_end: "backlog", batch_size: 16 });
    await lab.withTimeout(route.start(), "the start of the route");
    const result = await lab.withTimeout(route.done, "the end of the drain");
    equal(result.outcome, "completed", describeError(result.error));
    ok(
      !hasProducerStopped,
      "the drain followed the producer; with context.drain.endsAtBacklog, set backlogEnd in the source",
    );
    deepEqual(missing(BACKLOG_COUNT, found), [], "messages of the backlog are missing");
    for (const n of await lab.remaining()) found.add(n);
    deepEqual(missing(sent, found), [], "these were neither drained nor left in the source");
  },
};

function missing(count: number, found: ReadonlySet<number>): number[] {
  return Array.from({ length: count }, (_, n) => n).filter((n) => !found.has(n));
}
