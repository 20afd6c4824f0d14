import type { BigIntStats } from "node:fs";
import type { CsvStreamHeader, DecodedBatch, RecordDecoder } from "@mqb/formats";
import { Mutex } from "@mqb/sdk";
import { close, fstat } from "../fs-calls.ts";
import { HEAD_BYTES, identityOf, type Predecessor, readSizeOf } from "./identity.ts";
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
  readonly predecessor: Predecessor;
}

interface Followed extends OpenPredecessor {
  reader?: LateReader;
  /** The decoder has received the end of the file. */
  isEnded?: boolean;
}

/**
 * Reads what is appended to the renamed files of a log after the source has left them. A program keeps writing to
 * `app.log.1` until it reopens its log, and an old worker of a web server may do so for minutes beside the new ones.
 *
 * A file is watched by its size until it grows, and then has a `reader`. It ends when it is deleted or displaced, or at its
 * end in a drain, but is closed only after its decoder has returned every record.
 */
export class LateWrites {
  /** In the order of rotation. */
  private readonly files: Followed[] = [];
  private readonly mutex = new Mutex();
  private readonly draining: boolean;
  private readonly openReader: (file: OpenPredecessor) => Promise<LateReader>;

  constructor(draining: boolean, openReader: (file: OpenPredecessor) => Promise<LateReader>) {
    this.draining = draining;
    this.openReader = openReader;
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
    for (const { reader, position } of this.files) {
      const decoded = reader && decode(reader.decoder);
      if (decoded) return { decoded, predecessor: position };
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
        if (!isCurrent && (await this.read(file, stats, isLastRead || this.draining))) return true;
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
    const { fd, position } = file;
    if (file.isEnded || (!file.reader && stats.size <= readSizeOf(position))) return false;

    file.reader ??= await this.openReader(file);
    const { input, decoder } = file.reader;
    let chunk = await input.next();
    if (chunk === "end" && !isLastRead) return false;
    if (chunk === "end") chunk = (await input.finish?.()) ?? "end";

    if (chunk === "end") {
      decoder.end();
      file.isEnded = true;
      return true;
    }

    position.seen = { size: Number(stats.size), modifiedMs: Number(stats.mtimeMs) };
    if (position.identity.head.length < HEAD_BYTES) position.identity = await identityOf(fd);
    decoder.feed(chunk.bytes, chunk.start, chunk.end);
    return true;
  }

  private async remove(file: Followed): Promise<void> {
    this.files.splice(this.files.indexOf(file), 1);
    await (file.reader ? file.reader.input.close() : close(file.fd));
  }
}
