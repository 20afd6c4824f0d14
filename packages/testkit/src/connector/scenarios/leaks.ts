import { deepEqual, equal } from "node:assert/strict";
import { batchOf, type Consumer, type Publisher } from "@mqb/core/plugin";
import { exchange } from "../exchange.ts";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { input, requires, server, stored } from "../requirements.ts";
import { type HandleTracker, openFiles, trackHandles } from "../resources.ts";
import type { SideConfigs } from "../types.ts";

export const handles: readonly ConnectorScenario[] = [
  {
    name: "leaves no socket, file, timer or shared client open after close",
    skipReason: requires(),
    async run(lab) {
      // Warm up: handles that a client library opens once per process are not leaks.
      await useOnce(lab, 0);
      using tracker = trackHandles();
      await useOnce(lab, 10);
      await assertNoLeaks(lab, tracker);
      deepEqual(lab.scope.held, [], "shared resources that were not released");
    },
  },
  {
    name: "leaves nothing open after a close with uncommitted messages and a pending receive",
    skipReason: requires(input, (s) =>
      s.fixture.ephemeral ? "the system stores nothing without a consumer" : undefined,
    ),
    async run(lab) {
      await useOnce(lab, 0);
      await lab.seed(lab.messages(5, 10));
      using tracker = trackHandles();
      const reader = lab.reader();
      equal((await reader.take(5)).messages.length >= 5, true);
      const consumer = await reader.open();
      const waiting = Promise.allSettled([consumer.receive(10, new AbortController().signal)]);
      await reader.close();
      await lab.withTimeout(waiting, "the end of the waiting receive");
      await assertNoLeaks(lab, tracker);
    },
  },
];

async function useOnce(lab: ConnectorLab, from: number): Promise<void> {
  const sent = lab.messages(2, from);
  if (lab.subject.output) {
    await exchange(lab, sent);
    return;
  }
  const { reader, sent: sending } = await lab.begin(sent);
  await reader.commit(await reader.take(2));
  await sending;
  await reader.close();
}

async function assertNoLeaks(lab: ConnectorLab, tracker: HandleTracker): Promise<void> {
  deepEqual(await tracker.leaked(lab.waitTimeoutMs), []);
  const { folder } = lab.target;
  if (folder !== undefined) deepEqual(openFiles(folder), [], "files that are still open");
}

export const handlesAfterDisconnect: ConnectorScenario = {
  name: "leaks no socket, timer or shared client after its connection was dropped and refused",
  skipReason: requires(server, stored),
  async run(lab) {
    // Warm up: handles that a client library opens once per process are not leaks.
    await useAndDisconnect(lab, 0);
    using tracker = trackHandles();
    await useAndDisconnect(lab, 10);
    deepEqual(await tracker.leaked(lab.waitTimeoutMs), []);
    deepEqual(lab.scope.held, [], "shared resources that were not released");
  },
};

async function useAndDisconnect(lab: ConnectorLab, from: number): Promise<void> {
  await using proxy = await startProxy(lab);
  const configs = via(lab, proxy);
  const { consumer, publisher } = await openBoth(lab, configs, from);
  const stop = new AbortController();
  const waiting = Promise.allSettled([
    consumer?.receive(10, stop.signal),
    publisher?.send(batchOf(lab.messages(1, from + 2)), stop.signal),
  ]);
  await proxy.refuse();
  proxy.disconnect();
  stop.abort(new Error("stop"));
  await lab.withTimeout(waiting, "the end of the pending calls");
  await lab.withTimeout(Promise.all([consumer?.close(), publisher?.close()]), "closing after the connection is gone");
}

async function openBoth(
  lab: ConnectorLab,
  configs: SideConfigs,
  from: number,
): Promise<{ consumer: Consumer | undefined; publisher: Publisher | undefined }> {
  const publisher = lab.subject.output && (await lab.publisher({ config: configs.output }));
  if (publisher) await lab.send(publisher, lab.messages(1, from));
  if (!lab.subject.input) return { publisher, consumer: undefined };
  if (!publisher) await lab.seed(lab.messages(1, from));
  const reader = lab.reader({ config: configs.input, reopens: true });
  await reader.commit(await reader.take(1));
  return { publisher, consumer: await reader.open() };
}
