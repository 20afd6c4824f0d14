import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import type { Session } from "../client/session.ts";
import { quoteName } from "../literal.ts";
import { type Cascade, cascadesIn } from "./decode/foreign-keys.ts";
import { Tokens } from "./decode/tokens.ts";
import { isMissingTable } from "./server.ts";

/** The foreign key actions that can change some tables without an entry in the binary log. */
export interface UnloggedCascades {
  /** Those of the tables, and of all their ancestors. */
  readonly cascades: readonly Cascade[];
  /** The tables whose foreign keys were read. */
  readonly inspected: readonly SourceTable[];
  /** The tables whose definition the user may not read. */
  readonly hidden: readonly SourceTable[];
}

const TABLE_ACCESS_DENIED = 1142;

/** Returns `undefined` if the server logs the rows that foreign key actions change. */
export async function unloggedCascades(
  session: Session,
  tables: readonly SourceTable[],
): Promise<UnloggedCascades | undefined> {
  // From MySQL 9.6, the SQL layer performs and logs these actions unless this variable is on.
  const { rows: native } = await session.query("SHOW GLOBAL VARIABLES LIKE 'innodb_native_foreign_keys'");
  if (native[0]?.[1] === "OFF") return undefined;
  const cascades: Cascade[] = [];
  const hidden: SourceTable[] = [];
  const inspected = new Map(tables.map(({ schema, table }) => [sourceTableName({ schema, table }), { schema, table }]));
  for (const child of inspected.values()) {
    const sql = await definitionOf(session, child);
    if (sql === undefined) hidden.push(child);
    if (!sql?.includes("REFERENCES")) continue;
    const tokens = Tokens.of(sql);
    tokens.takeUntil("()");
    for (const cascade of cascadesIn(tokens.group()?.clauses() ?? [], child)) {
      cascades.push(cascade);
      inspected.set(sourceTableName(cascade.parent), cascade.parent);
    }
  }
  return { cascades, inspected: [...inspected.values()], hidden };
}

/** MariaDB hides information_schema.REFERENTIAL_CONSTRAINTS from a user who has only SELECT. */
async function definitionOf(session: Session, { schema, table }: SourceTable): Promise<string | undefined> {
  try {
    return String((await session.query(`SHOW CREATE TABLE ${quoteName(schema)}.${quoteName(table)}`)).rows[0]![1]);
  } catch (error) {
    if (isMissingTable(error)) return "";
    if ((error as { readonly errno?: unknown }).errno !== TABLE_ACCESS_DENIED) throw error;
    return undefined;
  }
}
