import { createHash } from "node:crypto";
import { requireCodec } from "@mqb/codecs";
import { formatOf, isEnvelope } from "@mqb/formats";
import {
  batchOf,
  type CursorReader,
  errors,
  isMqbError,
  Mutex,
  type OpenContext,
  type Page,
  sessionKey,
} from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { datasetErrors } from "../errors.ts";
import { Losses } from "../losses.ts";
import { ignoring } from "../status.ts";
import { shortDigest, UNREAD } from "./bookmark.ts";
import { download } from "./download.ts";
import { describeCsv, FileDecoder, type Records } from "./file-decoder.ts";
import { GrowingFile } from "./growing-file.ts";
import { type DataFile, type Dataset, listFiles } from "./listing.ts";
import { MergedDescription } from "./merge-descriptions.ts";
import type { ReadOptions } from "./options.ts";
import { type PartitionFields, Partitions } from "./partitions.ts";
import { Pass, type Progress, windowStart } from "./pass.ts";
import { Rotations } from "./rotations.ts";

const RANGE_BYTES = 1024 * 1024;
/** The limits for joining files into one batch. */
const FILL = { files: 32, bytes: 1024 * 1024 };
const DESCRIBE_CONCURRENCY = 16;
/** The objects in one response of a listing. */
const LISTING_PAGE = 1000;
/** The files of earlier passes that are kept for a sink that asks for the description again. */
const MAX_UNDESCRIBED = 1000;
/** The delay with which a fixed list of files notices that everything is acked. */
const FINISH_INTERVAL_MS = 50;
const LARGE_POSITION = 50_000;
const PARTITIONS = sessionKey<Partitions>("partition columns");

/** Which files a reader reads. */
export type Selection =
  /** These files, once. They must be the same after a reconnect. */
  | { readonly files: readonly DataFile[] }
  /** Every new or changed file, provided that its modification time is at most `windowMs` before the newest one. */
  | {
      readonly windowMs: number;
      readonly intervalMs: number;
      readonly omits?: (file: DataFile) => boolean;
      /** A file of lines that has grown yields only its new records, also after a rotation. For local files and an unlimited window. */
      readonly followsAppends?: boolean;
    };

interface FilePage extends Page {
  readonly endsFile: boolean;
}

/**
 * Reads the files of a data set in key order, one at a time.
 *
 * `pages` is the open pass over a listing, and continues from `position`; `ahead` holds at most one page or error that
 * was taken from it early. A read from any other position, as after a nack, discards both and starts a new pass.
 * `description` and `undescribed` together cover the files that the last passes had to read.
 */
export class DatasetReader implements CursorReader {
  initialPosition: string | undefined;
  readonly intervalMs: number;
  private readonly dataset: Dataset;
  private readonly options: ReadOptions;
  private readonly selection: Selection;
  private readonly context: OpenContext;
  private readonly target: string;
  private readonly followsAppends: boolean;
  private readonly rotations: Rotations | undefined;
  private readonly decoder: FileDecoder;
  private readonly losses: Losses;
  private readonly partitions: Partitions;
  private readonly description = new MergedDescription();
  private readonly describing = new Mutex();
  private undescribed: DataFile[] = [];
  private isDescribed = false;
  private pages: AsyncGenerator<FilePage, undefined> | undefined;
  private position: string | undefined;
  private ahead: { readonly page?: FilePage; readonly error?: unknown } | undefined;
  /** The arguments of the last `read`. The signal aborts when the source closes. */
  private max = 1;
  private signal: AbortSignal | undefined;
  private listedAt = 0;
  private nextListingAt = 0;
  /** A rotation has ended the pass early. */
  private isListingStale = false;
  /** Whether the options have decoded a file, so that a failure can be blamed on the file. */
  private isProven = false;
  private warnedAboutSize = false;
  private skipped = 0;
  private readonly counts = { files: 0, filesLeft: 0, bytes: 0, bytesLeft: 0, current: 0 };

