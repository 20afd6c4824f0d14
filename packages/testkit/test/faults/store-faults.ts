import { once } from "node:events";
import { connect } from "node:net";
import { type Clock, type StateStore, sleep } from "@mqb/core/plugin";

interface StoreFault {
  readonly scenario: string;
  readonly fault: (store: StateStore, clock: Clock, url: string) => StateStore;
  /** The store's URL names a server that echoes what it receives. */
  readonly hasServer?: true;
  /** The expected assertion message. Default: any. */
  readonly error?: RegExp;
  /** The store claims to be exclusive. */
  readonly exclusive?: true;
}

/** A store with one bug, and the scenario that must detect it. */
export const storeFaults: Readonly<Record<string, StoreFault>> = {
  "omits absent keys from the result": {
    scenario: "absent keys read as undefined",
    fault: (store) => ({ ...store, getMany: async (keys) => (await store.getMany(keys)).filter((entry) => entry) }),
  },
  "returns entries sorted by key": {
    scenario: "entries can be written, read and deleted, and every write changes the version",
    fault: (store) => ({ ...store, getMany: (keys) => store.getMany([...keys].sort()) }),
  },
  "rejects empty lists": {
    scenario: "empty requests return empty results",
    fault: (store) => ({
      ...store,
      getMany: (keys) => (keys.length === 0 ? Promise.reject(new Error("no keys")) : store.getMany(keys)),
    }),
  },
  "applies the writes of a call in reverse order": {
    scenario: "applied in order",
    fault: (store) => ({
      ...store,
      putMany: async (writes) => (await store.putMany([...writes].reverse())).toReversed(),
    }),
  },
  "derives the version from the value": {
    scenario: "entries can be written, read and deleted, and every write changes the version",
    fault: (store) => ({
      ...store,
      putMany: async (writes) => {
        await store.putMany(writes);
        return writes.map((write) => ({ type: "written", version: Buffer.from(write.value).toString() }));
      },
      getMany: async (keys) =>
        (await store.getMany(keys)).map((e) => e && { ...e, version: Buffer.from(e.value).toString() }),
    }),
  },
  "ignores an expectedVersion of null": {
    scenario: "expectedVersion null writes only an absent key",
    fault: (store) => ({
      ...store,
      putMany: (writes) =>
        store.putMany(
          writes.map(({ expectedVersion, ...write }) =>
            typeof expectedVersion === "string" ? { ...write, expectedVersion } : write,
          ),
        ),
    }),
  },
  "ignores expectedVersion": {
    scenario: "expectedVersion writes only over that version",
    fault: (store) => ({
      ...store,
      putMany: (writes) => store.putMany(writes.map(({ expectedVersion: _, ...write }) => write)),
    }),
  },
  "ignores expectedVersion for an absent key": {
    scenario: "expectedVersion on a deleted key is a conflict without an entry",
    fault: (store) => ({
      ...store,
      async putMany(writes) {
        const found = await store.getMany(writes.map((write) => write.key));
        return store.putMany(
          writes.map(({ expectedVersion, ...write }, i) =>
            expectedVersion === undefined || !found[i] ? write : { ...write, expectedVersion },
          ),
        );
      },
    }),
  },
  "omits the current entry from a conflict": {
    scenario: "expectedVersion writes only over that version",
    fault: (store) => ({
      ...store,
      putMany: async (writes) =>
        (await store.putMany(writes)).map((result) => (result.type === "conflict" ? { type: "conflict" } : result)),
    }),
  },
  "fails the whole call for one conflict": {
    scenario: "a conflict does not prevent other writes in the same call",
    fault: (store) => ({
      ...store,
      putMany: async (writes) => {
        const results = await store.putMany(writes);
        const bad = results.find((result) => result.type === "conflict");
        return bad ? writes.map(() => bad) : results;
      },
    }),
  },
  "never expires": {
    scenario: "counts as absent after its expiry",
    fault: (store) => ({
      ...store,
      putMany: (writes) => store.putMany(writes.map(({ expiresAt: _, ...write }) => write)),
    }),
  },
  "expires entries by the wrong clock": {
    scenario: "an expired entry is absent for expectedVersion too",
    fault: (store) => ({
      ...store,
      putMany: (writes) =>
        store.putMany(
          writes.map((write) => (write.expiresAt ? { ...write, expiresAt: write.expiresAt + 9e9 } : write)),
        ),
    }),
  },
  "keeps the first expiry": {
    scenario: "a later write replaces the expiry",
    fault(store) {
      const first = new Map<string, number>();
      return {
        ...store,
        putMany(writes) {
          for (const { key, expiresAt } of writes) if (expiresAt && !first.has(key)) first.set(key, expiresAt);
          return store.putMany(
            writes.map((write) => (first.has(write.key) ? { ...write, expiresAt: first.get(write.key)! } : write)),
          );
        },
      };
    },
  },
  "decodes values as UTF-8": {
    scenario: "preserves empty, binary and 1 MiB values",
    fault: (store) => ({
      ...store,
      putMany: (writes) =>
        store.putMany(writes.map((write) => ({ ...write, value: Buffer.from(Buffer.from(write.value).toString()) }))),
    }),
  },
  "treats an empty value as absent": {
    scenario: "preserves empty, binary and 1 MiB values",
    fault: (store) => ({
      ...store,
      getMany: async (keys) => (await store.getMany(keys)).map((entry) => (entry?.value.length ? entry : undefined)),
    }),
  },
  "keeps the caller's buffer": {
    scenario: "does not change with the buffer",
    fault(store) {
      const retained = new Map<string, Uint8Array>();
      return {
        ...store,
        putMany(writes) {
          for (const { key, value } of writes) retained.set(key, value);
          return store.putMany(writes);
        },
        getMany: async (keys) =>
          (await store.getMany(keys)).map((entry) => entry && { ...entry, value: retained.get(entry.key)! }),
      };
    },
  },
  "normalizes keys": {
    scenario: "keys of up to 255 characters",
    fault: (store) => ({
      ...store,
      putMany: (writes) => store.putMany(writes.map((write) => ({ ...write, key: write.key.normalize("NFC") }))),
      getMany: (keys) => store.getMany(keys.map((key) => key.normalize("NFC"))),
    }),
  },
  "truncates long lists": {
    scenario: "thousands of keys",
    fault: (store) => ({ ...store, putMany: (writes) => store.putMany(writes.slice(0, 999)) }),
  },
  "checks versions and writes non-atomically": {
    scenario: "concurrent writers that expect a version",
    fault: (store) => ({
      ...store,
      async putMany(writes) {
        const found = await store.getMany(writes.map((write) => write.key));
        const fits = writes.every(
          (w, i) => w.expectedVersion === undefined || w.expectedVersion === (found[i]?.version ?? null),
        );
        await new Promise((resolve) => setImmediate(resolve));
        if (!fits) return writes.map(() => ({ type: "conflict" }));
        return store.putMany(writes.map(({ expectedVersion: _, ...write }) => write));
      },
    }),
  },
  "checks versions only against its cache": {
    scenario: "writers with separate handles lose no update",
    fault(store) {
      const seen = new Map<string, string>();
      return {
        ...store,
        async getMany(keys) {
          const found = await store.getMany(keys);
          for (const entry of found) if (entry) seen.set(entry.key, entry.version);
          return found;
        },
        async putMany(writes) {
          await new Promise((resolve) => setImmediate(resolve));
          return store.putMany(
            writes.map(({ expectedVersion, ...write }) =>
              expectedVersion === undefined || expectedVersion === (seen.get(write.key) ?? null)
                ? write
                : { ...write, expectedVersion },
            ),
          );
        },
      };
    },
  },
  "returns the result of another call": {
    scenario: "concurrent calls for different keys",
    fault(store) {
      let last: ReturnType<StateStore["getMany"]> | undefined;
      return {
        ...store,
        async getMany(keys) {
          last = store.getMany(keys);
          await new Promise((resolve) => setImmediate(resolve));
          return last;
        },
      };
    },
  },
  "claims to be exclusive and is not": {
    scenario: "a second handle is rejected with a coded error while the first is open",
    exclusive: true,
    fault: (store) => store,
  },
  "loses entries on close": {
    scenario: "a reopened store retains its entries, versions and expiries",
    fault: (store) => ({
      ...store,
      async close() {
        await store.deleteMany(["a"]).catch(() => {});
        await store.close();
      },
    }),
  },
  "resolves a write before it is stored": {
    scenario: "a write in flight during close is complete or absent",
    fault: (store) => ({
      ...store,
      putMany: async (writes) => writes.map((_, n) => ({ type: "written", version: String(n) })),
    }),
  },
  "reports a write without a response as written": {
    scenario: "an operation on a silent connection ends within its deadline",
    hasServer: true,
    error: /putMany has resolved/,
    fault(store, clock, url) {
      const { hostname, port } = new URL(url);
      const socket = connect(Number(port), hostname).on("error", () => {});
      let hasResponded = false;
      return {
        ...store,
        async putMany(writes) {
          socket.write("put");
          const response = once(socket, "data").then(
            () => true,
            () => false,
          );
          const isAnswered = await (hasResponded
            ? Promise.race([response, sleep(clock, 1000).then(() => false)])
            : response);
          hasResponded = true;
          return isAnswered ? store.putMany(writes) : writes.map(() => ({ type: "written", version: "1" }));
        },
      };
    },
  },
  "keeps the writes of an atomic call that have no conflict": {
    scenario: "an atomic write, if supported, stores all entries or none",
    fault: (store) => ({ ...store, hasAtomicWrites: true, putMany: (writes) => store.putMany(writes) }),
  },
  "checks the conditions of an atomic call before it writes, without a lock": {
    scenario: "concurrent atomic writes, if supported, keep their keys equal",
    fault: (store) => ({
      ...store,
      hasAtomicWrites: true,
      async putMany(writes) {
        const current = await store.getMany(writes.map(({ key }) => key));
        if (writes.some(({ expectedVersion }, i) => expectedVersion !== (current[i]?.version ?? null)))
          return writes.map(() => ({ type: "conflict" }));
        return await store.putMany(writes.map(({ key, value }) => ({ key, value })));
      },
    }),
  },
  "cannot be closed twice": {
    scenario: "can be closed repeatedly and concurrently",
    fault(store) {
      let closes = 0;
      return {
        ...store,
        close: async () => (closes++ > 0 ? Promise.reject(new Error("closed already")) : store.close()),
      };
    },
  },
  "ignores writes after close": {
    scenario: "rejects calls after close",
    fault: (store) => ({ ...store, putMany: (writes) => store.putMany(writes).catch(() => []) }),
  },
};
