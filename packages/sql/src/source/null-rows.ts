import type { ConnectorContext, CursorReader } from "@mqb/sdk";
import { withNullRows } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { TableInfo } from "../contract/table.ts";
import { driverFor, settingsOf } from "../connection/database.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { findColumn } from "./keyset.ts";
import { scanReader } from "./scan.ts";
import { andWhere } from "./selection.ts";

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

/** Applies `cursor_nulls` to the rows that have NULL in one of the cursor's columns. */
export function includingNulls(
  reader: CursorReader,
  context: Context,
  info: TableInfo | undefined,
  cursor: readonly string[],
): CursorReader {
  const { config, target, log } = context;
  // Such rows count as the oldest, so they are not among the last ones.
  const mode = config.cursor_nulls ?? (config.last == null ? "auto" : "skip");
  const columns = info ? nullableColumns(info, cursor) : [];
  if (mode === "skip" || !info || columns.length === 0) return reader;
  return withNullRows(
    reader,
    {
      mode,
      column: columns.join(" or "),
      target,
      isResumed: config.cursor_id != null,
      exist: () => hasNulls(context, info, columns),
      async scan(onPage, signal) {
        // A scan occupies its connection until it ends, so it does not share a pool.
        const settings = { ...settingsOf(config, "input"), maxConnections: 1, minConnections: 0 };
        const database = await driverFor(config.url, context.service).connect(settings, context);
        try {
          const order = { columns, last: undefined, onlyNulls: true };
          const { readOnly } = context;
          const scan = await database.prepareScan({
            from: info,
            where: config.where,
            order,
            readOnly,
            ...valueOptionsOf(config),
          });
          await scanReader(database, scan, target, log).run(onPage, signal);
        } finally {
          await database.close();
        }
      },
    },
    context,
  );
}

/** Whether a selected row has NULL in one of these columns. */
export async function hasNulls(
  { client: database, config }: Pick<Context, "client" | "config">,
  info: TableInfo,
  names: readonly string[],
): Promise<boolean> {
  const nullable = nullableColumns(info, names);
  if (nullable.length === 0) return false;

  const { quote } = await database.schemaDialect();
  const conditions = nullable.map((name) => `${quote(name)} IS NULL`);
  const from = `SELECT 1 AS mqb_one FROM ${info.sql} WHERE (${conditions.join(" OR ")})${andWhere(config.where)} LIMIT 1`;
  if (config.where == null) return (await database.execute(from, [])).length > 0;
  // `execute` would take a ? in the condition for a placeholder.
  let isFound = false;
  const scan = await database.prepareScan({ from, ...valueOptionsOf(config) });
  await scan.run(async ({ starts }) => void (isFound ||= starts.length > 0), new AbortController().signal);
  return isFound;
}

function nullableColumns({ columns }: TableInfo, names: readonly string[]): string[] {
  return names.flatMap((wanted) => {
    const column = findColumn(columns, wanted);
    return column && !column.notNull ? column.name : [];
  });
}
