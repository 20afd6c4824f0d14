import { equal, ok, rejects } from "node:assert/strict";
import { isMqbError } from "@mqb/core/plugin";
import type { StoreScenario, StoreSubject } from "../types.ts";

const notDurable = ({ durable }: StoreSubject): string | undefined =>
  durable ? undefined : "the store does not outlive its handle";

export const reopening: readonly StoreScenario[] = [
  {
    name: "a reopened store retains its entries, versions and expiries",
    skipReason: notDurable,
    async run(lab) {
      const store = await lab.open();
      const expiresAt = lab.clock.now() + 60_000;
      const [a] = await store.putMany([
        { key: "a", value: Buffer.from("1") },
        { key: "b", value: Buffer.from("2"), expiresAt },
        { key: "c", value: Buffer.from("3") },
      ]);
      await store.deleteMany(["c"]);
      await store.close();

      const again = await lab.open();
      ok(a?.type === "written");
      const [entry, other, deleted] = await again.getMany(["a", "b", "c"]);
      equal(entry?.version, a.version);
      equal(Buffer.from(entry!.value).toString(), "1");
      equal(other?.expiresAt, expiresAt);
      equal(deleted, undefined);
      const [result] = await again.putMany([{ key: "a", value: Buffer.from("2"), expectedVersion: a.version }]);
      equal(result!.type, "written");
    },
  },
  {
    name: "a write in flight during close is complete or absent",
    skipReason: notDurable,
    async run(lab) {
      const store = await lab.open();
      const keys = Array.from({ length: 100 }, (_, n) => `key ${n}`);
      const writing = store.putMany(keys.map((key) => ({ key, value: Buffer.from(key) })));
      const [written] = await Promise.allSettled([writing, store.close()]);

      const again = await lab.open();
      const found = (await again.getMany(keys)).flatMap((entry) => (entry ? [entry] : []));
      for (const { key, value } of found) equal(Buffer.from(value).toString(), key);
      if (written.status === "fulfilled") equal(found.length, keys.length, "putMany has resolved");
    },
  },
];

export const exclusiveAccess: readonly StoreScenario[] = [
  {
    name: "a second handle is rejected with a coded error while the first is open",
    skipReason: ({ exclusive }) => (exclusive ? undefined : "several handles may be open"),
    async run(lab) {
      const first = await lab.open();
      await rejects(lab.open(), (error) => {
        ok(isMqbError(error), `not an mqb error: ${error}`);
        return true;
      });
      await first.close();
      await lab.open();
    },
  },
];

export const closing: readonly StoreScenario[] = [
  {
    name: "can be closed repeatedly and concurrently",
    async run(lab) {
      const store = await lab.open();
      await Promise.all([store.close(), store.close()]);
      await store.close();
    },
  },
  {
    name: "rejects calls after close",
    async run(lab) {
      const store = await lab.open();
      await store.close();
      await rejects(async () => store.putMany([{ key: "a", value: Buffer.from("1") }]));
      await rejects(async () => store.getMany(["a"]));
      await rejects(async () => store.deleteMany(["a"]));
    },
  },
];
