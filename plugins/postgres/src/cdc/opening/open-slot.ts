import type pg from "pg";
import { errors } from "../../errors.ts";
import { rawRows } from "../../raw.ts";
import type { SlotState } from "../server/catalog.ts";
import { formatLsn, parseLsn } from "../server/lsn.ts";
import { serverOf } from "../server/server.ts";
import { createSlot } from "../server/slot.ts";
import type { Opening } from "./opening.ts";
import { PINNED, PROCESS } from "./session.ts";

export interface FreshSlot {
  /** Keeps the snapshot, as long as it does nothing else. */
  readonly client: pg.Client;
  /** What the tables were like where the slot begins. */
  readonly snapshot: string;
  readonly lsn: bigint;
}

/** Creates the slot, unless it replaces one whose changes were needed. With `exports`, returns its snapshot. */
export async function makeSlot(opening: Opening, exports: boolean): Promise<FreshSlot | undefined> {
  const { slot, target, config, context, positions } = opening;
  if (!config.temporary_slot) await rejectGap(opening);
  const client = await opening.connected(true);
  // Any later command on this connection would end the exported snapshot.
  const server = await serverOf(client, target);
  const made = await createSlot(client, config, exports, target, context);
  if (made === "exists") throw errors.SLOT_IN_USE({ slot, target, reason: "another process is creating it" });
  const lsn = parseLsn(made.consistentPoint)!;
  logCreation(opening, lsn, !server.endsWith("/1"));
  // Lets a later start detect the loss of the slot, even if no change is ever acknowledged.
  if (!config.temporary_slot) await positions?.writeLsn(lsn, server);
  if (exports && made.snapshot !== undefined) return { client, snapshot: made.snapshot, lsn };
  await opening.ended(client);
  return undefined;
}

/** A new snapshot does not close the gap either: it contains no deletes. */
async function rejectGap(opening: Opening): Promise<void> {
  const { context, target, slot, positions } = opening;
  if (context.session.has(PROCESS) || context.session.has(PINNED)) throw errors.SLOT_GONE({ slot, target });
  if ((await positions?.readLsn()) || (await opening.progress())) throw errors.SLOT_GONE({ slot, target });
}

function logCreation({ config, context, slot, target }: Opening, lsn: bigint, wasPromoted: boolean): void {
  const created = `created the replication slot "${slot}" of ${target} at ${formatLsn(lsn)}; earlier changes are not captured`;
  const advice = "set create_slot: false so that a lost slot is an error";
  if (config.temporary_slot) context.log.info(created);
  else if (!wasPromoted) context.log.info(`${created}; ${advice}`);
  else context.log.warn(`${created}. This server was promoted or restored, which can lose a slot; ${advice}`);
}

/** Where a stream of this process was before: its end may be known to us sooner than to the server. */
export async function endOwn(
  { context: { session, clock }, slot }: Opening,
  admin: pg.Client,
  { activePid }: SlotState,
): Promise<void> {
  if (activePid === undefined || session.get(PROCESS) !== activePid) return;
  await rawRows(admin, "SELECT pg_terminate_backend($1::int)", [activePid]);
  for (let tries = 0; tries < 20; tries++) {
    const [row] = await rawRows(admin, "SELECT active_pid FROM pg_replication_slots WHERE slot_name = $1", [slot]);
    if (row?.[0] == null) return;
    await new Promise<void>((resolve) => void clock.timer(50, resolve));
  }
}
