import type { MqbError, OpenContext } from "@mqb/sdk";
import type { Bucket } from "../bucket.ts";

/** Where a writer stores its files and its state. */
export interface Storage {
  readonly bucket: Bucket;
  /** The prefix as it is configured, possibly a template. */
  readonly prefix: string;
  /** See `Folders.root`. */
  readonly root: string;
  /** Without the leading dot. */
  readonly extension: string;
  readonly target: string;
  readonly context: OpenContext;
  /** Aborts when the writer closes. */
  readonly closing: AbortSignal;
  /** Converts an error of the bucket. */
  classify(error: unknown): MqbError;
}
