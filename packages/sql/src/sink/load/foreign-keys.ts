import type { SqlDatabase } from "../../contract/database.ts";
import { textRows } from "../../connection/database.ts";
import { notImplemented } from "../../errors.ts";
import { isAmong, type TableName } from "../../options/table-name.ts";

declare module "../../contract/dialect.ts" {
  interface Dialect {
    /** Lists the foreign keys of all tables. A load of several tables needs it. */
    listForeignKeys?(database: SqlDatabase): Promise<ListedForeignKey[]>;
  }
}

export interface ListedForeignKey {
  readonly name: string;
  /** For a partition, both are the partitioned table. */
  readonly child: TableName;
  readonly parent: TableName;
  readonly columns: string;
  /** Counts the rows that violate it, and selects the key of one of them. */
  readonly violations: string;
}

/** Lists the foreign keys from and to these tables. */
export async function foreignKeysOf(target: SqlDatabase, tables: readonly TableName[]): Promise<ListedForeignKey[]> {
  const all = await target.dialect.listForeignKeys?.(target);
  if (!all) throw notImplemented(target.dialect, "checking foreign keys");
  return all.filter((key) => [key.child, key.parent].some((name) => isAmong(name, tables, target.dialect)));
}

/** Describes the first violated foreign key from or to these tables. The server checks none while mqb writes as a replica. */
export async function findForeignKeyViolation(
  target: SqlDatabase,
  tables: readonly TableName[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const keys = await foreignKeysOf(target, tables);
  for (const { name, child, parent, columns, violations } of keys) {
    signal.throwIfAborted();
    const [[count, example] = []] = await textRows(target, violations);
    if (count === "0") continue;
    const key = `the foreign key ${name} of ${child.written} (${columns})`;
    return `${key} is violated: ${count} of its rows match no row of ${parent.written}${example ? `, such as (${example})` : ""}; correct them in the source, load the missing rows, or drop the constraint`;
  }
  return undefined;
}