  private constructor(dataset: Dataset, options: ReadOptions, selection: Selection, context: OpenContext) {
    this.dataset = dataset;
    this.options = options;
    this.selection = selection;
    this.context = context;
    this.followsAppends = !("files" in selection) && selection.followsAppends === true;
    this.target = dataset.root + dataset.path;
    this.decoder = new FileDecoder(dataset.bucket, options, context);
    this.rotations = this.followsAppends ? new Rotations(dataset, context, this.decoder) : undefined;
    this.losses = new Losses(this.target, context);
    this.partitions = context.session.ensure(PARTITIONS, () => new Partitions());
    this.intervalMs = "files" in selection ? FINISH_INTERVAL_MS : selection.intervalMs;
  }

  /**
   * Lists the files.
   * @throws A `config` error if the format of one is unknown, or if a drain without a position finds none.
   */
  static async open(
    dataset: Dataset,
    options: ReadOptions,
    selection: Selection,
    context: OpenContext,
    position: string | undefined,
  ): Promise<DatasetReader> {
    // Otherwise each file names its own codec.
    if (!options.infer_format && options.format !== "parquet") await requireCodec(options.compression);

    const reader = new DatasetReader(dataset, options, selection, context);
    const needsFiles = position === undefined && (context.drain !== undefined || "files" in selection);
    const files = await reader.list(position, context.signal).catch(needsFiles ? ignoring("ENOENT") : ignoring());
    if (!files || (needsFiles && files.length === 0)) throw datasetErrors.NO_FILES({ path: reader.target });
    if (files.length === 0 && position === undefined)
      context.log.warn(`${reader.target} has no files yet; waiting for them`);
    reader.isProven = position !== undefined;
    const pass = reader.plan(position, files);
    // A log can be rotated before the first ack. A restart finds it only if the position lists it.
    if (position === undefined && reader.followsAppends && files.length > 0) reader.initialPosition = pass.position;
    reader.position = position ?? reader.initialPosition;
    reader.pages = reader.readPass(pass);
    // A run that has nothing new still describes its data.
    if (reader.undescribed.length === 0) reader.undescribed = files.filter(({ size }) => size > 0).slice(-1);
    return reader;
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    if (after !== this.position || (this.ahead?.page?.batch.length ?? 0) > max) await this.close();
    this.max = max;
    this.signal = signal;
    let first = await this.nextPage();
    while (!first && (this.isListingStale || this.context.clock.monotonic() >= this.nextListingAt)) {
      this.pages = this.readPass(this.plan(after, await this.list(after, signal)));
      first = await this.nextPage();
      if (!this.isListingStale) break;
    }
    const page = first && (await this.fill(first, max));
    this.position = page?.position ?? after;
    return page;
  }

  isFinished(): boolean {
    return "files" in this.selection;
  }

  describe(): Promise<TableDescription[]> {
    return this.describing.run(async () => {
      this.isDescribed = true;
      const files = this.undescribed;
      for (let start = 0; start < files.length; start += DESCRIBE_CONCURRENCY) {
        const group = files.slice(start, start + DESCRIBE_CONCURRENCY);
        const described = await Promise.all(group.map((file) => this.describeFile(file)));
        for (const [index, one] of described.entries()) if (one) this.description.add(group[index]!.name, one);
      }
      if (this.undescribed === files) this.undescribed = [];
      const value = this.description.value ?? (this.options.format === "csv" ? describeCsv() : undefined);
      return value ? [value] : [];
    });
  }

  details(): Record<string, unknown> {
    const { files, filesLeft } = this.counts;
    return { ...this.losses.counts, files, files_done: files - filesLeft, skipped_objects: this.skipped };
  }

  progress(): { position: number; total: number } {
    const { bytes, bytesLeft, current } = this.counts;
    return { position: bytes - bytesLeft + Math.floor(current * this.decoder.fraction), total: bytes };
  }

  async close(): Promise<void> {
    const { pages } = this;
    this.pages = this.ahead = undefined;
    this.nextListingAt = 0;
    await pages?.return(undefined);
  }

