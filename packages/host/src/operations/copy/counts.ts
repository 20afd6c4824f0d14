import type { AccountingSnapshot } from "@mqb/core";
import * as z from "zod";

export const countsSchema = z.object({
  read: z.number().describe("Messages from the source, not counting redeliveries"),
  delivered: z.number(),
  dead_lettered: z.number(),
  dropped: z.number().describe("Dropped by the output or rejected by an input middleware"),
  totals: z.literal(true).optional().describe("The delivered rows are totals of the messages that were read"),
});

export type CopyCounts = z.output<typeof countsSchema>;

/** @param rows For a copy that computes totals: the rows that its step has delivered, which count as received too. */
export function countsOf(accounting: AccountingSnapshot, rows?: number): CopyCounts {
  return {
    read: accounting.received - accounting.nacked - (rows ?? 0),
    delivered: accounting.delivered + accounting.replied,
    dead_lettered: accounting.deadLettered,
    dropped: accounting.dropped + accounting.rejected,
    ...(rows !== undefined && { totals: true }),
  };
}

/** Formats counts as `1 row`, `2 of 3 rows`, `3 rows from 4 messages` or `0 rows, dead-lettered 1,000`. */
export function describeCounts({ read, delivered, dead_lettered, totals }: Omit<CopyCounts, "dropped">): string {
  const total = !totals && delivered + dead_lettered < read ? ` of ${groupDigits(read)}` : "";
  const origin = totals ? ` from ${groupDigits(read)} ${read === 1 ? "message" : "messages"}` : "";
  const rows = `${groupDigits(delivered)}${total} ${delivered === 1 && !total ? "row" : "rows"}${origin}`;
  return dead_lettered > 0 ? `${rows}, dead-lettered ${groupDigits(dead_lettered)}` : rows;
}

export function groupDigits(count: number): string {
  return String(count).replace(/\B(?=(?:\d{3})+$)/g, ",");
}
