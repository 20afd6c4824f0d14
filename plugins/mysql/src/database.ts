import type { ColumnType } from "@mqb/sdk/tables";
import {
  followColumns,
  OWNER_MARK,
  requiringTable,
  type SchemaDialect,
  type SqlDatabase,
  type TableName,
  type TablePurpose,
} from "@mqb/sql/unstable";
import { describe as describeTable, exists, type MysqlTable, nameOf, uniqueKeys } from "./catalog.ts";
import { untilLocked, withLockTimeout } from "./client/locks.ts";
import type { Connections } from "./client/pool.ts";
import { reserve } from "./client/reserve.ts";
import { mysqlType } from "./column-types.ts";
import { dialect } from "./dialect/dialect.ts";
import { quoteName } from "./literal.ts";
import { prepareColumns, prepareTemplate } from "./sink/insert.ts";
import { keyedTable } from "./sink/keyed-table.ts";
import { startLoad } from "./sink/load.ts";
import { prepareLookup } from "./sink/lookup.ts";
import { schemaVersions } from "./sink/schema-versions.ts";
import { execute } from "./sink/statement.ts";
import { traitsOf } from "./sink/traits.ts";
import { openOutbox } from "./source/outbox.ts";
import { preparePages } from "./source/pages.ts";
import { openQueue } from "./source/queue.ts";
import { prepareScan } from "./source/scan.ts";
import { AGGREGATE, DEDUP, ENTRIES, type Layout, POSITIONS } from "./state/layouts.ts";
import { PositionTable } from "./state/positions.ts";
import { RowStore } from "./state/row-store.ts";

export function mysqlDatabase(pool: Connections): SqlDatabase {
  const describe = (table: TableName, signal?: AbortSignal): Promise<MysqlTable | undefined> =>
    pool.use((session) => describeTable(session, table), signal);
  const existing = requiringTable(describe, pool.target);
  const database: SqlDatabase = {
    dialect,
    target: pool.target,
    describe,
    traits: (table) => pool.use((session) => traitsOf(session, table)),
    exists: (table) => pool.use((session) => exists(session, table)),
    schemaVersions: (tables, signal) => pool.use((session) => schemaVersions(session, tables), signal),
    async createQueueTable(table) {
      const index = quoteName(`idx_${table.table}_locked_until`.slice(0, 64));
      const columns = `id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, payload LONGBLOB NOT NULL, locked_until DATETIME(6), created_at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6), KEY ${index} (locked_until)`;
      await pool.define((session) => session.query(`CREATE TABLE IF NOT EXISTS ${nameOf(table)} (${columns})`));
    },
    schemaDialect: () => pool.use(async ({ isMariaDb }) => schemaDialect(pool, isMariaDb)),
    async prepareInsert(plan, signal) {
      if (plan.kind === "template") return prepareTemplate(pool, plan, signal);
      const keys = plan.key.length === 0 ? [] : await pool.use((session) => uniqueKeys(session, plan.table));
      return prepareColumns(pool, plan, keys);
    },
    prepareLookup: (query, options, signal) => prepareLookup(pool, query, options, signal),
    keyedTable: (table, key) => keyedTable(pool, table, key),
    async preparePages(source) {
      const empty = `SELECT * FROM ${(await existing(source.table)).sql} LIMIT 0`;
      return followColumns(
        async (signal) => {
          const { fields } = await pool.use((session) => session.prepare(empty), signal);
          return JSON.stringify(fields.map(({ name, columnType, characterSet }) => [name, columnType, characterSet]));
        },
        async () => preparePages(pool, source, await existing(source.table)),
      );
    },
    startLoad,
    outbox: async (source) => openOutbox(pool, source),
    prepareScan: (source) => prepareScan(pool, source),
    queue: async (table) => openQueue(pool, await existing(table)),
    execute: (sql, values, signal) =>
      commitsImplicitly(sql)
        ? pool.define((session) => untilLocked(session, () => execute(session, sql, values, pool.target)))
        : pool.use((session) => execute(session, sql, values, pool.target), signal),
    transaction: (work) =>
      pool.transaction((session) => work((sql, values) => execute(session, sql, values, pool.target))),
    stateTables: {
      positions: (table, onCreate) => new PositionTable(pool, table, onCreate),
      store: (kept, table, clock) => new RowStore(database, LAYOUTS[kept], table, clock),
    },
    lockWait: () => pool.lockWait(),
    reserve: async () => reserve(pool.single(), mysqlDatabase),
    close: () => pool.close(),
  };
  return database;
}

