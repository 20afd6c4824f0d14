import type { ReadOnlySupport } from "../../contract/definition.ts";
import type { Consumer } from "../../contract/endpoint.ts";
import type { StateEntry, StateStore, StateWrite, WriteResult } from "../../contract/store.ts";
import { coreErrors } from "../../errors/errors.ts";

/** Returns `true` if a configuration has no side effects, or else the reason if one is declared. */
export function readOnlySupport(
  declared: ReadOnlySupport<unknown> | undefined,
  config: unknown,
): true | string | undefined {
  return typeof declared === "function" ? declared(config) : declared;
}

/** @throws `MQB_CORE_NOT_READ_ONLY` unless the component declares that this configuration has no side effects. */
export function assertReadOnly(what: string, declared: ReadOnlySupport<unknown> | undefined, config?: unknown): void {
  const support = readOnlySupport(declared, config);
  if (support !== true) throw coreErrors.NOT_READ_ONLY({ what, reason: support });
}

/** A source that receives no acks, nacks or replies. */
export function withoutCommits(inner: Consumer): Consumer {
  return {
    finite: inner.finite,
    receive: async (max, signal) => ({ batch: (await inner.receive(max, signal)).batch, commit: async () => {} }),
    close: () => inner.close(),
    ...(inner.status && { status: () => inner.status!() }),
    ...(inner.describe && { describe: (table?: string) => inner.describe!(table) }),
  };
}

/** A store whose writes stay in memory. */
export function withWritesInMemory(store: StateStore): StateStore {
  const written = new Map<string, StateEntry | undefined>();
  let version = 0;
  const get = async (keys: readonly string[]): Promise<(StateEntry | undefined)[]> => {
    const stored = await store.getMany(keys);
    return keys.map((key, index) => (written.has(key) ? written.get(key) : stored[index]));
  };
  return {
    getMany: get,
    async putMany(writes: readonly StateWrite[]): Promise<WriteResult[]> {
      const results: WriteResult[] = [];
      for (const { expectedVersion, ...write } of writes) {
        const [current] = await get([write.key]);
        if (expectedVersion !== undefined && (current?.version ?? null) !== expectedVersion) {
          results.push({ type: "conflict", ...(current ? { current } : {}) });
          continue;
        }
        version += 1;
        const entry = { ...write, version: `read-only-${version}` };
        written.set(write.key, entry);
        results.push({ type: "written", version: entry.version });
      }
      return results;
    },
    async deleteMany(keys) {
      for (const key of keys) written.set(key, undefined);
    },
    close: () => store.close(),
  };
}
