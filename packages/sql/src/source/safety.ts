/** Implements `cursor_safety`: how a cursor avoids passing a row that appears later. */
import type { ConnectorContext } from "@mqb/sdk";
import { awaitsNewRows, isRandomUuid } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { Fence, Fences, PreparedPages } from "../contract/pages.ts";
import type { TableInfo } from "../contract/table.ts";
import { invalidConfig } from "../errors.ts";
import { lagFences } from "./horizon.ts";
import { positionValues } from "./keyset.ts";
import { isDaysOld, type TimeColumn, timeColumnOf } from "./overlap.ts";
import { CursorValues } from "./page-reader.ts";

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

/** Equals the overlap, so that both deliver the same late rows. */
const DEFAULT_LAG_MS = 30_000;

/** What protects a cursor from late rows. */
export interface Safety {
  /** Hold rows back until no smaller value can appear. */
  readonly fences: Fences | undefined;
  /** Set if each pass reads the last 30 seconds again. */
  readonly overlap?: TimeColumn;
}

interface Cursor {
  readonly pages: PreparedPages;
  readonly info: TableInfo | undefined;
  /** The target skips the rows behind its own position, so it would take a late row for a replay. */
  readonly isPositioned: boolean;
}

/**
 * Returns a function that chooses the protection. That function returns `undefined` while the table is empty, because only
 * values show whether a column holds times or random UUIDs.
 * @throws A `config` error if the values do not increase. So does the function.
 */
export async function prepareSafety(
  context: Context,
  { pages, info, isPositioned }: Cursor,
): Promise<(signal: AbortSignal) => Promise<Safety | undefined>> {
  const { config, clock } = context;
  const { cursor_safety: mode } = config;
  const isStored = config.cursor_id != null;
  if (mode === "none" || (mode == null && context.drain && !isStored)) return async () => ({ fences: undefined });

  const transactions = await pages.prepareFences?.(context.signal);
  if (mode === "snapshot" && transactions?.limitation !== undefined)
    throw invalidConfig(`cursor_safety: snapshot is not supported: ${transactions.limitation}; remove that option`);

  const needsOrder = awaitsNewRows(context, isStored);
  if (needsOrder && transactions?.disorder !== undefined) throw unorderedCursor(context, transactions.disorder);

  const fences = mode === "lag" ? lagFences(clock, config.cursor_lag_ms!) : transactions;
  const columns = pages.columns ?? [config.cursor_column!];
  return async (signal) => {
    const last = await pages.last(signal);
    if (last === undefined) return undefined;

    const [greatest = ""] = positionValues(last, columns.length);
    if (needsOrder && pages.kind === "str") await rejectRandomUuids(context, pages, greatest, signal);
    if (mode != null) return { fences };

    const time = timeColumnOf({ info, columns, kind: pages.kind, greatest }, clock.now());
    const canOverlap = columns.length === 1 && !isPositioned;
    if (time && canOverlap) return { fences, overlap: time };
    if (!needsOrder || context.readOnly || (!time && transactions?.limitation === undefined)) return { fences };

    // A drain need not wait for a table that has been idle for days.
    const isSettled = (upTo: string): boolean =>
      Boolean(context.drain && time && isDaysOld(positionValues(upTo, columns.length)[0]!, time, clock.now()));
    const reason = transactions?.limitation ?? "an application may take the time before its transaction";
    context.log.info(`new rows of ${context.target} are held back for ${DEFAULT_LAG_MS / 1000} s, because ${reason}`);
    return { fences: afterLag(lagFences(clock, DEFAULT_LAG_MS), transactions, isSettled) };
  };
}

function unorderedCursor({ config, target }: Context, cause: string): Error {
  return invalidConfig(`cursor_column ${config.cursor_column} of ${target} would skip new rows: ${cause}`, {
    hint: "use a column whose values increase, such as updated_at; if no rows are added, set cursor_safety: none",
  });
}

/** One random UUID can look like a time, so the smallest value is checked too. */
async function rejectRandomUuids(
  context: Context,
  pages: PreparedPages,
  greatest: string,
  signal: AbortSignal,
): Promise<void> {
  const isRandom = (value = ""): boolean => isRandomUuid(value, context.clock.now());
  const smallest = async (): Promise<string | undefined> => {
    const page = await pages.read(undefined, 1, signal);
    const values = new CursorValues(pages.columns ?? [context.config.cursor_column!], pages.kind);
    return page.starts.length === 0 ? undefined : values.read(page, 0)[0];
  };

  const mayBeUuid = /^[\da-f-]{32,36}$/i.test(greatest);
  if (mayBeUuid && (isRandom(greatest) || isRandom(await smallest())))
    throw unorderedCursor(context, "it contains random UUIDs");
}

/** Waits for the lag, and then for the transactions that take even longer. */
function afterLag(lag: Fences, transactions: Fences | undefined, isSettled: (upTo: string) => boolean): Fences {
  return {
    async create(range, creating) {
      const elapsed = isSettled(range.upTo) ? undefined : await lag.create(range, creating);
      let ended: Fence | undefined;
      return async (signal) => {
        const blocker = await elapsed?.(signal);
        if (blocker) return blocker;

        ended ??= await transactions?.create(range, signal);
        return await ended?.(signal);
      };
    },
  };
}
