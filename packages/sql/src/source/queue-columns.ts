import type { ConnectorContext, Metadata } from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { PreparedPages } from "../contract/pages.ts";
import type { TableName } from "../options/table-name.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { type ColumnMetadata, columnMetadata } from "./column-metadata.ts";
import { CursorValues } from "./page-reader.ts";

const QUEUE_COLUMNS = ["id", "payload", "locked_until", "created_at"];

/** Returns metadata by id. `ids` must be in ascending order. */
export type OtherColumns = (ids: readonly string[], signal: AbortSignal) => Promise<ReadonlyMap<string, Metadata>>;

interface Prepared {
  readonly names: string;
  readonly pages: PreparedPages;
  readonly toMetadata: ColumnMetadata;
}

/** Reads the columns that an application has added to a queue table, which would otherwise be deleted unread. */
export function otherColumnsOf(
  { config, client, target }: ConnectorContext<SqlxConfig, SqlDatabase>,
  table: TableName,
): OtherColumns {
  let prepared: Prepared | undefined;

  return async (ids, signal) => {
    const found = new Map<string, Metadata>();
    // A custom statement chooses its columns itself.
    if (ids.length === 0 || config.select_query != null) return found;

    // A migration can add a column at any time, so each batch checks again.
    const columns = (await client.traits(table))?.columns ?? [];
    const names = columns.filter((name) => !QUEUE_COLUMNS.includes(name.toLowerCase()));
    if (names.length === 0) return found;

    if (prepared?.names !== JSON.stringify(names)) {
      const pages = await client.preparePages({ table, cursor: "id", ...valueOptionsOf(config) });
      prepared = { names: JSON.stringify(names), pages, toMetadata: columnMetadata(names, target) };
    }
    const { pages, toMetadata } = prepared;
    const values = new CursorValues(pages.columns ?? ["id"], pages.kind);

    // Delayed rows and those of other readers can lie between the ids, so one page may not reach the last.
    let unread = ids;
    for (let [first] = unread; first !== undefined; [first] = unread) {
      const page = await pages.read(undefined, ids.length, signal, ids.at(-1), { position: first, inclusive: true });
      let id = first;
      for (const [row, start] of page.starts.entries()) {
        id = values.of(page, row) ?? id;
        found.set(id, toMetadata(page.bytes.subarray(start, page.ends[row]), id));
      }
      pages.recycle?.(page);
      unread = unread.filter((other) => BigInt(other) > BigInt(id));
    }
    return found;
  };
}
