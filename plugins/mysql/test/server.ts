import { randomUUID } from "node:crypto";
import { type Connection, createConnection } from "mysql2/promise";

/** The shared test server: `scripts/services up mariadb`. */
export const SERVER = process.env["MQB_TEST_MARIADB_URL"] ?? "mysql://mqb:test-password@127.0.0.1:23306/mqb";
/** One that tests may stop and kill: `scripts/services up mariadb-spare`. */
export const SPARE = process.env["MQB_TEST_MARIADB_SPARE_URL"] ?? "mysql://mqb:test-password@127.0.0.1:23307/mqb";

/** Returns a unique name. */
export function freshName(prefix = "t"): string {
  return `${prefix}_${randomUUID().replaceAll("-", "").slice(0, 16)}`;
}

/** Runs statements separately in a UTC session, and returns the rows of the last one as strings. */
export async function sql(statements: string, url = SERVER): Promise<(string | null)[][]> {
  const connection = await createConnection({
    uri: url.replace(/\?.*$/, ""),
    allowPublicKeyRetrieval: true,
    multipleStatements: true,
    rowsAsArray: true,
    charset: "utf8mb4",
    typeCast: (field: { string(encoding: string): string | null }) => field.string("utf8"),
  });
  try {
    await connection.query("SET time_zone = '+00:00'");
    return await lastRows(connection, statements);
  } finally {
    await connection.end();
  }
}

async function lastRows(connection: Connection, statements: string): Promise<(string | null)[][]> {
  const [result] = await connection.query(statements);
  const results = result as unknown[];
  // One statement returns its rows. Several return a list of row lists or result headers.
  const isList = Array.isArray(results) && results.length > 0 && !isRow(results[0]);
  const last = isList ? results.at(-1) : results;
  return Array.isArray(last) ? (last as (string | null)[][]) : [];
}

function isRow(value: unknown): boolean {
  return Array.isArray(value) && (value.length === 0 || value[0] === null || typeof value[0] === "string");
}

/** A temporary database. */
export async function freshDatabase(server = SERVER): Promise<{ readonly url: string; drop(): Promise<void> }> {
  const name = freshName("mqb_test");
  await sql(`CREATE DATABASE ${name} CHARACTER SET utf8mb4`, server);
  const url = new URL(server);
  url.pathname = `/${name}`;
  return { url: url.href, drop: async () => void (await sql(`DROP DATABASE ${name}`, server)) };
}

/** Whether the test server is MySQL rather than MariaDB. See tests/README.md. */
export async function isMysql(): Promise<boolean> {
  return !/mariadb/i.test(String(await sql("SELECT VERSION()")));
}

/** A table of these integers, in the column `seq`. */
export function numbers(from: number, to: number): string {
  const list = `CONCAT('[0', REPEAT(',0', ${to - from}), ']')`;
  return `(SELECT n + ${from} - 1 AS seq FROM JSON_TABLE(${list}, '$[*]' COLUMNS (n FOR ORDINALITY)) AS list) AS numbers`;
}

/** Lets new sessions accept zero dates during `work`. MySQL rejects them by default. */
export async function withZeroDates<T>(work: () => Promise<T>): Promise<T> {
  const mode = String(await sql("SELECT @@GLOBAL.sql_mode"));
  if (!mode.includes("NO_ZERO")) return work();
  await sql(`SET GLOBAL sql_mode = '${mode.replace(/NO_ZERO\w+,?/g, "")}'`);
  try {
    return await work();
  } finally {
    await sql(`SET GLOBAL sql_mode = '${mode}'`);
  }
}
