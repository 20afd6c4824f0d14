import type { Logger, MessageBatch } from "@mqb/sdk";

/** Warnings can contain field names from payloads, so their number is bounded. */
const MAX_WARNINGS = 100;

/** Reasons why a successful read or write lost information. Each is a counter in the endpoint's status details. */
export type Loss =
  | "omitted_fields"
  | "missing_values"
  | "rounded_values"
  | "rejected_writes"
  | "coerced_values"
  | "converted_values"
  | "ambiguous_values"
  | "invalid_utf8";

/** Logs each distinct warning once and counts the affected messages. */
export class Warnings {
  readonly counts: Partial<Record<Loss, number>> = {};
  private readonly log: Logger;
  private readonly target: string;
  private readonly logged = new Set<string>();
  /** A message is read again when its statement is retried, but must count once. */
  private readonly counted = new WeakMap<MessageBatch, Partial<Record<Loss, Set<number>>>>();

  constructor(log: Logger, target: string) {
    this.log = log;
    this.target = target;
  }

  warn(message: string): void {
    if (this.logged.has(message) || this.logged.size >= MAX_WARNINGS) return;
    this.logged.add(message);
    this.log.warn(`${this.target}: ${message}`);
  }

  rounded(column: string, batch: MessageBatch, index: number): void {
    this.warn(`column ${column} stores fewer digits than a message supplied; widen the column to keep them`);
    this.count("rounded_values", batch, index);
  }

  /** Logs `message` once and counts the affected message. */
  report(loss: Loss, message: string, batch: MessageBatch, index: number): void {
    this.warn(message);
    this.count(loss, batch, index);
  }

  count(loss: Loss, batch: MessageBatch, index: number): void {
    let losses = this.counted.get(batch);
    if (!losses) this.counted.set(batch, (losses = {}));
    const indices = (losses[loss] ??= new Set());
    if (!indices.has(index)) this.counts[loss] = (this.counts[loss] ?? 0) + 1;
    indices.add(index);
  }
}
