import { isRoutePosition, type RawConfig } from "@mqb/sdk/commands";
import { mayNameFileSet } from "./config.ts";
import { fileErrors } from "./errors.ts";
import { isStdin } from "./source/stream-input.ts";

/** A route keeps its position in its own store, because the folder of a log is seldom writable. */
export function resume(written: RawConfig, id: string | undefined, store?: string): RawConfig {
  if (id === undefined) return written;
  if (!isRoutePosition(id)) throw fileErrors.RESUME_UNSUPPORTED({});

  if (isStdin(String(written["path"]))) return written;
  if (written["delete"] === true) {
    if (!mayNameFileSet(written)) return written;

    // A drop folder needs a position too, for the files that are not deleted yet.
    const { mode, ...withoutMode } = written;
    return { group_id: id, checkpoint_store: store, ...(mode === "consume" ? withoutMode : written) };
  }
  if (written["group_id"] != null)
    return written["checkpoint_store"] == null ? { mode: "group_subscribe", ...written } : written;

  const resumed = { group_id: id, checkpoint_store: store, ...written };
  return written["read_from_tail"] === true ? { mode: "group_subscribe", ...resumed } : resumed;
}

export function restartWarning({ mode, delete: deletes }: RawConfig): string | undefined {
  if (mode === "subscribe")
    return "mode=subscribe misses the records that are written while the route is stopped; set read_from_tail=true instead";
  if (mode === "consume" && deletes !== true)
    return "mode=consume stores no position, so a restart reads the file again; remove it";
  return undefined;
}
