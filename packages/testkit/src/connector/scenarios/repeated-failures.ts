import { deepEqual, equal } from "node:assert/strict";
import { MqbError } from "@mqb/core/plugin";
import { REPLACES_BY_KEY } from "../../fakes/plugin.ts";
import { eventually } from "../../wait.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { hasOrder, keepsMessages, redeliversBacklog, requires } from "../requirements.ts";
import type { RouteFromInput } from "../route-lab.ts";
import { KEYS, range, ScriptedSink, seedVersions, transientError } from "../scripted-sink.ts";

const COUNT = 18;
/** The messages from this number on are sent while the poison message is failing. */
const LATE = 12;
/** In the middle of the second batch. */
const POISON = 5;
const OTHERS = range(COUNT).filter((n) => n !== POISON);
const MAX_ATTEMPTS = 3;
const UNORDERED: RouteFromInput = { batch_size: 4, max_attempts: MAX_ATTEMPTS };
const ORDERED: RouteFromInput = { ...UNORDERED, sink: REPLACES_BY_KEY };

export const repeatedFailures: readonly ConnectorScenario[] = [
  {
    name: "poison message: without an order, the others are written once while it fails",
    skipReason: redeliversBacklog,
    async run(lab) {
      const { sink, route } = await startWithPoison(lab, UNORDERED);
      await sink.waitFor(OTHERS);
      await waitForFailures(lab, sink, MAX_ATTEMPTS + 1);

      sink.errorFor = undefined;
      await sink.waitFor([POISON]);
      await lab.withTimeout(route.stop(), "the stop of the route");
      sink.assertNoRepeats();
    },
  },
  {
    name: "poison message: with an order, its key waits and the route is unhealthy",
    skipReason: requires(redeliversBacklog, hasOrder),
    async run(lab) {
      const { sink, route } = await startWithPoison(lab, ORDERED);
      await waitForFailures(lab, sink, MAX_ATTEMPTS + 1);
      equal(route.status().healthy, false, "the route is healthy although a message keeps failing");

      sink.errorFor = undefined;
      await sink.waitFor(range(COUNT));
      await eventually(() => route.status().healthy, "a healthy route", lab.waitTimeoutMs);
      sink.assertNoRepeats();
      assertKeyOrder(sink);
    },
  },
  {
    name: "poison message: without an order, it becomes the only dead letter",
    skipReason: redeliversBacklog,
    run: (lab) => assertOneLetter(lab, UNORDERED),
  },
  {
    name: "poison message: with an order, it becomes the only dead letter",
    skipReason: requires(redeliversBacklog, hasOrder),
    run: (lab) => assertOneLetter(lab, ORDERED),
  },
  {
    name: "sink outage: one that outlasts max_attempts makes no dead letters and no repeats",
    skipReason: redeliversBacklog,
    async run(lab) {
      await seedVersions(lab, 0, COUNT);
      const sink = new ScriptedSink(lab);
      const letters = new ScriptedSink(lab);
      sink.errorFor = () => {
        if (sink.written.length < 2) return undefined;
        return new MqbError("MQB_TEST_UNREACHABLE", "retryable", "the sink is down", { outage: "unreachable" });
      };
      const route = await sink.start({ ...UNORDERED, deadLetters: letters });

      const hasOutlasted = () => range(COUNT).some((n) => sink.failuresOf(n) > MAX_ATTEMPTS + 1);
      await eventually(() => hasOutlasted() || letters.written.length > 0, "repeated attempts", lab.waitTimeoutMs);
      deepEqual(letters.written, [], "the outage made dead letters");
      equal(route.status().healthy, false, "the route is healthy during the outage");

      sink.errorFor = undefined;
      await sink.waitFor(range(COUNT));
      await eventually(() => route.status().healthy, "a healthy route", lab.waitTimeoutMs);
      await lab.withTimeout(route.stop(), "the stop of the route");
      sink.assertNoRepeats();
      await assertAllAcked(lab);
    },
  },
];

async function startWithPoison(lab: ConnectorLab, options: RouteFromInput) {
  await seedVersions(lab, 0, LATE);
  const sink = new ScriptedSink(lab);
  sink.isSerial = options.sink === REPLACES_BY_KEY;
  sink.errorFor = (n) => (n === POISON ? transientError() : undefined);
  const route = await sink.start(options);

  await waitForFailures(lab, sink, 1);
  await seedVersions(lab, LATE, COUNT);
  return { sink, route };
}

async function waitForFailures(lab: ConnectorLab, sink: ScriptedSink, count: number): Promise<void> {
  await eventually(() => sink.failuresOf(POISON) >= count, `attempt ${count} of the poison message`, lab.waitTimeoutMs);
}

async function assertOneLetter(lab: ConnectorLab, options: RouteFromInput): Promise<void> {
  const letters = new ScriptedSink(lab);
  const { sink, route } = await startWithPoison(lab, { ...options, deadLetters: letters });
  const isDecided = () => letters.written.length > 0 || sink.failuresOf(POISON) > MAX_ATTEMPTS;
  await eventually(isDecided, "the dead letter", lab.waitTimeoutMs);
  equal(sink.failuresOf(POISON), MAX_ATTEMPTS, "the number of attempts differs from max_attempts");

  await sink.waitFor(OTHERS);
  await lab.withTimeout(route.stop(), "the stop of the route");
  deepEqual(letters.written, [POISON]);
  sink.assertNoRepeats();
  if (options === ORDERED) assertKeyOrder(sink);
  await assertAllAcked(lab);
}

function assertKeyOrder({ written }: ScriptedSink): void {
  for (const key of range(KEYS)) {
    const versions = written.filter((n) => n % KEYS === key);
    const sorted = versions.toSorted((a, b) => a - b);
    deepEqual(versions, sorted, `the messages of one key were written in the order ${versions.join(", ")}`);
  }
}

/** The next run must start after the messages of the test. */
async function assertAllAcked(lab: ConnectorLab): Promise<void> {
  if (keepsMessages(lab.subject) !== undefined || !lab.subject.input?.advances) return;
  deepEqual(await lab.remaining(), [], "settled messages are still at the source");
}
