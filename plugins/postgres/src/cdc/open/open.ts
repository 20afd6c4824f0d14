import { cdcErrors, consumeOf, type Overlap, type PartialProgress, rejectSwitchedOver } from "@mqb/cdc";
import { type Consumer, endOfInput, onAbort, type OpenContext, sessionKey } from "@mqb/sdk";
import type pg from "pg";
import { rawRows } from "../../client/query.ts";
import { errors } from "../../errors.ts";
import { type CdcConfig, mirrorsPublication } from "../config.ts";
import { RepeatedMoves } from "../decode/repeated-moves.ts";
import { findPublication, findSlot, type PublishedTable } from "../server/catalog.ts";
import { formatLsn, parseLsn } from "../server/lsn.ts";
import { preparePublication, publicationWarnings } from "../server/publication.ts";
import { findSelectedTables } from "../server/selected-tables.ts";
import { checkServer, currentPosition, identifyServer, isStandby } from "../server/server.ts";
import { existingSlot, waitForSlot } from "../server/slot.ts";
import { beginSnapshot, snapshotReader } from "../snapshot/reader.ts";
import { describeTables } from "./describe.ts";
import { checkExistingPublication } from "./existing-publication.ts";
import { checkGeneratedColumns } from "./omissions.ts";
import { openMirror, publishSelectedTables } from "./open-mirror.ts";
import { createMainSlot, PINNED, terminateOwnSender } from "./open-slot.ts";
import { openStream } from "./open-stream.ts";
import { Resources } from "./resources.ts";

const CLEANUP = sessionKey<AsyncDisposable>("cleanup of a failed start");

/** @param table The `table` option of an `sqlx` input, to warn if the publication has other tables. */
export function openCdc(config: CdcConfig, context: OpenContext, table?: string): Promise<Consumer> {
  return withResources(config, context, async (resources, admin) => {
    const consumer = await open(resources, admin, table);
    return resources.finish(consumer, (name) =>
      resources.catalog.use((client) => describeTables(resources, client, name)),
    );
  });
}

