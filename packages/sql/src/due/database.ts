import { type FindService, type OpenContext, sessionKey, storeScheme } from "@mqb/core/plugin";
import { fitIdentifier } from "@mqb/sdk/unstable";
import { driverFor, settingsOf } from "../connection/database.ts";
import type { SqlDatabase, SqlValue } from "../contract/database.ts";
import { notImplemented } from "../errors.ts";
import type { TableName } from "../options/table-name.ts";
import { splitTable, storeConfig, storeTable } from "../state/state-store.ts";
import { type DueDialect, STANDARD_DUE_DIALECT } from "./dialect.ts";

/** The part of a database that a `DueTable` uses. */
export type DueDatabase = Pick<SqlDatabase, "target" | "describe" | "execute" | "transaction" | "close">;

export interface DueStore {
  readonly database: DueDatabase;
  readonly dialect: DueDialect;
  readonly table: TableName;
}

const IN_MEMORY = /^\w+:(\/\/)?:memory:|[?&]mode=memory\b/;
const TEMPORARY = sessionKey<DueDatabase & AsyncDisposable>("temporary database");

/** Whether the rows of a step end with its route. Those of a dry run do, because it must change nothing. */
export function isTemporaryStore(url: string, { readOnly }: Pick<OpenContext, "readOnly"> = {}): boolean {
  return readOnly === true || storeScheme(url) === "memory";
}

/** Whether an installed driver has the scheme of a step's `store`, and the database outlasts a connection. */
export function isDatabase(url: string, service: FindService): boolean {
  return service(`sql:${storeScheme(url)}`) !== undefined && !IN_MEMORY.test(url);
}

/**
 * Adds the default table to the URL of a step's `store`, unless it names one.
 * @param owner The name of the route, or of a copy's position.
 * @throws A `config` error if no driver has the URL's scheme.
 */
export function withDefaultTable(url: string, step: string, owner: string, service: FindService): string {
  const isFile = driverFor(url, service).dialect.defaultPort === undefined;
  if (splitTable(url, isFile).table !== undefined) return url;
  return `${url}${url.includes("?") ? "&" : "?"}table=${defaultTable(step, owner)}`;
}

function defaultTable(step: string, owner: string): string {
  return fitIdentifier(`mqb_${step}_${owner.replace(/\W/g, "_").toLowerCase()}`);
}

/**
 * Connects to the `store` of a step. Its URL may name the table, like that of a state store.
 * @throws A `connection` or `config` error.
 */
export async function openDueStore(step: string, url: string, context: OpenContext): Promise<DueStore> {
  const defaultName = defaultTable(step, context.route);
  if (isTemporaryStore(url, context)) {
    const database = context.session.get(TEMPORARY) ?? (await temporaryDatabase());
    context.session.set(TEMPORARY, database);
    return { database, dialect: STANDARD_DUE_DIALECT, table: storeTable(defaultName, database.target) };
  }

  const driver = driverFor(url, context.service);
  const { dialect } = driver;
  if (!dialect.dueRows) throw notImplemented(dialect, `the store of "${step}"`);

  const { url: plain, table = defaultName } = splitTable(url, dialect.defaultPort === undefined);
  const config = storeConfig(driver, plain);
  const name = storeTable(table, driver.target(config.url));
  const settings = { ...settingsOf(config, "output"), maxConnections: 1, holdsLeases: true, holdsState: true };
  return { database: await driver.connect(settings, context), dialect: dialect.dueRows, table: name };
}

/**
 * A private SQLite database, which survives reconnects. It moves to an unnamed file when it outgrows its cache, so the
 * number of rows does not limit a copy. Transactions must not overlap.
 */
async function temporaryDatabase(): Promise<DueDatabase & AsyncDisposable> {
  const { DatabaseSync } = await import("node:sqlite");
  const connection = new DatabaseSync("", { returnArrays: true });
  connection.exec("PRAGMA cache_size = -32768; PRAGMA journal_mode = MEMORY");
  const execute: DueDatabase["execute"] = async (sql, values) =>
    connection.prepare(sql).all(...values) as unknown as SqlValue[][];

  return {
    target: "memory:",
    describe: async () => undefined,
    execute,
    async transaction(work) {
      connection.exec("BEGIN");
      try {
        const result = await work(execute);
        connection.exec("COMMIT");
        return result;
      } finally {
        if (connection.isTransaction) connection.exec("ROLLBACK");
      }
    },
    close: async () => {},
    [Symbol.asyncDispose]: async () => connection.close(),
  };
}
