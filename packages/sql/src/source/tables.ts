/** The option `tables`, for a database without a `Dialect.snapshotEndpoint`. */
import type { Logger } from "@mqb/sdk";
import { CHANGE_METADATA, type ScanReader } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { toDescription } from "../connection/database.ts";
import { errors, invalidConfig, notImplemented } from "../errors.ts";
import { quoteIdentifier } from "../options/table-name.ts";
import { TablePatterns } from "../options/table-pattern.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { scanReader } from "./scan.ts";

/** Reads the selected tables one after another, as insert events that name their table. Takes ownership of `database`. */
export async function tablesReader(
  database: SqlDatabase,
  config: SqlxConfig,
  { log, readOnly }: { readonly log: Logger; readonly readOnly?: boolean | undefined },
): Promise<ScanReader> {
  const { target, dialect } = database;
  if (!database.listTables) throw notImplemented(dialect, "tables");

  const { defaultSchema: schema = "" } = dialect;
  const all = parentsFirst(await database.listTables()).map((table) => ({ schema, table }));
  const patterns = new TablePatterns(config.tables!, schema, dialect.tableCase !== "sensitive");
  const [unmatched] = patterns.unmatched(all);
  if (unmatched !== undefined)
    throw invalidConfig(`no table of ${target} matches ${unmatched}`, {
      hint: `it has: ${all.map(({ table }) => table).join(", ") || "none"}`,
    });
  const tables = await Promise.all(
    all
      .filter((name) => patterns.matches(name))
      .map(async ({ table }) => {
        const from = await database.describe({ table, written: table });
        if (!from) throw errors.NO_TABLE({ target: `${target} ${table}` });
        const name = table.includes(".") ? quoteIdentifier(table) : table;
        const event = new Map([
          [CHANGE_METADATA.operation, "insert"],
          [CHANGE_METADATA.table, name],
        ]);
        const scan = await database.prepareScan({ from, readOnly, ...valueOptionsOf(config) });
        const reader = scanReader(database, scan, `${target} ${table}`, log, event);
        return { reader, description: toDescription(from, dialect, name) };
      }),
  );
  return {
    target,
    describe: async () => tables.map(({ description }) => description),
    async run(onPage, signal) {
      for (const { reader } of tables) await reader.run(onPage, signal);
    },
    close: () => database.close(),
  };
}

/** Orders the tables so that the target's foreign keys hold, unless they form a cycle. */
function parentsFirst(references: readonly (readonly unknown[])[]): string[] {
  const ordered: string[] = [];
  const visited = new Set<string>();
  const visit = (name: string): void => {
    const rows = references.filter(([table]) => String(table).toLowerCase() === name.toLowerCase());
    if (rows.length === 0 || visited.has(name.toLowerCase())) return;
    visited.add(name.toLowerCase());
    for (const [, parent] of rows) if (parent != null) visit(String(parent));
    ordered.push(String(rows[0]![0]));
  };
  for (const [table] of references) visit(String(table));
  return ordered;
}
