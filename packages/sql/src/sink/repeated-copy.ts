import type { MessageBatch, OpenContext } from "@mqb/sdk";
import { earlierRowsWarning, findsEarlierRows } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { invalidConfig } from "../errors.ts";
import type { TableName } from "../options/table-name.ts";
import { lacksRows } from "./emptiness.ts";

const NAMED_TABLES = 5;

interface Target {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly database: SqlDatabase;
}

/**
 * Stops a one-time copy of a database before it writes, if the target's tables have rows and no option says what becomes
 * of them.
 */
export async function rejectRepeatedCopy(target: Target, tables: readonly TableName[]): Promise<void> {
  const { config, context, database } = target;
  if (config.load_mode != null || config.apply_changes === false || config.key != null) return;

  const filled: string[] = [];
  for (const table of tables) {
    if (!(await hasEarlierRows(target, table))) continue;
    const isMerged =
      config.on_conflict != null && Boolean((await database.describe(table, context.signal))?.primaryKey?.length);
    if (!isMerged) filled.push(table.written);
  }
  if (filled.length === 0) return;

  const others = filled.length > NAMED_TABLES ? ` and ${filled.length - NAMED_TABLES} more` : "";
  const names = filled.slice(0, NAMED_TABLES).join(", ") + others;
  throw invalidConfig(
    `${database.target} already has rows in ${names}; a copy would store those without a key twice, and keep those that the source has deleted`,
    {
      hint: "to replace the rows of each table, set `load_mode: replace` on the target",
      copyHint: "to replace the rows of each table, pass --overwrite",
    },
  );
}

/** A template may collect several sources in one table on purpose, so its rows only cause a warning. */
export async function warnOfRepeatedCopy(
  target: Target,
  batch: MessageBatch,
  resolve: (batch: MessageBatch, index: number) => TableName,
): Promise<void> {
  const tables = new Map<string, TableName>();
  for (let index = 0; index < batch.length; index++) {
    try {
      const table = resolve(batch, index);
      tables.set(table.written, table);
    } catch {
      // The message fails when it is written.
    }
  }

  for (const table of tables.values())
    if (await hasEarlierRows(target, table))
      target.context.log.warn(earlierRowsWarning(`${target.database.target} ${table.written}`));
}

function hasEarlierRows({ config, context, database }: Target, table: TableName): Promise<boolean> {
  return findsEarlierRows(context, table.written, async () => !(await lacksRows(database, table, config, context)));
}
