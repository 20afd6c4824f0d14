import type { Readable } from "node:stream";
import type { OpenContext } from "@mqb/sdk";

/** The limit for a silent connection. */
export const IDLE_TIMEOUT_MS = 30_000;

export interface ObjectInfo {
  readonly key: string;
  readonly size: number;
  /** The ETag or generation, which changes when the object is replaced. */
  readonly version: string;
  /**
   * When the object was written, in milliseconds since 1970 by the store's clock. Some stores only give seconds, and S3
   * gives the start of a multipart upload.
   */
  readonly modifiedMs: number;
}

export interface BucketOptions {
  readonly endpoint?: string | null | undefined;
  readonly region?: string | null | undefined;
  readonly fsync?: string;
  /** For the local file system. */
  readonly local?: Pick<OpenContext, "assertWritable" | "storesDeadLetters">;
}

/** The operations that every provider has. They throw the errors of its client. */
export interface Bucket {
  /** Lists the objects in a directory recursively, in key order. It may omit the keys up to `after`. */
  list(directory: string, after: string | undefined, signal?: AbortSignal): AsyncIterable<ObjectInfo>;
  stat(key: string, signal?: AbortSignal): Promise<ObjectInfo | undefined>;
  /** Streams the bytes from `start` to `end`, exclusive. Fails if the object has another version. */
  read(object: ObjectInfo, start: number, end: number, signal?: AbortSignal): Promise<Readable>;
  /**
   * Stores an object atomically.
   * @param ifVersion The version to replace, `null` to only create, or `undefined` to write in any case.
   * @returns The new version, or `undefined` if the condition failed.
   */
  write(
    key: string,
    bytes: Buffer,
    ifVersion: string | null | undefined,
    signal?: AbortSignal,
  ): Promise<string | undefined>;
  /** Ignores a missing object. */
  delete(key: string): Promise<void>;
  close?(): void;
}

/** Compares keys by their UTF-8 bytes, which is the order of listings. */
export function compareKeys(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
