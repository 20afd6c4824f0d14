import { readSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { stateErrors } from "../errors.ts";
import { FRAME_HEADER_SIZE } from "../log/frame.ts";
import { readFrames, readRange, scanFrames } from "../log/scan.ts";
import { writeLog } from "../log/write.ts";
import type { FileEntry } from "./entry.ts";
import { formatHeader, HEADER_SIZE, type LogHeader, newLogId, saltOf } from "./log-header.ts";
import { decodeRecord, encodeKey, expiryOf, forEachRecord, frameOf, isDeletion, keyOf } from "./record.ts";
import { RecordIndex } from "./record-index.ts";

/** A smaller log is not worth compacting. */
const MIN_COMPACTED_BYTES = 1024 * 1024;
/** The size of the frames of a new log. */
const FRAME_BYTES = 256 * 1024;

/**
 * The index of a state file that is a log. It changes only by reading the file, so the appends of this process and of
 * others take the same path. Each `file` parameter must be a handle of the log with this id.
 */
export class StateLog {
  readonly header: LogHeader;
  readonly salt: number;
  /** The end of the last valid frame. */
  end: number = HEADER_SIZE;
  /** Whether an incomplete write follows `end`. */
  hasTornTail = false;
  private readonly path: string;
  private readonly index = new RecordIndex();
  private lastFrame: { readonly position: number; readonly header: Buffer } | undefined;
  /** The length of the appended records that have an expiry. */
  private expiringBytes = 0;

  constructor(path: string, header: LogHeader) {
    this.path = path;
    this.header = header;
    this.salt = saltOf(header.id);
  }

  /** The number of entries, including expired ones. */
  get size(): number {
    return this.index.size;
  }

  /**
   * Whether half of the file is overwritten, or may have expired. A compaction then writes no more than was appended
   * since the last one, which keeps the average cost of a write constant.
   */
  get needsCompaction(): boolean {
    const { end, index, expiringBytes } = this;
    return end > MIN_COMPACTED_BYTES && (end > 2 * index.bytes || end < 2 * expiringBytes);
  }

  /** Whether the file still has the frames that were read. A restored backup or a failed append removes some. */
  async isPrefixOf(file: FileHandle, size: number): Promise<boolean> {
    if (size < this.end) return false;
    if (!this.lastFrame) return true;

    const { position, header } = this.lastFrame;
    return header.equals(await readRange(file, { from: position, to: position + FRAME_HEADER_SIZE }));
  }

  /**
   * Reads the frames after `end`.
   * @throws `MQB_STATE_CORRUPT` for damage that a crash cannot cause. Skipping it would silently revive older values.
   */
  async catchUp(file: FileHandle, size: number): Promise<void> {
    for await (const { frame, position } of readFrames(file, { from: this.end, to: size }, this.salt)) {
      forEachRecord(frame, (record, offset) => this.apply(file, record, position + offset));
      this.lastFrame = { position, header: Buffer.from(frame.subarray(0, FRAME_HEADER_SIZE)) };
      this.end = position + frame.length;
    }

    const { end, path } = this;
    this.hasTornTail = end < size;
    const rest = await readRange(file, { from: end, to: size });
    if (end < this.header.createdSize || scanFrames(rest, 0, this.salt).damaged.length > 0)
      throw stateErrors.CORRUPT({ path, reason: `it is damaged or truncated at byte ${end}` });
  }

  /** Returns the entry even if it has expired. */
  get(file: FileHandle, key: string): FileEntry | undefined {
    const bytes = encodeKey(key);
    let record: Buffer | undefined;
    const slot = this.index.find(this.index.hash(bytes), (position, length) => {
      record = readRecord(file, position, length);
      return keyOf(record).equals(bytes);
    });
    return slot < 0 ? undefined : decodeRecord(record!);
  }

  /** Yields the records that are neither overwritten nor expired, in groups. Nothing may be appended meanwhile. */
  async *liveRecords(file: FileHandle, now: number): AsyncGenerator<Buffer[]> {
    const { index, path } = this;
    let end: number = HEADER_SIZE;
    for await (const { frame, position } of readFrames(file, { from: end, to: this.end }, this.salt)) {
      const live: Buffer[] = [];
      forEachRecord(frame, (record, offset) => {
        const isLatest = index.find(index.hash(keyOf(record)), (latest) => latest === position + offset) >= 0;
        if (isLatest && (expiryOf(record) ?? Infinity) > now) live.push(record);
      });
      yield live;
      end = position + frame.length;
    }
    if (end < this.end) throw stateErrors.CORRUPT({ path, reason: `it is damaged or truncated at byte ${end}` });
  }

  private apply(file: FileHandle, record: Buffer, position: number): void {
    const { index } = this;
    const key = keyOf(record);
    const hash = index.hash(key);
    const slot = index.find(hash, (at, length) => keyOf(readRecord(file, at, length)).equals(key));
    if (slot >= 0) index.remove(slot);
    if (!isDeletion(record)) index.add(hash, position, record.length);
    if (position >= this.header.createdSize && expiryOf(record) !== undefined) this.expiringBytes += record.length;
  }
}

/** Replaces a state file atomically with a new log that has these records. */
export function createLog(path: string, groups: Iterable<Buffer[]> | AsyncIterable<Buffer[]>): Promise<void> {
  const id = newLogId();
  async function* frames(): AsyncGenerator<Buffer> {
    let records: Buffer[] = [];
    let bytes = 0;
    for await (const group of groups) {
      for (const record of group) {
        // Copy it, because a view would keep the whole chunk of the old file alive.
        records.push(Buffer.from(record));
        bytes += record.length;
        if (bytes < FRAME_BYTES) continue;

        yield frameOf(records, saltOf(id));
        records = [];
        bytes = 0;
      }
    }
    if (records.length > 0) yield frameOf(records, saltOf(id));
  }

  const header = (createdSize: number): Buffer => formatHeader({ id, createdSize });
  return writeLog(path, { headerSize: HEADER_SIZE, header, frames: frames() });
}

/** Reads synchronously, because the record is usually in the page cache, and the thread pool would cost ten times as much. */
function readRecord(file: FileHandle, position: number, length: number): Buffer {
  const record = Buffer.allocUnsafe(length);
  if (readSync(file.fd, record, 0, length, position) < length)
    throw new Error("the file was truncated while it was read");
  return record;
}
