/**
 * A one-time copy of several tables only inserts. If it runs again, the target gets the rows without a key twice, and
 * keeps the rows that the source has deleted.
 */
import { type OpenContext, sessionKey } from "@mqb/core/plugin";
import { routeKey } from "../../state/route-key.ts";

type Context = Pick<OpenContext, "local" | "route" | "routeInput" | "session">;

const RESUMED = routeKey("@mqb/sdk resumed copy", () => ({ isResumed: false }));
/** The tables that this run has found empty or has reported. Their rows are its own after a reconnect. */
const CHECKED = sessionKey<Set<string>>("tables checked for an earlier copy");

/** Whether the input reads tables once, as insert events. No later run continues it, so the target needs no bookkeeping. */
export function isOneTimeCopy({ routeInput: input }: Pick<OpenContext, "routeInput">): boolean {
  return input?.changes === true && !input.advances && !input.mirrors && !input.forwardsChanges;
}

/** Called by the source of a one-time copy when it opens. A copy that continues an interrupted one expects rows in its target. */
export function declareResumedCopy(context: Pick<OpenContext, "local" | "route">, isResumed: boolean): void {
  RESUMED.of(context).isResumed = isResumed;
}

/**
 * Whether a one-time copy is about to add to rows that it has not written. Call it before each write of a table.
 * @param hasRows Called once per table and run, and only in a one-time copy.
 */
export async function findsEarlierRows(
  context: Context,
  table: string,
  hasRows: () => Promise<boolean>,
): Promise<boolean> {
  if (!isOneTimeCopy(context) || RESUMED.of(context).isResumed) return false;
  const checked = context.session.ensure(CHECKED, () => new Set());
  if (checked.has(table)) return false;

  const result = await hasRows();
  checked.add(table);
  return result;
}

/** The warning of a sink that continues after `findsEarlierRows`. */
export function earlierRowsWarning(table: string): string {
  return `${table} already has rows, and the copy adds to them: it may store a row twice, and removes none that the source has deleted; to refresh the table, drop it first or copy it alone with --overwrite`;
}
