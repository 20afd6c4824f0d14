import type { Logger } from "@mqb/sdk";
import type { Result } from "./result.ts";

/** Logs late, skipped and rejected messages. Conditions that can affect every message are warned about once. */
export class Reporter {
  private readonly log: Logger;
  private readonly route: string;
  private warnedLate = false;
  private warnedSkipped = false;

  constructor(log: Logger, route: string) {
    this.log = log;
    this.route = route;
  }

  report({ late, skipped, reasons }: Result): void {
    const { log, route } = this;
    if (late !== undefined && !this.warnedLate) {
      this.warnedLate = true;
      log.warn(
        `messages arrive out of order; aggregate weights them by their lateness and marks them with mqb.aggregate.late, first for ${late}`,
        { route },
      );
    }
    if (skipped !== undefined && !this.warnedSkipped) {
      this.warnedSkipped = true;
      log.warn(
        `messages pass without entries that aggregate cannot compute, marked with mqb.aggregate.skipped, first without ${skipped}: ${reasons[0]}`,
        { route },
      );
    }
    for (const reason of reasons) log.debug(`aggregate skipped entries of a message: ${reason}`, { route });
  }

  requeued({ rejected }: Result): void {
    const [first] = rejected;
    this.log.warn(
      `aggregate cannot process ${rejected.length} message(s); they are nacked. The first one: ${first!.reason}`,
      {
        route: this.route,
      },
    );
  }

  /** `isNew` is false for further batches that the same failure nacks. */
  failed(error: Error, length: number, isNew = true): void {
    this.log[isNew ? "warn" : "debug"](`aggregate nacked ${length} message(s): ${error.message}`, {
      route: this.route,
      error,
    });
  }
}
