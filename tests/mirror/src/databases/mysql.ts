import { type Connection, createConnection, type QueryError } from "mysql2/promise";
import {
  isAbandoned,
  newDatabaseName,
  quote,
  type SourceDatabase,
  StatementError,
  serverUrl,
  type Table,
  type Value,
} from "./database.ts";

type MysqlServer = "mariadb" | "mysql8";

const BINARY_CHARSET = 63;
/** The protocol's codes for the BLOB and string types. Numbers and times also have the binary character set. */
const FIRST_STRING_TYPE = 249;
const LAST_STRING_TYPE = 254;

async function connect(server: MysqlServer): Promise<Connection> {
  const options = { rowsAsArray: true, charset: "utf8mb4" };
  const client = await createConnection({
    uri: serverUrl(server),
    allowPublicKeyRetrieval: true,
    ...options,
    typeCast: (field) => field.buffer(),
  });
  await client.query("SET time_zone = '+00:00', lock_wait_timeout = 60");
  return client;
}

async function query(client: Connection, sql: string): Promise<Value[][]> {
  const [rows, fields] = await client.query(sql).catch((error: QueryError) => {
    throw error.sqlState && !error.fatal ? new StatementError(error, error.code === "ER_PARSE_ERROR") : error;
  });
  if (!Array.isArray(rows)) return [];
  const isBinary = fields.map(
    ({ characterSet, columnType = 0 }) =>
      characterSet === BINARY_CHARSET && columnType >= FIRST_STRING_TYPE && columnType <= LAST_STRING_TYPE,
  );
  return (rows as unknown as (Buffer | null)[][]).map((row) =>
    row.map((value, i) => (value === null || isBinary[i] ? value : value.toString())),
  );
}

async function strings(client: Connection, sql: string): Promise<string[][]> {
  return (await query(client, sql)).map((row) => row.map(String));
}

async function listTables(client: Connection): Promise<Table[]> {
  const select = (columns: string, view: string, rest: string): Promise<string[][]> =>
    strings(
      client,
      `SELECT table_name, ${columns} FROM information_schema.${view} WHERE table_schema = DATABASE() ${rest}`,
    );
  const names = await select("1", "tables", "AND table_type = 'BASE TABLE'");
  const columns = await select("column_name, column_type, is_nullable", "columns", "ORDER BY ordinal_position");
  const keys = await select("column_name, constraint_name, referenced_table_name", "key_column_usage", "ORDER BY 2, 4");
  const partitions = await select("partition_name", "partitions", "AND partition_name IS NOT NULL ORDER BY 2");
  return names
    .map(([name]) => name!)
    .sort()
    .map((name) => {
      const own = (rows: string[][]): string[][] => rows.filter(([table]) => table === name);
      return {
        name,
        columns: own(columns).map(([, column, type, nullable]) => ({
          name: column!,
          type: type!.replace(/int\(\d+\)/, "int"),
          nullable: nullable === "YES",
        })),
        key: own(keys).flatMap(([, column, constraint]) => (constraint === "PRIMARY" ? [column!] : [])),
        keyName: "PRIMARY",
        partitions: own(partitions).map(([, partition]) => partition!),
        parents: own(keys).flatMap(([, , , parent]) => (parent === "null" ? [] : [parent!])),
        hasIdentity: true,
      };
    });
}

/** A database has at most one XA transaction, which is named after it. Each statement fails in some of its states. */
async function rollback(client: Connection, name: string): Promise<void> {
  for (const sql of [`XA END '${name}'`, `XA ROLLBACK '${name}'`, "ROLLBACK", "UNLOCK TABLES"])
    await client.query(sql).catch(() => {});
}

async function dropDatabase(client: Connection, name: string): Promise<void> {
  await rollback(client, name);
  await client.query(`DROP DATABASE IF EXISTS ${name}`);
}

export async function createMysql(server: MysqlServer): Promise<SourceDatabase> {
  const name = newDatabaseName();
  const client = await connect(server);
  await client.query(`CREATE DATABASE ${name} CHARACTER SET utf8mb4`);
  await client.query(`USE ${name}`);
  return {
    server,
    name,
    schema: name,
    url: serverUrl(server, name),
    execute: (sql) => query(client, sql),
    tables: () => listTables(client),
    rollback: () => rollback(client, name),
    async read(_schema, table) {
      try {
        const columns = (await strings(client, `SHOW COLUMNS FROM ${quote(server, table)}`)).map(([column]) => column!);
        // The client rejects some field names, such as `__proto__`.
        const list = columns.map((column, i) => `${quote(server, column)} AS c${i}`);
        return { columns, rows: await query(client, `SELECT ${list.join()} FROM ${quote(server, table)}`) };
      } catch (error) {
        if (((error as Error).cause as QueryError | undefined)?.code === "ER_NO_SUCH_TABLE") return undefined;
        throw error;
      }
    },
    drop: async (_schema, table) => void (await query(client, `DROP TABLE IF EXISTS ${quote(server, table)}`)),
    async [Symbol.asyncDispose]() {
      try {
        await dropDatabase(client, name);
      } finally {
        await client.end();
      }
    },
  };
}

export async function dropAbandonedMysql(server: MysqlServer): Promise<void> {
  const client = await connect(server);
  try {
    for (const [name] of await strings(client, "SHOW DATABASES"))
      if (isAbandoned(name!)) await dropDatabase(client, name!);
  } finally {
    await client.end();
  }
}
