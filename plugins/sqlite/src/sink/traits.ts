import { OWNER_MARK, quoteIdentifier, type TableName, type TableTraits } from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";

/** SQLite stores the text of CREATE TABLE, including a comment within its parentheses. */
export const MARK_COMMENT: string = ` /* ${OWNER_MARK} */`;

export function traitsOf(session: Access, { schema = "main", table }: TableName): TableTraits | undefined {
  const columns = session.prepare("SELECT name FROM pragma_table_xinfo(?, ?)").all(table, schema) as [string][];
  if (columns.length === 0) return undefined;
  const objects = session
    .prepare(`SELECT type, name, sql FROM ${quoteIdentifier(schema)}.sqlite_schema WHERE tbl_name = ? COLLATE NOCASE`)
    .all(table) as [string, string, string | null][];
  const trigger = objects.find(([type]) => type === "trigger")?.[1];
  return {
    isMarked: objects.some(([type, , sql]) => type === "table" && sql?.includes(MARK_COMMENT)),
    columns: columns.flat(),
    trigger: trigger && `the trigger ${trigger}`,
  };
}
