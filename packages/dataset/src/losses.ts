import type { OnLoss } from "@mqb/formats";
import { type OpenContext, sessionKey } from "@mqb/sdk";

const LOSS_COUNTS = sessionKey<Record<string, number>>("file losses");

/** Counts records that a format could not represent exactly. The counts survive reconnects. */
export class Losses {
  /** By kind, for `status().details`. */
  readonly counts: Record<string, number>;
  private readonly path: string;
  private readonly log: OpenContext["log"];

  constructor(path: string, { session, log }: Pick<OpenContext, "session" | "log">) {
    this.counts = session.ensure(LOSS_COUNTS, () => ({}));
    this.path = path;
    this.log = log;
  }

  /** Warns at the first record of a kind and whenever the total reaches another power of ten. */
  readonly add: OnLoss = (kind, count, describe) => {
    const previous = this.counts[kind] ?? 0;
    const total = (this.counts[kind] = previous + count);
    if (previous === 0 || String(total).length > String(previous).length)
      this.log.warn(`${this.path}: ${total} record(s) ${describe()}`, { kind });
  };
}
