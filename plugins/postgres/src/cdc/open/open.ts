import { commitAtOnce, consumeOf } from "@mqb/cdc";
import type { Consumer, OpenContext } from "@mqb/sdk";
import type pg from "pg";
import { errors } from "../../errors.ts";
import type { CdcConfig } from "../config.ts";
import type { PublishedTable } from "../server/catalog.ts";
import { describeTables } from "../server/describe.ts";
import { preparePublication, publicationWarnings } from "../server/publication.ts";
import { findSelectedTables } from "../server/selected-tables.ts";
import { checkServer } from "../server/server.ts";
import { existingSlot, waitForSlot } from "../server/slot.ts";
import { openMirror, publishSelectedTables } from "./open-mirror.ts";
import { openPreview } from "./open-preview.ts";
import { createMainSlot } from "./open-slot.ts";
import { openStream } from "./open-stream.ts";
import { readSnapshot, readThenStream } from "./open-tables.ts";
import { Resources } from "./resources.ts";
import { ACKED, PARTIAL_TRANSACTION, PINNED, PROGRESS } from "./session.ts";

/** @param table The `table` option of an `sqlx` input, to warn if the publication has other tables. */
export function openCdc(config: CdcConfig, context: OpenContext, table?: string): Promise<Consumer> {
  return withResources(config, context, async (resources, admin) => {
    const consumer = await open(resources, admin, table);
    resources.checkpoint?.guard(consumer);
    if (context.readOnly) commitAtOnce(consumer);
    consumer.describe = (name) => resources.withConnection((client) => describeTables(client, config, name));
    return consumer;
  });
}

/** Creates the publication and the slot, if the configuration allows it. */
export async function pinCdc(config: CdcConfig, context: OpenContext): Promise<void> {
  if (consumeOf(config) === "snapshot") return;
  await withResources(config, context, async (resources, admin) => {
    await checkServer(admin, resources.target);
    await prepareTables(resources, admin);
    await resources.openCheckpoint();
    // A mirror needs no history: its snapshot includes all earlier changes.
    if (consumeOf(config) !== "mirror" && !(await existingSlot(admin, config, resources.target)))
      await createMainSlot(resources, false);
    context.session.set(PINNED, true);
    await resources.dispose();
  });
}

async function withResources<T>(
  config: CdcConfig,
  context: OpenContext,
  work: (resources: Resources, admin: pg.Client) => Promise<T>,
): Promise<T> {
  context.signal.throwIfAborted();
  const resources = new Resources(config, context);
  const abort = (): void => resources.abort();
  context.signal.addEventListener("abort", abort, { once: true });
  try {
    const admin = await resources.connect(false);
    const result = await work(resources, admin);
    await resources.disconnect(admin);
    return result;
  } catch (error) {
    await resources.dispose();
    throw error;
  } finally {
    context.signal.removeEventListener("abort", abort);
  }
}

async function open(resources: Resources, admin: pg.Client, table: string | undefined): Promise<Consumer> {
  const { config, target } = resources;
  const consume = consumeOf(config);
  if (consume !== "snapshot") await checkServer(admin, target);
  await resources.openCheckpoint();
  if (resources.context.readOnly) return openPreview(resources, admin);
  if (consume !== "snapshot" && !config.temporary_slot) {
    await resources.checkpoint?.acquire(resources.context, [ACKED, PARTIAL_TRANSACTION, PROGRESS]);
    await waitForSlot(admin, config, resources.context);
  }
  if (consume === "mirror") return openMirror(resources, admin);
  const tables = await prepareTables(resources, admin, table);
  await resources.types.load(
    admin,
    tables.flatMap(({ columns }) => columns.map(({ type }) => type)),
  );
  if (consume !== "capture_new" && tables.length === 0) throw errors.NO_TABLES({ consume });
  const progress = consume === "capture_new" ? ({ done: true } as const) : await resources.progress();
  const from = progress && "done" in progress ? undefined : progress;
  if (consume === "snapshot") return readSnapshot(resources, admin, tables, from);
  if (progress && !from) return openStream(resources, admin, { requiresSlot: false });
  return readThenStream(resources, admin, tables, from);
}

async function prepareTables(
  resources: Resources,
  admin: pg.Client,
  table?: string,
): Promise<readonly PublishedTable[]> {
  const { config, target } = resources;
  if (config.publication != null) {
    const publication = await preparePublication(admin, config.publication, config, target, resources.context.log);
    for (const warning of publicationWarnings(publication, config.publication, table)) resources.warnOnce(warning);
    return publication.tables;
  }
  const { tables, unmatched } = await findSelectedTables(admin, config);
  if (unmatched[0] !== undefined) throw errors.NO_TABLE({ table: unmatched[0], target });
  return consumeOf(config) === "snapshot" ? tables : publishSelectedTables(resources, admin, tables);
}
