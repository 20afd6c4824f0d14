import { requireCodec } from "@mqb/codecs";
import { recordsBefore } from "@mqb/formats";
import { batchOf, type CursorReader, freshId, isMqbError, type OpenContext, type Page } from "@mqb/sdk";
import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import { datasetErrors } from "../errors.ts";
import { ignoring } from "../status.ts";
import { DatasetColumns } from "./columns.ts";
import { FileDecoder, type Records } from "./file-decoder.ts";
import { type DataFile, type Dataset, listFiles } from "./listing.ts";
import type { ReadOptions } from "./options.ts";
import { Pass, windowStart } from "./pass.ts";

/** The limits for joining files into one batch. */
const FILL = { files: 32, bytes: 1024 * 1024 };
/** The objects in one response of a listing. */
const LISTING_PAGE = 1000;
/** The delay with which a fixed list of files notices that everything is acked. */
const FINISH_INTERVAL_MS = 50;
const LARGE_POSITION = 50_000;

/** Which files a reader reads. */
export type Selection =
  /** These files, once. They must be the same after a reconnect. */
  | { readonly files: readonly DataFile[] }
  /** Every new or changed file, provided that its modification time is at most `windowMs` before the newest one. */
  | { readonly windowMs: number; readonly intervalMs: number };

interface FilePage extends Page {
  readonly endsFile: boolean;
}

/**
 * Reads the files of a data set in key order, one at a time.
 *
 * `pages` is the open pass over a listing, and continues from `position`; `ahead` holds at most one page or error that
 * was taken from it early. A read from any other position, as after a nack, discards both and starts a new pass.
 */
