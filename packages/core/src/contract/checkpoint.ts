import type { OpenContext } from "./context.ts";

export type CheckpointContext = Pick<OpenContext, "route" | "log" | "clock" | "baseDir" | "openStore" | "service">;

/** A stored source position, for `mqb checkpoint`. Stop the route before changing it: the last write wins. */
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
  write(value: string): Promise<void>;
  /** Deletes the position, so that the source is read from the beginning. */
  clear(): Promise<void>;
  close?(): Promise<void>;
}

export interface CheckpointValue {
  /** The position with a type prefix, such as `int:3` or `text:abc`. */
  readonly value: string;
  /** Unix milliseconds. */
  readonly updatedAt?: number;
}
