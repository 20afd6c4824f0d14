import {
  type Checkpoint,
  type CheckpointContext,
  checkpointKey,
  stateStorage,
  storedCheckpoint,
  storeScheme,
} from "@mqb/sdk";
import { isCopyPosition, isRoutePosition } from "@mqb/sdk/commands";
import { parseTypedPosition } from "@mqb/sdk/tables";
import { creationLog, cursorTable } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { dialectFor } from "../connection/database.ts";
import { databaseIdentity, databaseLocation, plainTable } from "../identity.ts";
import { parsePlainTableName, parseTableName } from "../options/table-name.ts";
import { CheckpointTable } from "./checkpoint-table.ts";

/** Whether a `checkpoint_store` names a state store instead of a table. */
export function isStateStore(store: unknown): boolean {
  // As a table name, `a.json` and `b.json` would both be the table `json`.
  return typeof store === "string" && (storeScheme(store) !== undefined || store.endsWith(".json"));
}

/**
 * Returns where `checkpoint_store` keeps positions: in a state store, or in a table of the source's own database.
 * @throws A `config` error for an invalid table name.
 */
export function checkpointLocation({
  table,
  checkpoint_store: store,
}: SqlxConfig): { url: string } | { table: string } {
  if (store == null) return { table: cursorTable(table ?? "") };
  if (isStateStore(store)) return { url: store };
  return { table: parsePlainTableName(store.replace(/^\//, ""), "checkpoint_store").table };
}

/** Returns the stored position of a cursor, or undefined without `cursor_id`. The caller closes the database. */
export function cursorCheckpoint(
  config: SqlxConfig,
  context: CheckpointContext,
  connect: () => Promise<SqlDatabase>,
): Checkpoint | undefined {
  const { url, cursor_column: column, cursor_id: id } = config;
  if (config.table == null || column == null || id == null) return undefined;

  const dialect = dialectFor(url, context.service);
  // mq-bridge's key has the table as it is written.
  const table = isCopyPosition(id) || isRoutePosition(id) ? plainTable(config.table, url, dialect) : config.table;
  const location = checkpointLocation({ ...config, table });
  const key = checkpointKey(table, id);
  return storedCheckpoint(
    {
      key,
      source: `sqlx:${table}:${column}`,
      location: databaseLocation(url, dialect, context.baseDir),
      parse(text) {
        const { type, value } = parseTypedPosition(text, key);
        return `${type === "str" ? "str" : "int"}:${value}`;
      },
      async open() {
        if ("url" in location)
          return stateStorage(await context.openStore(location.url, { purpose: "checkpoint", namespace: table }));
        const purpose = "the cursor's position; checkpoint_store selects another location";
        return tableStorage(await connect(), location.table, context, purpose);
      },
    },
    () => context.clock.now(),
  );
}

/**
 * Returns the record that holds the lease of an outbox and the salt of its message ids. Its name depends only on the table,
 * so that other routes and copies compete for the same lease.
 */
export function outboxCheckpoint(config: SqlxConfig, context: CheckpointContext, database: SqlDatabase): Checkpoint {
  const { schema, table } = parseTableName(config.table, "table");
  const identity = databaseIdentity(config.url, database.dialect, context.baseDir);
  const defaultSchema = identity["schema"] ?? database.dialect.defaultSchema ?? identity["database"];
  const isDefault = schema === undefined || schema === defaultSchema;
  const name = (isDefault ? table : `${schema}.${table}`).toLowerCase();

  return storedCheckpoint(
    {
      key: `outbox of ${name}`,
      source: `sqlx:${name}`,
      open: async () => tableStorage(database, cursorTable(name), context, "the lease of the outbox"),
    },
    () => context.clock.now(),
  );
}

function tableStorage(database: SqlDatabase, table: string, { log }: CheckpointContext, purpose: string) {
  const onCreate = (): void => creationLog(log).info(`created the table ${database.target} ${table} for ${purpose}`);
  return database.stateTables?.positions(table, onCreate) ?? new CheckpointTable(database, table, onCreate);
}
