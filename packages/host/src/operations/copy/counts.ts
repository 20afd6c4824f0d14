import type { AccountingSnapshot } from "@mqb/core";
import * as z from "zod";

export const countsSchema = z.object({
  read: z.number().describe("Messages from the source, not counting redeliveries"),
  delivered: z.number(),
  dead_lettered: z.number(),
  dropped: z.number().describe("Dropped by the output or rejected by an input middleware"),
});

export type CopyCounts = z.output<typeof countsSchema>;

export function countsOf(accounting: AccountingSnapshot): CopyCounts {
  return {
    read: accounting.received - accounting.nacked,
    delivered: accounting.delivered + accounting.replied,
    dead_lettered: accounting.deadLettered,
    dropped: accounting.dropped + accounting.rejected,
  };
}

/** Formats counts as `1 row`, `2 of 3 rows` or `0 rows, dead-lettered 1,000`. */
export function describeCounts({ read, delivered, dead_lettered }: Omit<CopyCounts, "dropped">): string {
  const total = delivered + dead_lettered < read ? ` of ${groupDigits(read)}` : "";
  const rows = `${groupDigits(delivered)}${total} ${delivered === 1 && !total ? "row" : "rows"}`;
  return dead_lettered > 0 ? `${rows}, dead-lettered ${groupDigits(dead_lettered)}` : rows;
}

export function groupDigits(count: number): string {
  return String(count).replace(/\B(?=(?:\d{3})+$)/g, ",");
}
