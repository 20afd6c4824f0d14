/** A stored position stands for rows that the target has. Once they are gone, resuming would leave a gap. */
import { type OpenContext, sessionKey } from "@mqb/core/plugin";
import { routeKey } from "../state/route-key.ts";
import type { CopyRequest, RawConfig } from "../commands/copy.ts";
import type { Checkpoint } from "../state/checkpoint-types.ts";

interface Declaration {
  current?: { readonly target: string; readonly isEmpty: () => Promise<boolean> };
}

const CHECKED = sessionKey("target checked for rows");

/** The description of the option `restart_if_empty`, which `cursorSource` implements. */
export const RESTART_IF_EMPTY =
  "If the target's table or collection is missing or empty at startup, discard the checkpoint and read everything again. `mqb copy --resume` turns it on unless you set `cursor_id`.";

const EMPTINESS = routeKey<Declaration>("@mqb/sdk emptiness", () => ({}));

/** The default of `restart_if_empty` in a copy. A route's position, or one that the user has named, may outlive its targets on purpose. */
export function restartDefault(written: RawConfig, { resume, route }: CopyRequest): RawConfig {
  return resume && route === undefined && written["cursor_id"] == null ? { restart_if_empty: true } : {};
}

/**
 * Called when it opens by a sink that retains its rows in one table. It has no effect for a nested sink.
 * @param isEmpty Whether the table is missing or has no rows. Called before the first write.
 */
export function declareEmptiness(
  context: Pick<OpenContext, "local" | "route" | "path">,
  target: string,
  isEmpty: () => Promise<boolean>,
): void {
  if (context.path === "output") EMPTINESS.of(context).current = { target, isEmpty };
}

/** Implements `restart_if_empty`. Only the first connection of a route checks. */
export async function restartIfEmpty(checkpoint: Checkpoint, context: OpenContext): Promise<void> {
  const { current } = EMPTINESS.of(context);
  if (!current || context.readOnly || context.session.has(CHECKED)) return;

  const hasPosition = (await checkpoint.read()) !== undefined;
  // Without a position the answer only decides about a warning, and a writer may lack the right to read.
  const isEmpty = hasPosition ? await current.isEmpty() : await current.isEmpty().catch(() => true);
  if (!hasPosition && !isEmpty) {
    context.log.warn(
      `${current.target} already has rows, but the source has no checkpoint, so it may get some of them again`,
    );
  } else if (hasPosition && isEmpty) {
    await checkpoint.clear();
    context.log.warn(
      `${current.target} is missing or empty, so all rows are copied again; for a staging table that is emptied after each run, set restart_if_empty=false on the source`,
    );
  }
  context.session.set(CHECKED, true);
}
