import type { DecodedBatch, Stamp } from "@mqb/formats";
import type { FileFormat } from "./formats.ts";
import type { Progress } from "./position.ts";

/** The next records of a file. The batch is empty if they are all skipped. */
export interface FileRecords
  extends Pick<DecodedBatch, "batch" | "oversize" | "skipped" | "numbers" | "release" | "offsetAfter"> {
  /** The progress after the last of them. */
  readonly end: Progress;
  /** Returns the progress after the first `count`. */
  progressAfter(count: number): Progress;
}

/** Decodes an open file from its `delivered` progress on. */
export interface FileReader {
  /** The format of the records, which the first bytes of the file can have refined. */
  readonly format: FileFormat["config"]["format"];
  /** Whether `end` has taken effect. */
  readonly hasEnded: boolean;
  /** Whether it can continue when the file grows. */
  readonly isReusable: boolean;
  /** After `next` has returned `undefined`: the size of the incomplete last record. */
  readonly pendingBytes: number;
  /** Likewise: whether `flush` would release a record. */
  readonly holdsRecord: boolean;
  /** Likewise: whether only `end` can show that the file is complete. */
  readonly needsEnd: boolean;
  /** Returns up to `max` records, or `undefined` at the limit of the file's input. */
  next(max: number, stamp: Stamp | undefined): Promise<FileRecords | undefined>;
  flush(): void;
  /**
   * Treats the limit as the end of the file. Alternate it with `next` until `hasEnded` is set.
   * @throws A `permanent` error if compressed or encrypted data is incomplete.
   */
  end(): Promise<void>;
  close(): Promise<void>;
}
