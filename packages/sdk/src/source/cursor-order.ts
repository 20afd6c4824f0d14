/** Decides whether a cursor needs values that increase, and recognizes values that do not. */
import type { OpenContext } from "@mqb/core/plugin";
import { type RouteKey, routeKey } from "../state/route-key.ts";

/** The second form is version 4 without dashes, as Django stores it. */
const UUID = /^(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{12}4[\da-f]{3}[89ab][\da-f]{15})$/i;
const DAY_MS = 86_400_000;
/** Laravel's ordered UUIDs exist since 2018, and count in units of 10 microseconds. */
const LARAVEL = { sinceMs: Date.UTC(2018, 0), unitsPerMs: 100 };

/** Set by a `sequence` before it opens a phase. */
export const SEQUENCE_PHASE: RouteKey<{ hasSuccessor: boolean }> = routeKey("@mqb/sdk sequence phase", () => ({
  hasSuccessor: false,
}));

/**
 * Whether a cursor is expected to deliver the rows that are added after its first pass. A drain without a stored position
 * is not, and neither is a backfill that hands over to the next phase of a `sequence`.
 */
export function awaitsNewRows(context: Pick<OpenContext, "drain" | "local" | "route">, isStored: boolean): boolean {
  return !context.drain || (isStored && !SEQUENCE_PHASE.of(context).hasSuccessor);
}

/**
 * Whether a value is a UUID that does not begin with a time. The version alone does not show that: a ULID has none, and
 * Laravel's ordered UUIDs claim version 4.
 */
export function isRandomUuid(value: string, nowMs: number): boolean {
  if (!UUID.test(value)) return false;

  const digits = value.replaceAll("-", "");
  if (/^[12].{11}6/.test(digits)) return false;

  const leading = Number.parseInt(digits.slice(0, 12), 16);
  const laravelMs = leading / LARAVEL.unitsPerMs;
  const latestMs = nowMs + DAY_MS;
  return leading > latestMs && (laravelMs < LARAVEL.sinceMs || laravelMs > latestMs);
}
