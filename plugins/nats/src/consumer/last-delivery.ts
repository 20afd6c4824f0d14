import { type Accounting, type Disposition, kindOf, type MessageBatch } from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import type { Received } from "../wire/received.ts";

/** `max_deliveries`: which nacked messages do not come again. */
export class LastDelivery {
  private readonly most: number;
  private readonly stream: string;
  private readonly accounting: Accounting;

  constructor(most: number, stream: string, accounting: Accounting) {
    this.most = most;
    this.stream = stream;
    this.accounting = accounting;
  }

  /** The positions of those that have failed for the last time; they are logged and counted as dropped. */
  giveUp(received: Received, batch: MessageBatch, dispositions: readonly Disposition[]): ReadonlySet<number> {
    const { accounting, stream } = this;
    const positions = new Set<number>();
    if (accounting.isClosing) return positions;
    for (const [i, disposition] of dispositions.entries()) {
      if (disposition.type !== "nack" || !isOwnFailure(disposition.error)) continue;
      const origin = received.origin(i);
      if (!origin || origin.deliveries < this.most) continue;
      positions.add(i);
      // It was counted as nacked, and no counter goes back: it counts as having come once more.
      accounting.receive(1);
      const { sequence, deliveries } = origin;
      accounting.drop(
        1,
        batch.id(i),
        errors.TERMINATED({ stream, sequence, deliveries }, { cause: disposition.error }),
      );
    }
    return positions;
  }
}

/** A nack without an error is of a message that nobody has tried. */
function isOwnFailure(error: unknown): boolean {
  if (error === undefined) return false;
  const kind = kindOf(error, "retryable");
  return kind === "retryable" || kind === "permanent";
}
