import type { ColumnType } from "@mqb/sdk/tables";
import { quoteIdentifier } from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";

/** Maps the doubles of a column to their text. Drop it after the conversion. */
export const SPELLINGS = "temp.mqb_spellings";
const PAGE_ROWS = 10_000;

/**
 * Returns the expression that converts the values of an inferred column for a wider type. As text, SQLite itself would write a
 * boolean as 1 or 0, and a double with other digits than it was given.
 * @param table The quoted name.
 */
export function prepareConversion(session: Access, table: string, name: string, from: ColumnType, to: string): string {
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
