import { OWNER_MARK, type TableName, type TableTraits } from "@mqb/sql/unstable";
import type { Session } from "../client/session.ts";
import { textLiteral } from "../literal.ts";

/** The server lists triggers only to a user with the TRIGGER privilege. */
export async function traitsOf(session: Session, { schema, table }: TableName): Promise<TableTraits | undefined> {
  const database = schema === undefined ? "DATABASE()" : textLiteral(schema);
  const select = async (column: string, view: string, schemaColumn = "TABLE_SCHEMA", tableColumn = "TABLE_NAME") => {
    const where = `${schemaColumn} = ${database} AND ${tableColumn} = ${textLiteral(table)}`;
    const { rows } = await session.query(`SELECT ${column} FROM information_schema.${view} WHERE ${where}`);
    return rows.map(([value]) => String(value));
  };
  const [comment] = await select("TABLE_COMMENT", "TABLES");
  if (comment === undefined) return undefined;
  const [trigger] = await select("TRIGGER_NAME", "TRIGGERS", "EVENT_OBJECT_SCHEMA", "EVENT_OBJECT_TABLE");
  return {
    isMarked: comment === OWNER_MARK,
    columns: await select("COLUMN_NAME", "COLUMNS"),
    trigger: trigger && `the trigger ${trigger}`,
  };
}
