import { randomUUID } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
import { endpointFromUri } from "@mqb/config";
import { createBridge, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import mysqlPlugin from "@mqb/mysql";
import postgresPlugin from "@mqb/postgres";
import { batchOf, describeError, kindOf, Message, type Outcome } from "@mqb/sdk";
import { driverFor, type SqlDatabase, settingsOf, sqlxSchema } from "@mqb/sql/unstable";
import sqlitePlugin from "@mqb/sqlite";
import standard from "@mqb/standard";
import { recordingLogger, TempDir } from "@mqb/testkit";
import transform from "@mqb/transform";
import { createConnection } from "mysql2/promise";
import pg from "pg";
import { expect, onTestFinished } from "vitest";

export const registry = createRegistry([standard, file, transform, postgresPlugin, mysqlPlugin, sqlitePlugin]);

export type Server =
  | "postgres"
  | "postgres_spare"
  | "postgres18"
  | "postgres_primary"
  | "mariadb"
  | "mysql8"
  | "mysql9"
  | "sqlite";

export const isPostgres = (server: Server): boolean => server.startsWith("postgres");

/** An empty database, accessed with the vendor's client. */
export interface Database {
  readonly server: Server;
  readonly name: string;
  readonly url: string;
  /** Runs one statement. Returns each row as its values joined by `|`. */
  query(sql: string): Promise<string[]>;
}

const format = (rows: unknown[][]): string[] => rows.map((row) => row.map((value) => value ?? "NULL").join("|"));

/** Creates a database that is dropped when the test ends, and runs `statements` in it. */
export async function createDatabase(server: Server, ...statements: string[]): Promise<Database> {
  const name = `mqb_test_${randomUUID().slice(-12)}`;
  const create = server === "sqlite" ? createSqlite : isPostgres(server) ? createPostgres : createMysql;
  const database = { server, name, ...(await create(name, server)) };
  for (const sql of statements) await database.query(sql);
  return database;
}

export function serverUrl(server: string, database?: string): string {
  const url = process.env[`MQB_TEST_${server.toUpperCase()}_URL`];
  if (!url) throw new Error(`${server} is not running; start it with scripts/services up`);
  return database ? new URL(`/${database}`, url).href : url;
}

async function createSqlite(name: string) {
  const dir = await TempDir.create();
  const client = new DatabaseSync(dir.file(name), { timeout: 30_000 });
  client.exec("PRAGMA journal_mode = WAL");
  onTestFinished(async () => {
    client.close();
    await dir[Symbol.asyncDispose]();
  });
  return {
    url: `sqlite://${dir.file(name)}`,
    query: async (sql: string) => format(client.prepare(sql).all().map(Object.values)),
  };
}

async function createPostgres(name: string, server: Server) {
  const admin = new pg.Client(serverUrl(server));
  await admin.connect();
  await admin.query(`CREATE DATABASE ${name}`);
  const url = serverUrl(server, name);
  const types = { getTypeParser: () => String } as pg.CustomTypesConfig;
  const client = new pg.Client({ connectionString: url, options: "-c timezone=UTC", types });
  await client.connect();
  const query = async (text: string) => format((await client.query({ text, rowMode: "array" })).rows);
  onTestFinished(async () => {
    await expect
      .poll(() => query(`SELECT 1 FROM pg_replication_slots WHERE active AND database = '${name}'`))
      .toEqual([]);
    await client.end();
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
    await admin.end();
  });
  return { url, query };
}

async function createMysql(name: string, server: Server) {
  const client = await createConnection({
    uri: serverUrl(server),
    allowPublicKeyRetrieval: true,
    rowsAsArray: true,
    typeCast: (field) => field.string("utf8"),
  });
  for (const sql of [`CREATE DATABASE ${name} CHARACTER SET utf8mb4`, `USE ${name}`, "SET time_zone = '+00:00'"])
    await client.query(sql);
  onTestFinished(async () => {
    await client.query(`DROP DATABASE ${name}`);
    await client.end();
  });
  return {
    url: serverUrl(server, name),
    async query(sql: string) {
      const [rows] = await client.query(sql);
      return Array.isArray(rows) ? format(rows as unknown[][]) : [];
    },
  };
}

/** Connects with mqb's own driver. */
export async function openDatabase({ url }: Pick<Database, "url">): Promise<SqlDatabase> {
  const settings = settingsOf(sqlxSchema.parse({ url }), "output");
  const context = { path: "output", baseDir: ".", log: recordingLogger(), signal: new AbortController().signal };
  const database = await driverFor(url, registry.service).connect(settings, context);
  onTestFinished(() => database.close());
  return database;
}

export const APPLIES_CHANGES = { columns: "auto", key: "id", apply_changes: true };

function summarize(outcome: Outcome): string {
  if (outcome.type === "failed") return describe(outcome.error);
  return outcome.type === "deduplicated" ? outcome.type : "ok";
}

function describe(error: unknown): string {
  return `${kindOf(error, "retryable")}: ${describeError(error)}`;
}

/** Opens a sink on table `t`. `send` returns "ok", "deduplicated" or "KIND: error" for each message. */
export async function openSink({ url }: Pick<Database, "url">, options: object = APPLIES_CHANGES) {
  const log = recordingLogger();
  const sqlx = { url, table: "t", value_format: "standard", ...options };
  const publisher = await createBridge({ registry, log }).openPublisher({ sqlx });
  onTestFinished(() => publisher.close());
  return {
    details: () => publisher.status?.().details,
    warnings: () => log.entries.filter(({ level }) => level === "warn").map(({ message }) => message),
    send(...messages: (string | Message)[]): Promise<string[]> {
      const batch = batchOf(messages.map((message) => (typeof message === "string" ? new Message(message) : message)));
      return publisher.send(batch, new AbortController().signal).then(
        (outcomes) => outcomes?.map(summarize) ?? messages.map(() => "ok"),
        (error) => messages.map(() => describe(error)),
      );
    },
  };
}

/** Drains a route and expects that it drops nothing. */
export async function drain(config: object): Promise<void> {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  try {
    const route = bridge.route(
      "copy",
      { ...config, exit_on_empty: true, startup_timeout_ms: 60_000 },
      { letterFile: false },
    );
    await route.start();
    expect(await route.done, JSON.stringify(log.entries)).toMatchObject({
      outcome: "completed",
      accounting: { dropped: 0 },
    });
  } finally {
    await bridge.stop();
  }
}

export function uri({ url }: Pick<Database, "url">, table: string): string {
  return `${url}?table=${encodeURIComponent(table)}`;
}

/** Drains a route between two URIs. */
export function copy(source: string, target: string, options: object = {}): Promise<void> {
  return drain({
    input: endpointFromUri(source, "input", registry),
    output: endpointFromUri(target, "output", registry),
    ...options,
  });
}

/** A CDC input for table `t`, starting with a snapshot. */
export function cdcInput({ server, url, name }: Database, dir: TempDir, id = "c", options: object = {}): object {
  const common = {
    url,
    consume: "capture_all",
    cursor_id: id,
    checkpoint_store: `file://${dir.file(`${id}.json`)}`,
    ...options,
  };
  return isPostgres(server)
    ? { postgres_cdc: { ...common, publication: "p", slot_name: `${name}_${id}` } }
    : { mysql_cdc: { ...common, tables: ["t"] } };
}
