import type { OpenContext } from "@mqb/core/plugin";

export type CheckpointContext = Pick<
  OpenContext,
  "route" | "log" | "clock" | "baseDir" | "openStore" | "service" | "assertWritable"
>;

export interface LeaseContext extends Pick<OpenContext, "route" | "clock" | "signal" | "drain" | "acks"> {
  /** Called once if another process takes the lease. The source must fail with this `connection` error. */
  onLost(error: Error): void;
  /** Called with the error of a failed renewal, which is tried again, and with `undefined` after a successful one. */
  onRenewal?(error: unknown): void;
  /** A dry run takes no lease and stores no position. */
  readonly readOnly?: OpenContext["readOnly"];
}

/** A stored source position. */
export interface Checkpoint {
  /** A display name without secrets, such as `sqlx:orders:id`. */
  readonly source: string;
  /**
   * Returns `undefined` if no position is stored.
   * @throws If the stored position is corrupt or belongs to another source.
   */
  read(): Promise<CheckpointValue | undefined>;
  /**
   * Stores a value in the format that `read` returns.
   * @throws A `config` error if the value is invalid.
   */
  write(value: string, detail?: string): Promise<void>;
  /** Deletes the position, so that the source is read from the beginning. */
  clear(): Promise<void>;
  /**
   * Waits until no other process uses the checkpoint, and holds a lease on it until `close`. If the lease is lost,
   * `write` rejects and changes nothing.
   */
  acquire?(context: LeaseContext): Promise<void>;
  /** Extends the lease. Rejects if another process has taken it. */
  renew?(): Promise<void>;
  close?(): Promise<void>;
}

export interface CheckpointValue {
  /** The position with a type prefix, such as `int:3` or `text:abc`. */
  readonly value: string;
  /** What a source stores to refine the position, such as the delivered rows among those with an equal value. */
  readonly detail?: string;
  /** Unix milliseconds. */
  readonly updatedAt?: number;
}
