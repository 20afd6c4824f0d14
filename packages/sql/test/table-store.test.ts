import type { StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { FakeClock } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { SqlDatabase } from "../src/contract/database.ts";
import { deleteRows, type Execute, TableStore } from "../src/state/table-store.ts";

const entry: StateEntry = { key: "a", value: Buffer.from("there"), version: "1" };
const write = (key: string): StateWrite => ({ key, value: Buffer.from("new") });

/** Records the statements that the store runs. */
class RecordingStore extends TableStore {
  static on(script: { readonly writes?: readonly (WriteResult | Error)[]; readonly one?: boolean } = {}) {
    const statements: string[] = [];
    const clock = new FakeClock();
    const execute: Execute = async (sql) => {
      statements.push(sql);
      return [];
    };
    const database = {
      execute,
      async transaction(work: (execute: Execute) => Promise<unknown>) {
        statements.push("begin");
        return work(execute);
      },
    } as Partial<SqlDatabase> as SqlDatabase;
    return { statements, clock, store: new RecordingStore(database, clock, script) };
  }
  private readonly script: (WriteResult | Error)[];
  protected override readonly maxStatementWrites: number;
  sweeps = 0;

  private constructor(
    database: SqlDatabase,
    clock: FakeClock,
    { writes = [], one = false }: { writes?: readonly (WriteResult | Error)[]; one?: boolean },
  ) {
    super(database, clock);
    this.script = [...writes];
    this.maxStatementWrites = one ? 2 : 0;
  }

  protected createStatements(): readonly string[] {
    return ["create the table", "create the index"];
  }
  protected async read(execute: Execute, keys: readonly string[]): Promise<Map<string, StateEntry>> {
    await execute(`read ${keys.join(" ")}`, []);
    return new Map([["a", entry]]);
  }
  protected async write(execute: Execute, writes: readonly StateWrite[]): Promise<readonly WriteResult[]> {
    await execute(`write ${writes.map(({ key }) => key).join(" ")}`, []);
    return writes.map(() => {
      const result = this.script.shift() ?? { type: "written", version: "2" };
      if (result instanceof Error) throw result;
      return result;
    });
  }
  protected remove(execute: Execute, keys: readonly string[]): Promise<void> {
    return deleteRows(execute, { table: "t", key: "k", batchSize: 2 }, keys);
  }
  protected override groups(writes: readonly StateWrite[]): readonly (readonly number[])[] {
    return [writes.map((_, i) => i)];
  }
  protected override async sweep(): Promise<void> {
    this.sweeps++;
    throw new Error("the table is busy");
  }
}

describe("a store in a table", () => {
  it("runs its creation statements in order", async () => {
    const { store, statements } = RecordingStore.on();
    await store.create();
    expect(statements).toEqual(["create the table", "create the index"]);
  });

  it("returns the entry of each key in the requested order", async () => {
    const { store } = RecordingStore.on();
    expect(await store.getMany(["b", "a", "b", "a"])).toEqual([undefined, entry, undefined, entry]);
  });

  it("reads the current entry of a conflicting write in the same transaction", async () => {
    const other: StateEntry = { ...entry, key: "c" };
    const { store, statements } = RecordingStore.on({
      writes: [{ type: "conflict" }, { type: "written", version: "2" }, { type: "conflict", current: other }],
    });
    expect(await store.putMany([write("a"), write("b"), write("c")])).toEqual([
      { type: "conflict", current: entry },
      { type: "written", version: "2" },
      { type: "conflict", current: other },
    ]);
    expect(statements).toEqual(["begin", "write a b c", "read a"]);
  });

  it("uses no transaction for one statement, and no statement for no writes", async () => {
    const { store, statements } = RecordingStore.on({ one: true });
    await store.putMany([write("a")]);
    await store.putMany([]);
    await store.putMany([write("a"), write("b"), write("c")]);
    expect(statements).toEqual(["write a", "begin", "write a b c"]);
  });

  it("retries a write after a lock conflict", async () => {
    const { store, statements } = RecordingStore.on({
      writes: [errors.THROTTLED({ target: "a table", reason: "it is locked" })],
    });
    expect(await store.putMany([write("a")])).toEqual([{ type: "written", version: "2" }]);
    expect(statements).toEqual(["begin", "write a", "begin", "write a"]);
  });

  it("backs off before the third attempt", async () => {
    const busy = errors.THROTTLED({ target: "a table", reason: "it is locked" });
    const { store, statements, clock } = RecordingStore.on({ writes: [busy, busy] });
    const written = store.putMany([write("a")]);
    await new Promise((resolve) => setImmediate(resolve));
    expect(statements).toEqual(["begin", "write a", "begin", "write a"]);
    await clock.advance(200);
    expect(await written).toEqual([{ type: "written", version: "2" }]);
    expect(statements).toHaveLength(6);
  });

  it("sweeps at most once a minute, even after a failure", async () => {
    const { store, clock } = RecordingStore.on();
    for (const ms of [0, 59_999, 1, 30_000, 30_000]) {
      await clock.advance(ms);
      await store.putMany([write("a")]);
    }
    expect(store.sweeps).toBe(2);
  });

  it("deletes each row once, in key order and in batches", async () => {
    const { store, statements } = RecordingStore.on();
    await store.deleteMany(["c", "a", "b", "c"]);
    expect(statements).toEqual(["DELETE FROM t WHERE k IN (?, ?)", "DELETE FROM t WHERE k IN (?)"]);
  });
});
