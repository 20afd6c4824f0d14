import { ChangeCheckpoint, type ChangeNames, changeNames, type SnapshotProgress } from "@mqb/cdc";
import type { CheckpointContext } from "@mqb/sdk";
import { checkpointErrors } from "@mqb/sdk";
import { type CdcConfig, slotOf } from "./config.ts";
import { formatLsn } from "./server/lsn.ts";

/** An unfinished snapshot. `lsn` is the position at which it began. */
export type PartialProgress = SnapshotProgress & { readonly lsn: string };
export type Progress = PartialProgress | { readonly done: true };

export function sourceOf(config: CdcConfig): string {
  return `postgres_cdc:${slotOf(config)}`;
}

/** Returns `undefined` without a `checkpoint_store`. */
export async function openCheckpoint(
  config: CdcConfig,
  context: Pick<CheckpointContext, "baseDir" | "clock" | "openStore">,
): Promise<ChangeCheckpoint | undefined> {
  const { checkpoint_store: store } = config;
  if (store == null) return undefined;
  const id = config.cursor_id ?? slotOf(config);
  const invalid = (reason: string, options?: ErrorOptions): Error => checkpointErrors.INVALID({ id, reason }, options);
  return ChangeCheckpoint.open({ store, key: `postgres_cdc:${id}`, source: sourceOf(config), invalid }, context);
}

export const METADATA_NAMES: ChangeNames = changeNames("postgres", "lsn", "slot", formatLsn);
