import { createBridge } from "@mqb/core";
import { describeError } from "@mqb/sdk";
import { eventually, freePort, recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, isPostgres, openSink, registry, type Server, serverUrl } from "./databases.ts";
import { hungProxy } from "./hung-proxy.ts";
import { createMirror } from "./mirror.ts";
import { change } from "./sink-suite.ts";

const SHORT = { response_timeout_ms: 200 };
const APPENDS = { ...SHORT, columns: "auto" };
const TIMEOUT = { timeout: 120_000 };
const POLL = { timeout: 60_000 };
const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v text)";
/** Two inspections that report a stalled session are a timeout. */
const INSPECTIONS = 3;
const MIRROR_FAULTS = [
  ["target", "first copy", [/copied/]],
  ["target", "changes", [/changed/, /COMMIT/]],
  ["source", "first copy", [/COPY \(SELECT|SELECT `id`, `v` FROM/]],
] as const;

function startRoute(config: object) {
  const bridge = createBridge({ registry, log: recordingLogger() });
  onTestFinished(async () => void (await bridge.stop()));
  const route = bridge.route("r", { ...config, reconnect_interval_ms: 10, startup_timeout_ms: 60_000 });
  return route.start().then(() => route);
}

/** Statements that take long, and connections that go silent. `pooler` names a PgBouncer in front of the server. */
export function silenceSuite(server: Server, pooler?: string): void {
  const proxyTo = (db: Database) => hungProxy(pooler ? serverUrl(pooler, db.name) : db.url);

  describe(`response_timeout_ms on ${pooler ?? server}`, TIMEOUT, () => {
    it("does not interrupt a long statement", async () => {
      const proxy = await proxyTo(await createDatabase(server, TABLE));
      const sleep = isPostgres(server) ? "pg_sleep(1)::text" : "SLEEP(1)";
      const sink = await openSink(proxy, { ...SHORT, lookup_query: `SELECT ${sleep} AS slept` });
      expect(await sink.send("{}")).toEqual(["ok"]);
      expect(sink.warnings()).toEqual([]);
    });

    it("does not interrupt a lock wait", async () => {
      const db = await createDatabase(server, TABLE);
      const proxy = await proxyTo(db);
      const sink = await openSink(proxy, APPENDS);
      await db.query("BEGIN");
      await db.query("INSERT INTO t VALUES (1, 'other')");
      const before = proxy.accepted();
      const sending = sink.send('{"id":1,"v":"a"}');
      await eventually(() => proxy.accepted() > before + INSPECTIONS, "the inspections");
      await db.query("ROLLBACK");
      expect(await sending).toEqual(["ok"]);
      expect(sink.warnings()).toEqual([]);
    });

    it("fails one send, and uses none of the other silent connections of the pool", async () => {
      const proxy = await proxyTo(await createDatabase(server, TABLE));
      const sleep = isPostgres(server) ? "pg_sleep(0.05)::text" : "SLEEP(0.05)";
      const sink = await openSink(proxy, { ...SHORT, lookup_query: `SELECT ${sleep} AS slept` });
      await Promise.all([1, 2, 3].map(() => sink.send("{}")));
      proxy.silence();
      expect(await sink.send("{}")).toEqual([expect.stringMatching(/^connection: .*response_timeout_ms/)]);
      expect(await sink.send("{}")).toEqual(["ok"]);
    });

    it.each([
      ["lost", false],
      ["executed", true],
    ])("writes each row exactly once if a COMMIT is %s", async (_, isForwarded) => {
      const db = await createDatabase(
        server,
        "CREATE TABLE s (id int PRIMARY KEY, v text)",
        "CREATE TABLE t (id int, v text)",
        "INSERT INTO s VALUES (1, 'a'), (2, 'b'), (3, 'marked'), (4, 'd'), (5, 'e')",
      );
      const proxy = await proxyTo(db);
      proxy.silenceAt({ patterns: [/marked/, /COMMIT/], isForwarded });
      const route = await startRoute({
        input: { sqlx: { url: db.url, table: "s", cursor_column: "id", cursor_id: "c", cursor_safety: "none" } },
        output: { sqlx: { url: proxy.url, table: "t", ...APPENDS, exactly_once: true } },
        batch_size: 2,
      });
      await expect.poll(() => db.query("SELECT id FROM t WHERE id = 5"), POLL).toEqual(["5"]);
      expect(route.status().reconnects).toBeGreaterThan(0);
      await route.stop();
      expect(proxy.silences()).toBe(1);
      expect(await db.query("SELECT id FROM t ORDER BY id")).toEqual(["1", "2", "3", "4", "5"]);
    });

    it("releases the row locks of an abandoned transaction, which has no idle timeout", async () => {
      const db = await createDatabase(server, TABLE);
      const proxy = await proxyTo(db);
      const sink = await openSink(proxy, { ...APPENDS, key: "id", apply_changes: true });
      proxy.silenceAt({ patterns: [/marked/, /COMMIT/] });
      const rows = [change("insert", { id: 1, v: "marked" }), change("delete", { id: 2 })];
      expect(await sink.send(...rows)).toEqual(rows.map(() => expect.stringMatching(/response_timeout_ms/)));
      await db.query("INSERT INTO t VALUES (1, 'other')");
    });

    if (pooler) return;

    it("keeps waiting, with a warning, while the user is at its connection limit", async () => {
      const db = await createDatabase(server, TABLE);
      const url = await limitedUser(db);
      const sink = await openSink({ url }, { ...APPENDS, max_connections: 1 });
      await db.query("BEGIN");
      await db.query("INSERT INTO t VALUES (1, 'other')");
      const earlier = sink.warnings().length;
      const sending = sink.send('{"id":1,"v":"a"}');
      await expect.poll(() => sink.warnings()[earlier], POLL).toContain("cannot check whether");
      await db.query("ROLLBACK");
      expect(await sending).toEqual(["ok"]);
    });

    it("leaves a scan alone during backpressure, and fails it if the server is blocked on a silent connection", async () => {
      const db = await createDatabase(server, TABLE);
      const proxy = await proxyTo(db);
      const digits = `(${Array.from({ length: 10 }, (_, n) => `SELECT ${n} AS n`).join(" UNION ALL ")})`;
      const query = `SELECT repeat('x', 10000) AS v FROM ${digits} a, ${digits} b, ${digits} c, ${digits} d, ${digits} e`;
      const bridge = createBridge({ registry, log: recordingLogger() });
      const consumer = await bridge.openConsumer({ sqlx: { url: proxy.url, query, ...SHORT } });
      onTestFinished(() => consumer.close());
      const receive = async () => (await consumer.receive(100, new AbortController().signal)).commit();
      await receive();
      await db.query(isPostgres(server) ? "SELECT pg_sleep(0.8)" : "SELECT SLEEP(0.8)");
      // More than the socket buffers hold.
      for (let n = 0; n < 30; n++) await receive();
      proxy.silence();
      const drain = async (): Promise<never> => {
        for (;;) await receive();
      };
      expect(await drain().catch(describeError)).toMatch(/not executing the statement/);
    });

    it.each(MIRROR_FAULTS)("lets a mirror recover if its %s goes silent during the %s", async (side, _, patterns) => {
      const mirror = await createMirror(server, server, TABLE, "INSERT INTO t VALUES (1, 'copied'), (2, 'b')");
      const proxy = await hungProxy(mirror[side].url);
      proxy.silenceAt({ patterns, isForwarded: patterns.length === 1 });
      const [[type, options]] = Object.entries(mirror.route.input) as [[string, object]];
      const silent = { url: proxy.url, ...SHORT };
      const route = await startRoute({
        input: { [type]: { ...options, ...(side === "source" && silent) } },
        output: { sqlx: { url: mirror.target.url, ...(side === "target" && silent) } },
      });
      const rows = () => mirror.targetRows("t").catch(() => []);
      await expect.poll(rows, POLL).toEqual(["1|copied", "2|b"]);
      await mirror.write("UPDATE t SET v = 'changed' WHERE id = 2");
      await expect.poll(rows, POLL).toEqual(["1|copied", "2|changed"]);
      expect(proxy.silences()).toBe(1);
      await route.stop();
    });

    it("suggests a remedy if the connection is refused", async () => {
      const url = Object.assign(new URL(serverUrl(server)), { port: await freePort() }).href;
      await expect(openSink({ url })).rejects.toMatchObject({ hint: expect.stringContaining("the server is running") });
    });
  });
}

/** Creates a user who may open one connection and write to table `t`. Returns its URL. */
async function limitedUser(db: Database): Promise<string> {
  const { name } = db;
  const postgres = isPostgres(db.server);
  await db.query(
    postgres
      ? `CREATE USER ${name} PASSWORD 'p' CONNECTION LIMIT 1`
      : `CREATE USER ${name} IDENTIFIED BY 'p' WITH MAX_USER_CONNECTIONS 1`,
  );
  await db.query(`GRANT SELECT, INSERT ON t TO ${name}`);
  onTestFinished(async () => {
    if (postgres) await db.query(`DROP OWNED BY ${name}`);
    await db.query(`DROP USER ${name}`);
  });
  return Object.assign(new URL(db.url), { username: name, password: "p" }).href;
}
