import { deepEqual, equal, ok } from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import type { RouteResult } from "@mqb/core";
import { MqbError, type Side } from "@mqb/core/plugin";
import type { Scenario } from "../../suite.ts";
import { assertSameMessages } from "../helpers.ts";
import { RouteLab } from "../route-lab.ts";
import type { MiddlewareSubject } from "../types.ts";

export type RouteScenario = Scenario<MiddlewareSubject, AsyncDisposable & { readonly subject: MiddlewareSubject }>;

const REJECTED = new MqbError("MQB_TEST_REJECTED", "permanent", "the sink rejects this message");
const BUSY = new MqbError("MQB_TEST_BUSY", "retryable", "the sink is busy");

/** A listener gets each failure back as a nack. For other sources, a drain retries in memory and then fails. */
const NACKS_AT_ONCE = { listener: true };

export const inRoute: readonly RouteScenario[] = [
  ...forEachSide("every message arrives once and is acked", async (lab) => {
    const { accounting } = await lab.drained();
    assertBalanced(accounting, lab);
    deepEqual([accounting.delivered, lab.source.acked, lab.source.nacked], [lab.sent.length, lab.sent.length, 0]);
    const { transforms } = lab.subject.tested;
    if (!transforms && lab.concurrency === 1) assertSameMessages(lab.sink.messages, lab.sent);
    else if (!transforms) deepEqual(sortedTexts(lab.sink.messages), sortedTexts(lab.sent));
  }),
  ...forEachSide("a permanently rejected message is dropped alone and counted", async (lab) => {
    let attempts = 0;
    let rejected = 0;
    lab.sink.failWhen(() => {
      if (++attempts % 4 !== 0) return undefined;
      rejected += 1;
      return REJECTED;
    });
    const { accounting } = await lab.drained();
    assertBalanced(accounting, lab);
    const lost = accounting.dropped + accounting.deadLettered;
    equal(accounting.delivered + lost, lab.sent.length);
    ok(rejected > 0 && lost >= rejected, `${lost} messages are counted as lost, the sink rejected ${rejected}`);
    if (isOneToOne(lab)) equal(lost, rejected);
    equal(lab.source.acked, lab.sent.length, "dropped messages must be acked too");
  }),
  ...forEachSide(
    "temporarily failing messages are redelivered until they arrive",
    async (lab) => {
      let attempts = 0;
      let failures = 0;
      lab.sink.failWhen(() => (++attempts % 3 === 0 && ++failures <= 10 ? BUSY : undefined));
      const { accounting } = await lab.drained();
      assertBalanced(accounting, lab);
      ok(failures > 0);
      deepEqual([accounting.delivered, lab.source.acked], [lab.sent.length, lab.sent.length]);
      if (isOneToOne(lab)) equal(lab.sink.messages.length, lab.sent.length);
    },
    NACKS_AT_ONCE,
  ),
  ...forEachSide("stopping mid-stream acks only delivered messages", async (lab) => {
    lab.sink.failWhen(() => {
      if (lab.sink.messages.length >= 3) lab.sink.stall();
      return undefined;
    });
    await lab.start();
    await lab.settled(lab.sink.collected(3));
    // Let the route read the batch that will stall. It may yield to the event loop first.
    for (let tick = 0; tick < 5; tick++) await setImmediate();
    const { accounting } = await lab.stopped();
    assertBalanced(accounting, lab);
    ok(lab.source.acked <= accounting.delivered, `${lab.source.acked} are acked, ${accounting.delivered} delivered`);
    if (isOneToOne(lab)) {
      const arrived = lab.sink.messages.length;
      ok(accounting.delivered <= arrived, `${accounting.delivered} count as delivered, ${arrived} have arrived`);
    }
    ok(lab.sink.closed, "the sink is still open");
  }),
];

/** Creates the scenario for each side, with and without concurrency. */
function forEachSide(
  name: string,
  run: (lab: RouteLab) => Promise<void>,
  source: { readonly listener?: boolean } = {},
): RouteScenario[] {
  const sides: readonly Side[] = ["input", "output"];
  return sides.flatMap((side) =>
    [1, 8].map((concurrency) => ({
      name: `on an ${side} with concurrency ${concurrency}: ${name}`,
      skipReason: ({ definition }) => (definition[side] ? undefined : `it does not work on an ${side}`),
      run: async ({ subject }) => {
        const lab = new RouteLab(subject, side, concurrency, source);
        try {
          await run(lab);
        } finally {
          await lab.ended();
        }
      },
    })),
  );
}

/** Whether the middleware maps each message to exactly one message. */
function isOneToOne({ subject: { tested } }: RouteLab): boolean {
  return !(tested.transforms && tested.rebatches);
}

function assertBalanced(accounting: RouteResult["accounting"], { source, sink }: RouteLab): void {
  const { received, inFlight, ...outcomes } = accounting;
  const settled = Object.values(outcomes).reduce((sum, count) => sum + count, 0);
  deepEqual({ inFlight, settled }, { inFlight: 0, settled: received }, "every message must be settled once");
  deepEqual([source.violations, sink.violations], [[], []]);
}

function sortedTexts(list: RouteLab["sent"]): string[] {
  return list.map((message) => message.text()).sort();
}