/** Whitespace, comments, and the start of a comment that the server executes. */
const LEADING = /^(?:\s|(?:#|--\s).*|\/\*M?!\d*|\/\*[\s\S]*?\*\/)*/;
/** https://dev.mysql.com/doc/refman/8.4/en/implicit-commit.html */
const IMPLICIT_COMMIT =
  /^(?:(?:create|drop)\b(?!\s+(?:or\s+replace\s+)?temporary\b)|(?:alter|rename|truncate|grant|revoke|lock|analyze|check|optimize|repair|flush|begin|start|commit)\b)/i;

function commitsImplicitly(sql: string): boolean {
  return IMPLICIT_COMMIT.test(sql.replace(LEADING, ""));
}

/** A duplicate name, too many columns, a row or definition that is too large, and a reserved name. */
const INVALID_COLUMNS: ReadonlySet<unknown> = new Set([1060, 1117, 1118, 1166]);

function schemaDialect(pool: Connections, isMariaDb: boolean): SchemaDialect {
  // The default collations treat keys as equal if they differ in case, accents or trailing spaces.
  const exact = isMariaDb ? "utf8mb4_nopad_bin" : "utf8mb4_0900_bin";
  return {
    quote: quoteName,
    tableOptions: " DEFAULT CHARSET = utf8mb4",
    ownerMark: { option: ` COMMENT = '${OWNER_MARK}'` },
    nameProblem: (name) =>
      name.length > 64 || / $|[\u{10000}-\u{10ffff}]/u.test(name)
        ? "the name is longer than 64 characters, ends with a space or has a supplementary character"
        : undefined,
    foldName: (name) => name.toLowerCase(),
    systemColumns: ["db_row_id", "db_trx_id", "db_roll_ptr", "fts_doc_id"],
    maxColumns: 1017,
    rejectsColumns: (error) => INVALID_COLUMNS.has((error as { cause?: { errno?: unknown } }).cause?.errno),
    columnType(type, native, keyColumns) {
      const isUsable = native !== undefined && !(keyColumns > 0 && /(?:text|blob)$/.test(native));
      const declared = isUsable ? native : mysqlType(type, keyColumns);
      return keyColumns > 0 && /^(?:var)?char\(/.test(declared) ? `${declared} COLLATE ${exact}` : declared;
    },
    async changeType(table, column, type, from) {
      await pool.define(async (session) => {
        const { rows } = await session.query(`SHOW CREATE TABLE ${table}`);
        const attributes = from ? attributesOf(String(rows[0]?.[1]), quoteName(column)) : "";
        for (const sql of changeTypeStatements(table, quoteName(column), type, from, attributes))
          await untilLocked(session, () => session.query(sql));
      });
    },
    async alterWithin(sql, seconds) {
      await pool.define((session) => withLockTimeout(session, seconds, () => session.query(sql)));
    },
  };
}

/** Returns what follows the type in the definition of an inferred column, such as a comment, because MODIFY would remove it. */
function attributesOf(createTable: string, column: string): string {
  // A name can contain a line break, so the pattern consumes each name as a whole.
  for (const [, name, attributes = ""] of createTable.matchAll(
    /^ {2}(`(?:[^`]|``)*`) \w+(?:\([\d,]+\))?([^\n]*?),?\n/gm,
  )) {
    if (name === column) return attributes;
  }
  return "";
}

/** MySQL converts only text to JSON, and has no clause that chooses how values are converted. */
function changeTypeStatements(
  table: string,
  column: string,
  type: string,
  from: ColumnType | undefined,
  attributes: string,
): string[] {
  const modify = (next: string): string => `ALTER TABLE ${table} MODIFY ${column} ${next}${attributes}`;
  const isJson = type === "json";
  if (!isJson && !type.startsWith("longtext")) return [modify(type)];

  const statements = [modify(isJson ? "longtext" : type)];
  const text = from && respelled(column, from, isJson);
  if (text !== undefined) statements.push(`UPDATE ${table} SET ${column} = ${text} WHERE ${column} IS NOT NULL`);
  if (isJson) statements.push(modify(type));
  return statements;
}

/** Corrects the text that MySQL makes of a value: a boolean is 1 or 0, a time is padded, and an instant has no offset. */
function respelled(column: string, from: ColumnType, isJson: boolean): string | undefined {
  const quoted = (text: string): string => (isJson ? `JSON_QUOTE(${text})` : text);
  const withoutPadding = `TRIM(TRAILING '.000000' FROM ${column})`;
  switch (from.kind) {
    case "boolean":
      return `CASE ${column} WHEN '1' THEN 'true' WHEN '0' THEN 'false' ELSE ${column} END`;
    case "date":
      return isJson ? quoted(column) : undefined;
    case "time":
      return quoted(withoutPadding);
    case "timestamp":
      return quoted(from.utc ? `CONCAT(${withoutPadding}, 'Z')` : withoutPadding);
    default:
      return undefined;
  }
}

const LAYOUTS: Readonly<Record<TablePurpose, Layout>> = {
  entries: ENTRIES,
  dedup: DEDUP,
  positions: POSITIONS,
  aggregate: AGGREGATE,
};
