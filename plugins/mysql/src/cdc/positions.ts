import { ChangeCheckpoint, type SnapshotProgress } from "@mqb/cdc";
import type { CheckpointContext } from "@mqb/sdk";
import { checkpointErrors } from "@mqb/sdk";
import { type CdcConfig, sourceName } from "./config.ts";

/** An unfinished snapshot. `position` is the log position at which it began. */
export type PartialProgress = SnapshotProgress & { readonly position: string };
export type Progress = PartialProgress | { readonly done: true };

export function sourceOf(config: CdcConfig): string {
  return `mysql_cdc:${sourceName(config)}`;
}

export function openCheckpoint(
  config: CdcConfig,
  store: string,
  context: Pick<CheckpointContext, "baseDir" | "clock" | "openStore">,
): Promise<ChangeCheckpoint> {
  const id = sourceName(config);
  const invalid = (reason: string, options?: ErrorOptions): Error => checkpointErrors.INVALID({ id, reason }, options);
  return ChangeCheckpoint.open({ store, key: sourceOf(config), source: sourceOf(config), invalid }, context);
}
