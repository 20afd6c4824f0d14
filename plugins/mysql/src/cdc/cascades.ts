import type { Session } from "../client/session.ts";
import { quoteName } from "../literal.ts";
import type { NamedTable } from "./tables.ts";

const TABLE_ACCESS_DENIED = 1142;
const CASCADE = /^\s*CONSTRAINT .* FOREIGN KEY .* ON (?:DELETE|UPDATE) (?:CASCADE|SET NULL)/m;

/** Returns the tables whose rows a foreign key action can change without an entry in the binary log. */
export async function unloggedCascades(session: Session, tables: readonly NamedTable[]): Promise<string[]> {
  // From MySQL 9.6, the SQL layer performs and logs these actions unless this variable is on.
  const { rows: native } = await session.query("SHOW GLOBAL VARIABLES LIKE 'innodb_native_foreign_keys'");
  if (native[0]?.[1] === "OFF") return [];
  const found: string[] = [];
  for (const { schema, table } of tables) {
    try {
      // MariaDB hides information_schema.REFERENTIAL_CONSTRAINTS from a user who has only SELECT.
      const { rows } = await session.query(`SHOW CREATE TABLE ${quoteName(schema)}.${quoteName(table)}`);
      if (CASCADE.test(String(rows[0]![1]))) found.push(`${schema}.${table}`);
    } catch (error) {
      if ((error as { readonly errno?: unknown }).errno !== TABLE_ACCESS_DENIED) throw error;
    }
  }
  return found;
}
