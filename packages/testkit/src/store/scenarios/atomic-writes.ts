import { deepEqual, ok } from "node:assert/strict";
import type { StateEntry, StateStore, StateWrite } from "@mqb/core/plugin";
import type { StoreScenario } from "../types.ts";

const ATOMIC = { atomic: true };
/** The layout that needs atomic writes. */
const AGGREGATE = { purpose: "aggregate", namespace: "conformance" } as const;
/** More than a store is likely to put into one statement. */
const KEYS = Array.from({ length: 1200 }, (_, n) => `key ${n}`);
const WRITERS = 4;
const ADDITIONS = 5;

/** They apply to a store that declares `hasAtomicWrites`, which is known only when it is open. */
export const atomicWrites: readonly StoreScenario[] = [
  {
    name: "an atomic write, if supported, stores all entries or none",
    async run(lab) {
      const store = await lab.open(AGGREGATE);
      if (!store.hasAtomicWrites) return;
      await store.putMany(KEYS.filter((_, n) => n % 2 === 0).map((key) => ({ key, value: Buffer.from("1") })));
      const before = await store.getMany(KEYS);
      const writes = increments(KEYS, before);

      // The first one is not absent, and the last one does not exist.
      for (const [at, expectedVersion] of [
        [0, null],
        [KEYS.length - 1, before[0]!.version],
      ] as const) {
        const results = await store.putMany(writes.with(at, { ...writes[at]!, expectedVersion }), ATOMIC);
        deepEqual(
          results.map((result) => result.type === "conflict" && result.current?.version),
          before.map((entry) => entry?.version),
          "every result is a conflict, with the current entry",
        );
        deepEqual((await store.getMany(KEYS)).map(numberOf), before.map(numberOf));
      }

      const results = await store.putMany(writes, ATOMIC);
      const after = await store.getMany(KEYS);
      deepEqual(
        after.map(numberOf),
        before.map((entry) => numberOf(entry) + 1),
      );
      deepEqual(
        results,
        after.map((entry) => ({ type: "written", version: entry!.version })),
      );
    },
  },
  {
    name: "concurrent atomic writes, if supported, keep their keys equal",
    async run(lab) {
      const store = await lab.open(AGGREGATE);
      if (!store.hasAtomicWrites) return;
      const keys = KEYS.slice(0, 3);
      await Promise.all(Array.from({ length: WRITERS }, (_, n) => increment(store, n % 2 ? keys : keys.toReversed())));
      deepEqual(
        (await store.getMany(keys)).map(numberOf),
        keys.map(() => WRITERS * ADDITIONS),
      );
    },
  },
];

async function increment(store: StateStore, keys: readonly string[]): Promise<void> {
  for (let added = 0; added < ADDITIONS; ) {
    const results = await store.putMany(increments(keys, await store.getMany(keys)), ATOMIC);
    ok(
      results.every(({ type }) => type === results[0]!.type),
      "some writes were stored and others were not",
    );
    if (results[0]!.type === "written") added++;
  }
}

function increments(keys: readonly string[], entries: readonly (StateEntry | undefined)[]): StateWrite[] {
  return keys.map((key, n) => ({
    key,
    value: Buffer.from(String(numberOf(entries[n]) + 1)),
    expectedVersion: entries[n]?.version ?? null,
  }));
}

function numberOf(entry: StateEntry | undefined): number {
  return entry ? Number(Buffer.from(entry.value).toString()) : 0;
}
