import type { FindService, OpenContext, Shared, Side } from "@mqb/core/plugin";
import { DEFAULT_RESPONSE_TIMEOUT_MS } from "@mqb/net/unstable";
import type { TableDescription } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase, SqlValue } from "../contract/database.ts";
import type { Dialect } from "../contract/dialect.ts";
import type { ConnectSettings, SqlDriver } from "../contract/driver.ts";
import type { TableInfo } from "../contract/table.ts";
import { errors, invalidConfig } from "../errors.ts";
import type { TableName } from "../options/table-name.ts";

export function settingsOf(config: SqlxConfig, side: Side): ConnectSettings {
  return {
    url: config.url,
    ...(config.username == null ? {} : { username: config.username }),
    ...(config.password == null ? {} : { password: config.password }),
    ...(config.tls == null ? {} : { tls: config.tls }),
    maxConnections: config.max_connections ?? 10,
    minConnections: config.min_connections ?? 0,
    acquireTimeoutMs: config.acquire_timeout_ms ?? 30_000,
    responseTimeoutMs: config.response_timeout_ms ?? DEFAULT_RESPONSE_TIMEOUT_MS,
    idleTimeoutMs: config.idle_timeout_ms ?? 600_000,
    maxLifetimeMs: config.max_lifetime_ms ?? 1_800_000,
    testBeforeAcquire: config.test_before_acquire ?? false,
    isOutbox: config.outbox_order != null,
    isReader: side === "input",
    create: side === "output",
  };
}

type Context = Pick<
  OpenContext,
  | "path"
  | "side"
  | "baseDir"
  | "log"
  | "signal"
  | "share"
  | "local"
  | "clock"
  | "assertWritable"
  | "storesDeadLetters"
  | "readOnly"
>;

/** Endpoints with equal settings share one pool, unless `shared` is `false`. Read-only users have a pool of their own. */
export function openDatabase(driver: SqlDriver, config: SqlxConfig, context: Context): Promise<Shared<SqlDatabase>> {
  const settings = settingsOf(config, context.side);
  const connect = (): Promise<SqlDatabase> => driver.connect(settings, context);
  if (config.shared === false) return unshared(connect);
  const key = `@mqb/sql:${JSON.stringify([settings, context.baseDir, context.readOnly])}`;
  return context.share(key, connect, (database) => database.close());
}

async function unshared(connect: () => Promise<SqlDatabase>): Promise<Shared<SqlDatabase>> {
  const value = await connect();
  let released: Promise<void> | undefined;
  return { value, release: () => (released ??= value.close()) };
}

/** Returns a `describe` that throws a `config` error for a missing table. */
export function requiringTable<T>(
  describe: (table: TableName, signal?: AbortSignal) => Promise<T | undefined>,
  target: string,
): (table: TableName, signal?: AbortSignal) => Promise<T> {
  return async (table, signal) => {
    const info = await describe(table, signal);
    if (!info) throw errors.NO_TABLE({ target: `${target} ${table.written}` });
    return info;
  };
}

/** Converts the result of a driver's catalog query to the description that `Consumer.describe` returns. */
export function toDescription(table: TableInfo, dialect: Dialect, name?: string): TableDescription {
  const origin = dialect.ignoresTypes ? { system: dialect.name, unenforced: true } : { system: dialect.name };
  return {
    name,
    columns: table.columns
      .filter(({ neutral }) => neutral)
      .map((column) => ({
        name: column.name,
        type: column.neutral!,
        nullable: !column.notNull,
        native: column.portableType === undefined ? undefined : { ...origin, type: column.portableType },
      })),
    ...(table.columns.some(({ neutral }) => !neutral) && { fields: table.columns.map(({ name }) => name) }),
    primaryKey: table.primaryKey ?? [],
    // A part that is an expression or a prefix has no name.
    uniqueKeys: table.uniqueKeys.filter((key) => !key.includes("") && key.join() !== table.primaryKey?.join()),
  };
}

/** The packages to suggest for a scheme whose driver is not installed. */
const PACKAGES: Readonly<Record<string, string>> = {
  postgres: "@mqb/postgres",
  postgresql: "@mqb/postgres",
  mysql: "@mqb/mysql",
  mariadb: "@mqb/mysql",
  sqlite: "@mqb/sqlite",
};

export function schemeOf(url: string): string | undefined {
  return /^([a-z][a-z0-9+.-]*):/i.exec(url)?.[1]?.toLowerCase();
}

/** The dialect of a URL that has not been validated yet. Without a driver, it has no features. */
export function dialectFor(url: unknown, service: FindService): Dialect {
  const name = schemeOf(String(url)) ?? "";
  return service(`sql:${name}`)?.dialect ?? { name };
}

/** The driver for a URL's scheme. Throws a `config` error that names the package to install when there is none. */
export function driverFor(url: string, service: FindService): SqlDriver {
  const scheme = schemeOf(url);
  if (scheme === undefined) throw invalidConfig("url: it has no scheme, such as postgres: or sqlite:");
  const driver = service(`sql:${scheme}`);
  if (driver) return driver;

  if (Object.hasOwn(PACKAGES, scheme)) throw errors.DRIVER({ scheme, package: PACKAGES[scheme]! });
  throw invalidConfig(`unknown SQL database scheme "${scheme}:"`, {
    hint: `use one of ${Object.keys(PACKAGES).join(", ")}, or install a plugin with a driver for it`,
  });
}

/** Runs a catalog query, and returns its values as strings. NULL is the empty string. */
export async function textRows(database: SqlDatabase, sql: string, ...values: SqlValue[]): Promise<string[][]> {
  return (await database.execute(sql, values)).map((row) => row.map((value) => String(value ?? "")));
}
