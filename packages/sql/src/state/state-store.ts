import {
  type Clock,
  describeError,
  type StateStore,
  type StoreContext,
  type StoreDefinition,
  type StoreOptions,
  silentLogger,
} from "@mqb/core/plugin";
import { responseTimeoutSchema } from "@mqb/net/unstable";
import { errors as commonErrors } from "@mqb/sdk";
import type { ProbeResult } from "@mqb/sdk/commands";
import { cursorTable, fitIdentifier } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { SqlDriver } from "../contract/driver.ts";
import type { SqlStateStore, TablePurpose } from "../contract/state-tables.ts";
import type { TableInfo } from "../contract/table.ts";
import { settingsOf } from "../connection/database.ts";
import { parsePlainTableName, quoteIdentifier, type TableName } from "../options/table-name.ts";
import { AggregateStore } from "./aggregate-store.ts";
import { CheckpointStore } from "./checkpoint-store.ts";
import { DedupStore } from "./dedup-store.ts";
import { EntryStore } from "./entry-store.ts";

export interface SqlStoreSetup {
  readonly description: string;
  /** The path of a URL names a file, and so cannot name a table. The names of its tables may have any length. */
  readonly isFile?: boolean;
  /** The column type for binary values. */
  readonly bytesType: string;
  /** Returns the URL without the table and credentials, for messages. */
  readonly target: (url: string) => string;
  readonly connect: (
    url: string,
    context: Pick<StoreContext, "baseDir" | "readOnly" | "assertWritable"> &
      Partial<Pick<StoreContext, "log" | "local">>,
  ) => Promise<SqlDatabase>;
  /** Whether `connect` would create a database file. */
  readonly isMissing?: (url: string, baseDir: string) => boolean;
}

/** The table of a store that has no particular purpose. The positions of all copies into a database share it. */
export const STATE_TABLE = "mqb_state";
/** The parameter of a store's URL that is not the driver's. */
const RESPONSE_TIMEOUT = /(?<=[?&])response_timeout_ms=([^&]*)&?/;
/** Stands in for a missing table in a read-only bridge, which keeps all writes in memory. */
const EMPTY_STORE: StateStore = {
  getMany: async (keys) => keys.map(() => undefined),
  putMany: () => Promise.reject(new TypeError("the store is read-only")),
  deleteMany: () => Promise.reject(new TypeError("the store is read-only")),
  close: async () => {},
};

const IDENTIFYING_COLUMNS: Readonly<Record<string, TablePurpose>> = {
  last_value: "positions",
  dedup_key: "dedup",
  agg_key: "aggregate",
  state_key: "entries",
};

/**
 * Stores state in a SQL table: `sqlite:///path?table=name` or `postgres://host/db/name`. Recognizes mq-bridge's layouts
 * for positions (`cursor_id`, `last_value`), deduplication (`dedup_key`, `expire_at`) and aggregates (`agg_key`,
 * `state`, `version`). Other tables use the layout of `EntryStore`.
 */
export function sqlStateStore(setup: SqlStoreSetup): StoreDefinition {
  return {
    description: setup.description,
    durable: true,
    readOnly: true,
    async open(url, context, options): Promise<StateStore> {
      const { url: plain, table } = splitTable(url, setup.isFile);
      const layout = layoutOf(table, options);
      const target = setup.target(plain);
      const name = storeTable(table ?? defaultTable(setup, options), target);
      if (context.readOnly && setup.isMissing?.(plain, context.baseDir)) return EMPTY_STORE;
      const database = await setup.connect(plain, context);
      try {
        const info = await database.describe(name);
        if (context.readOnly && !info) return { ...EMPTY_STORE, close: () => database.close() };
        const purpose = info
          ? purposeOf(info)
          : (layout ?? (name.table.startsWith("mqb_cursors_") ? "positions" : "entries"));
        if (purpose === undefined || (layout !== undefined && purpose !== layout)) {
          throw commonErrors.INVALID_CONFIG({
            target: `the state store ${target}`,
            reason: `the table ${name.table} does not have the columns of a state table`,
          });
        }
        const sql = info?.sql ?? compatibleName(name.table);
        const store = storeOf(purpose, database, { ...setup, table: name.table, sql, clock: context.clock });
        if (!info) await store.create();
        return store;
      } catch (error) {
        await database.close();
        throw error;
      }
    },
    commands: {
      namesTableAfterRoute: (url) => splitTable(url, setup.isFile).table === undefined,
      async probe(url, context): Promise<readonly ProbeResult[]> {
        const { url: plain, table } = splitTable(url, setup.isFile);
        try {
          if (setup.isMissing?.(plain, context.baseDir))
            return [{ check: "reachable", ok: true, detail: `${setup.target(plain)} will be created` }];
          const database = await setup.connect(plain, { ...context, readOnly: true });
          const name = storeTable(table ?? STATE_TABLE, setup.target(plain));
          const info = await database.describe(name);
          await database.close();
          const detail = info ? `the table ${name.table} exists` : `the table ${name.table} will be created`;
          return [{ check: "reachable", ok: true, detail: `connected to ${setup.target(plain)}; ${detail}` }];
        } catch (error) {
          return [{ check: "reachable", ok: false, detail: describeError(error) }];
        }
      },
    },
  };
}

