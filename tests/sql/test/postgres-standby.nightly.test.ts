import { execFile } from "node:child_process";
import { type AddressInfo, connect, createServer } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createBridge } from "@mqb/core";
import { recordingLogger, TempDir } from "@mqb/testkit";
import pg from "pg";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { cdcInput, createDatabase, type Database, drain, openSink, registry, serverUrl } from "./databases.ts";
import { cursorOn, openTransaction, SHORT_WAIT } from "./incremental-suite.ts";
import { ALL, TABLE } from "./sink-suite.ts";

const SERVICES = fileURLToPath(new URL("../../../scripts/services", import.meta.url));
const POLL = { timeout: 60_000 };

/** A promotion cannot be undone. */
async function recreateServers(): Promise<void> {
  for (const verb of ["wipe", "up"]) await promisify(execFile)(SERVICES, [verb, "postgres-standby"]);
}
beforeAll(recreateServers, 300_000);
afterAll(recreateServers, 300_000);

async function onStandby(sql: string, database?: string): Promise<unknown[]> {
  const client = new pg.Client(serverUrl("postgres_standby", database));
  await client.connect();
  try {
    return (await client.query({ text: sql, rowMode: "array" })).rows.flat();
  } finally {
    await client.end();
  }
}

async function replicated(primary: Database): Promise<void> {
  const [lsn] = await primary.query("SELECT pg_current_wal_lsn()");
  await expect.poll(() => onStandby(`SELECT pg_last_wal_replay_lsn() >= '${lsn}'`), POLL).toEqual([true]);
}

function bothHosts({ name, url }: Database, attributes: string): string {
  const standby = new URL(serverUrl("postgres_standby", name));
  return `${standby.href.replace(standby.host, `${standby.host},${new URL(url).host}`)}?target_session_attrs=${attributes}`;
}

function newBridge(log = recordingLogger()) {
  const bridge = createBridge({ registry, log });
  onTestFinished(async () => void (await bridge.stop()));
  return bridge;
}

it.each([
  ["any", true],
  ["read-only", true],
  ["standby", true],
  ["prefer-standby", true],
  ["read-write", false],
  ["primary", false],
])("target_session_attrs=%s selects the standby: %s", async (attributes, isStandby) => {
  const db = await createDatabase("postgres_primary", "CREATE VIEW v AS SELECT 1 AS id, pg_is_in_recovery() AS v");
  const target = await createDatabase("postgres", TABLE);
  await replicated(db);
  await drain({
    input: { sqlx: { url: bothHosts(db, attributes), table: "v", cursor_column: "id" } },
    output: { sqlx: { url: target.url, table: "t", columns: "auto", apply_changes: true } },
  });
  expect(await target.query(ALL)).toEqual([`1|${isStandby}`]);
});

it("a cursor on a standby delivers a late commit of the primary", async () => {
  const db = await createDatabase("postgres_primary", TABLE);
  // The newer transaction commits last, so a snapshot of the standby does not list it.
  const older = await openTransaction(db, "INSERT INTO t VALUES (2, 'b')");
  const newer = await openTransaction(db, "INSERT INTO t VALUES (1, 'a')");
  await older("COMMIT");
  await replicated(db);
  const drainCursor = await cursorOn(serverUrl("postgres_standby", db.name), { cursor_column: "id" });
  await drainCursor(SHORT_WAIT);
  await newer("COMMIT");
  await replicated(db);
  expect((await drainCursor()).rows).toEqual(["a", "b"]);
  expect((await drainCursor()).rows).toEqual([]);
});

