import type { Redactor } from "@mqb/config";
import * as z from "zod";
import { verbatim } from "../../operation.ts";
import type { FoundLetter } from "./queue.ts";
import { describeLetter, type FailureReader, failureReader, letterSchema } from "./view.ts";

/** Bounds the payloads of a page, and the payload of a letter that is requested by its id. */
export const MAX_PAGE_BYTES = 16 * 1024 * 1024;
const MAX_REASONS = 1000;
const MAX_TRACKED_CAUSES = 10_000;
const CAUSES_PER_REASON = 8;
const TIME_DIGITS = 16;

const causeSchema = z.object({
  id: verbatim(z.string()),
  pattern: z.string().describe("The error without the values that differ between messages"),
  count: z.number(),
});

export const listingSchema = z.object({
  letters: z.array(letterSchema).describe("Oldest first"),
  next: verbatim(z.string()).optional().describe("Pass it as `after` for the next page"),
  truncated: z.boolean().describe("More letters follow"),
  total: z.number().describe("The selected letters on all pages"),
  until: verbatim(z.string()).optional().describe("The time of the latest one. As `until`, it excludes later letters."),
  reasons: z
    .array(
      z.object({
        reason: z.string(),
        count: z.number(),
        causes: z
          .array(causeSchema)
          .describe("The most frequent causes. Their counts can add up to less than `count`."),
      }),
    )
    .describe("Of all pages"),
});

interface Entry {
  readonly key: string;
  readonly view: z.input<typeof letterSchema>;
}

interface Reason {
  count: number;
  readonly causes: Map<string, z.input<typeof causeSchema>>;
}

interface PageRequest {
  readonly limit: number;
  readonly after: string | undefined;
  /** The length at which a payload is truncated. */
  readonly maxBytes: number | undefined;
}

/**
 * Counts letters by cause, and retains one page of them. A page is a range of keys, so it depends neither on the order in
 * which an endpoint delivers nor on the letters that were removed before it.
 */
export class Listing {
  private readonly request: PageRequest;
  private readonly redactor: Redactor;
  private readonly failureOf: FailureReader;
  private readonly reasons = new Map<string, Reason>();
  private trackedCauses = 0;
  private total = 0;
  private latest = 0;
  private entries: Entry[] = [];
  private bytes = 0;
  /** The smallest key that did not fit on the page. */
  private end: string | undefined;
  /** The times in `after` and `end`. */
  private readonly firstTime: number;
  private lastTime = Number.POSITIVE_INFINITY;

  constructor(request: PageRequest, redactor: Redactor) {
    this.request = request;
    this.redactor = redactor;
    this.failureOf = failureReader(redactor);
    this.firstTime = timeIn(request.after ?? "");
  }

  /** Whether a letter that failed at this time can be on the page. Once it is false for a time, it stays so. */
  mayShow(time: number): boolean {
    return time >= this.firstTime && time <= this.lastTime;
  }

  /** The letter needs an id if `mayShow` is true for its time. */
  add(letter: FoundLetter): void {
    const { limit, after = "", maxBytes } = this.request;
    const { id, time } = letter;
    this.count(letter);
    this.latest = Math.max(this.latest, time);
    if (id === undefined || !this.mayShow(time)) return;

    const key = `${String(time).padStart(TIME_DIGITS, "0")}.${letter.message.id}.${id}`;
    if (key <= after || (this.end !== undefined && key >= this.end)) return;
    const view = { ...describeLetter(letter, this.redactor, maxBytes), id };
    this.entries.push({ key, view });
    this.bytes += view.payload.length;
    if (this.entries.length > 2 * limit || this.bytes > 2 * MAX_PAGE_BYTES) this.trim();
  }

  result(): z.input<typeof listingSchema> {
    this.trim();
    const byCount = (a: { count: number }, b: { count: number }): number => b.count - a.count;
    const reasons = [...this.reasons].map(([reason, { count, causes }]) => {
      // Many patterns that occur once are a sign of values that were not recognized.
      const shown = [...causes.values()].filter((cause) => cause.count > 1 || causes.size <= CAUSES_PER_REASON);
      return { reason, count, causes: shown.sort(byCount).slice(0, CAUSES_PER_REASON) };
    });
    const truncated = this.end !== undefined;
    return {
      letters: this.entries.map(({ view }) => view),
      next: truncated ? this.entries.at(-1)?.key : undefined,
      truncated,
      total: this.total,
      until: this.total > 0 ? new Date(this.latest).toISOString() : undefined,
      reasons: reasons.sort(byCount),
    };
  }

  private count(letter: FoundLetter): void {
    const { reason: name, cause: id, pattern } = this.failureOf(letter);
    const key = this.reasons.has(name) || this.reasons.size < MAX_REASONS ? name : "other";
    const reason: Reason = this.reasons.get(key) ?? { count: 0, causes: new Map() };
    this.reasons.set(key, reason);
    this.total += 1;
    reason.count += 1;
    const cause = reason.causes.get(id);
    if (cause) cause.count += 1;
    else if (this.trackedCauses++ < MAX_TRACKED_CAUSES) reason.causes.set(id, { id, pattern, count: 1 });
  }

  private trim(): void {
    const sorted = this.entries.sort((a, b) => (a.key < b.key ? -1 : 1));
    let kept = 0;
    this.bytes = 0;
    while (kept < Math.min(this.request.limit, sorted.length) && this.bytes < MAX_PAGE_BYTES)
      this.bytes += sorted[kept++]!.view.payload.length;
    this.end = sorted[kept]?.key ?? this.end;
    if (this.end !== undefined) this.lastTime = timeIn(this.end);
    this.entries = sorted.slice(0, kept);
  }
}

/** The time at the start of a key, or 0 for any other text. */
function timeIn(key: string): number {
  const digits = key.slice(0, TIME_DIGITS);
  return /^\d+$/.test(digits) ? Number(digits) : 0;
}
