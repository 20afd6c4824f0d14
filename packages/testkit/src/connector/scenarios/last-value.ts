import { deepEqual } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { MqbError } from "@mqb/core/plugin";
import { REPLACES_BY_KEY } from "../../fakes/plugin.ts";
import { killReaderDuringWrite } from "../killed-reader.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { hasOrder, keepsMessages, killableReader, redeliversBacklog, requires, server } from "../requirements.ts";
import { KEYS, range, ScriptedSink, seedVersions, transientError } from "../scripted-sink.ts";

/** The messages below this number are affected by the fault. The others are newer versions of their keys. */
const OLD = 4 * KEYS;
const COUNT = 6 * KEYS;
const OPTIONS = { sink: REPLACES_BY_KEY, batch_size: 4 };
/** The time for a server to push messages, or to notice that a timeout has expired. */
const SERVER_DELAY_MS = 250;

/** Counting messages cannot detect an old version that overwrites a newer one. These scenarios compare the final values. */
export const lastValue: readonly ConnectorScenario[] = [
  {
    name: "last value wins: after transient errors and a reconnect of the sink",
    skipReason: requires(redeliversBacklog, hasOrder),
    async run(lab) {
      await seedVersions(lab, 0, COUNT);
      const sink = new ScriptedSink(lab);
      const errors = new Map([
        [1, [new MqbError("MQB_TEST_DISCONNECTED", "connection", "the sink has lost its connection")]],
        [OLD - 1, [transientError(), transientError()]],
        [OLD, [transientError()]],
      ]);
      sink.errorFor = (n) => errors.get(n)?.pop();

      await sink.start(OPTIONS);
      await assertLastValues(lab, sink);
    },
  },
  {
    name: "last value wins: after the source's connection breaks with messages in transit",
    skipReason: requires(keepsMessages, hasOrder, server),
    async run(lab) {
      await using proxy = await startProxy(lab);
      await seedVersions(lab, 0, KEYS);
      const sink = new ScriptedSink(lab);
      const route = await sink.start({ ...OPTIONS, config: via(lab, proxy).input });
      await sink.waitFor(range(KEYS));
      await sleep(SERVER_DELAY_MS);

      proxy.stall();
      await seedVersions(lab, KEYS, OLD);
      await sleep(SERVER_DELAY_MS);
      await proxy.refuse();
      proxy.disconnect();
      proxy.resume();

      await seedVersions(lab, OLD, COUNT);
      await lab.target.shortenLeases?.();
      await proxy.accept();
      await assertLastValues(lab, sink, lab.tested.fixture.redeliveryTimeoutMs);
      await lab.withTimeout(route.stop(), "the stop of the route");
    },
  },
  {
    name: "last value wins: after the reader is killed during a write",
    skipReason: requires(keepsMessages, hasOrder, killableReader),
    async run(lab) {
      const { fixture } = lab.tested;
      await seedVersions(lab, 0, OLD);
      await killReaderDuringWrite(lab, OPTIONS);
      await seedVersions(lab, OLD, COUNT);
      await lab.target.shortenLeases?.();

      await using proxy = fixture.server && (await startProxy(lab));
      const sink = new ScriptedSink(lab);
      const route = await sink.start({ ...OPTIONS, config: proxy && via(lab, proxy).input });
      await assertLastValues(lab, sink, fixture.redeliveryTimeoutMs);
      await lab.withTimeout(route.stop(), "the stop of the route");
    },
  },
];

/** @param redeliveryTimeoutMs For how long from now the server may still redeliver an old version. */
async function assertLastValues(lab: ConnectorLab, sink: ScriptedSink, redeliveryTimeoutMs = 0): Promise<void> {
  const quietMs = redeliveryTimeoutMs > 0 ? redeliveryTimeoutMs + SERVER_DELAY_MS : 0;
  await Promise.all([sink.waitFor(range(COUNT)), sleep(quietMs)]);

  // A replay in order passes through old values. It has ended when one more message of each key arrives.
  await seedVersions(lab, COUNT, COUNT + KEYS);
  await sink.waitFor(range(COUNT + KEYS));

  const versions = sink.written.filter((n) => n < COUNT);
  deepEqual(
    range(KEYS).map((key) => versions.findLast((n) => n % KEYS === key)),
    range(COUNT).slice(-KEYS),
    `an old version overwrote a newer one; message n has the key n % ${KEYS}, and the writes were ${versions.join(", ")}`,
  );
}
