import { logStart, sessionKey, sleep } from "@mqb/sdk";
import { creationLog } from "@mqb/sdk/unstable";
import type pg from "pg";
import { rawRows } from "../../client/query.ts";
import { errors } from "../../errors.ts";
import { mirrorsPublication, publicationsOf } from "../config.ts";
import { formatLsn, parseLsn } from "../server/lsn.ts";
import { identifyServer } from "../server/server.ts";
import { createSlot } from "../server/slot.ts";
import { PROCESS } from "../stream/slot-reader.ts";
import type { Resources } from "./resources.ts";
import { hasUsedSlot } from "./used-slot.ts";

/** Set once `pin` has ensured that the slot exists. */
export const PINNED = sessionKey("pinned");

export interface ExportedSnapshot {
  /** The snapshot is valid until this connection runs another command. */
  readonly client: pg.Client;
  readonly name: string;
  /** The slot streams the changes after this position. */
  readonly lsn: bigint;
}

/** Creates the route's slot, unless it would replace one whose changes were needed. */
export async function createMainSlot(resources: Resources, exports: boolean): Promise<ExportedSnapshot | undefined> {
  const { slot, target, config, context, checkpoint } = resources;
  if (!config.temporary_slot && resources.consume !== "mirror") await rejectGap(resources);
  const client = await resources.connect(true);
  const server = await identifyServer(client, target);

  const { firstStart, isOnStandby } = resources;
  firstStart.slotCreator = await backendPid(client);
  const created = await createSlot(client, { slot, exports, isOnStandby }, target, context).catch((error: unknown) => {
    // After any other failure, a slot with this name belongs to another process.
    if (!context.signal.aborted) firstStart.slotCreator = undefined;
    throw error;
  });
  // Without a snapshot, the changes from now on exist only in the slot.
  if (!exports && resources.consume !== "mirror") firstStart.keep();

  logStart(context, `replication slot ${slot}`, undefined, exports ? "the existing rows" : "the next change");
  logCreation(resources, created.lsn, !server.endsWith("/1"));
  // Lets a later start detect the loss of the slot, even if no change is ever acknowledged.
  if (!config.temporary_slot) await checkpoint?.writePosition(formatLsn(created.lsn), server);
  if (created.snapshot !== undefined) return { client, name: created.snapshot, lsn: created.lsn };
  await resources.disconnect(client);
  return undefined;
}

/** A new snapshot does not close the gap either: it contains no deletes. */
async function rejectGap(resources: Resources): Promise<void> {
  const { config, context, target, slot, checkpoint } = resources;
  if (context.session.has(PROCESS) || context.session.has(PINNED)) throw errors.SLOT_DROPPED({ slot, target });
  const hasPosition = checkpoint ? await checkpoint.readPosition(parseLsn) : await hasUsedSlot(config, context);
  if (hasPosition) throw errors.SLOT_DROPPED({ slot, target });
  const { isDone, from } = await resources.snapshotProgress();
  if (isDone || from) throw errors.SLOT_DROPPED({ slot, target });
}

function logCreation({ config, context, slot, target }: Resources, lsn: bigint, wasPromoted: boolean): void {
  const created = `created the replication slot "${slot}" of ${target} at ${formatLsn(lsn)}`;
  if ((config.publication == null || mirrorsPublication(config)) && !config.temporary_slot) {
    let drop = `SELECT pg_drop_replication_slot('${slot}');`;
    if (config.publication == null) drop += ` DROP PUBLICATION "${publicationsOf(config).join('", "')}";`;
    context.log.warn(`${created}. The server retains its log for this slot until you run: ${drop}`);
    return;
  }
  const gap = `${created}; earlier changes are not captured`;
  if (config.temporary_slot) context.log.info(gap);
  else if (!wasPromoted) creationLog(context.log).info(gap);
  else
    context.log.warn(
      `${gap}. This server was promoted or restored, which can lose a slot; set create_slot: false so that a lost slot is an error`,
    );
}

/** Stores the server process of a stream that is about to start, so that the next holder of the lease can end it. */
export async function recordSender({ checkpoint, context }: Resources, client: pg.Client): Promise<void> {
  if (!checkpoint || context.readOnly) return;
  await checkpoint.writeDocument("reader", await backendPid(client));
}

async function backendPid(client: pg.Client): Promise<number> {
  const [[pid] = []] = await rawRows(client, "SELECT pg_backend_pid()");
  return Number(pid);
}

/**
 * Ends the server process of this route's previous stream, which may not have noticed the disconnect yet, or may belong
 * to a suspended leader. Call it only while holding the checkpoint's lease.
 */
export async function terminateOwnSender(
  { context: { session, clock, readOnly }, slot, checkpoint }: Resources,
  admin: pg.Client,
  activePid: number | undefined,
): Promise<void> {
  if (activePid === undefined || readOnly) return;
  if (session.get(PROCESS) !== activePid && (await checkpoint?.readDocument("reader")) !== activePid) return;
  await rawRows(admin, "SELECT pg_terminate_backend($1::int)", [activePid]);
  for (let attempt = 0; attempt < 20; attempt++) {
    const [row] = await rawRows(admin, "SELECT active_pid FROM pg_replication_slots WHERE slot_name = $1", [slot]);
    if (row?.[0] == null) return;
    await sleep(clock, 50);
  }
}
