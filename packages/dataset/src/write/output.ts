import type { MessageBatch, Outcome } from "@mqb/sdk";
import type { DataFile } from "./data-file.ts";
import type { PreparedBatch } from "./file-format.ts";
import type { SharedFormat } from "./shared-format.ts";
import type { Storage } from "./storage.ts";

/** What the parts of a writer share. */
export interface Output extends Storage {
  createFile(format: SharedFormat): DataFile;
  /**
   * Validates the messages whose outcome is `ACCEPTED`, sets the outcomes of the invalid ones, and groups the rest by folder.
   * Calls resolve in their order.
   */
  plan(batch: MessageBatch, outcomes: Outcome[], signal: AbortSignal): Promise<Group[]>;
}

/** The valid messages of a batch that belong in one folder. */
export interface Group {
  /** The start of the file's key. */
  readonly folder: string;
  readonly format: SharedFormat;
  readonly prepared: PreparedBatch;
  /** The ascending indices of the messages in `prepared`. */
  readonly indices: Uint32Array;
  /** Their indices in the batch that was sent. */
  readonly origins: Uint32Array;
}

/** Decides which messages share a file, and stores the files. There is one for each `WriteMode`. */
export interface FileSet {
  /** The failure of a request that is being retried. It makes the route unhealthy. */
  readonly retriedError?: Error | undefined;
  /** @param outcomes Initially `ACCEPTED` for every message. */
  write(batch: MessageBatch, outcomes: Outcome[], signal: AbortSignal): Promise<void>;
  close?(): Promise<void>;
}

/** The files that are uploaded at the same time. */
const PARALLEL_UPLOADS = 8;

/** Runs `work` for several items at a time. After a failure it starts no more, and rejects once the others have settled. */
export async function inParallel<T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> {
  const queue = items.values();
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (const item of queue)
      if (failures.length === 0) await work(item).catch((error: unknown) => failures.push(error));
  };
  await Promise.all(Array.from({ length: Math.min(PARALLEL_UPLOADS, items.length) }, worker));
  if (failures.length > 0) throw failures[0];
}
