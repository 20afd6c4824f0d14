import type { BigIntStats } from "node:fs";
import { isShredded } from "@mqb/dataset";
import type { CsvStreamHeader, DecodedBatch, RecordDecoder } from "@mqb/formats";
import { Mutex } from "@mqb/sdk";
import { close, fstat, readAt } from "../fs-calls.ts";
import { HEAD_BYTES, identityOf, isRewritten, type Predecessor, readSizeOf, seenEndOf } from "./identity.ts";
import type { ByteInput } from "./input.ts";

/** Beyond this number, the file that has been idle longest is no longer followed. */
const MAX_PREDECESSORS = 4;

export interface OpenPredecessor {
  readonly fd: number;
  readonly position: Predecessor;
  readonly header?: CsvStreamHeader | undefined;
}

export interface LateReader {
  /** Owns the descriptor. */
  readonly input: ByteInput;
  readonly decoder: RecordDecoder;
}

export interface LateBatch {
  readonly decoded: DecodedBatch;
  /** Moves the position in the batch's file to an acked offset, unless the file has been truncated since. */
  readonly advance: (offset: number) => void;
}

export interface LateWritesOptions {
  readonly draining: boolean;
  readonly openReader: (file: OpenPredecessor) => Promise<LateReader>;
  /** Reports a rewritten file, with the acked offset in its earlier contents. */
  readonly warn: (event: string, offset: number) => void;
}

interface Followed extends OpenPredecessor {
  reader?: LateReader | undefined;
  /** The decoder has received the end of the file. */
  isEnded?: boolean;
  /** It is not read while this holds. */
  isShredded?: boolean;
}

/**
 * Reads what is appended to the renamed files of a log after the source has left them. A program keeps writing to
 * `app.log.1` until it reopens its log, and an old worker of a web server may do so for minutes beside the new ones.
 *
 * A file is watched by its size until it grows, and then has a `reader`. It ends when it is deleted or displaced, or at its
 * end in a drain, but is closed only after its decoder has returned every record. A truncated file loses its reader
 * and starts again at offset 0.
 */
export class LateWrites {
  /** In the order of rotation. */
  private readonly files: Followed[] = [];
  private readonly mutex = new Mutex();
  private readonly options: LateWritesOptions;

  constructor(options: LateWritesOptions) {
    this.options = options;
  }

  get positions(): Predecessor[] {
    return this.files.map(({ position }) => position);
  }

  /** Takes ownership of the descriptor. */
  add(file: OpenPredecessor): void {
    this.files.push({ ...file });
  }

  /** Returns a batch of the bytes that `fill` has read. */
  take(decode: (decoder: RecordDecoder) => DecodedBatch | undefined): LateBatch | undefined {
    for (const file of this.files) {
      const { reader, position } = file;
      const decoded = reader && decode(reader.decoder);
      if (!decoded) continue;

      const advance = (offset: number): void => {
        if (file.reader === reader) position.offset = offset;
      };
      return { decoded, advance };
    }
    return undefined;
  }

  /**
   * Reads a chunk of the oldest file that has grown. Call when `take` returns nothing.
   * @param currentIno The file that the source is reading. A predecessor becomes that again if it is moved back.
   * @returns Whether `take` may have more records.
   */
  fill(currentIno: string): Promise<boolean> {
    return this.mutex.run(async () => {
      const files = await Promise.all(this.files.map(async (file) => ({ file, stats: await fstat(file.fd) })));
      const byAge = files.toSorted((a, b) => Number(a.stats.mtimeNs - b.stats.mtimeNs));
      const displaced = byAge.slice(0, -MAX_PREDECESSORS).map(({ file }) => file);

      for (const { file, stats } of files) {
        const isCurrent = String(stats.ino) === currentIno;
        const isLastRead = stats.nlink === 0n || displaced.includes(file);
        if (!isCurrent && (await this.read(file, stats, isLastRead || this.options.draining))) return true;
        if (isCurrent || isLastRead) await this.remove(file);
      }
      return false;
    });
  }

  close(): Promise<void> {
    return this.mutex.run(async () => {
      for (const file of this.files.slice()) await this.remove(file);
    });
  }

  private async read(file: Followed, stats: BigIntStats, isLastRead: boolean): Promise<boolean> {
    if (file.isEnded) return false;

    await this.inspect(file, stats);
    if (file.isShredded || (!file.reader && stats.size <= readSizeOf(file.position))) return false;

    file.reader ??= await this.options.openReader(file);
    const { input, decoder } = file.reader;
    let chunk = await input.next();
    if (chunk === "end" && !isLastRead) return false;
    if (chunk === "end") chunk = (await input.finish?.()) ?? "end";

    if (chunk === "end") {
      decoder.end();
      file.isEnded = true;
      return true;
    }

    decoder.feed(chunk.bytes, chunk.start, chunk.end);
    return true;
  }

  /** Notes a change of the file, and starts it again unless it has only grown. */
  private async inspect(file: Followed, stats: BigIntStats): Promise<void> {
    const { fd, position } = file;
    const size = Number(stats.size);
    const modifiedMs = Number(stats.mtimeMs);
    if (size === position.seen.size && modifiedMs === position.seen.modifiedMs) return;

    // Before the comparison, so that the next call notices a truncation that follows it.
    const identity = await identityOf(fd);
    const seen = await seenEndOf(fd, size, modifiedMs);
    const hasChanged = await isRewritten(position, fd);
    const wasShredded = file.isShredded;
    file.isShredded = hasChanged && isShredded(await readAt(fd, 0, HEAD_BYTES), size, position.seen.size);
    if (file.isShredded) {
      if (!wasShredded) this.options.warn("was overwritten with binary data, which is ignored", position.offset);
      return;
    }

    if (hasChanged) {
      const hasExpired = size === 0 && stats.nlink === 0n;
      if (!hasExpired) this.options.warn("was truncated; reading it from the start", position.offset);
      file.reader?.input.releaseBuffers?.();
      file.reader = undefined;
      position.offset = 0;
      position.packedSize &&= 0;
    }

    position.identity = identity;
    position.seen = seen;
  }

  private async remove(file: Followed): Promise<void> {
    this.files.splice(this.files.indexOf(file), 1);
    await (file.reader ? file.reader.input.close() : close(file.fd));
  }
}
