import { tmpdir } from "node:os";
import type { StoreDefinition } from "@mqb/core/plugin";
import { FakeClock } from "../fakes/clock.ts";
import { recordingLogger } from "../fakes/logger.ts";
import { FakeScope } from "../fakes/scope.ts";
import { type Runner, registerSuite } from "../suite.ts";
import { atomicWrites } from "./scenarios/atomic-writes.ts";
import { concurrentWriters } from "./scenarios/concurrent-writers.ts";
import { expectedVersions } from "./scenarios/expected-versions.ts";
import { expiry } from "./scenarios/expiry.ts";
import { closing, exclusiveAccess, reopening } from "./scenarios/lifecycle.ts";
import {
  absentKeys,
  arbitraryKeys,
  emptyLists,
  manyKeys,
  orderWithinCall,
  putGetDelete,
  values,
} from "./scenarios/read-write.ts";
import { silence } from "./scenarios/silence.ts";
import type { StateStoreUnderTest, StoreLab, StoreScenario, StoreSubject, StoreTarget } from "./types.ts";

export const storeScenarios: readonly StoreScenario[] = [
  absentKeys,
  emptyLists,
  putGetDelete,
  orderWithinCall,
  ...expectedVersions,
  ...atomicWrites,
  ...expiry,
  ...values,
  arbitraryKeys,
  manyKeys,
  ...concurrentWriters,
  ...reopening,
  ...exclusiveAccess,
  ...closing,
  silence,
];

/** Registers the state store conformance suite. The store's definition determines which scenarios apply. */
export function testStateStore(runner: Runner, store: StateStoreUnderTest): void {
  const definition = store.plugin.stores?.[store.scheme];
  if (!definition) throw new TypeError(`${store.plugin.name} has no state store for "${store.scheme}:"`);
  const subject = { ...store, durable: definition.durable, exclusive: store.exclusive ?? false };
  registerSuite(runner, {
    title: `state store ${store.scheme}:`,
    subject,
    scenarios: storeScenarios,
    timeoutMs: store.timeoutMs ?? 300_000,
    lab: () => openLab(definition, store, subject),
  });
}

async function openLab(
  definition: StoreDefinition,
  store: StateStoreUnderTest,
  subject: StoreSubject,
): Promise<StoreLab> {
  const target: StoreTarget = await store.fresh();
  // Start at the real time, because a server may expire entries by its own clock.
  const clock = new FakeClock(Date.now());
  const opened: { close(): Promise<void> }[] = [];
  const scope = new FakeScope();
  return {
    subject,
    target,
    clock,
    manyKeys: store.manyKeys ?? 10_000,
    async open(options, overrides) {
      const context: Parameters<StoreDefinition["open"]>[1] = {
        log: recordingLogger(),
        clock: overrides?.clock ?? clock,
        baseDir: tmpdir(),
        local: (key, make) => scope.local(key, make),
      };
      const handle = await definition.open(overrides?.url ?? target.url, context, options);
      opened.push(handle);
      return handle;
    },
    async [Symbol.asyncDispose]() {
      for (const handle of opened) await handle.close();
      await target.cleanup?.();
    },
  };
}
