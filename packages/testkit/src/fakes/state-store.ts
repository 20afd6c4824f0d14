import type { Clock, StateEntry, StateStore, StateWrite, WriteResult } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

/** An in-memory state store. `view` opens another handle; closing it keeps the entries. */
export class FakeStateStore implements StateStore {
  /** Call counts per method, for asserting that a batch costs one call. */
  readonly calls: { getMany: number; putMany: number; deleteMany: number } = { getMany: 0, putMany: 0, deleteMany: 0 };
  readonly hasAtomicWrites: boolean = true;
  private readonly entries = new Map<string, StateEntry>();
  private readonly clock: Clock;
  private versions = 0;
  private failure: unknown;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Makes every later call reject with `error`; `undefined` restores the store. */
  fail(error: unknown): void {
    this.failure = error;
  }

  async getMany(keys: readonly string[]): Promise<(StateEntry | undefined)[]> {
    this.calls.getMany++;
    this.check();
    return keys.map((key) => this.live(key));
  }

  async putMany(writes: readonly StateWrite[], options?: { readonly atomic?: boolean }): Promise<WriteResult[]> {
    this.calls.putMany++;
    this.check();
    if (options?.atomic && !writes.every((write) => this.matches(write)))
      return writes.map(({ key }) => this.conflict(key));
    return writes.map((write) => this.put(write));
  }

  async deleteMany(keys: readonly string[]): Promise<void> {
    this.calls.deleteMany++;
    this.check();
    for (const key of keys) this.entries.delete(key);
  }

  async close(): Promise<void> {}

  /** A separate handle to the same entries, which rejects calls after its `close`. */
  view(): StateStore {
    let closed = false;
    const open =
      <A extends unknown[], R>(method: (...args: A) => Promise<R>) =>
      async (...args: A): Promise<R> => {
        if (closed) throw errors.STORE_CLOSED({});
        return method.apply(this, args);
      };
    return {
      hasAtomicWrites: this.hasAtomicWrites,
      getMany: open(this.getMany),
      putMany: open(this.putMany),
      deleteMany: open(this.deleteMany),
      close: async () => {
        closed = true;
      },
    };
  }

  private matches({ key, expectedVersion }: StateWrite): boolean {
    return expectedVersion === undefined || expectedVersion === (this.live(key)?.version ?? null);
  }

  private conflict(key: string): WriteResult {
    const current = this.live(key);
    return current ? { type: "conflict", current } : { type: "conflict" };
  }

  private put(write: StateWrite): WriteResult {
    if (!this.matches(write)) return this.conflict(write.key);
    const version = String(++this.versions);
    const { key, expiresAt } = write;
    const value = Uint8Array.from(write.value);
    this.entries.set(key, expiresAt === undefined ? { key, value, version } : { key, value, version, expiresAt });
    return { type: "written", version };
  }

  private live(key: string): StateEntry | undefined {
    const entry = this.entries.get(key);
    return entry?.expiresAt !== undefined && entry.expiresAt <= this.clock.now() ? undefined : entry;
  }

  private check(): void {
    if (this.failure !== undefined) throw this.failure as Error;
  }
}
