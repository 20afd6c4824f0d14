import type { Clock } from "../../contract/clock.ts";
import type { Logger } from "../../contract/log.ts";
import { codeOf, describeError, findMqbError, rootCause } from "../../errors/mqb-error.ts";

const REPEAT_MS = 60_000;

export interface RetryWarning {
  /** What has failed, including the error. */
  readonly text: string;
  readonly error: unknown;
  /** Used if the error has no hint. */
  readonly hint?: string | undefined;
}

/** Logs that a route is retrying: once, then each minute or when the cause changes, and finally that it has recovered. */
export class RetryLog {
  private readonly route: string;
  private readonly clock: Clock;
  private readonly log: Logger;
  /** The monotonic time of the first failure since the route last worked. */
  private failingSince: number | undefined;
  /** The cause of the latest warning since then. */
  private cause: string | undefined;
  private warnedAt = Number.NEGATIVE_INFINITY;

  constructor(route: string, { clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.route = route;
    this.clock = clock;
    this.log = log;
  }

  get isFailing(): boolean {
    return this.failingSince !== undefined;
  }

  /**
   * @param describe Called only if a warning may be due.
   * @param minIntervalMs The shortest time since the previous warning, for failures that can be frequent and all differ.
   */
  retrying(describe: () => RetryWarning, minIntervalMs = 0): void {
    const now = this.clock.monotonic();
    this.failingSince ??= now;
    if (now - this.warnedAt < minIntervalMs) return;

    const { text, error, hint: fallback } = describe();
    const cause = describeError(rootCause(error));
    if (cause === this.cause && now - this.warnedAt < REPEAT_MS) return;

    this.cause = cause;
    this.warnedAt = now;
    const hint = findMqbError(error, (link) => link.hint !== undefined)?.hint ?? fallback;
    this.log.warn(`route ${this.route}: ${text}; retrying`, { code: codeOf(error), ...(hint && { hint }), error });
  }

  /** Logs nothing unless the failure has had a warning. */
  recovered(): void {
    if (this.failingSince !== undefined && this.cause !== undefined) {
      const seconds = Math.ceil((this.clock.monotonic() - this.failingSince) / 1000);
      this.log.info(`route ${this.route} recovered after ${seconds} s`);
    }
    this.failingSince = undefined;
    this.cause = undefined;
  }
}
