import type { Logger } from "@mqb/sdk";

/** Serializes writes, and coalesces the values that arrive during a write. */
export class LatestWriter<T> {
  private readonly write: (value: T) => Promise<void>;
  private readonly log: Logger;
  private readonly description: string;
  private pending: { readonly value: T; readonly done: Promise<void> } | undefined;
  private running: Promise<void> = Promise.resolve();

  constructor(write: (value: T) => Promise<void>, log: Logger, description: string) {
    this.write = write;
    this.log = log;
    this.description = description;
  }

  /** Resolves when this value or a later one is written. A failure is only logged: it causes redelivery, not loss. */
  save(value: T): Promise<void> {
    if (this.pending) {
      this.pending = { value, done: this.pending.done };
      return this.pending.done;
    }
    const done = this.running.then(async () => {
      const latest = this.pending!.value;
      this.pending = undefined;
      try {
        await this.write(latest);
      } catch (error) {
        this.log.warn(`${this.description} was not stored, so messages may be redelivered after a restart`, { error });
      }
    });
    this.pending = { value, done };
    this.running = done;
    return done;
  }

  /** Resolves when no write is pending. */
  settled(): Promise<void> {
    return this.running;
  }
}
