import { isDeepStrictEqual } from "node:util";
import {
  type Coercion,
  type ColumnInfo,
  followColumns,
  qualifiedName,
  quoteIdentifier,
  quoteString,
  requiringTable,
  type SqlDatabase,
  type SqlValue,
  sqlErrors,
  type TableInfo,
  type TableName,
  withPlaceholders,
} from "@mqb/sql/unstable";
import { isTransient } from "./client/classify.ts";
import { type Access, execute } from "./client/session.ts";
import { neutralType, sqliteType } from "./column-types.ts";
import { affinityOf } from "./convert.ts";
import { dialect } from "./dialect/dialect.ts";
import { changeType } from "./sink/change-type.ts";
import { prepareInsert } from "./sink/insert.ts";
import { keyedTable } from "./sink/keyed-table.ts";
import { startLoad } from "./sink/load.ts";
import { prepareLookup } from "./sink/lookup.ts";
import { schemaVersions } from "./sink/schema-versions.ts";
import { MARK_COMMENT, traitsOf } from "./sink/traits.ts";
import { openOutbox } from "./source/outbox.ts";
import { preparePages, prepareScan } from "./source/pages.ts";
import { openQueue } from "./source/queue.ts";

/** Excludes views, virtual tables and the tables that implement them. */
const TABLES = `SELECT t.name, k."table" FROM pragma_table_list AS t LEFT JOIN pragma_foreign_key_list(t.name) AS k
WHERE t.schema = 'main' AND t.type = 'table' AND t.name NOT GLOB 'sqlite_*' ORDER BY 1`;

export function sqliteDatabase(session: Access, reserve: SqlDatabase["reserve"]): SqlDatabase {
  const describe = (table: TableName): Promise<TableInfo | undefined> =>
    session.use(() => describeTable(session, table));
  const existing = requiringTable(describe, session.target);
  const run = (sql: string, values: readonly SqlValue[]): SqlValue[][] => execute(session, sql, values);
  return {
    dialect,
    target: session.target,
    describe,
    traits: (table) => session.use(() => traitsOf(session, table)),
    exists: async (table) => (await describe(table)) !== undefined,
    listTables: () => session.use(() => run(TABLES, [])),
    schemaVersions: (tables) => session.use(() => schemaVersions(session, tables)),
    async createQueueTable(table) {
      const name = qualifiedName(table);
      const index = quoteIdentifier(`idx_${table.table}_locked_until`);
      await session.transaction(() => {
        session
          .prepare(
            `CREATE TABLE IF NOT EXISTS ${name} (id INTEGER PRIMARY KEY AUTOINCREMENT, payload BLOB NOT NULL, locked_until DATETIME, created_at DATETIME DEFAULT CURRENT_TIMESTAMP)`,
          )
          .run();
        const owner = table.schema === undefined ? "" : `${quoteIdentifier(table.schema)}.`;
        session
          .prepare(`CREATE INDEX IF NOT EXISTS ${owner}${index} ON ${quoteIdentifier(table.table)} (locked_until)`)
          .run();
      });
    },
    schemaDialect: async () => ({
      quote: quoteIdentifier,
      ownerMark: { element: MARK_COMMENT },
      foldName: (name) => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase()),
      maxColumns: 2000,
      columnType: (type, native) => native ?? sqliteType(type),
      changeType: (table, column, type, from) =>
        session.transaction(() => changeType(session, table, column, type, from)),
    }),
    async prepareInsert(plan) {
      const current = plan.kind === "columns" && plan.optional ? await describe(plan.optional.table) : undefined;
      const insert = prepareInsert(session, plan, current?.columns);
      if (plan.kind === "template") await validateStatement(session, plan.whole, "insert_query");
      return insert;
    },
    async prepareLookup(query) {
      await validateStatement(session, query, "lookup_query");
      return prepareLookup(session, query);
    },
    keyedTable: (table, key) => keyedTable(session, table, key),
    preparePages: (source) =>
      followColumns(
        async () => JSON.stringify(await describe(source.table)),
        async () => preparePages(session, source, await existing(source.table)),
      ),
    startLoad,
    outbox: (source) => openOutbox(session, source),
    prepareScan: (source) => prepareScan(session, source),
    queue: async (table) => openQueue(session, await existing(table)),
    execute: (sql, values) => session.write(() => run(sql, values)),
    transaction: (work) => session.transaction(() => work(async (sql, values) => run(sql, values))),
    reserve,
    close: () => session.close(),
  };
}

