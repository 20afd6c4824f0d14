import { setTimeout as sleep } from "node:timers/promises";
import { eventually, type RunningProcess, TempDir } from "@mqb/testkit";
import { expect, onTestFinished } from "vitest";
import { schemaOf, startCli } from "../../../sql/test/cli.ts";
import { createDatabase, type Database, isPostgres, type Server } from "../../../sql/test/databases.ts";

const DEADLINE_MS = 60_000;
const ROWS = 40;

export interface TakeoverOptions {
  /** A mirror of all tables, or `capture_all` into one. */
  readonly kind: "database" | "table";
  /** The pause before each send of the first process. */
  readonly delayMs?: number;
  /** Lets the standby take over without waiting for the lease to expire. PostgreSQL targets only. */
  readonly endsLease?: boolean;
}

/** Two processes that mirror the PostgreSQL table `t`, with their lease in the target. */
async function createPair(server: Server, { kind, delayMs = 0, endsLease }: TakeoverOptions) {
  const source = await createDatabase(
    "postgres",
    "CREATE TABLE t (id int PRIMARY KEY, v int)",
    `INSERT INTO t SELECT n, 0 FROM generate_series(1, ${ROWS}) n`,
    ...(kind === "table" ? ["CREATE PUBLICATION p FOR TABLE t"] : []),
  );
  const target = await createDatabase(server);
  const dir = await TempDir.create();
  const started: RunningProcess[] = [];
  onTestFinished(async ({ task }) => {
    for (const replica of started) await replica[Symbol.asyncDispose]();
    if (task.result?.state === "fail") process.stderr.write(started.map(({ stderr }) => stderr).join("\n---\n"));
    await dir.remove();
  });
  const store = `${target.url}?table=mqb_state`;
  const common = { url: source.url, slot_name: source.name, cursor_id: "c", checkpoint_store: store };
  const input = { ...common, ...(kind === "table" ? { publication: "p", consume: "capture_all" } : { tables: "*" }) };
  const sink = {
    url: target.url,
    ...(kind === "table" && { table: "t", columns: "auto", key: "id", auto_create_table: true }),
  };
  const start = (delay_ms: number): RunningProcess => {
    const output = { sqlx: sink, middlewares: delay_ms > 0 ? [{ delay: { delay_ms } }] : [] };
    const route = {
      input: { postgres_cdc: input },
      output,
      batch_size: 10,
      reconnect_interval_ms: 100,
      startup_timeout_ms: DEADLINE_MS,
    };
    started.push(startCli(dir.path, "run", "--no-metrics", "--config-str", JSON.stringify({ routes: { r: route } })));
    return started.at(-1)!;
  };
  const logs = (replica: RunningProcess, text: RegExp) =>
    eventually(() => text.test(replica.stderr), `${text}`, DEADLINE_MS);
  const table = isPostgres(server) ? `${schemaOf(source)}.t` : "t";
  const targetRows = () => target.query(`SELECT id, v FROM ${table} ORDER BY id`).catch(() => []);
  const sourceRows = () => source.query("SELECT id, v FROM t ORDER BY id");
  const caughtUp = async () => expect.poll(targetRows, { timeout: DEADLINE_MS }).toEqual(await sourceRows());
  const leader = start(delayMs);
  return {
    source,
    target,
    leader,
    logs,
    caughtUp,
    /** Suspends the leader, lets a standby write newer values, and expects that the resumed leader does not change them. */
    async takeOver(whileSuspended?: () => Promise<unknown>): Promise<void> {
      // SQLite has no server that ends the transaction of a suspended process, so suspend the leader outside of one.
      if (server === "sqlite") await target.query("BEGIN IMMEDIATE");
      process.kill(leader.pid!, "SIGSTOP");
      if (server === "sqlite") await target.query("ROLLBACK");

      await whileSuspended?.();
      await source.query("UPDATE t SET v = 2");
      await source.query(`DELETE FROM t WHERE id = ${ROWS}`);
      if (endsLease) {
        const exited = `replace(convert_from(value, 'UTF8'), '"pid":${leader.pid},', '"pid":2147483647,')`;
        await target.query(`UPDATE mqb_state SET value = convert_to(${exited}, 'UTF8'), version = 'ended'`);
      }
      const successor = start(0);
      await caughtUp();
      process.kill(leader.pid!, "SIGCONT");
      await logs(leader, /standby/);
      expect(await targetRows()).toEqual(await sourceRows());
      await source.query("UPDATE t SET v = 3 WHERE id = 2");
      await caughtUp();
      expect(successor.stderr).not.toContain("taken over the writes");
    },
  };
}

export async function suspendBeforeWrite(server: Server, options: TakeoverOptions): Promise<void> {
  const { source, caughtUp, takeOver } = await createPair(server, { ...options, delayMs: 1000 });
  await caughtUp();
  await source.query("UPDATE t SET v = 1 WHERE id = 1");
  const [lsn] = await source.query("SELECT pg_current_wal_lsn()");
  const sent = `SELECT 1 FROM pg_stat_replication JOIN pg_replication_slots ON pid = active_pid WHERE slot_name = '${source.name}' AND sent_lsn >= '${lsn}'`;
  await eventually(async () => (await source.query(sent)).length > 0, "the change to be sent", DEADLINE_MS);
  // The leader reads the change, and then waits in its `delay` middleware.
  await sleep(200);
  await takeOver();
}

export async function suspendInTransaction(server: Server, options: TakeoverOptions): Promise<void> {
  const { source, target, caughtUp, takeOver } = await createPair(server, options);
  await caughtUp();
  await target.query("BEGIN");
  await target.query("SELECT * FROM t WHERE id = 1 FOR UPDATE");
  await source.query("UPDATE t SET v = 1 WHERE id = 1");
  await blocks(target, "t");
  await takeOver(() => target.query("ROLLBACK"));
}

export async function suspendInSnapshot(server: Server, options: TakeoverOptions): Promise<void> {
  const { target, leader, logs, takeOver } = await createPair(server, { ...options, delayMs: 1500 });
  if (options.kind === "table")
    await eventually(
      async () => (await target.query("SELECT 1 FROM t").catch(() => [])).length > 0,
      "the first rows",
      DEADLINE_MS,
    );
  else {
    await logs(leader, /copying public\.t/);
    // The rows of a copy are not visible. Two of its batches are written by then, and at least two are not.
    await sleep(3700);
  }
  await takeOver();
}

export async function suspendInLeaseWrite(server: Server): Promise<void> {
  const { target, caughtUp, takeOver } = await createPair(server, { kind: "table" });
  await caughtUp();
  await target.query("BEGIN");
  await target.query("SELECT * FROM mqb_state FOR UPDATE");
  await blocks(target, "mqb_state");
  await takeOver(() => target.query("ROLLBACK"));
}

/** Waits until a statement on this table waits for the open transaction of the test's own connection. */
function blocks({ server, query }: Database, table: string): Promise<unknown> {
  const waiting = isPostgres(server)
    ? "SELECT 1 FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))"
    : `SELECT 1 FROM information_schema.PROCESSLIST WHERE DB = DATABASE() AND ID <> CONNECTION_ID() AND TIME > 0 AND INFO LIKE '%\`${table}\`%'`;
  return eventually(async () => (await query(waiting)).length > 0, `a write to ${table}`, DEADLINE_MS);
}
