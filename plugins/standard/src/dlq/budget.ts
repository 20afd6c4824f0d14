/** Limits on dead letters. An infinite or undefined value means no limit. */
export interface BudgetLimits {
  /** The maximum since the route started. */
  readonly after: number;
  /** At most `threshold` of the last `window` messages. */
  readonly window?: number;
  readonly threshold?: number;
}

/** Counts delivered and dead-lettered messages against the limits. */
export class Budget {
  private readonly limits: BudgetLimits;
  private deadLetters = 0;
  private total = 0;
  /** Sequence numbers of the dead-lettered messages within the window. */
  private recent: number[] = [];

  constructor(limits: BudgetLimits) {
    this.limits = limits;
  }

  /** Returns a copy for counting letters that have not been written yet. */
  copy(): Budget {
    const copy = new Budget(this.limits);
    copy.deadLetters = this.deadLetters;
    copy.total = this.total;
    copy.recent = this.recent.slice();
    return copy;
  }

  delivered(count: number): void {
    this.total += count;
  }

  deadLettered(): void {
    const { window } = this.limits;
    this.deadLetters += 1;
    if (window === undefined) return;
    this.recent.push(++this.total);
    while (this.recent[0]! <= this.total - window) this.recent.shift();
  }

  /** The limit that has been exceeded, if any. */
  exceeded(): "threshold" | "after" | undefined {
    const { threshold, after } = this.limits;
    if (threshold !== undefined && this.recent.length > threshold) return "threshold";
    return this.deadLetters > after ? "after" : undefined;
  }
}
