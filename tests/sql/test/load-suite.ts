import { readFile, writeFile } from "node:fs/promises";
import { endpointFromUri } from "@mqb/config";
import { createBridge, type RouteRunOptions } from "@mqb/core";
import { describeError } from "@mqb/sdk";
import { recordingLogger, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, isPostgres, registry, type Server } from "./databases.ts";

export const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v varchar(9) DEFAULT 'default', CHECK (id > 0))";
export const OLD_ROWS = "INSERT INTO t (id, v) VALUES (1, 'old'), (2, 'old')";
export const OLD = ["1|old", "2|old"];
export const WAIT = { timeout: 20_000, interval: 10 };

export const rowsOf = (db: Database, table = "t"): Promise<string[]> =>
  db.query(`SELECT id, v FROM ${table} ORDER BY id`);
export const newRows = (...ids: number[]): object[] => ids.map((id) => ({ id, v: "new" }));

export async function stagingTables(db: Database): Promise<string[]> {
  const schema = isPostgres(db.server) ? "" : "AND table_schema = DATABASE()";
  return await db.query(
    db.server === "sqlite"
      ? "SELECT name FROM sqlite_schema WHERE name LIKE 'mqb_load%'"
      : `SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'mqb_load%' ${schema}`,
  );
}

/** A new database, and routes that load its table `t`. A source is a list of records or an input. */
export async function createLoads(server: Server, ...statements: string[]) {
  const db = await createDatabase(server, ...statements);
  const dir = await TempDir.create();
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  onTestFinished(() => bridge.stop().then(() => dir.remove()));
  let count = 0;
  const create = async (source: object[] | object, sink: object = {}, options: object = {}, run?: RouteRunOptions) => {
    const name = `load${count++}`;
    const path = dir.file(`${name}.jsonl`);
    if (Array.isArray(source)) await writeFile(path, source.map((row) => `${JSON.stringify(row)}\n`).join(""));
    const input = Array.isArray(source) ? endpointFromUri(path, "input", registry) : source;
    const { middlewares = [], ...sqlx } = sink as { middlewares?: object[] };
    const output = { sqlx: { url: db.url, table: "t", columns: "auto", load_mode: "replace", ...sqlx }, middlewares };
    const defaults = { exit_on_empty: true, batch_size: 1, startup_timeout_ms: 60_000 };
    const route = bridge.route(name, { input, output, ...defaults, ...options }, run);
    const result = route.done.then(({ outcome, error }) => (outcome === "failed" ? describeError(error) : outcome));
    return { route, result };
  };
  return {
    db,
    dir,
    log,
    /** Resolves with `completed` or the error. */
    async load(...args: Parameters<typeof create>): Promise<string> {
      const { route, result } = await create(...args);
      await route.start().catch(() => {});
      return await result;
    },
    /** Starts a load, and pauses it after its first row has been written. */
    async begin(...args: Parameters<typeof create>) {
      const { route, result } = await create(...args);
      const stopObserving = route.observe(() => route.pause());
      await route.start();
      await expect.poll(() => route.status().accounting.delivered, WAIT).toBe(1);
      stopObserving();
      const finish = (): Promise<string> => {
        route.resume();
        return result;
      };
      return { route, result, finish };
    },
  };
}

