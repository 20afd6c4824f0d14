import { consumeOf } from "@mqb/cdc";
import { type Consumer, endOfInput } from "@mqb/sdk";
import type pg from "pg";
import { errors } from "../../errors.ts";
import { findPublication, type PublishedTable } from "../server/catalog.ts";
import { findSelectedTables } from "../server/selected-tables.ts";
import { existingSlot } from "../server/slot.ts";
import { openStream } from "./open-stream.ts";
import { readSnapshot } from "./open-tables.ts";
import type { Resources } from "./resources.ts";

/**
 * Opens the source of a dry run, which creates no publication and no lasting slot. It reads the pending changes if the
 * route would continue its stream, and otherwise the rows with which it would start.
 */
export async function openPreview(resources: Resources, admin: pg.Client): Promise<Consumer> {
  const { config, target } = resources;
  const consume = consumeOf(config);
  const tables = await tablesOf(resources, admin);
  await resources.types.load(
    admin,
    tables.flatMap(({ columns }) => columns.map(({ type }) => type)),
  );
  const slot = consume === "snapshot" ? undefined : await existingSlot(admin, config, target);
  const progress = await resources.progress();
  const hasRows = consume === "capture_new" || consume === "mirror" || (progress !== undefined && "done" in progress);
  if (slot && hasRows) return openStream(resources, admin, { requiresSlot: true });
  // A new slot would have no changes yet.
  if (consume === "capture_new")
    return { receive: () => Promise.reject(endOfInput()), close: () => resources.dispose() };
  if (tables.length === 0) throw errors.NO_TABLES({ consume });
  return readSnapshot(resources, admin, tables, progress && !("done" in progress) ? progress : undefined);
}

/** The tables that the publication has, or would have after its creation. */
async function tablesOf({ config, target }: Resources, admin: pg.Client): Promise<readonly PublishedTable[]> {
  const { publication } = config;
  const found = publication == null ? undefined : await findPublication(admin, publication);
  if (found) return found.tables;
  if (publication != null && !config.create_publication) throw errors.NO_PUBLICATION({ publication, target });
  const patterns = config.tables ?? (config.publication_tables?.length ? config.publication_tables : ["*.*"]);
  const { tables, unmatched } = await findSelectedTables(admin, { ...config, tables: patterns });
  if (unmatched[0] !== undefined) throw errors.NO_TABLE({ table: unmatched[0], target });
  return tables;
}
