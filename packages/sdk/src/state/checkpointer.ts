import { codeOf, kindOf, type MqbError, type OpenContext, type Session, sessionKey, sleep } from "@mqb/core/plugin";
import { Mutex } from "../async.ts";
import type { Checkpoint, LeaseContext } from "./checkpoint-types.ts";
import { checkpointErrors } from "../errors.ts";

/** Timeout and retry interval for checkpoint writes. */
const WRITE_TIMEOUT_MS = 10_000;
const RETRY_INTERVAL_MS = 250;
/** After that timeout the route continues, and the write is repeated at this interval. */
const BACKGROUND_RETRY_MS = 5000;
/** The longest time for which `saveSoon` leaves a position unwritten. */
const SAVE_DELAY_MS = 100;
const SESSION_KEY = sessionKey<Checkpointer>("checkpointer");

type Context = Pick<OpenContext, "session" | "log"> & Omit<LeaseContext, "onLost">;

/** Stored values can contain any text, but never end in this way. */
const DETAIL = /\0detail=([\da-z,:]*)$/;

/** Combines the value and the detail of a checkpoint into the one string that a source passes around. */
export function joinPosition(value: string, detail: string | undefined): string {
  return detail === undefined ? value : `${value}\0detail=${detail}`;
}

/** Reverses {@link joinPosition}. */
export function splitPosition(position: string): { readonly value: string; readonly detail?: string } {
  const match = DETAIL.exec(position);
  return match ? { value: position.slice(0, match.index), detail: match[1]! } : { value: position };
}

/** Records the acked position of a source in the route's session and, if there is one, in a checkpoint. */
export class Checkpointer {
  /** The latest position that was acked with no gap before it. */
  acked: string | undefined;
  /** The latest position that was written to the checkpoint. */
  saved: string | undefined;
  private readonly checkpoint: Checkpoint | undefined;
  private readonly context: Context;
  private readonly closing = new AbortController();
  private readonly writes = new Mutex();
  private failingSince: number | undefined;
  /** Why the last write and the last renewal of the lease failed, if they did. */
  private writeError: unknown;
  private renewalError: unknown;
  private cancelRetry: (() => void) | undefined;
  /** Set while `acked` awaits the write that `saveSoon` has postponed. */
  private cancelDelay: (() => void) | undefined;
  private postponedWrite: Promise<void> | undefined;

  constructor(checkpoint: Checkpoint | undefined, context: Context) {
    this.checkpoint = checkpoint;
    this.context = context;
  }

  /** Set while the checkpoint cannot be written. It makes the source unhealthy. */
  get problem(): MqbError | undefined {
    const cause = this.writeError ?? this.renewalError;
    if (cause === undefined || !this.checkpoint) return undefined;
    return checkpointErrors.NOT_STORED({ id: this.checkpoint.source }, { cause });
  }

  /**
   * Acquires the checkpoint's lease, waiting as a standby if necessary, and restores the position. After a reconnect the
   * session's position wins, because its last write may have failed, unless another process has moved the checkpoint.
   * @param onLost Called if another process takes the lease.
   * @throws If the lease cannot be written. Without it, two processes could read and overwrite each other's position.
   */
  async load(onLost: LeaseContext["onLost"]): Promise<string | undefined> {
    const onRenewal = (error: unknown): void => {
      this.renewalError = error;
    };
    await this.checkpoint?.acquire?.({ ...this.context, onLost, onRenewal });
    const stored = await this.checkpoint?.read();
    this.saved = stored && joinPosition(stored.value, stored.detail);
    const previous = this.context.session.get(SESSION_KEY);
    this.acked = previous && previous.saved === this.saved ? previous.acked : this.saved;
    this.context.session.set(SESSION_KEY, this);
    if (this.acked !== undefined && this.acked !== this.saved) await this.save(this.acked);
    return this.acked;
  }

  /**
   * Records a position. A transient write failure is retried for ten seconds, and after that in the background:
   * a stale checkpoint causes duplicates after a restart, but no loss.
   * @throws `MQB_CHECKPOINT_LEASE_LOST`.
   */
  async save(position: string): Promise<void> {
    this.acked = position;
    this.cancelDelay?.();
    this.cancelDelay = undefined;
    await this.writes.run(() => this.write(position));
  }

  /** Records a position that a later one is about to replace. If none does, it is written shortly, or by `close`. */
  saveSoon(position: string): void {
    this.acked = position;
    this.cancelDelay ??= this.context.clock.timer(SAVE_DELAY_MS, () => void this.savePostponed());
  }

  /** A lost lease reaches the source through `onLost`, so this never rejects. */
  private async savePostponed(): Promise<void> {
    if (this.cancelDelay && this.acked !== undefined) this.postponedWrite = this.save(this.acked).catch(() => {});
    await this.postponedWrite;
  }

  private async write(position: string): Promise<void> {
    const { checkpoint, context } = this;
    const { value, detail } = splitPosition(position);
    this.cancelRetry?.();
    while (checkpoint) {
      try {
        await checkpoint.write(value, detail);
        this.saved = position;
        this.failingSince = undefined;
        this.writeError = undefined;
        return;
      } catch (error) {
        if (codeOf(error) === checkpointErrors.LEASE_LOST.code) throw error;
        this.writeError = error;
        if (await this.backOff(error)) continue;
        context.log.warn(`failed to store the checkpoint of ${checkpoint.source}; a restart will repeat messages`, {
          error,
        });
        this.retryLater(position);
        return;
      }
    }
  }

  /** An idle source has no next commit, and would stay unhealthy after the store has recovered. */
  private retryLater(position: string): void {
    if (this.closing.signal.aborted) return;
    // A lost lease reaches the source through `onLost`.
    const retry = (): void => void this.save(this.acked ?? position).catch(() => {});
    this.cancelRetry = this.context.clock.timer(BACKGROUND_RETRY_MS, retry);
  }

  /** @throws `MQB_CHECKPOINT_LEASE_LOST`. */
  async renewLease(): Promise<void> {
    await this.checkpoint?.renew?.();
  }

  async close(): Promise<void> {
    this.closing.abort();
    this.cancelRetry?.();
    await this.savePostponed();
    await this.checkpoint?.close?.();
  }

  /** Resolves with whether to try again. */
  private async backOff(error: unknown): Promise<boolean> {
    const { clock } = this.context;
    if (!isTransient(error)) return false;
    this.failingSince ??= clock.monotonic();
    const expired = clock.monotonic() - this.failingSince >= WRITE_TIMEOUT_MS;
    return !expired && sleep(clock, RETRY_INTERVAL_MS, this.closing.signal);
  }
}

function isTransient(error: unknown): boolean {
  const kind = kindOf(error, "retryable");
  return kind !== "permanent" && kind !== "config";
}

/**
 * Returns the position after which a source would continue, without opening it. The session's position takes precedence,
 * because the checkpoint is often stored in the sink, which may be down.
 */
export async function ackedPosition(checkpoint: Checkpoint | undefined, session: Session): Promise<string | undefined> {
  const checkpointer = session.get(SESSION_KEY);
  if (checkpointer || !checkpoint) return checkpointer?.acked;
  const stored = await checkpoint.read();
  return stored && joinPosition(stored.value, stored.detail);
}
