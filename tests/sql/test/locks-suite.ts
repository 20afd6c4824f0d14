import { createBridge } from "@mqb/core";
import { describeError } from "@mqb/sdk";
import { recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, isPostgres, registry, type Server } from "./databases.ts";
import { openTransaction } from "./incremental-suite.ts";
import { createMirror } from "./mirror.ts";

const TIMEOUT = { timeout: 240_000 };
const POLL = { timeout: 120_000, interval: 100 };
const TABLES = ["t", "u"].flatMap((name) => [
  `CREATE TABLE ${name} (id int PRIMARY KEY, a int, b int)`,
  `INSERT INTO ${name} VALUES (1, 1, 1)`,
]);

function createRoute(config: object, code: object = {}) {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  onTestFinished(async () => void (await bridge.stop()));
  return { log, route: bridge.route("r", { ...config, startup_timeout_ms: 60_000 }, code) };
}

/** Far more than the buffers between the server and the route hold. */
function fill(database: Database): Promise<unknown> {
  const digits = "(SELECT 0 AS n UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5)";
  const id = "a.n + 6 * b.n + 36 * c.n + 216 * d.n";
  return database.query(
    `INSERT INTO t SELECT ${id}, repeat('x', 50000) FROM ${digits} a, ${digits} b, ${digits} c, ${digits} d`,
  );
}

/** A handler that stands for a stalled target of any kind. */
function stall() {
  let hasStalled = false;
  let resume = (): void => {};
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  onTestFinished(() => resume());
  return {
    resume,
    reached: () => expect.poll(() => hasStalled, POLL).toBe(true),
    async handler<T>(message: T): Promise<T> {
      hasStalled = true;
      await resumed;
      return message;
    },
  };
}

export function testOpenTransaction(from: Server, to: Server): void {
  it(`migrates ${from} while a transaction is open on ${to}, names it, and catches up`, TIMEOUT, async () => {
    const mirror = await createMirror(from, to, ...TABLES);
    await mirror.expectMirrored("t", "u");
    const reader = await openTransaction(mirror.target, `SELECT * FROM ${mirror.inTarget("t")}`);
    if (isPostgres(to)) await reader("SET application_name = 'report'");
    // Both tables are copied from one snapshot, which still has to read u when it waits for t.
    await mirror.write("ALTER TABLE t DROP a", "ALTER TABLE u DROP a");
    const { route, log } = createRoute(mirror.route);
    await route.start();

    const blocker = isPostgres(to)
      ? /blocked by pid \d+ \(user "mqb", application "report", in a transaction since \d{4}-/
      : /blocked by .*connection \d+ \(user "mqb", in a transaction since \d{4}-/;
    await expect.poll(() => route.status().error, POLL).toMatch(blocker);
    expect(route.status().healthy).toBe(false);
    expect(log.at("warn")).toContainEqual(expect.stringMatching(blocker));

    await mirror.write("ALTER TABLE t ADD c int", "ALTER TABLE u ADD c int", "INSERT INTO t VALUES (2, 2, 2)");
    // Another reader of the target is not stuck behind mqb's DDL.
    expect(await mirror.targetRows("t")).toEqual(["1|1|1"]);

    await reader("COMMIT");
    await expect.poll(() => mirror.targetRows("t"), POLL).toEqual(["1|1|NULL", "2|2|2"]);
    await expect.poll(() => mirror.targetRows("u"), POLL).toEqual(["1|1|NULL"]);
    await expect.poll(() => route.status().healthy, POLL).toBe(true);
  });
}

export function testStalledScan(server: Server, url = (database: Database) => database.url): void {
  it(`stops a stalled copy of a table of ${server} for a migration`, TIMEOUT, async () => {
    const source = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v text)");
    await fill(source);
    const target = stall();
    const input = { sqlx: { url: url(source), table: "t" } };
    const { route } = createRoute({
      input,
      output: { null: {} },
      exit_on_empty: true,
      batch_size: 1,
      handler: target.handler,
    });
    await route.start();
    await target.reached();

    await source.query("ALTER TABLE t ADD c int");
    target.resume();
    const { outcome, error } = await route.done;
    expect(outcome).toBe("failed");
    expect(describeError(error)).toContain("to release its locks");
  });
}

export function testStalledMirror(server: Server): void {
  it(`repeats a stalled snapshot of ${server} after a migration`, TIMEOUT, async () => {
    const mirror = await createMirror(server, "sqlite", "CREATE TABLE t (id int PRIMARY KEY, v text)");
    await fill(mirror.source);
    const target = stall();
    const { route } = createRoute({ ...mirror.route, batch_size: 16, handler: target.handler });
    await route.start();
    await target.reached();

    await mirror.write("ALTER TABLE t ADD c int DEFAULT 7");
    target.resume();
    const copied = () => mirror.target.query("SELECT count(*) FROM t WHERE c = 7").catch(String);
    await expect.poll(copied, POLL).toEqual(["1296"]);
  });
}

export function testStalledKeylessSnapshot(server: Server): void {
  it(`does not double the rows of a stalled snapshot of ${server} that has no key`, TIMEOUT, async () => {
    const source = await createDatabase(server, "CREATE TABLE t (id int, v text)");
    await fill(source);
    const target = stall();
    const input = {
      [isPostgres(server) ? "postgres_cdc" : "mysql_cdc"]: { url: source.url, tables: "t", consume: "snapshot" },
    };
    const { route } = createRoute({
      input,
      output: { null: {} },
      exit_on_empty: true,
      batch_size: 16,
      reconnect_interval_ms: 10,
      handler: target.handler,
    });
    await route.start();
    await target.reached();

    await source.query("ALTER TABLE t ADD c int");
    target.resume();
    const { outcome, error } = await route.done;
    expect(outcome).toBe("failed");
    expect(describeError(error)).toContain("starting over would repeat them");
  });
}

export function testIdleSnapshot(server: Server): void {
  it(`ends a snapshot of ${server} that is stalled between two tables`, TIMEOUT, async () => {
    const mirror = await createMirror(server, "sqlite", ...TABLES);
    const target = stall();
    const { route } = createRoute({ ...mirror.route, handler: target.handler });
    await route.start();
    await target.reached();

    await mirror.write("ALTER TABLE u DROP a");
    target.resume();
    await expect.poll(() => mirror.targetRows("u").catch(String), POLL).toEqual(["1|1"]);
    expect(await mirror.targetRows("t")).toEqual(["1|1|1"]);
  });
}

export function testRowLock(server: Server): void {
  it(`names the transaction that has locked a row of ${server}`, TIMEOUT, async () => {
    const source = await createDatabase("sqlite", ...TABLES);
    const target = await createDatabase(server, ...TABLES);
    const writer = await openTransaction(target, "UPDATE t SET a = 2");
    const output = { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } };
    const { route } = createRoute({ input: { sqlx: { url: source.url, table: "t" } }, output, exit_on_empty: true });
    await route.start();

    await expect.poll(() => route.status().error, POLL).toMatch(/blocked by (?:pid|connection) \d+ \(user "mqb"/);
    await writer("COMMIT");
    expect(await route.done).toMatchObject({ outcome: "completed" });
  });
}