/** Creates the publication and the slot, if the configuration allows it. */
export async function pinCdc(config: CdcConfig, context: OpenContext): Promise<void> {
  if (consumeOf(config) === "snapshot") return;
  await withResources(config, context, async (resources, admin) => {
    await inspectServer(resources, admin);
    if (!mirrorsPublication(config)) await prepareTables(resources, admin);
    await resources.openCheckpoint();
    // A mirror needs no history: its snapshot includes all earlier changes.
    if (consumeOf(config) !== "mirror" && !(await existingSlot(admin, config, resources.target)))
      await createMainSlot(resources, false);
    context.session.set(PINNED, true);
    resources.firstStart.keep();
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
  const removeListener = onAbort(context.signal, () => resources.abort());
  const attempt = async (): Promise<T> => {
    try {
      const admin = await resources.connect(false);
      const result = await work(resources, admin);
      await resources.disconnect(admin);
      return result;
    } catch (error) {
      resources.abort();
      await resources.firstStart.undo();
      await resources.dispose();
      throw error;
    } finally {
      removeListener();
    }
  };

  // A route does not wait for an `open` that it has aborted, but it does dispose of the session before it ends.
  const opening = attempt();
  context.session.set(CLEANUP, {
    async [Symbol.asyncDispose]() {
      if (resources.firstStart.isRemovable) await opening.catch(() => {});
    },
  });
  return opening;
}

async function inspectServer(resources: Resources, admin: pg.Client): Promise<void> {
  const { target } = resources;
  await checkServer(admin, target);
  resources.isOnStandby = await isStandby(admin);
  if (!resources.isOnStandby) return;

  resources.warnOnce(
    `${target} is a standby, so mqb cannot notice that it lags behind the primary; a drain ends at the changes that it has replayed`,
  );
  const [[feedback] = []] = await rawRows(admin, "SHOW hot_standby_feedback");
  if (feedback !== "on")
    resources.warnOnce(
      `${target} has hot_standby_feedback off, so a vacuum on the primary can cancel a snapshot and invalidate the replication slot; set it to on`,
    );
}

async function open(resources: Resources, admin: pg.Client, table: string | undefined): Promise<Consumer> {
  const { config, consume } = resources;
  if (consume !== "snapshot") await inspectServer(resources, admin);
  if (consume === "mirror") await rejectSwitchedOver(resources);
  await resources.openCheckpoint();
  if (resources.context.readOnly) return openPreview(resources, admin);
  if (consume !== "snapshot" && !config.temporary_slot) {
    await resources.acquire();
    await terminateOwnSender(resources, admin, (await findSlot(admin, resources.slot))?.activePid);
    await waitForSlot(admin, config, resources.context);
  }
  if (consume !== "snapshot")
    await resources.fence(
      () => identifyTimeline(resources),
      () => resources.withConnection(currentPosition),
    );
  if (consume === "mirror") return openMirror(resources, admin);
  const tables = await prepareTables(resources, admin, table);
  await resources.loadTypes(admin, tables);
  if (consume === "capture_new") return openStream(resources, admin, { requiresSlot: false });
  if (tables.length === 0) throw noTables(consume);
  const { isDone, from, overlap } = await resources.snapshotProgress();
  if (consume === "snapshot") return readSnapshot(resources, admin, tables, from);
  if (isDone) return openStreamAfter(resources, admin, false, overlap);
  return readThenStream(resources, admin, tables, from);
}

async function identifyTimeline(resources: Resources): Promise<{ server: string; timeline: string }> {
  const client = await resources.connect(true);
  const [system, timeline] = (await identifyServer(client, resources.target)).split("/");
  await resources.disconnect(client);
  return { server: `postgres:${system}`, timeline: `${timeline}/` };
}

async function prepareTables(
  resources: Resources,
  admin: pg.Client,
  table?: string,
): Promise<readonly PublishedTable[]> {
  const { config, target } = resources;
  if (config.publication != null) {
    const publication = await preparePublication(admin, config.publication, resources);
    for (const warning of publicationWarnings(publication, config.publication, table)) resources.warnOnce(warning);
    // The publication defines the events, so only a target that is to equal the tables needs more.
    if (resources.context.routeOutput?.appliesChanges) await checkGeneratedColumns(resources, publication.tables);
    await resources.warnAboutOldRows(admin, publication.tables);
    return publication.tables;
  }
  const { tables, unmatched } = await findSelectedTables(admin, config);
  if (unmatched[0] !== undefined) throw cdcErrors.NO_TABLE({ table: unmatched[0], target });
  return consumeOf(config) === "snapshot" ? tables : publishSelectedTables(resources, admin, tables);
}

/** `capture_all`: reads the rows as of the new slot's position, or the current rows if the slot exists, then streams. */
async function readThenStream(
  resources: Resources,
  admin: pg.Client,
  tables: readonly PublishedTable[],
  from: PartialProgress | undefined,
): Promise<Consumer> {
  const found = await existingSlot(admin, resources.config, resources.target);
  const exported = found ? undefined : await createMainSlot(resources, true);
  const client = await beginSnapshot(resources, exported);
  // Never later than a streamed change, because a sink may keep the newest position of each row.
  const lsn = exported?.lsn ?? parseLsn(from?.position ?? found!.confirmed!)!;
  const overlap = found && overlapOf(from, await currentPosition(admin));
  const consumer = resources.readTables({
    reader: snapshotReader(resources, client, tables, lsn),
    tables,
    from,
    overlap,
    openStream: () => resources.withConnection((other) => openStreamAfter(resources, other, true, overlap)),
  });
  return resources.firstStart.watchSnapshot(consumer);
}

/** Opens the stream that follows a snapshot. */
async function openStreamAfter(
  resources: Resources,
  admin: pg.Client,
  requiresSlot: boolean,
  overlap: Overlap | undefined,
): Promise<Consumer> {
  const moves = overlap && new RepeatedMoves(overlap);
  const stream = await openStream(resources, admin, { requiresSlot, moves });
  if (!moves) return stream;

  // A later run would not know the vacated keys, so it must take a new snapshot, which corrects a wrong row. That is stored
  // before such a key change is delivered.
  const receive = stream.receive.bind(stream);
  let reset: Promise<void> | undefined;
  stream.receive = async (max, signal) => {
    try {
      return await receive(max, signal);
    } finally {
      if (moves.hasVacatedKeys) await (reset ??= resources.resetSnapshot());
    }
  };
  return stream;
}

function overlapOf(from: PartialProgress | undefined, end: bigint): Overlap {
  const interrupted = from && { schema: from.schema, table: from.table };
  return { end: formatLsn(end), firstTable: from?.overlap ? from.overlap.firstTable : interrupted };
}

/** `snapshot`: reads the current rows. */
async function readSnapshot(
  resources: Resources,
  admin: pg.Client,
  tables: readonly PublishedTable[],
  from: PartialProgress | undefined,
): Promise<Consumer> {
  const lsn = from ? parseLsn(from.position)! : await currentPosition(admin);
  const client = await beginSnapshot(resources, undefined);
  // There is no slot, and the end of a snapshot may close this source while its route continues.
  resources.firstStart.keep();
  const keyless = tables.filter(({ primaryKey }) => primaryKey.length === 0);
  return resources.readTables({ reader: snapshotReader(resources, client, tables, lsn), tables, keyless, from });
}

function noTables(consume: string): Error {
  const hint = "add tables to the publication, or use consume: capture_new";
  return cdcErrors.NO_TABLES({ reason: "no table is published", consume }, { hint });
}

/**
 * Opens the source of a dry run, which creates no publication and no lasting slot. It reads the pending changes if the
 * route would continue its stream, and otherwise the rows with which it would start.
 */
async function openPreview(resources: Resources, admin: pg.Client): Promise<Consumer> {
  const { config, consume, target } = resources;
  const tables = await tablesOf(resources, admin);
  await resources.loadTypes(admin, tables);
  const slot = consume === "snapshot" ? undefined : await existingSlot(admin, config, target);
  const { isDone, from } = await resources.snapshotProgress();
  const hasRows = consume === "capture_new" || consume === "mirror" || isDone;
  if (slot && hasRows) return openStream(resources, admin, { requiresSlot: true });
  // A new slot would have no changes yet.
  if (consume === "capture_new")
    return { receive: () => Promise.reject(endOfInput()), close: () => resources.dispose() };
  if (tables.length === 0) throw noTables(consume);
  return readSnapshot(resources, admin, tables, from);
}

/** The tables that the publication has, or would have after its creation. */
async function tablesOf({ config, target }: Resources, admin: pg.Client): Promise<readonly PublishedTable[]> {
  if (mirrorsPublication(config)) {
    const selection = await findSelectedTables(admin, config);
    checkExistingPublication(config, selection, target);
    return selection.tables;
  }

  const { publication } = config as CdcConfig;
  const found = publication == null ? undefined : await findPublication(admin, publication);
  if (found) return found.tables;
  if (publication != null && !config.create_publication) throw errors.NO_PUBLICATION({ publication, target });
  const patterns = config.tables ?? (config.publication_tables?.length ? config.publication_tables : ["*.*"]);
  const { tables, unmatched } = await findSelectedTables(admin, {
    ...config,
    publication: undefined,
    tables: patterns,
  });
  if (unmatched[0] !== undefined) throw cdcErrors.NO_TABLE({ table: unmatched[0], target });
  return tables;
}
