import { silentLogger } from "@mqb/core/plugin";
import mysqlPlugin from "@mqb/mysql";
import postgresPlugin from "@mqb/postgres";
import { codeOf, describeError, kindOf } from "@mqb/sdk";
import { PositionTable, type SqlConnection, type SqlDatabase, type SqlDriver } from "@mqb/sql/unstable";
import sqlitePlugin from "@mqb/sqlite";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, isPostgres, type Server } from "./databases.ts";

const signal = new AbortController().signal;
const WRITER = { route: "r", sink: "s" };
const IDS = "SELECT id FROM t ORDER BY id";

/** Opens a pool with one connection. */
async function connect(url: string, options: object = {}): Promise<SqlDatabase> {
  const services = { ...postgresPlugin.services, ...mysqlPlugin.services, ...sqlitePlugin.services };
  const driver = (services as Record<string, SqlDriver>)[`sql:${url.split(":")[0]}`]!;
  const limits = { maxConnections: 1, minConnections: 0, idleTimeoutMs: 60_000, maxLifetimeMs: 60_000 };
  const database = await driver.connect(
    {
      url,
      responseTimeoutMs: 20_000,
      ...limits,
      acquireTimeoutMs: 60_000,
      testBeforeAcquire: false,
      create: true,
      ...options,
    },
    { path: "output", baseDir: "/", log: silentLogger, signal },
  );
  onTestFinished(() => database.close());
  return database;
}

async function reserve(database: SqlDatabase): Promise<SqlConnection> {
  const connection = await database.reserve(signal);
  onTestFinished(() => connection.close());
  return connection;
}

const outcome = (operation: Promise<unknown>): Promise<string> =>
  operation.then(
    () => "ok",
    (error: unknown) => kindOf(error, "retryable"),
  );
const insert = (connection: SqlDatabase, values: string) =>
  outcome(connection.execute(`INSERT INTO t VALUES (${values})`, []));

