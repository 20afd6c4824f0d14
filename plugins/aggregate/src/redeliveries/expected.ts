import type { MessageResults } from "../aggregator.ts";

/** The oldest messages are dropped beyond either limit, and are then counted again. */
const MAX_MESSAGES = 250_000;
const MAX_LENGTH = 64 * 1024 * 1024;

/** A message that was counted and may be delivered again. It is stored as JSON when the route ends. */
export interface ExpectedMessage {
  readonly results: MessageResults;
  /** `certain` if it was nacked or abandoned, and `possible` if it was settled but the source may go back over it. */
  readonly redelivery: "certain" | "possible";
  /** The names under which it is found. See `MessageNames`. */
  readonly names: readonly string[];
  readonly payloadHash: string;
  /** Whether a message with one of the names must also have an equal payload. */
  readonly needsEqualPayload: boolean;
  /** Whether it is dropped when a redelivery has become unlikely. */
  readonly expires: boolean;
  /** Its id, and how often the step had been opened when it received the message. Absent if an earlier run did. */
  readonly received?: { readonly id: string; readonly opening: number } | undefined;
}

/** A bounded collection of messages, by name. Several can have the same name, and are then found oldest first. */
export class ExpectedMessages {
  private readonly all = new Set<ExpectedMessage>();
  private readonly byName = new Map<string, Set<ExpectedMessage>>();
  private length = 0;

  get size(): number {
    return this.all.size;
  }

  values(): IteratorObject<ExpectedMessage> {
    return this.all.values();
  }

  has(message: ExpectedMessage): boolean {
    return this.all.has(message);
  }

  add(message: ExpectedMessage): void {
    this.all.add(message);
    this.length += lengthOf(message);
    for (const name of message.names)
      this.byName.set(name, (this.byName.get(name) ?? new Set<ExpectedMessage>()).add(message));
  }

  /** Returns the oldest message with this name that `accepts` accepts. */
  find(name: string, accepts: (message: ExpectedMessage) => boolean): ExpectedMessage | undefined {
    return this.byName.get(name)?.values().find(accepts);
  }

  delete(message: ExpectedMessage): void {
    if (!this.all.delete(message)) return;
    this.length -= lengthOf(message);
    for (const name of message.names) {
      const named = this.byName.get(name)!;
      named.delete(message);
      if (named.size === 0) this.byName.delete(name);
    }
  }

  deleteExpiring(): void {
    for (const message of this.all) if (message.expires) this.delete(message);
  }

  /** Drops the oldest messages that exceed the limits, beginning with those that expire. Returns the number of others. */
  shrink(): number {
    const fits = (): boolean => this.all.size <= MAX_MESSAGES && this.length <= MAX_LENGTH;
    let lost = 0;
    for (const expires of [true, false]) {
      for (const message of this.all) {
        if (fits()) return lost;
        if (message.expires !== expires) continue;
        this.delete(message);
        if (!expires) lost++;
      }
    }
    return lost;
  }
}

function lengthOf({ results, names }: ExpectedMessage): number {
  const ofNames = names.reduce((sum, name) => sum + name.length, 0);
  return results.reduce((sum, result) => sum + (result?.json.length ?? 0), ofNames);
}