/** Reports an invalid statement at startup. */
async function validateStatement(session: Access, whole: readonly (string | number)[], field: string): Promise<void> {
  const sql = withPlaceholders(whole);
  // Such a statement would write a file that the host has not checked.
  if (/^[\s;]*(?:attach|vacuum)\b/i.test(sql.replace(/--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/g, " ")))
    throw sqlErrors.STATEMENT({ field, reason: "it must not open or create another database file" });
  try {
    await session.use(() => session.prepare(sql));
  } catch (cause) {
    if (isTransient(cause)) throw cause;
    throw sqlErrors.STATEMENT({ field, reason: (cause as Error).message }, { cause });
  }
}

/** SQLite has no `SET column = DEFAULT`. In a default, an identifier, bare or in any of its quotes, is a string and not a column. */
function defaultExpression(text: string): string {
  if (/^(?:null|true|false|current_(?:date|time|timestamp))$/i.test(text)) return `(${text})`;
  if (/^[a-z_\u0080-\uffff][\w$\u0080-\uffff]*$/i.test(text)) return quoteString(text);
  if (/^\[[^\]]*\]$/.test(text)) return quoteString(text.slice(1, -1));
  if (!/^(?:"(?:[^"]|"")*"|`(?:[^`]|``)*`)$/.test(text)) return `(${text})`;

  const quote = text[0]!;
  return quoteString(text.slice(1, -1).replaceAll(quote + quote, quote));
}

function describeTable(session: Access, table: TableName): TableInfo | undefined {
  const schema = table.schema ?? null;
  const rows = session
    .prepare('SELECT name, type, hidden, pk, "notnull", dflt_value FROM pragma_table_xinfo(?, ?) ORDER BY cid')
    .all(table.table, schema ?? "main") as [string, string, bigint, bigint, bigint, string | null][];
  if (rows.length === 0) return undefined;
  const optionalIn = hasColumnTrigger(session, table) ? "inserts" : "upserts";
  const columns = rows
    .filter(([, , hidden]) => hidden !== 1n)
    .map(
      ([name, type, hidden, pk, notNull, initial]): ColumnInfo => ({
        name,
        type,
        neutral: neutralType(type),
        portableType: /^[\w ]+(?:\([\d, ]+\))?$/.test(type) ? type : undefined,
        notNull: notNull === 1n,
        defaultSql: initial === null ? undefined : defaultExpression(initial),
        // A rowid ignores its default.
        optionalIn: pk > 0n && initial !== null ? undefined : optionalIn,
        generated: hidden === 2n || hidden === 3n,
        coercion: coercionOf(type),
      }),
    );
  const primary = rows
    .filter(([, , , pk]) => pk > 0n)
    .sort((a, b) => Number(a[3] - b[3]))
    .map(([name]) => name);
  const indexes = session
    .prepare(`SELECT name FROM pragma_index_list(?, ?) WHERE "unique" = 1 AND partial = 0`)
    .all(table.table, schema ?? "main") as [string][];
  const unique = indexes.map(([index]) =>
    (
      session.prepare("SELECT name FROM pragma_index_info(?, ?) ORDER BY seqno").all(index, schema ?? "main") as [
        string | null,
      ][]
    ).map(([name]) => name ?? ""),
  );
  // A primary key that is not the rowid has an index of its own.
  const uniqueKeys =
    primary.length > 0 ? [primary, ...unique.filter((key) => !isDeepStrictEqual(key, primary))] : unique;
  const hasForeignKeys =
    session.prepare("SELECT 1 FROM pragma_foreign_key_list(?, ?)").all(table.table, schema ?? "main").length > 0;
  const hasIndependentRows = !relatesRows(session, table);
  return { sql: qualifiedName(table), columns, uniqueKeys, primaryKey: primary, hasForeignKeys, hasIndependentRows };
}

/** Whether a table has a trigger, a foreign key to itself or a partial unique index. */
function relatesRows(session: Access, { schema = "main", table }: TableName): boolean {
  const query = `
    SELECT 1 FROM ${quoteIdentifier(schema)}.sqlite_schema WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE
    UNION ALL SELECT 1 FROM pragma_foreign_key_list(?, ?) WHERE "table" = ? COLLATE NOCASE
    UNION ALL SELECT 1 FROM pragma_index_list(?, ?) WHERE "unique" = 1 AND partial = 1`;
  return session.prepare(query).all(table, table, schema, table, table, schema).length > 0;
}

/** Whether a table may have a trigger for UPDATE OF, which also fires if a column is assigned its own value. */
function hasColumnTrigger(session: Access, { schema = "main", table }: TableName): boolean {
  const query = `SELECT sql FROM ${quoteIdentifier(schema)}.sqlite_schema WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE`;
  return (session.prepare(query).all(table) as [string][]).some(([sql]) => /\bof\b/i.test(sql));
}

function coercionOf(type: string): Coercion | undefined {
  if (/^json/i.test(type)) return { type: "json", strings: "parse" };
  return affinityOf(type) === "real" ? { type: "float64" } : undefined;
}