  private async list(position: string | undefined, signal: AbortSignal): Promise<readonly DataFile[]> {
    const { selection, context } = this;
    this.isListingStale = false;
    this.listedAt = context.clock.now();
    const { files, listed } =
      "files" in selection ? { ...selection, listed: 0 } : await listFiles(this.dataset, signal);
    // Stores charge for each response, so an idle route requests about one per interval.
    const responses = Math.floor(listed / LISTING_PAGE);
    // A busy log has always grown, and each pass over it computes its checksum.
    const pause = Math.max(responses, this.followsAppends ? 0.5 : 0) * this.intervalMs;
    // A drain reads what existed when it began, so that it ends while files arrive.
    this.nextListingAt = context.drain || "files" in selection ? Infinity : context.clock.monotonic() + pause;
    if ("files" in selection) return files;

    const selected = files.filter((file) => !selection.omits?.(file));
    return (await this.rotations?.complete(selected, position)) ?? selected;
  }

  private plan(position: string | undefined, files: readonly DataFile[]): Pass<DataFile> {
    const { selection, context, target } = this;
    const start =
      "files" in selection ? Number.MAX_SAFE_INTEGER : windowStart(files, this.listedAt, selection.windowMs);
    const pass = new Pass(position, files, start);
    if (pass.missed > 0) {
      context.log.warn(
        `${target}: ${pass.missed} object(s) are NOT read, because they appeared more than late_window_ms after their modification time; raise late_window_ms, and upload them again or reset the checkpoint`,
      );
    }
    if (pass.remembered > LARGE_POSITION && !this.warnedAboutSize) {
      this.warnedAboutSize = true;
      context.log.warn(`${target}: the position lists ${pass.remembered} objects; lower late_window_ms to shrink it`);
    }
    // Empty files need no known format.
    const unread = pass.pending.filter(({ size }) => size > 0);
    for (const file of unread) this.decoder.optionsOf(file);
    this.rotations?.remember(files);
    this.undescribed = [...this.undescribed.slice(-MAX_UNDESCRIBED), ...unread];
    if (this.options.hive_partitioning !== false) this.addPartitions(files);
    const sizeOf = (some: readonly DataFile[]): number => some.reduce((sum, { size }) => sum + size, 0);
    Object.assign(this.counts, { files: files.length, bytes: sizeOf(files) });
    Object.assign(this.counts, { filesLeft: pass.pending.length, bytesLeft: sizeOf(pass.pending) });
    return pass;
  }

  private addPartitions(files: readonly DataFile[]): void {
    const changed = this.partitions.add(files.flatMap(({ size, folder }) => (size > 0 ? folder : [])));
    // A sink that relies on the old type would convert 007 to 7. After a reconnect, it asks again.
    if (changed !== undefined && this.isDescribed)
      throw errors.UNAVAILABLE({ target: this.target, reason: `a new folder makes the column ${changed} a string` });
  }

  private async describeFile(file: DataFile): Promise<TableDescription | undefined> {
    try {
      const current = await this.refresh(file);
      return current && (await this.decoder.describe(current, this.partitions.columns, this.signal));
    } catch (error) {
      // The error is reported when the file is read, after the records that precede it.
      if (isMqbError(error) && error.kind === "permanent") return undefined;
      throw error;
    }
  }

  /** A local file may have been written in place since it was listed. Returns `undefined` if it must be listed again. */
  private async refresh(file: DataFile): Promise<DataFile | undefined> {
    if (this.rotations) return await this.rotations.refresh(file);
    return this.dataset.baseDir === undefined ? file : { ...file, ...(await this.dataset.bucket.stat(file.key)) };
  }

  private async nextPage(): Promise<FilePage | undefined> {
    const { ahead } = this;
    this.ahead = undefined;
    if (ahead && !ahead.page) throw ahead.error;
    return ahead?.page ?? (await this.pages?.next())?.value;
  }