it("a sink leaves a standby once a proxy sends new connections to the primary", async () => {
  const db = await createDatabase("postgres_primary", TABLE);
  const source = await createDatabase("sqlite", TABLE, "INSERT INTO t VALUES (1, 'a')");
  await replicated(db);
  let upstream = new URL(serverUrl("postgres_standby", db.name));
  const proxy = createServer((client) => {
    const server = connect(Number(upstream.port), upstream.hostname);
    for (const socket of [client, server]) socket.on("error", () => {});
    client.pipe(server).pipe(client);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void proxy.close());
  const url = Object.assign(new URL(db.url), { port: `${(proxy.address() as AddressInfo).port}` }).href;
  // A second user keeps the shared pool open while the route reconnects.
  await openSink({ url });
  const route = newBridge().route("r", {
    input: { sqlx: { url: source.url, table: "t", cursor_column: "id" } },
    output: { sqlx: { url, table: "t", columns: "auto", key: "id" } },
    reconnect_interval_ms: 20,
    startup_timeout_ms: 60_000,
  });
  await route.start();
  await expect.poll(() => route.status().error, POLL).toContain("25006");
  upstream = new URL(db.url);
  await expect.poll(() => db.query(ALL), POLL).toEqual(["1|a"]);
  expect(route.status().accounting.dropped).toBe(0);
});

it.each(["capture_all", "capture_new"])("%s drains a standby", async (consume) => {
  await using dir = await TempDir.create();
  const db = await createDatabase("postgres_primary", TABLE, "CREATE PUBLICATION p FOR TABLE t");
  const target = await createDatabase("sqlite", TABLE);
  await db.query("INSERT INTO t VALUES (1, 'before')");
  await replicated(db);
  const route = {
    input: cdcInput(db, dir, "c", { url: serverUrl("postgres_standby", db.name), consume }),
    output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
  };
  // A standby creates a slot only after the primary has logged its running transactions.
  let isDone = false;
  const first = drain(route).finally(() => (isDone = true));
  await Promise.all([
    first,
    expect.poll(() => db.query("SELECT pg_log_standby_snapshot()").then(() => isDone), POLL).toBe(true),
  ]);
  await db.query("INSERT INTO t VALUES (2, 'after')");
  await replicated(db);
  await drain(route);
  expect(await target.query(ALL)).toEqual([...(consume === "capture_all" ? ["1|before"] : []), "2|after"]);
});

it("after a promotion, a sink follows the new primary and CDC reports the lost slot", async () => {
  await using dir = await TempDir.create();
  const db = await createDatabase("postgres_primary", TABLE, "CREATE PUBLICATION p FOR TABLE t");
  const cdc = (options: object) => ({
    input: cdcInput(db, dir, "c", { consume: "capture_new", ...options }),
    output: { null: null },
  });
  await drain(cdc({}));
  const sink = await openSink({ url: bothHosts(db, "read-write") });
  expect(await sink.send('{"id":1}')).toEqual(["ok"]);
  await replicated(db);

  await onStandby("SELECT pg_promote()");
  await db.query(`ALTER DATABASE ${db.name} SET default_transaction_read_only = on`);
  await db.query(
    `SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = 'mqb' AND datname = '${db.name}'`,
  );
  await expect.poll(() => sink.send('{"id":2}'), POLL).toEqual(["ok"]);
  expect(await onStandby("SELECT id FROM t ORDER BY id", db.name)).toEqual([1, 2]);

  const url = serverUrl("postgres_standby", db.name);
  for (const consume of ["capture_new", "capture_all"]) {
    const opening = newBridge().openConsumer(cdc({ url, consume }).input);
    await expect(opening).rejects.toMatchObject({ code: "MQB_POSTGRES_SLOT_DROPPED" });
  }
  expect(await onStandby("SELECT slot_name FROM pg_replication_slots")).toEqual([]);

  const log = recordingLogger();
  const withoutStore = cdc({ url, checkpoint_store: null, cursor_id: null });
  await (await newBridge(log).openConsumer(withoutStore.input)).close();
  expect(log.entries).toContainEqual(
    expect.objectContaining({ level: "warn", message: expect.stringMatching(/promoted.*create_slot: false/) }),
  );
});
