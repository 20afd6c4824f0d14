import { LatestWriter, PhasedConsumer, type SnapshotProgress } from "@mqb/cdc";
import type { Consumer } from "@mqb/sdk";
import { errors as commonErrors } from "@mqb/sdk";
import type pg from "pg";
import type { PartialProgress, Progress } from "../positions.ts";
import type { PublishedTable } from "../server/catalog.ts";
import { formatLsn, parseLsn } from "../server/lsn.ts";
import { currentPosition } from "../server/server.ts";
import { existingSlot } from "../server/slot.ts";
import { beginSnapshot, snapshotReader } from "../snapshot/reader.ts";
import { createMainSlot } from "./open-slot.ts";
import { openStream } from "./open-stream.ts";
import type { Resources } from "./resources.ts";
import { PROGRESS } from "./session.ts";

/** `capture_all`: reads the rows as of the new slot's position, or the current rows if the slot exists, then streams. */
export async function readThenStream(
  resources: Resources,
  admin: pg.Client,
  tables: readonly PublishedTable[],
  from: PartialProgress | undefined,
): Promise<Consumer> {
  const { config, target } = resources;
  const found = await existingSlot(admin, config, target);
  const exported = found ? undefined : await createMainSlot(resources, true);
  const client = await beginSnapshot(resources, exported);
  // Never later than a streamed change, because a sink may keep the newest position of each row.
  const lsn = exported?.lsn ?? parseLsn(from?.lsn ?? found!.confirmed!)!;
  return new PhasedConsumer({
    ...snapshotSetup(resources, client, tables, lsn),
    from,
    finished: () => resources.saveProgress({ done: true }),
    openStream: () => resources.withConnection((other) => openStream(resources, other, { requiresSlot: true })),
  });
}

/** `snapshot`: reads the current rows. */
export async function readSnapshot(
  resources: Resources,
  admin: pg.Client,
  tables: readonly PublishedTable[],
  from: PartialProgress | undefined,
): Promise<Consumer> {
  const { context, checkpoint, target } = resources;
  const lsn = from ? parseLsn(from.lsn)! : await currentPosition(admin);
  return new PhasedConsumer({
    ...snapshotSetup(resources, await beginSnapshot(resources, undefined), tables, lsn),
    from,
    async finished() {
      await checkpoint?.clear();
      context.session.delete(PROGRESS);
    },
    end: context.draining ? undefined : commonErrors.FINISHED({ target: `the snapshot of ${target}` }),
  });
}

function snapshotSetup(resources: Resources, client: pg.Client, tables: readonly PublishedTable[], lsn: bigint) {
  const { context, checkpoint } = resources;
  const write = async (progress: Progress): Promise<void> => checkpoint?.writeDocument("backfill", progress);
  const writer = new LatestWriter(write, context.log, "the snapshot progress");
  const save = (last: SnapshotProgress): Promise<void> => {
    const progress = { lsn: formatLsn(lsn), ...last };
    context.session.set(PROGRESS, progress);
    return writer.save(progress);
  };
  return {
    reader: snapshotReader(resources, client, tables, lsn),
    tables,
    checkpointer: { save, settled: () => writer.settled() },
    release: () => resources.dispose(),
  };
}
