import { type OpenContext, sessionKey } from "@mqb/core/plugin";
import { isCopyPosition, isRoutePosition } from "../state/position-names.ts";

const LOGGED = sessionKey("start logged");

/**
 * Logs where a source with a stored position starts. Call it whenever the source opens: it logs only the first time, and not in
 * a dry run. The CLI shows the entry without `--verbose`.
 *
 * @example
 * logStart(context, `group ${group}`, stored && `after id ${stored}`, "the oldest entry");
 *
 * @param holder What stores the position, such as `group billing`, or `undefined` to omit it.
 * @param resumes Where the source continues, such as `after id 3`, or `undefined` if no position is stored.
 * @param first Where it starts without one, such as `the first row`.
 */
export function logStart(
  { log, session, readOnly }: Pick<OpenContext, "log" | "session" | "readOnly">,
  holder: string | undefined,
  resumes: string | undefined,
  first: string,
): void {
  if (readOnly || session.has(LOGGED)) return;
  session.set(LOGGED, true);

  const start = resumes === undefined ? `starting at ${first}` : `resuming ${resumes}`;
  (log.module?.("position") ?? log).info(holder === undefined ? start : `${start} (${holder})`);
}

/** The `holder` of `logStart` for a checkpoint. A name that mqb has chosen is omitted, because the user has never seen it. */
export function checkpointHolder(id: string): string | undefined {
  return isRoutePosition(id) || isCopyPosition(id) ? undefined : `checkpoint ${id}`;
}
