import { crc32 } from "node:zlib";
import { errors, type OpenContext } from "@mqb/sdk";
import { type Bookmark, UNREAD } from "./bookmark.ts";
import type { DataFile } from "./listing.ts";
import type { RecordSettings } from "./options.ts";

/** Bounds the time that each append to a large log costs. */
export const MAX_CHECKED_BYTES = 256 * 1024 * 1024;
const RANGE_BYTES = 1024 * 1024;
/** After this time without a change, a file is no longer taken to be in the middle of a write. */
export const QUIET_MS = 10_000;
const TAIL_BYTES = 1024;
const CARRIAGE_RETURN = 13;

interface Input {
  readonly file: DataFile;
  readonly settings: RecordSettings;
  readonly context: Pick<OpenContext, "log" | "clock" | "drain">;
  read(start: number, end: number): Promise<Buffer>;
}

/** One reading of a local file of lines, from `start` to its current size. The decoder advances `reached`. */
export class GrowingFile {
  readonly start: Bookmark;
  reached: Bookmark;
  /** Whether the last line must be judged again even if the file does not change. */
  isWaiting = false;
  private isAtLastLine = false;
  private withholdsLine = false;
  private readonly input: Input;
  private readonly tail: Buffer;

  private constructor(input: Input, tail: Buffer, start: Bookmark) {
    this.tail = tail;
    this.input = input;
    this.start = this.reached = start;
  }

  /** Continues at the bookmark if the file has only grown since, and otherwise at its start. */
  static async open(input: Input, stored = UNREAD): Promise<GrowingFile> {
    const { size, name } = input.file;
    const { log } = input.context;
    const tail = await readTail(input);
    const isIntact = stored.size <= size && (await extendChecksum(input, UNREAD, stored.size)) === stored.checksum;
    if (!isIntact) {
      log.warn(
        `${name} was rewritten; reading it again from the start; anything that followed its first ${stored.done} record(s) is not read`,
      );
    }

    const known = isIntact ? stored : UNREAD;
    if (known.size === size) return new GrowingFile(input, tail, known);

    const repeatsLine = known.isUnterminated && !(await endsLineAt(input, known.size));
    if (repeatsLine)
      log.warn(`${name}: the last line was continued after its delivery, and is delivered again in full`);

    const done = repeatsLine ? known.first : known.done;
    const checksum = await extendChecksum(input, known, size);
    return new GrowingFile(input, tail, {
      ...known,
      size,
      checksum,
      done,
      isUnterminated: false,
      hasGrown: known.size > 0,
    });
  }

  /**
   * Call after each read. While the target is slow, a log can be truncated and outgrow its former size.
   * @throws A `connection` error, after which the route looks for the copy.
   */
  async assertUnchanged(): Promise<void> {
    if (this.tail.equals(await readTail(this.input))) return;
    throw errors.UNAVAILABLE({ target: this.input.file.name, reason: "it was rewritten while it was read" });
  }

  /** Notes that `count` records end with a delimiter before `offset`. */
  advance(count: number, offset: number): void {
    if (this.isAtLastLine) return;

    // Until the first record, the offset may be within the header.
    if (count > 0) this.reached = { ...this.start, offset, first: count, done: Math.max(count, this.start.done) };
  }

  /** Notes the final number of records, including a last one without a delimiter. */
  finish(count: number): void {
    const done = Math.max(count, this.start.done);
    this.reached = { ...this.reached, done, isUnterminated: done > this.reached.first, hasUnread: this.withholdsLine };
  }

  /**
   * Decides whether the last `length` bytes, which have no delimiter, are a whole record. Many exports end that way, but so
   * does a log between two writes.
   */
  async acceptsLastLine(length: number): Promise<boolean> {
    this.isAtLastLine = true;
    if (length === 0 || this.start.isUnterminated) return true;

    const { file, settings, context, read } = this.input;
    const isQuiet = context.drain !== undefined || context.clock.now() - file.modifiedMs >= QUIET_MS;
    const line = (await read(file.size - length, file.size)).toString().trimStart();
    const isObject = settings.format !== "csv" && line.startsWith("{");
    const mayContinue = this.start.hasGrown && !file.isRotated;
    if (isObject ? isJson(line) : isQuiet && !mayContinue) return true;

    this.withholdsLine = true;
    this.isWaiting = !isQuiet;
    if (isQuiet) context.log.warn(`${file.name}: the last line is withheld until its delimiter arrives`);
    return false;
  }
}

function readTail({ file, read }: Input): Promise<Buffer> {
  return read(Math.max(0, file.size - TAIL_BYTES), file.size);
}

/** Returns the checksum of the first `size` bytes, of which `known` covers the start. */
async function extendChecksum({ read }: Input, known: Bookmark, size: number): Promise<number> {
  const end = Math.min(size, MAX_CHECKED_BYTES);
  let { checksum } = known;
  for (let at = known.size; at < end; at += RANGE_BYTES)
    checksum = crc32(await read(at, Math.min(at + RANGE_BYTES, end)), checksum);
  return checksum;
}

async function endsLineAt({ file, settings: { delimiter }, read }: Input, offset: number): Promise<boolean> {
  const next = await read(offset, Math.min(offset + delimiter.length + 1, file.size));
  const at = next.indexOf(delimiter);
  return at === 0 || (at === 1 && next[0] === CARRIAGE_RETURN);
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
