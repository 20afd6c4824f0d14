import type { VerifyOptions } from "@mqb/host";
import type { TableReader } from "@mqb/sdk/commands";
import {
  type Catalog,
  CONVERSION_OPTIONS,
  type Conversions,
  conversionsOf,
  type Dialect,
  driverFor,
  parseTableName,
  type SqlDatabase,
  settingsOf,
  sqlxSchema,
  type TableName,
} from "@mqb/sql/unstable";
import { errors } from "../errors.ts";
import type { ReaderSide } from "./reader-side.ts";

/** One side of a comparison. */
export interface OpenDatabase {
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  readonly catalog: Catalog;
  /** The `table` option. */
  readonly table: TableName | undefined;
  /** The `schema` option of a target. */
  readonly schema: string | undefined;
  /** The `publication` option of a PostgreSQL source. */
  readonly publication: string | undefined;
  readonly conversions: Conversions | undefined;
}

const USED_OPTIONS = [
  "url",
  "username",
  "password",
  "tls",
  "response_timeout_ms",
  "table",
  "schema",
  "publication",
  ...CONVERSION_OPTIONS,
];

export type Side = OpenDatabase | ReaderSide;
type Path = "source" | "target";

/** Connects to both sides for the duration of `work`. Creates neither. */
export async function withSides<T>(
  options: VerifyOptions,
  work: (source: Side, target: Side) => Promise<T>,
): Promise<T> {
  const open = async (path: Path): Promise<Side> => {
    const table = tableOf(options[path]);
    const reader = await options.openReader?.(path);
    return reader ? { reader, table } : connect(options, path, path === "source" || !options.repair);
  };

  const source = await open("source");
  try {
    const target = await open("target");
    try {
      return await work(source, target);
    } finally {
      await connectionOf(target).close();
    }
  } finally {
    await connectionOf(source).close();
  }
}

export function connectionOf(side: Side): SqlDatabase | TableReader {
  return "reader" in side ? side.reader : side.database;
}

function tableOf({ table, query }: VerifyOptions[Path]): TableName | undefined {
  if (query != null) throw errors.VERIFY({ reason: "a query cannot be compared; use a view" });
  return table == null ? undefined : parseTableName(String(table), "table");
}

async function connect(options: VerifyOptions, path: Path, readOnly: boolean): Promise<OpenDatabase> {
  const { url } = options[path];
  if (typeof url !== "string")
    throw errors.VERIFY({ reason: `the ${path} is not a database whose tables can be compared` });
  const table = tableOf(options[path]);
  const driver = driverFor(url, options.service);
  const { catalog } = driver.dialect;
  if (!catalog) throw errors.VERIFY({ reason: `the ${driver.dialect.name} driver does not support comparing tables` });

  const config = sqlxSchema.parse(Object.fromEntries(USED_OPTIONS.map((option) => [option, options[path][option]])));
  if (config.schema != null && (path === "source" || driver.dialect.namespaces !== "schemas"))
    throw errors.VERIFY({ reason: "schema applies only to a PostgreSQL target; a source takes tables=SCHEMA.*" });

  return {
    table,
    schema: config.schema ?? undefined,
    publication: config.publication ?? undefined,
    dialect: driver.dialect,
    catalog,
    conversions: conversionsOf(config, driver.dialect),
    database: await driver.connect(settingsOf(config, "input"), { ...options, path, readOnly }),
  };
}