  /** Joins the pages of small files, so that a slow sink receives full batches. */
  private async fill(first: FilePage, max: number): Promise<Page> {
    const pages = [first];
    let { length, byteLength } = first.batch;
    while (pages.at(-1)!.endsFile && pages.length < FILL.files && length <= max / 2 && byteLength < FILL.bytes) {
      const page = await this.nextPage().catch((error: unknown) => void (this.ahead = { error }));
      if (page && length + page.batch.length > max) this.ahead = { page };
      if (!page || this.ahead) break;
      pages.push(page);
      length += page.batch.length;
      byteLength += page.batch.byteLength;
    }
    return pages.length === 1 ? first : joinPages(pages);
  }

  private async *readPass(pass: Pass<DataFile>): AsyncGenerator<FilePage, undefined> {
    const { counts } = this;
    let hasUnreported = pass.isDirty;
    for (const listed of pass.pending) {
      const file = await this.refresh(listed);
      if (!file) {
        this.isListingStale = true;
        return;
      }

      const { progress, isSkipped } = await this.openFile(file, pass);
      // From here on, a growing file notices other contents itself.
      if (progress instanceof GrowingFile && (await this.rotations?.mayBeReplaced(file))) {
        this.isListingStale = true;
        return;
      }

      counts.current = listed.size;
      hasUnreported = isSkipped || !(yield* this.readFile(file, pass, progress));
      if (hasUnreported) pass.complete(file, progress);
      counts.current = 0;
      counts.filesLeft -= 1;
      counts.bytesLeft -= listed.size;
    }
    if (hasUnreported && pass.position !== pass.origin)
      yield { batch: batchOf([]), position: pass.position, endsFile: true };
  }

  private async openFile(
    file: DataFile,
    pass: Pass<DataFile>,
  ): Promise<{ progress: Progress | undefined; isSkipped: boolean }> {
    const start = pass.bookmarkOf(file) ?? UNREAD;
    if (file.isBeingCopied) return { progress: { start, reached: start, isWaiting: true }, isSkipped: true };

    // A compressed rotation does not grow, so it is not decoded again when it gets its next name.
    if (file.isRotated && file.stream) {
      const reached = { ...start, hasUnread: false };
      return { progress: { start, reached, isWaiting: false }, isSkipped: !start.hasUnread };
    }

    if (this.followsAppends && file.size > 0 && this.decoder.isPacked(file)) return await this.openPacked(file, pass);
    return { progress: await this.openGrowing(file, pass), isSkipped: file.size === 0 };
  }

  /**
   * A compressed or encrypted file has no offset to continue at, so it is read again after a change. Its bookmark serves to
   * recognize it after a rotation.
   */
  private async openPacked(file: DataFile, pass: Pass<DataFile>): Promise<{ progress: Progress; isSkipped: boolean }> {
    const { size, isRotated = false } = file;
    const hash = createHash("sha256");
    for (let at = 0; at < size; at += RANGE_BYTES)
      hash.update(await download(this.dataset.bucket, file, at, Math.min(at + RANGE_BYTES, size), this.signal));
    const reached = { ...UNREAD, size, digest: shortDigest(hash) };

    const stored = pass.bookmarkOf(file) ?? UNREAD;
    const isUnchanged = stored.digest === reached.digest;
    const start = { ...reached, done: isUnchanged ? stored.done : pass.recordsDone(file) };

    // A file that was written again is new, even with the same bytes.
    const isSkipped = isUnchanged && !stored.hasUnread && (isRotated || pass.hasRead(file));
    return { progress: { start, reached, isWaiting: false }, isSkipped };
  }

  private async openGrowing(file: DataFile, pass: Pass<DataFile>): Promise<GrowingFile | undefined> {
    const bookmark = pass.bookmarkOf(file);
    if (file.size === 0 && bookmark && (bookmark.size > 0 || bookmark.hasUnread)) {
      this.context.log.warn(
        `${file.name} was truncated; anything after its first ${bookmark.done} record(s) is not read`,
      );
    }

    const settings = this.followsAppends && file.size > 0 && this.decoder.lineSettings(file);
    if (!settings) return undefined;

    const read = (start: number, end: number) => download(this.dataset.bucket, file, start, end, this.signal);
    return await GrowingFile.open({ file, settings, context: this.context, read }, bookmark);
  }

