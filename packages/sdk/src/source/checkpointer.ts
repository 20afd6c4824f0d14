import { type Checkpoint, kindOf, type OpenContext, sleep } from "@mqb/core/plugin";

/** Timeout and retry interval for checkpoint writes. */
const WRITE_TIMEOUT_MS = 10_000;
const RETRY_INTERVAL_MS = 250;
const SESSION_KEY = "sdk position";

/** Records the acked position of a source in the route's session and, if there is one, in a checkpoint. */
export class Checkpointer {
  /** The latest position that was acked with no gap before it. */
  acked: string | undefined;
  /** The latest position that was written to the checkpoint. */
  saved: string | undefined;
  private readonly checkpoint: Checkpoint | undefined;
  private readonly context: Pick<OpenContext, "session" | "clock" | "log">;
  private readonly closing = new AbortController();
  private failingSince: number | undefined;

  constructor(checkpoint: Checkpoint | undefined, context: Pick<OpenContext, "session" | "clock" | "log">) {
    this.checkpoint = checkpoint;
    this.context = context;
  }

  /** Restores the position. After a reconnect the session's value wins, because its last write may have failed. */
  async load(): Promise<string | undefined> {
    this.saved = (await this.checkpoint?.read())?.value;
    this.acked = (this.context.session.get(SESSION_KEY) as string | undefined) ?? this.saved;
    if (this.acked !== undefined && this.acked !== this.saved) await this.save(this.acked);
    return this.acked;
  }

  /**
   * Records a position. Calls must not overlap. A transient write failure is retried for ten seconds and then logged:
   * a stale checkpoint causes duplicates after a restart, but no loss.
   */
  async save(position: string): Promise<void> {
    const { checkpoint, context } = this;
    this.acked = position;
    context.session.set(SESSION_KEY, position);
    while (checkpoint) {
      try {
        await checkpoint.write(position);
        this.saved = position;
        this.failingSince = undefined;
        return;
      } catch (error) {
        if (await this.backOff(error)) continue;
        context.log.warn(`failed to store the position of ${checkpoint.source}; a restart will repeat messages`, {
          error,
        });
        return;
      }
    }
  }

  async close(): Promise<void> {
    this.closing.abort();
    await this.checkpoint?.close?.();
  }

  /** Resolves with whether to try again. */
  private async backOff(error: unknown): Promise<boolean> {
    const { clock } = this.context;
    const kind = kindOf(error, "retryable");
    if (kind === "permanent" || kind === "config") return false;
    this.failingSince ??= clock.monotonic();
    const expired = clock.monotonic() - this.failingSince >= WRITE_TIMEOUT_MS;
    return !expired && sleep(clock, RETRY_INTERVAL_MS, this.closing.signal);
  }
}
