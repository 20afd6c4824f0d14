import type { OpenContext, Publisher } from "@mqb/sdk";
import type { SqlDatabase } from "../../contract/database.ts";
import type { SqlxConfig } from "../../options/config.ts";
import type { TableName } from "../../options/table-name.ts";
import type { SqlPublisher } from "../publisher.ts";
import { RoutingPublisher, type RoutingSetup } from "../routing-publisher.ts";
import { DatabaseLoad } from "./database-load.ts";
import { loadPublisher } from "./load-publisher.ts";

/** Returns the sink of `load_mode` for all tables of the input. */
export function loadOfTables(
  config: SqlxConfig,
  context: OpenContext,
  database: SqlDatabase,
  routing: RoutingSetup & { readonly finish: () => Promise<void> },
  open: (table: TableName, connection: SqlDatabase) => SqlPublisher,
): Publisher {
  const load = new DatabaseLoad({
    database,
    tables: async () => (await routing.expected()).map(([table]) => table),
    createTables: () => new RoutingPublisher(routing).flush(),
    // The transaction may have locked the tables, so nothing else must look at them.
    openTables: (connection, missing) =>
      new RoutingPublisher({
        ...routing,
        open: (table) => open(table, connection),
        expected: async () => [],
        prepare: connection.hasTransactionalDdl ? routing.prepare : creatingFromRows(routing, missing),
      }),
  });
  const { release, finish } = routing;
  return loadPublisher(load, { config, context, target: database.target, release, finish });
}

/** Creates each of these tables from its first rows, outside the load's transaction, which DDL would commit in MySQL. */
function creatingFromRows(routing: RoutingSetup, tables: readonly TableName[]): RoutingSetup["prepare"] {
  const missing = new Set(tables.map(({ written }) => written));
  return async (batch) => {
    await routing.prepare?.(batch);
    if (missing.size === 0) return;

    const indices = Array.from({ length: batch.length }, (_, index) => index);
    const targets = indices.map((index) => routing.resolve(batch, index));
    for (const table of new Set(targets)) {
      if (!missing.has(table.written)) continue;

      const rows = indices.filter((index) => targets[index] === table);
      if (await routing.open(table).prepare(batch.select(Uint32Array.from(rows)))) missing.delete(table.written);
    }
  };
}