  /**
   * Decodes one batch ahead, so that the last page of a file completes it.
   * @returns Whether a page completed the file.
   */
  private async *readFile(
    file: DataFile,
    pass: Pass<DataFile>,
    progress?: Progress,
  ): AsyncGenerator<FilePage, boolean> {
    const growing = progress instanceof GrowingFile ? progress : undefined;
    const done = progress?.start.done ?? pass.recordsDone(file);
    const decoding = this.decoder.decode(file, done, () => this.max, this.signal!, growing);
    const fields = this.partitions.fieldsOf(file.folder);
    const within = pass.within(file, progress?.start);
    let failure: { readonly error: unknown } | undefined;
    const next = async (): Promise<Records | undefined> => {
      try {
        const records = (await decoding.next()).value as Records | undefined;
        return records && fields ? this.withPartitions(records, fields, file) : records;
      } catch (error) {
        if (!this.skips(error, file)) failure = { error };
        return undefined;
      }
    };
    try {
      let endsFile = false;
      for (let held = await next(); held; ) {
        this.isProven = true;
        let records: Records = held;
        // The batch may have been decoded for an earlier, larger read.
        if (held.batch.length > this.max) [records, held] = splitRecords(held, this.max);
        else held = await next();
        const { batch, first, release } = records;
        endsFile = !held && !failure;
        if (endsFile) pass.complete(file, progress);
        const position = endsFile ? pass.position : within(first + batch.length);
        const positionBefore = (index: number): string => within(first + index);
        yield { batch, position, positionBefore, endsFile, ...(release && { unsafeRecycle: release }) };
      }
      if (failure) throw failure.error;
      return endsFile;
    } finally {
      await decoding.return(undefined);
    }
  }

  private withPartitions(records: Records, fields: PartitionFields, { name }: DataFile): Records {
    // An envelope holds a whole message, whose payload may be signed or encrypted.
    if (records.format !== "parquet" && isEnvelope(formatOf(records.format))) return records;
    const { batch, others } = fields.addTo(records.batch);
    const describe = () =>
      `such as one in ${name} are not JSON objects and get no partition fields; source_metadata adds their path`;
    if (others > 0) this.losses.add("without_partition_fields", others, describe);
    return { ...records, batch };
  }

  /** Applies `on_decode_error`. */
  private skips(error: unknown, { name }: DataFile): boolean {
    if (this.options.on_decode_error !== "skip" || !this.isProven) return false;
    if (!isMqbError(error) || error.kind !== "permanent" || error.code === datasetErrors.TOO_LARGE.code) return false;
    this.skipped += 1;
    this.context.log.error(`skipped the rest of ${name}, because it cannot be decoded`, { error });
    return true;
  }
}

function splitRecords({ batch, first, format }: Records, at: number): [Records, Records] {
  const indices = Uint32Array.from({ length: batch.length }, (_, index) => index);
  return [
    { batch: batch.select(indices.subarray(0, at)), first, format },
    { batch: batch.select(indices.subarray(at)), first: first + at, format },
  ];
}

function joinPages(pages: readonly Page[]): Page {
  // The position can outlive the payloads, so it must not reference them.
  const parts = pages.map(({ batch: { length, locate }, position, positionBefore }) => ({
    length,
    locate,
    position,
    positionBefore,
  }));
  /** The part that has the message at `index`, and its index there. */
  const find = (index: number): [(typeof parts)[number], number] => {
    let rest = index;
    let at = 0;
    while (rest >= parts[at]!.length) rest -= parts[at++]!.length;
    return [parts[at]!, rest];
  };
  const batch = batchOf(pages.flatMap((page) => [...page.batch]));
  batch.locate = (index) => {
    const [part, at] = find(index);
    return part.locate!(at);
  };
  return {
    batch,
    position: parts.at(-1)!.position,
    positionBefore(index) {
      const [part, at] = find(index - 1);
      return at + 1 === part.length ? part.position : part.positionBefore?.(at + 1);
    },
  };
}
