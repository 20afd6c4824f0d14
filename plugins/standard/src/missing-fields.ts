import type { MessageBatch, Predicate } from "@mqb/sdk";

/** This many messages are inspected at first, and then one per batch. */
const SAMPLE_SIZE = 100;

/** Detects fields that a predicate reads but no message has. A misspelled field is null, which is not an error. */
export class MissingFields {
  private readonly predicate: Predicate;
  private total = 0;
  private sampled = 0;
  private hasMatched = false;
  /** The fields that all inspected messages lack; undefined before the first. */
  private missing: readonly string[] | undefined;

  constructor(predicate: Predicate) {
    this.predicate = predicate;
  }

  /** Whether enough messages were inspected to report before the end of the input. */
  get hasFullSample(): boolean {
    return this.sampled >= SAMPLE_SIZE;
  }

  /** Records a tested batch and its number of matches. */
  record(batch: MessageBatch, matched: number): void {
    this.hasMatched ||= matched > 0;
    this.total += batch.length;
    const count = Math.min(batch.length, Math.max(1, SAMPLE_SIZE - this.sampled));
    for (let index = 0; index < count && this.missing?.length !== 0; index++) {
      const absent = this.predicate.absent?.(batch, index) ?? [];
      this.missing = this.missing ? this.missing.filter((name) => absent.includes(name)) : absent;
      this.sampled += 1;
    }
  }

  /** Completes a sentence about the expression, or returns `undefined` if no field is missing. */
  explain(): string | undefined {
    const { missing, sampled, total, hasMatched } = this;
    if (!missing || missing.length === 0) return undefined;
    const result = hasMatched ? "" : `matched none of ${total} message(s) and `;
    return `${result}reads ${missing.join(", ")}, which none of ${sampled} sampled message(s) has; check the spelling`;
  }
}
