import type { Redactor } from "@mqb/config";
import { readDateTime } from "@mqb/sdk/tables";
import * as z from "zod";
import type { FoundLetter } from "./queue.ts";
import { fitsLetterId, searcher } from "./search.ts";
import { failureReader } from "./view.ts";

export const selectionSchema = z.strictObject({
  route: z.string().describe("The route's name"),
  ids: z.array(z.string()).optional().describe("Only the letters with these ids"),
  reason: z.string().optional().describe("Only the letters with this reason"),
  cause: z.string().optional().describe("Only the letters of the cause with this id"),
  search: z
    .string()
    .min(1)
    .optional()
    .describe("Only the letters whose payload, metadata, error or id contains this text, ignoring case"),
  until: z
    .string()
    .refine((text) => readDateTime(text) !== undefined, "must be a time such as 2026-01-31T12:00:00Z")
    .optional()
    .describe("Only the letters that failed at or before this ISO 8601 time, which is in UTC unless it has an offset"),
});

export interface Selector {
  readonly isSelected: (letter: FoundLetter) => boolean;
  /** Whether `isSelected` depends on the id of a letter. */
  readonly needsIds: boolean;
  /** The requested ids that `isSelected` has not been called with. */
  readonly unseen: ReadonlySet<string>;
}

export function selector(selection: z.output<typeof selectionSchema>, redactor: Redactor): Selector {
  const { ids, reason, cause, search, until } = selection;
  const requested = ids && new Set(ids);
  const unseen = new Set(ids);
  const latest = until === undefined ? Number.POSITIVE_INFINITY : readDateTime(until)!.epochMilliseconds;
  const failureOf = failureReader(redactor);
  const matches = search === undefined ? undefined : searcher(search, redactor, failureOf);

  const isSelected = (letter: FoundLetter): boolean => {
    const { id = "", time } = letter;
    unseen.delete(id);
    if ((requested && !requested.has(id)) || time > latest) return false;
    if (reason !== undefined && failureOf(letter).reason !== reason) return false;
    if (cause !== undefined && failureOf(letter).cause !== cause) return false;
    return matches?.(letter) ?? true;
  };
  return { isSelected, needsIds: ids !== undefined || (search !== undefined && fitsLetterId(search)), unseen };
}