/** A state store on a database server. */
export function serverStateStore(
  driver: SqlDriver,
  setup: Pick<SqlStoreSetup, "description" | "bytesType">,
): StoreDefinition {
  return sqlStateStore({
    ...setup,
    target: (url) => driver.target(url.replace(RESPONSE_TIMEOUT, "")),
    connect: (url, { baseDir, local, log = silentLogger }) =>
      driver.connect(
        { ...settingsOf(storeConfig(driver, url), "output"), maxConnections: 4, holdsLeases: true },
        { path: "store", baseDir, local, log, signal: new AbortController().signal },
      ),
  });
}

export function storeConfig(driver: SqlDriver, storeUrl: string): SqlxConfig {
  const url = storeUrl.replace(RESPONSE_TIMEOUT, "");
  const written = RESPONSE_TIMEOUT.exec(storeUrl)?.[1];
  const timeout = responseTimeoutSchema.safeParse(written === undefined ? undefined : Number(written));
  if (timeout.success) return { url, response_timeout_ms: timeout.data };
  const reason = `response_timeout_ms: ${timeout.error.issues[0]!.message}`;
  throw commonErrors.INVALID_CONFIG({ target: `the state store ${driver.target(url)}`, reason });
}

/** The layout that the table must have, if the caller needs a particular one. */
function layoutOf(table: string | undefined, options: StoreOptions | undefined): TablePurpose | undefined {
  if (options?.purpose !== "checkpoint") return options?.purpose;
  return table === STATE_TABLE ? undefined : "positions";
}

function purposeOf({ columns }: TableInfo): TablePurpose | undefined {
  return columns.map(({ name }) => IDENTIFYING_COLUMNS[name.toLowerCase()]).find((purpose) => purpose !== undefined);
}

function storeOf(
  purpose: TablePurpose,
  database: SqlDatabase,
  { table, sql, bytesType, clock }: { table: string; sql: string; bytesType: string; clock: Clock },
): SqlStateStore {
  if (database.stateTables) return database.stateTables.store(purpose, table, clock);
  switch (purpose) {
    case "positions":
      return new CheckpointStore(database, table, clock);
    case "dedup":
      return new DedupStore(database, { name: table, sql }, clock);
    case "aggregate":
      return new AggregateStore(database, sql, clock);
    case "entries":
      return new EntryStore(database, { table, bytesType, clock });
  }
}

/**
 * mq-bridge does not quote the names of deduplication and aggregate tables, so servers fold their case. Other names may
 * be SQL keywords.
 */
function compatibleName(table: string): string {
  return /^mqb_/i.test(table) ? table : quoteIdentifier(table);
}

/** The table that mq-bridge uses for this purpose, shortened to the identifier limit of the server. */
function defaultTable({ isFile }: SqlStoreSetup, options: StoreOptions | undefined): string {
  if (!options) return STATE_TABLE;
  if (options.purpose === "checkpoint") return cursorTable(options.namespace);
  const name = `mqb_${options.purpose}_${options.namespace.replace(/[^A-Za-z0-9_]/g, "_")}`;
  return isFile ? name : fitIdentifier(name);
}

export function storeTable(name: string, target: string): TableName {
  if (!/^[A-Za-z0-9_]+$/.test(name))
    throw commonErrors.INVALID_CONFIG({
      target: `the state store ${target}`,
      reason: `"${name}" is not a valid table name`,
    });
  return parsePlainTableName(name, "table");
}

export interface StoreTable {
  /** The URL of the database. */
  readonly url: string;
  readonly table?: string;
}

/**
 * Splits the table from a store's URL: `?table=name`, or the path segment after the database, as in
 * `postgres://host/db/name`.
 */
export function splitTable(storeUrl: string, isFile = false): StoreTable {
  const [head, query = ""] = splitOnce(storeUrl, "?");
  const params = query.split("&").filter((param) => param !== "");
  const parameter = (name: string): string | undefined => {
    const param = params.find((candidate) => candidate.startsWith(`${name}=`));
    return param === undefined ? undefined : decodeURIComponent(param.slice(name.length + 1));
  };
  const named = parameter("table");
  const inPath = named === undefined && !isFile ? tableInPath(head) : undefined;
  const base = inPath === undefined ? head : head.slice(0, head.lastIndexOf("/"));
  const others = params.filter((param) => !param.startsWith("table="));
  const table = named ?? inPath;
  return {
    url: others.length > 0 ? `${base}?${others.join("&")}` : base,
    ...(table === undefined ? {} : { table }),
  };
}

function tableInPath(head: string): string | undefined {
  // A path with an @ may contain part of a password, which must not be shown.
  return /^[a-z]+:\/\/[^/]*\/[^/]+\/([^/@]+)$/i.exec(head)?.[1];
}

function splitOnce(text: string, at: string): [string, string?] {
  const index = text.indexOf(at);
  return index < 0 ? [text] : [text.slice(0, index), text.slice(index + 1)];
}