/** @param urlOf The URL through which mqb reaches a database. */
export function connectionSuite(server: Server, urlOf = (db: Database): string => db.url): void {
  const isMysql = server !== "sqlite" && !isPostgres(server);
  const setUp = async (...statements: string[]) => {
    const db = await createDatabase(server, ...statements);
    const pool = await connect(urlOf(db));
    return { db, pool, connection: await reserve(pool) };
  };

  it("commits or rolls back operations together, and survives a rejected one", async () => {
    const { db, pool, connection } = await setUp("CREATE TABLE t (id int PRIMARY KEY)");
    await connection.begin(signal);
    expect(await Promise.all(["1", "1", "1", "2"].map((id) => insert(connection, id)))).toEqual([
      "ok",
      "permanent",
      "permanent",
      "ok",
    ]);
    const partly = connection.transaction(async (execute) => {
      for (const id of [3, 2]) await execute(`INSERT INTO t VALUES (${id})`, []);
    });
    expect(await outcome(partly)).toBe("permanent");
    expect(await pool.execute(IDS, [])).toEqual([]);
    await connection.commit();
    const failing = connection.atomically(
      () => insert(connection, "4").then(() => Promise.reject(new Error("no"))),
      signal,
    );
    await expect(failing).rejects.toThrow("no");
    await insert(connection, "5");

    await connection.atomically(async () => {
      await insert(connection, "6");
      if (!(await connection.describe({ table: "u", written: "u" })))
        await connection.execute("/* new */ create table u (id int)", []);
      await connection.execute("INSERT INTO u VALUES (1)", []);
    }, signal);
    await connection.begin(signal);
    await insert(connection, "7");
    expect(await outcome(connection.execute("DROP TABLE u", []))).toBe(isMysql ? "config" : "ok");
    await connection.close();
    expect(await db.query(IDS)).toEqual(["1", "2", "5", "6"]);
    expect(await db.query("SELECT id FROM u")).toEqual(["1"]);
  });

  it("attributes a violated foreign key to its row, even if it is deferred, and ignores it as a replica", async () => {
    const deferred = isMysql ? "" : "DEFERRABLE INITIALLY DEFERRED";
    const { db, pool, connection } = await setUp(
      `CREATE TABLE t (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES t (id) ${deferred})`,
    );
    const rows = ["1, NULL", "2, 9", "3, 1"];
    const outcomes = await connection.atomically(() => Promise.all(rows.map((row) => insert(connection, row))), signal);
    expect(outcomes).toEqual(["ok", "permanent", "ok"]);
    await connection.atomically(() => connection.actAsReplica().then(() => insert(connection, "4, 9")), signal);
    await insert(connection, "5, 9");
    expect(await insert(pool, "6, 9")).toBe("permanent");
    expect(await db.query(IDS)).toEqual(["1", "3", "4", "5"]);
  });

  it("stores positions per partition, and fences a former holder", async () => {
    const { pool, connection } = await setUp();
    const [first, second] = [
      await PositionTable.open(pool, WRITER, signal),
      await PositionTable.open(pool, WRITER, signal),
    ];
    const advance = (table: PositionTable, partition: string, position: string) =>
      connection.atomically(async () => {
        const stored = await table.lock(connection, partition);
        await table.store(connection, partition, position);
        return stored;
      }, signal);
    const special = JSON.stringify({ mqb_format: 1, settled: [], written: [], last: "1 ? é" });
    for (const partition of ["a", "A"]) await first.acquire(partition, signal);
    expect([await advance(first, "a", special), await advance(first, "A", "7")]).toEqual([undefined, undefined]);
    await second.acquire("a", signal);
    expect(await advance(first, "a", "2").catch(codeOf)).toBe("MQB_SQL_FENCED");
    expect([await advance(second, "a", "3"), await advance(first, "A", "8")]).toEqual([special, "7"]);
  });

  if (server === "sqlite") {
    it("names the cause if another process keeps the file locked", async () => {
      const { db } = await setUp();
      const table = await PositionTable.open(await connect(db.url, { acquireTimeoutMs: 50 }), WRITER, signal);
      await db.query("BEGIN IMMEDIATE");
      expect(await table.acquire("a", signal).catch(describeError)).toContain("keeps the database file locked");
    });

    it("fails the transaction if a conflict rolls it back", async () => {
      const connection = await reserve(await connect("sqlite::memory:"));
      await connection.execute("CREATE TABLE t (id int UNIQUE ON CONFLICT ROLLBACK)", []);
      await connection.begin(signal);
      expect(await Promise.all(["1", "1", "2"].map((id) => insert(connection, id)))).toEqual([
        "ok",
        "connection",
        "connection",
      ]);
      await connection.rollback();
      expect(await connection.execute(IDS, [])).toEqual([]);
    });
    return;
  }

  it("replaces a connection that the server has closed, but not within a transaction", async () => {
    const { db, connection } = await setUp("CREATE TABLE t (id int PRIMARY KEY)");
    const kill = async () => {
      const id = String(
        (await connection.execute(isMysql ? "SELECT CONNECTION_ID()" : "SELECT pg_backend_pid()", []))[0]![0],
      );
      await db.query(isMysql ? `KILL ${id}` : `SELECT pg_terminate_backend(${id}, 30000)`);
    };
    await kill();
    await connection.atomically(() => insert(connection, "1"), signal);
    await connection.begin(signal);
    await insert(connection, "2");
    await kill();
    const after = [await insert(connection, "3"), await insert(connection, "4"), await outcome(connection.commit())];
    expect(after).toEqual(["connection", "connection", "connection"]);
    await connection.rollback();
    await insert(connection, "5");
    expect(await db.query(IDS)).toEqual(["1", "5"]);
  });
}

/** The tests that need a user of their own, which PgBouncer does not know. */
export function unprivilegedSuite(server: Server): void {
  it("tells a user what to run, and lets it evict its own former leader", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY)");
    const user = db.name;
    await db.query(`CREATE USER ${user} ${isPostgres(server) ? "PASSWORD" : "IDENTIFIED BY"} 'test-password'`);
    onTestFinished(async () => {
      if (isPostgres(server)) await db.query(`DROP OWNED BY ${user}`);
      await db.query(`DROP USER ${user}`);
    });
    await db.query(`GRANT SELECT, INSERT ON t TO ${user}`);
    if (isPostgres(server)) await db.query("REVOKE CREATE ON SCHEMA public FROM PUBLIC");
    const pool = await connect(db.url, { username: user, password: "test-password" });
    const { hint } = (await PositionTable.open(pool, WRITER, signal).catch((error: unknown) => error)) as {
      hint: string;
    };
    await db.query(hint.slice(hint.indexOf("CREATE TABLE")));
    await db.query(`GRANT SELECT, INSERT, UPDATE ON mqb_positions TO ${user}`);

    const [former, successor] = [
      await PositionTable.open(pool, WRITER, signal),
      await PositionTable.open(pool, WRITER, signal),
    ];
    const connection = await reserve(pool);
    if (isPostgres(server)) await expect(connection.actAsReplica()).rejects.toThrow("session_replication_role");
    await former.acquire("a", signal);
    // This transaction has no idle timeout.
    await connection.begin(signal);
    await former.lock(connection, "a");
    await insert(connection, "1");
    await successor.acquire("a", signal);
    expect(await outcome(connection.commit())).toBe("connection");
    expect(await db.query(IDS)).toEqual([]);
  });
}
