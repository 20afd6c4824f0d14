import type { ColumnType } from "@mqb/sdk/tables";
import { parseTableName, quoteIdentifier, sqlErrors } from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";

/** Maps the doubles of a column to their text. */
const SPELLINGS = "temp.mqb_spellings";
const PAGE_ROWS = 10_000;
/** A quoted name, and the type after it as mqb declares it. */
const NAME_AND_TYPE = /("(?:[^"]|"")*")( \w+(?:\(\d+,\d+\))?)?/g;

/**
 * Changes the type of a column that mqb has created. SQLite cannot alter a column, so the table is rebuilt from its stored
 * definition, which keeps what the user has added to it. Call it in a transaction.
 * @param table The quoted name.
 */
export function changeType(session: Access, table: string, column: string, type: string, from?: ColumnType): void {
  const { table: name } = parseTableName(table, "table");
  const select = (sql: string): string[] => (session.prepare(sql).all(name) as [string][]).flat();

  // Dropping the table would run the ON DELETE actions of its children, and a transaction cannot turn them off.
  const [child] = select(
    `SELECT t.name FROM sqlite_schema t, pragma_foreign_key_list(t.name) f, pragma_foreign_keys
    WHERE t.type = 'table' AND f."table" = ? COLLATE NOCASE AND foreign_keys`,
  );
  if (child !== undefined)
    throw sqlErrors.ENVIRONMENT({ target: session.target, reason: `a foreign key of ${child} references the table` });

  const [definition = "", ...dependents] = select(
    "SELECT sql FROM sqlite_schema WHERE tbl_name = ? COLLATE NOCASE AND sql IS NOT NULL ORDER BY type <> 'table'",
  );
  const [tableName, ...parts] = definition.matchAll(NAME_AND_TYPE);
  const declared = parts.find(([, quoted, oldType]) => quoted === quoteIdentifier(column) && oldType !== undefined);
  if (!tableName || !declared)
    throw sqlErrors.ENVIRONMENT({ target: session.target, reason: "the table is no longer defined as mqb created it" });
  const before = definition.slice(tableName.index + tableName[0].length, declared.index);
  const after = definition.slice(declared.index + declared[0].length);

  // This pragma omits generated columns.
  const values = select("SELECT name FROM pragma_table_info(?) ORDER BY cid").map((stored) =>
    stored === column && from ? prepareConversion(session, table, column, from, type) : quoteIdentifier(stored),
  );

  // Without this pragma, the rename fails for a view of the table.
  session.prepare("PRAGMA legacy_alter_table = ON").run();
  try {
    for (const sql of [
      `CREATE TABLE mqb_rebuilt${before}${quoteIdentifier(column)} ${type}${after}`,
      `INSERT INTO mqb_rebuilt SELECT ${values.join(", ")} FROM ${table}`,
      `DROP TABLE IF EXISTS ${SPELLINGS}`,
      `DROP TABLE ${table}`,
      `ALTER TABLE mqb_rebuilt RENAME TO ${quoteIdentifier(name)}`,
      ...dependents,
    ])
      session.prepare(sql).run();
  } finally {
    session.prepare("PRAGMA legacy_alter_table = OFF").run();
  }
}

/**
 * Returns the expression that converts the values of an inferred column for a wider type. As text, SQLite itself would write a
 * boolean as 1 or 0, and a double with other digits than it was given.
 * @param table The quoted name.
 */
function prepareConversion(session: Access, table: string, name: string, from: ColumnType, to: string): string {
  const column = `${table}.${quoteIdentifier(name)}`;
  if (!to.endsWith("TEXT")) return column;

  switch (from.kind) {
    case "boolean":
      return `CASE ${column} WHEN 1 THEN 'true' WHEN 0 THEN 'false' ELSE ${column} END`;
    case "decimal":
    case "float":
      spellDoubles(session, table, column);
      return `iif(typeof(${column}) = 'real', (SELECT text FROM ${SPELLINGS} WHERE value = ${column}), ${column})`;
    default:
      return to === "JSON_TEXT" ? `iif(${column} IS NULL, NULL, json_quote(${column}))` : column;
  }
}

function spellDoubles(session: Access, table: string, column: string): void {
  session.prepare(`CREATE TABLE ${SPELLINGS} (id INTEGER PRIMARY KEY, value REAL UNIQUE, text TEXT)`).run();
  session
    .prepare(
      `INSERT OR IGNORE INTO ${SPELLINGS} (value) SELECT ${column} FROM ${table} WHERE typeof(${column}) = 'real'`,
    )
    .run();

  const select = session.prepare(`SELECT id, value FROM ${SPELLINGS} WHERE id > ? ORDER BY id LIMIT ${PAGE_ROWS}`);
  const update = session.prepare(`UPDATE ${SPELLINGS} SET text = ? WHERE id = ?`);
  let lastId: bigint | undefined = 0n;
  while (lastId !== undefined) {
    const page = select.all(lastId) as [id: bigint, value: number][];
    for (const [id, value] of page) update.run(String(value), id);
    lastId = page.at(-1)?.[0];
  }
}
