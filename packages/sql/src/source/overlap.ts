import type { CursorReader, OpenContext } from "@mqb/sdk";
import { type OpenPass, OverlappingCursor, readDateTime, readUnixTime, type UnixTimeUnit } from "@mqb/sdk/tables";
import type { PreparedPages } from "../contract/pages.ts";
import type { TableInfo } from "../contract/table.ts";
import { findColumn } from "./keyset.ts";
import { cursorUnitOf, UnixTimeCursor } from "./unix-time.ts";

/** Exceeds a day plus the offset of any time zone. */
const TWO_DAYS_MS = 2 * 86_400_000;

/** How a cursor column stores its time. */
export interface TimeColumn {
  /** Set for a Unix time. */
  readonly unit?: UnixTimeUnit;
}

interface CursorSample {
  readonly info: TableInfo | undefined;
  readonly columns: readonly string[];
  readonly kind: PreparedPages["kind"];
  /** The greatest value of the first column. */
  readonly greatest: string;
}

/** Returns `undefined` if the cursor's first column is no time. */
export function timeColumnOf({ info, columns, kind, greatest }: CursorSample, nowMs: number): TimeColumn | undefined {
  const column = findColumn(info?.columns ?? [], columns[0]!);
  // SQLite has no type for times, so a column of any declared type can hold strings or integers.
  const type = column?.neutral?.kind ?? "string";
  if (kind === "str" && type === "timestamp") return {};
  if (kind === "str" && type !== "string" && type !== "integer") return undefined;
  if (OverlappingCursor.isTime(greatest)) return {};
  if (kind === "str" && columns.length === 1) return undefined;

  const isKey = info?.primaryKey?.length === 1 && info.primaryKey[0] === column?.name;
  const unit = cursorUnitOf(greatest, nowMs, isKey);
  return unit === undefined ? undefined : { unit };
}

/** Whether a time is long past, whatever its zone is and however wrong its writer's clock was. */
export function isDaysOld(value: string, { unit }: TimeColumn, nowMs: number): boolean {
  // The date is enough, and an application may follow it with a zone in any spelling.
  const time = unit === undefined ? readDateTime(value.slice(0, "2026-01-01".length)) : readUnixTime(value, unit);
  return time !== undefined && time.epochMilliseconds < nowMs - TWO_DAYS_MS;
}

/** Returns a reader whose passes start 30 seconds before the position. */
export function overlappingCursor(
  { unit }: TimeColumn,
  openPass: OpenPass,
  context: Pick<OpenContext, "clock" | "drain">,
): Pick<CursorReader, "read"> {
  if (unit === undefined) return new OverlappingCursor(openPass, context);
  return new UnixTimeCursor(unit, openPass, context);
}
