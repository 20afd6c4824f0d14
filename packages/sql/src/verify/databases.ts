import type { FindService, Logger } from "@mqb/core/plugin";
import { sqlxSchema } from "../config.ts";
import type { Dialect, SqlDatabase } from "../contract.ts";
import { driverFor, settingsOf } from "../database.ts";
import { errors } from "../errors.ts";
import { type Conversions, conversionsOf } from "../sink/unstorable.ts";
import { parseTableName, type TableName } from "../table-name.ts";

export interface DatabasePair {
  /** The options of an `sqlx` or CDC endpoint. Only `table`, the conversions and the connection settings are used. */
  readonly source: Readonly<Record<string, unknown>>;
  readonly target: Readonly<Record<string, unknown>>;
  readonly service: FindService;
  readonly baseDir: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly assertWritable?: ((path: string) => void) | undefined;
}

/** One side of a comparison. */
export interface OpenDatabase {
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  /** The `table` option. */
  readonly table: TableName | undefined;
  readonly conversions: Conversions | undefined;
}

/** Connects to both databases for the duration of `work`. Creates neither. */
export async function withDatabases<T>(
  pair: DatabasePair,
  targetAccess: "read" | "write",
  work: (source: OpenDatabase, target: OpenDatabase) => Promise<T>,
): Promise<T> {
  const source = await connect(pair, "source", true);
  try {
    const target = await connect(pair, "target", targetAccess === "read");
    try {
      return await work(source, target);
    } finally {
      await target.database.close();
    }
  } finally {
    await source.database.close();
  }
}

async function connect(pair: DatabasePair, path: "source" | "target", readOnly: boolean): Promise<OpenDatabase> {
  const { url, username, password, tls, table, query, invalid_dates, invalid_times, nul_characters } = pair[path];
  if (typeof url !== "string") throw errors.VERIFY({ reason: `the ${path} is not a PostgreSQL, MySQL or SQLite URL` });
  if (query != null) throw errors.VERIFY({ reason: "a query cannot be compared; use a view" });
  const driver = driverFor(url, pair.service);
  const config = sqlxSchema.parse({
    url,
    username,
    password,
    tls,
    table,
    invalid_dates,
    invalid_times,
    nul_characters,
  });
  return {
    table: config.table == null ? undefined : parseTableName(config.table, "table"),
    dialect: driver.dialect,
    conversions: conversionsOf(config, driver.dialect),
    database: await driver.connect(settingsOf(config, "input"), { ...pair, path, readOnly }),
  };
}

/** Runs a catalog query, and returns its values as strings. NULL is the empty string. */
export async function textRows({ database }: OpenDatabase, sql: string, ...values: string[]): Promise<string[][]> {
  return (await database.execute(sql, values)).map((row) => row.map((value) => String(value ?? "")));
}