export class DatasetReader implements CursorReader {
  readonly intervalMs: number;
  private readonly dataset: Dataset;
  private readonly options: ReadOptions;
  private readonly selection: Selection;
  private readonly context: OpenContext;
  private readonly target: string;
  private readonly decoder: FileDecoder;
  private readonly columns: DatasetColumns<DataFile>;
  private pages: AsyncGenerator<FilePage, undefined> | undefined;
  private position: string | undefined;
  private ahead: { readonly page?: FilePage; readonly error?: unknown } | undefined;
  /** The arguments of the last `read`. The signal aborts when the source closes. */
  private max = 1;
  private signal: AbortSignal | undefined;
  private listedAt = 0;
  private nextListingAt = 0;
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
    this.target = dataset.root + dataset.path;
    this.decoder = new FileDecoder(dataset.bucket, options, context);
    this.columns = new DatasetColumns(this.target, options, context, (file, partitions) =>
      this.describeFile(file, partitions),
    );
    this.intervalMs = "files" in selection ? FINISH_INTERVAL_MS : selection.intervalMs;
  }

  /**
   * Lists the files.
   * @throws A `config` error if the format of one is unknown, or if a copy without a position finds none.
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
    const { drain } = context;
    const needsFolder = position === undefined && (drain !== undefined || "files" in selection);
    // A run that asks for an existing backlog, or waits for one, has probably been given a wrong path if it finds none.
    const needsFiles = needsFolder && ("files" in selection || drain?.endsAtBacklog || drain?.waitsUntil !== undefined);

    const files = await reader.list(context.signal).catch(needsFolder ? ignoring("ENOENT") : ignoring());
    if (!files || (needsFiles && files.length === 0)) throw datasetErrors.NO_FILES({ path: reader.target });
    if (files.length === 0 && position === undefined)
      context.log.warn(`${reader.target} has no files${drain ? "" : " yet; waiting for them"}`);
    reader.isProven = position !== undefined;
    const pass = reader.plan(position, files);
    const pending = new Set(pass.pending);
    await reader.columns.learnNames(files.filter((file) => hasContents(file) && !pending.has(file)));
    reader.position = position;
    reader.pages = reader.readPass(pass);
    // A run that has nothing new still describes its data.
    if (!pass.pending.some(hasContents)) reader.columns.addFiles(files.filter(hasContents).slice(-1));
    return reader;
  }

  async read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined> {
    if (after !== this.position || (this.ahead?.page?.batch.length ?? 0) > max) await this.close();
    this.max = max;
    this.signal = signal;
    let first = await this.nextPage();
    if (!first && this.context.clock.monotonic() >= this.nextListingAt) {
      this.pages = this.readPass(this.plan(after, await this.list(signal)));
      first = await this.nextPage();
    }
    const page = first && (await this.fill(first, max));
    this.position = page?.position ?? after;
    return page;
  }

  isFinished(): boolean {
    return "files" in this.selection;
  }

  describe(): Promise<TableDescription[]> {
    return this.columns.describe();
  }

  details(): Record<string, unknown> {
    const { files, filesLeft } = this.counts;
    return { files, files_done: files - filesLeft, skipped_objects: this.skipped };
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

  private async list(signal: AbortSignal): Promise<readonly DataFile[]> {
    const { selection, context } = this;
    this.listedAt = context.clock.now();
    const { files, listed } =
      "files" in selection ? { ...selection, listed: 0 } : await listFiles(this.dataset, signal);
    // Stores charge for each response, so an idle route requests about one per interval.
    const pause = Math.floor(listed / LISTING_PAGE) * this.intervalMs;
    // A drain reads what existed when it began, so that it ends while files arrive.
    this.nextListingAt = context.drain || "files" in selection ? Infinity : context.clock.monotonic() + pause;
    return files;
  }

  private plan(position: string | undefined, files: readonly DataFile[]): Pass<DataFile> {
    const { selection, context, target } = this;
    const start =
      "files" in selection ? Number.MAX_SAFE_INTEGER : windowStart(files, this.listedAt, selection.windowMs);
    const pass = new Pass(position, files, start);
    const { missed: count } = pass;
    if (count > 0) context.reportDropped(freshId(), datasetErrors.LATE_OBJECTS({ target, count }), count);

    if (pass.remembered > LARGE_POSITION && !this.warnedAboutSize) {
      this.warnedAboutSize = true;
      context.log.warn(`${target}: the checkpoint lists ${pass.remembered} objects; lower late_window_ms to shrink it`);
    }
    // Empty files need no known format.
    const unread = pass.pending.filter(hasContents);
    for (const file of unread) this.decoder.optionsOf(file);
    this.columns.addFiles(unread);
    this.columns.addFolders(files.filter(hasContents).map(({ folder }) => folder));
    const sizeOf = (some: readonly DataFile[]): number => some.reduce((sum, { size }) => sum + size, 0);
    Object.assign(this.counts, { files: files.length, bytes: sizeOf(files) });
    Object.assign(this.counts, { filesLeft: pass.pending.length, bytesLeft: sizeOf(pass.pending) });
    return pass;
  }

  private async describeFile(
    file: DataFile,
    partitions: readonly ColumnDescription[],
  ): Promise<TableDescription | undefined> {
    try {
      return await this.decoder.describe(await this.refresh(file), partitions, this.signal);
    } catch (error) {
      // The error is reported when the file is read, after the records that precede it.
      if (isMqbError(error) && error.kind === "permanent") return undefined;
      throw error;
    }
  }

  /** A local file may have been written in place since it was listed. */
  private async refresh(file: DataFile): Promise<DataFile> {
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
      counts.current = listed.size;
      hasUnreported = file.size === 0 || !(yield* this.readFile(file, pass));
      if (hasUnreported) pass.complete(file);
      counts.current = 0;
      counts.filesLeft -= 1;
      counts.bytesLeft -= listed.size;
    }
    if (hasUnreported) yield { batch: batchOf([]), position: pass.position, endsFile: true };
  }

  /**
   * Decodes one batch ahead, so that the last page of a file completes it.
   * @returns Whether a page completed the file.
   */
  private async *readFile(file: DataFile, pass: Pass<DataFile>): AsyncGenerator<FilePage, boolean> {
    const decoding = this.decoder.decode(file, pass.recordsDone(file), () => this.max, this.signal!);
    const addFields = this.columns.fieldAdder(file.name, file.folder);
    const within = pass.within(file);
    let failure: { readonly error: unknown } | undefined;
    const next = async (): Promise<Records | undefined> => {
      try {
        const records = (await decoding.next()).value as Records | undefined;
        return records && { ...records, batch: addFields(records.batch, records.format) };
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
        const { batch, first, numbers, release } = records;
        endsFile = !held && !failure;
        if (endsFile) pass.complete(file);
        const position = endsFile ? pass.position : within(first + recordsBefore(numbers, batch.length - 1) + 1);
        const positionBefore = (index: number): string => within(first + recordsBefore(numbers, index));
        yield { batch, position, positionBefore, endsFile, ...(release && { unsafeRecycle: release }) };
      }
      if (failure) throw failure.error;
      return endsFile;
    } finally {
      await decoding.return(undefined);
    }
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

function hasContents({ size }: DataFile): boolean {
  return size > 0;
}

function splitRecords({ batch, first, numbers, format }: Records, at: number): [Records, Records] {
  const indices = Uint32Array.from({ length: batch.length }, (_, index) => index);
  return [
    { batch: batch.select(indices.subarray(0, at)), first, numbers, format },
    { batch: batch.select(indices.subarray(at)), first, numbers: (numbers ?? indices).subarray(at), format },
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