export function loadSuite(server: Server): void {
  it("replaces the rows only at the end, and keeps them after a stop, a limit or a rejected row", async () => {
    const { db, load, begin } = await createLoads(server, TABLE, OLD_ROWS);
    const stopped = await begin(newRows(2, 3));
    expect(await rowsOf(db)).toEqual(OLD);
    await stopped.route.stop();
    expect(await stopped.result).toContain("the route was stopped");
    expect(await load(newRows(2, 3), {}, {}, { limit: 1 })).toContain("the limit was reached");
    expect(await load(newRows(2, -3, 4))).toMatch(/target is unchanged: stopped at record 2 of /);
    expect(await rowsOf(db)).toEqual(OLD);

    const limits = { commit_concurrency_limit: 1, max_in_flight_bytes: 1, concurrency: 4 };
    expect(await load([...newRows(2, 3), { id: 4 }], {}, limits)).toBe("completed");
    expect(await rowsOf(db)).toEqual(["2|new", "3|new", "4|default"]);
    expect(await load({ sqlx: { url: db.url, query: "SELECT id + 1 AS id, v FROM t" } })).toBe("completed");
    expect(await load({ sqlx: { url: db.url, table: "t", cursor_column: "id" } })).toBe("completed");
    expect(await rowsOf(db)).toEqual(["3|new", "4|new", "5|default"]);
    expect(await load([...newRows(7), { id: 7, v: "last" }], { key: "id" })).toBe("completed");
    expect(await rowsOf(db)).toEqual(["7|last"]);
    expect(await load([])).toContain("the source has no records");
    expect(await rowsOf(db)).toEqual(["7|last"]);
    expect(await load({ sqlx: { url: db.url, query: "SELECT * FROM t WHERE id < 0" } })).toBe("completed");
    expect(await rowsOf(db)).toEqual([]);
  });

  it("omits a row only if the route drops or dead-letters it explicitly, and never all rows", async () => {
    const { db, dir, load } = await createLoads(server, TABLE, OLD_ROWS);
    const dlq = { middlewares: [{ dlq: { endpoint: { file: { path: dir.file("dlq"), format: "raw" } } } }] };
    expect(await load(newRows(-1), dlq)).toContain("every message was dropped or dead-lettered");
    await writeFile(dir.file("packed"), "damaged\n");
    const damaged = {
      file: { path: dir.file("packed"), format: "raw" },
      middlewares: [{ unpack: { on_error: "drop" } }],
    };
    expect(await load(damaged)).toContain("1 messages were dropped");
    expect(await rowsOf(db)).toEqual(OLD);
    expect(await load(newRows(3, -2, 4), dlq, { batch_size: 10 })).toBe("completed");
    expect(await rowsOf(db)).toEqual(["3|new", "4|new"]);
    expect(await readFile(dir.file("dlq"), "utf8")).toContain('"id":-2');
    expect(await load(newRows(5, -3), {}, { on_error: "drop" })).toBe("completed");
    expect(await rowsOf(db)).toEqual(["5|new"]);
  });

  it("creates a missing table only at the end, and replaces its rows through an insert_query", async () => {
    const { db, load, begin } = await createLoads(server);
    const creates = { auto_create_table: true };
    expect(await load(newRows(1, 2), creates, {}, { limit: 1 })).toContain("the limit was reached");
    const running = await begin([...newRows(1), { id: 2, v: "new", late: 1 }], creates);
    await expect(rowsOf(db)).rejects.toThrow();
    expect(await running.finish()).toBe("completed");
    expect(await db.query("SELECT id, late FROM t ORDER BY id")).toEqual(["1|NULL", "2|1"]);
    const insert_query = "INSERT INTO t (id, v) VALUES (${payload:id}, 'query')";
    expect(await load(newRows(4), { columns: null, insert_query })).toBe("completed");
    expect(await rowsOf(db)).toEqual(["4|query"]);
    expect(await stagingTables(db)).toEqual([]);
  });

  it("keeps the rows that reference the table, and fails if one would lose its parent", async () => {
    const { db, load } = await createLoads(
      server,
      "CREATE TABLE t (id int PRIMARY KEY, v varchar(9), twice int GENERATED ALWAYS AS (id * 2) STORED)",
      "CREATE TABLE child (id int, CONSTRAINT to_t FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE)",
      OLD_ROWS,
      "INSERT INTO child VALUES (2)",
    );
    expect(await load(newRows(1, 3))).toMatch(/rows of .*child.* would violate the foreign key/);
    expect(await rowsOf(db)).toEqual(OLD);
    expect(await load(newRows(2, 3))).toBe("completed");
    expect(await db.query("SELECT * FROM t ORDER BY id")).toEqual(["2|new|4", "3|new|6"]);
    expect(await db.query("SELECT id FROM child")).toEqual(["2"]);
  });

  it("does not mix two concurrent loads", async () => {
    const { db, log, load, begin } = await createLoads(server, TABLE);
    const first = await begin(newRows(1, 2));
    const second = load(newRows(3, 4));
    if (server !== "sqlite") await expect.poll(() => JSON.stringify(log.entries), WAIT).toContain("another load");
    expect(await Promise.all([first.finish(), second])).toEqual(["completed", "completed"]);
    expect(await rowsOf(db)).toEqual(["3|new", "4|new"]);
  });
}
