import { createHash } from "node:crypto";
import type { Clock } from "../../util/clock.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";

/** If the route reads for this long without seeing any of the messages again, another reader has them. */
const EXPIRY_MS = 60_000;
const ENTRY_BYTES = 256;

/** The handler's unpublished results, or `settled` if the message needs nothing but its ack. */
type Work = readonly Message[] | "settled";

/** The work on the messages of a batch, by index. */
export type EarlierWork = readonly (Work | undefined)[];

/**
 * Remembers the work on messages that go back to the source, as at a reconnect or a rebalance, so that it is not repeated if
 * this route receives them again. An entry is added, and then either taken once or expired.
 *
 * Invariants:
 * - A message must match in its location, metadata and payload. A miss only repeats work, but a wrong match would lose a message.
 * - The entries need at most `maxBytes`. Further work is not remembered.
 */
export class FinishedWork {
  private readonly clock: Clock;
  private readonly maxBytes: number;
  private readonly entries = new Map<string, Work>();
  private bytes = 0;
  /** Not set until the route reads again, because an outage may last any time. */
  private expiresAt: number | undefined;

  constructor(clock: Clock, maxBytes: number) {
    this.clock = clock;
    this.maxBytes = maxBytes;
  }

  remember(batch: MessageBatch, index: number, work: Work): void {
    const key = fingerprint(batch, index);
    if (this.entries.has(key) || this.bytes + sizeOf(work) > this.maxBytes) return;

    this.entries.set(key, work);
    this.bytes += sizeOf(work);
    this.expiresAt = undefined;
  }

  /** Removes and returns the work for each message, by index, or `undefined` if there is none for any. */
  take(batch: MessageBatch): EarlierWork | undefined {
    if (this.entries.size === 0) return undefined;

    const now = this.clock.monotonic();
    this.expiresAt ??= now + EXPIRY_MS;
    if (now > this.expiresAt) {
      this.entries.clear();
      this.bytes = 0;
      return undefined;
    }

    const found = Array.from({ length: batch.length }, (_, index) => this.remove(fingerprint(batch, index)));
    if (!found.some(Boolean)) return undefined;
    this.expiresAt = now + EXPIRY_MS;
    return found;
  }

  private remove(key: string): Work | undefined {
    const work = this.entries.get(key);
    this.entries.delete(key);
    if (work) this.bytes -= sizeOf(work);
    return work;
  }
}

function sizeOf(work: Work): number {
  if (work === "settled") return ENTRY_BYTES;
  return work.reduce((bytes, { payload }) => bytes + ENTRY_BYTES + payload.length, 0);
}

function fingerprint(batch: MessageBatch, index: number): string {
  const envelope = JSON.stringify([recordOf(batch, index), ...batch.metadata(index)]);
  return createHash("sha256").update(envelope).update(batch.payload(index)).digest("base64");
}

/** Names a message in logs and errors. */
export function recordOf(batch: MessageBatch, index: number): string {
  return batch.locate?.(index) ?? `message ${batch.id(index)}`;
}
