import { describeError } from "@mqb/sdk";
import type { SqlConnection, SqlDatabase } from "../contract/database.ts";
import type { Dialect } from "../contract/dialect.ts";
import type { SchemaDialect } from "../contract/schema-dialect.ts";
import { requiringTable } from "../connection/database.ts";
import { errors, notImplemented } from "../errors.ts";
import { OWNER_MARK } from "../sink/schema/ddl.ts";
import { followColumns } from "../source/follow-columns.ts";
import type { TableName } from "../options/table-name.ts";
import { describe as describeTable } from "./columns.ts";
import { prepareInsert } from "./insert.ts";
import { startLoad } from "./load.ts";
import { preparePages, prepareScan } from "./read.ts";
import { isTransient, type Session } from "./session.ts";

/** Implements the endpoint's internal contract with the few members of a `DriverDefinition`. */
export function databaseOn(session: Session, dialect: Dialect): SqlDatabase {
  const describe = (table: TableName, signal?: AbortSignal) => describeTable(session, table, signal);
  const existing = requiringTable(describe, session.target);
  const versionOf = async (table: TableName) => JSON.stringify([await describe(table)]);

  return {
    dialect,
    target: session.target,
    describe,
    async traits(table) {
      const info = await describe(table);
      if (!info) return undefined;
      const isMarked = info.checks.some((check) => check.includes(OWNER_MARK));
      return { isMarked, columns: info.columns.map(({ name }) => name) };
    },
    exists: async (table) => (await describe(table)) !== undefined,
    schemaVersions: (tables) => Promise.all(tables.map(versionOf)),
    listTables: () => session.use(async (connection) => (await connection.listTables(undefined)).map((name) => [name])),
    schemaDialect: async () => schemaDialect(session),
    prepareInsert: async (plan) => prepareInsert(session, plan),
    prepareScan: (source) => prepareScan(session, source),
    preparePages: (source) =>
      followColumns(
        () => versionOf(source.table),
        async () => preparePages(session, source, await existing(source.table)),
      ),
    startLoad: (job) => startLoad(session, job),
    execute(sql, values, signal) {
      const parameters = values.map((value) => value?.toString() ?? null);
      return session.rows(sql, parameters, signal);
    },
    reserve: async () => loadConnection(databaseOn(session.fork(), dialect)),
    close: () => session.close(),

    createQueueTable: lacking(dialect, "a queue table", "set columns: auto to create a column for each field"),
    queue: lacking(dialect, "a queue table", "set cursor_column=id to read its rows"),
    outbox: lacking(dialect, "outbox_order"),
    prepareLookup: lacking(dialect, "lookup_query"),
    transaction: lacking(dialect, "a state store"),
    keyedTable() {
      throw notImplemented(dialect, "apply_changes");
    },
  };
}

/** `startLoad` leaves no transaction open, and validation rejects the other features that reserve a connection. */
function loadConnection(database: SqlDatabase): SqlConnection {
  const unsupported = lacking(database.dialect, "a transaction across several writes");
  return {
    ...database,
    hasTransactionalDdl: false,
    withoutSavepoints: (work) => work(),
    rollback: async () => {},
    begin: unsupported,
    commit: unsupported,
    atomically: unsupported,
    executeOrAbort: unsupported,
    actAsReplica: unsupported,
  };
}

function lacking(dialect: Dialect, feature: string, hint?: string): () => Promise<never> {
  return () => Promise.reject(notImplemented(dialect, feature, hint === undefined ? {} : { hint }));
}

function schemaDialect(session: Session): SchemaDialect {
  const { definition, quote, target } = session;
  const dialect: SchemaDialect = {
    quote,
    ownerMark: { element: `, CHECK ('${OWNER_MARK}' IS NOT NULL)` },
    maxColumns: session.maxParameters,
    columnType: (type, native) => native ?? definition.columnType(type),
    async changeType(table, column, type) {
      const standard = `ALTER TABLE ${table} ALTER COLUMN ${quote(column)} SET DATA TYPE ${type}`;
      try {
        await session.execute(definition.changeType?.(table, quote(column), type) ?? standard);
      } catch (cause) {
        if (isTransient(cause)) throw cause;
        // Some databases cannot change a key, and another attempt would fail too.
        const reason = `the column ${column} cannot be widened to ${type}: ${describeError(cause)}`;
        throw errors.DEFINITION(
          { target: `${target} ${table}`, reason },
          { cause, hint: "create the table first, with that type" },
        );
      }
    },
  };
  return definition.ignoresCase ? { ...dialect, foldName: (name) => name.toLowerCase() } : dialect;
}
