import {
  cdcErrors,
  type ChangeCheckpoint,
  checkTargetNames,
  MirrorConsumer,
  MirrorState,
  rejectSelfMirror,
  rejectSwitchedOver,
  type SessionLock,
} from "@mqb/cdc";
import type { Consumer } from "@mqb/sdk";
import { sourceTableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { rawRows } from "../../client/query.ts";
import { dialect } from "../../dialect/dialect.ts";
import { parseLsn } from "../server/lsn.ts";
import { syncPublications } from "../server/publication.ts";
import { findSelectedTables, type SelectedTable, type Selection } from "../server/selected-tables.ts";
import { identifyServer } from "../server/server.ts";
import { existingSlot } from "../server/slot.ts";
import { waitForStatistics } from "../server/statistics.ts";
import { ExactSnapshots } from "../snapshot/exact-snapshots.ts";
import { describeTable } from "./describe.ts";
import { acceptPublishedTables } from "./existing-publication.ts";
import { MirrorCatalog } from "./mirror-catalog.ts";
import { checkOmissions } from "./omissions.ts";
import { createMainSlot } from "./open-slot.ts";
import { openStream } from "./open-stream.ts";
import type { Resources } from "./resources.ts";

/** An advisory lock is visible to all sessions of the database. */
const DATABASE_LOCK: SessionLock = {
  dialect,
  take: (id) => `SELECT pg_advisory_lock(${id})`,
  probe: (id) => `SELECT current_schema() WHERE NOT pg_try_advisory_xact_lock(${id})`,
};

export async function openMirror(resources: Resources, admin: pg.Client): Promise<Consumer> {
  const { config, context, target, slot } = resources;
  // Validation rejects a mirror without a store.
  const checkpoint = resources.checkpoint!;
  const server = await resources.withConnection((client) => identifyServer(client, target), true);
  const state = await MirrorState.load(checkpoint, server);
  const selection = await findSelectedTables(admin, config);
  const { tables, unmatched } = selection;
  const found = await existingSlot(admin, config, target);
  // Later, a pattern without a match means that a table was dropped, which must not stop the others.
  if (state.isNew && unmatched[0] !== undefined) {
    const place = selection.published ? `the publication "${config.publication}" of ${target}` : target;
    throw cdcErrors.NO_TABLE({ table: unmatched[0], target: place });
  }
  await rejectSwitchedOver(resources, tables);
  await checkTargetNames(context, tables);
  await rejectSelfMirror(context, DATABASE_LOCK, tables, (sql) => admin.query(sql));

  const publish = async (client: pg.Client, selected: Selection): Promise<SelectedTable[]> =>
    selected.published
      ? await acceptPublishedTables(resources, client, selected, state)
      : await publishSelectedTables(resources, client, selected.tables);
  await publish(admin, selection);

  if (!found) {
    if (state.latestPosition > 0n)
      context.log.warn(`the replication slot "${slot}" is missing, so all tables must be copied again`);
    state.invalidateAll("the replication slot was missing");
    await state.save();
    resources.forgetAcks();
    await warnOfIdleSlots(resources, admin);
    // A table without a complete copy is copied from the start anyway, and needs no earlier change.
    resources.firstStart.holdsPosition = () => state.latestPosition > 0n;
    await createMainSlot(resources, false);
  } else if (state.isNew) {
    // The slot shows that an earlier run has written to the target.
    for (const table of tables) state.invalidate(table, "the replication slot exists, but no state was stored");
  }
  if (found?.confirmed) await copyAfterGap(checkpoint, state, found.confirmed, server);
  const catalog = new MirrorCatalog(state);
  const snapshots = new ExactSnapshots(resources);
  return MirrorConsumer.open({
    origin: target,
    state,
    config,
    context,
    source: {
      listTables: () =>
        resources.withConnection(async (client) => {
          const selected = await findSelectedTables(client, config);
          return catalog.update(await publish(client, selected));
        }),
      describe: (table) => resources.catalog.use((client) => describeTable(resources, client, table as SelectedTable)),
      beginSnapshot: (pending) => snapshots.begin(pending as readonly SelectedTable[]),
      isSnapshotWaiting: () => snapshots.isWaiting(),
      async settle(uncopied) {
        if (uncopied.some(({ unloggedChanges }) => unloggedChanges !== undefined))
          await resources.withConnection((client) => waitForStatistics(client, context));
      },
      openStream: (skips, refresh) =>
        resources.withConnection((client) =>
          openStream(resources, client, {
            requiresSlot: true,
            onRelation: (relation) => catalog.onRelation(relation, refresh),
            skips(table, position, operation) {
              catalog.checkChange(table, position, operation);
              return skips(table, position, operation);
            },
          }),
        ),
      close: () => resources.dispose(),
    },
  });
}

/** The server cannot send the changes before the position of the slot, which a restored target needs again. */
async function copyAfterGap(
  checkpoint: ChangeCheckpoint,
  state: MirrorState,
  confirmed: string,
  server: string,
): Promise<void> {
  const stored = await checkpoint.readPosition(parseLsn);
  if (stored?.server === server && stored.value >= parseLsn(confirmed)!) return;
  state.invalidateAll("the slot is ahead of the stored position, as after a restore of the target");
  await state.save();
  await checkpoint.writePosition(confirmed, server);
}

/** Publishes the tables in a way that cannot make the source reject writes. Returns those that are published. */
export async function publishSelectedTables(
  resources: Resources,
  client: pg.Client,
  selected: readonly SelectedTable[],
): Promise<SelectedTable[]> {
  const tables = await checkOmissions(resources, selected);
  for (const table of tables) {
    const name = sourceTableName(table);
    const effect =
      resources.consume === "mirror"
        ? "the whole table is copied again after an update or delete"
        : "its updates and deletes are not captured";
    if (table.lacksIdentity)
      resources.warnOnce(
        `${name} has no usable replica identity, so only its inserts are published and ${effect}; add a primary key${table.isPartitioned ? "" : " or set REPLICA IDENTITY FULL"}`,
      );
  }
  await resources.warnAboutOldRows(client, tables);
  const memberships = await syncPublications(client, tables, resources);
  // A table that left a publication and was added again has a gap in its changes.
  return tables.map((table) => ({
    ...table,
    parts: [...table.parts, { definition: `published ${memberships.get(table.oid)}`, hasData: true }],
  }));
}

/** Changing the arguments of `mqb copy` derives a new slot name and abandons the old slot. */
async function warnOfIdleSlots({ context }: Resources, admin: pg.Client): Promise<void> {
  const idle = await rawRows(
    admin,
    "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND NOT active AND slot_name ~ '^mqb_copy_'",
  );
  for (const [name] of idle)
    context.log.warn(
      `the slot "${name}" of another copy is inactive and retains the server's log; if it is obsolete, run SELECT pg_drop_replication_slot('${name}')`,
    );
}
