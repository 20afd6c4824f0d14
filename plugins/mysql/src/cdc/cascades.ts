import type { SourceTable } from "@mqb/sql";
import type { Session } from "../client/session.ts";
import { quoteName } from "../literal.ts";

/** A foreign key action that changes rows of `child` without an entry in the binary log. */
export interface Cascade {
  readonly child: SourceTable;
  readonly parent: SourceTable;
  readonly parentColumns: readonly string[];
  readonly onDelete: boolean;
  readonly onUpdate: boolean;
}

const TABLE_ACCESS_DENIED = 1142;
const NAME = /([`"])((?:(?!\1).|\1\1)+)\1/g;
const FOREIGN_KEY = /^\s*CONSTRAINT .* FOREIGN KEY .* REFERENCES (.*) \((.*)\)( ON .*)$/gm;

export async function unloggedCascades(session: Session, tables: readonly SourceTable[]): Promise<Cascade[]> {
  // From MySQL 9.6, the SQL layer performs and logs these actions unless this variable is on.
  const { rows: native } = await session.query("SHOW GLOBAL VARIABLES LIKE 'innodb_native_foreign_keys'");
  if (native[0]?.[1] === "OFF") return [];
  const found: Cascade[] = [];
  for (const child of tables)
    for (const [, referenced, columns, actions] of (await definitionOf(session, child)).matchAll(FOREIGN_KEY)) {
      const [table = "", schema = child.schema] = namesIn(referenced!).reverse();
      const onDelete = /ON DELETE (?:CASCADE|SET NULL)/.test(actions!);
      const onUpdate = /ON UPDATE (?:CASCADE|SET NULL)/.test(actions!);
      if (onDelete || onUpdate)
        found.push({ child, parent: { schema, table }, parentColumns: namesIn(columns!), onDelete, onUpdate });
    }
  return found;
}

/** MariaDB hides information_schema.REFERENTIAL_CONSTRAINTS from a user who has only SELECT. */
async function definitionOf(session: Session, { schema, table }: SourceTable): Promise<string> {
  try {
    return String((await session.query(`SHOW CREATE TABLE ${quoteName(schema)}.${quoteName(table)}`)).rows[0]![1]);
  } catch (error) {
    if ((error as { readonly errno?: unknown }).errno !== TABLE_ACCESS_DENIED) throw error;
    return "";
  }
}

function namesIn(sql: string): string[] {
  return Array.from(sql.matchAll(NAME), ([, quote, name]) => name!.replaceAll(quote! + quote!, quote!));
}
