import { createReadStream } from "node:fs";
import { realpath, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";
import { checkDeclaredTypes, ParquetRows } from "@mqb/dataset";
import type { RejectedRecord } from "@mqb/formats";
import {
  CREATED_BY,
  describedType,
  type Fields,
  type FieldType,
  formatFields,
  loadParquetWriter,
  type ParquetFile,
  type ParquetReader,
  type RowOrigin,
  RowSchema,
  splitLines,
  toLines,
  wholeLines,
} from "@mqb/parquet";
import {
  ACCEPTED,
  errors,
  failed,
  isMqbError,
  type MessageBatch,
  Mutex,
  type OpenContext,
  type Outcome,
  once,
  type Publisher,
  StoredFormat,
} from "@mqb/sdk";
import { DEFAULT_MODES, fileModes, storeErrors } from "@mqb/sdk/unstable";
import { replaceFile } from "@mqb/state";
import { type FileConfig, pathOf } from "../config.ts";
import { fileErrors, isDirectoryError, notRegularError, reasonOf } from "../errors.ts";
import {
  close,
  copyOwnership,
  endOfLast,
  fstat,
  open,
  statIfExists,
  sync,
  syncDirectory,
  truncateAppended,
  writeAll,
} from "../fs-calls.ts";
import { lockOutput } from "../paths.ts";
import { isStdout } from "../sink/stream-publisher.ts";
import { SharedSync, SyncPolicy } from "../sink/sync.ts";
import { journalOf, openParquetFile } from "./source.ts";

const JOURNAL_FORMAT = new StoredFormat(1);
const JOURNAL_HEADER = `${JOURNAL_FORMAT.stringify({})}\n`;

const NEWLINE = Buffer.from("\n");
const READ_BYTES = 1024 * 1024;
const READ_BATCH = 1024;

/** Opens a single Parquet file. Outputs of one bridge that name the same file share it. */
export async function openParquetPublisher(config: FileConfig, context: OpenContext): Promise<Publisher> {
  const configured = pathOf(config, context);
  const path = await realpath(configured).catch(() => configured);
  const stats = await statIfExists(path).catch(() => undefined);
  if (stats?.isDirectory()) throw isDirectoryError(config.path);
  if (isStdout(configured) || (stats && !stats.isFile())) throw notRegularError(config.path, "format: parquet");
  const { routeInput } = context;
  // A copy of tables that are read once has only inserts, so it needs no columns that describe changes.
  const isExport =
    context.drain?.endsAtBacklog && routeInput?.changes && !routeInput.advances && !routeInput.forwardsChanges;
  const input = new ParquetRows(
    config,
    isExport ? { ...context, routeInput: { ...routeInput, changes: false } } : context,
  );
  const create = () => JournaledParquet.open(path, config, context, input.declared);
  const { value: file, release } = await context.share(`file:parquet:${path}`, create, (opened) => opened.close());
  if (formatFields(file.declared) !== formatFields(input.declared)) {
    await release();
    throw errors.INVALID_CONFIG(
      { target: config.path, reason: "another output writes it with other declared or change columns" },
      { hint: "give both outputs the same schema, or write to separate files" },
    );
  }
  const syncs = new SyncPolicy(config, context, file.syncs);
  let sending = 0;
  let hasSent = false;
  let closed = false;
  return {
    async send(batch) {
      if (closed) throw errors.CLOSED({ target: config.path });
      hasSent = true;
      sending += 1;
      return await input
        .load(batch)
        .then(() => file.append(batch, input, syncs, context.stopsAtFailure))
        .finally(() => (sending -= 1));
    },
    // A flush during a send only asks for that send to settle, which it does by itself.
    async flush() {
      if (sending > 0) return;
      if (!hasSent) file.describe(await input.describe());
      await file.finish();
    },
    close: once(async () => {
      closed = true;
      try {
        await syncs.close();
        if (hasSent && context.closing()?.reason !== "reconnect") await file.finish();
      } finally {
        await release();
      }
    }),
    status: () => ({ healthy: !closed, target: config.path }),
  };
}

/**
 * A Parquet file is unreadable without its footer, and its schema must be known before its first row. Therefore rows are
 * accepted into a journal of JSON lines, and `finish` atomically replaces the file with one that also has those rows. A
 * journal that a crash left is continued. A crash between the replacement and the journal's removal duplicates rows.
 */
class JournaledParquet {
  readonly declared: Fields;
  readonly syncs: SharedSync;
  private readonly path: string;
  private readonly config: FileConfig;
  private readonly log: OpenContext["log"];
  private readonly begin: (columns: Fields) => ParquetFile;
  private readonly lock: { release(): Promise<void> };
  /** The mode of a new file. */
  private mode = DEFAULT_MODES.file;
  private readonly mutex = new Mutex();
  private journal: { readonly fd: number; size: number } | undefined;
  /** What the input says about its latest rows. It is also assumed for the rows of a recovered journal. */
  private origin: RowOrigin = { type: undefined, rule: "text", columns: new Map(), omitted: [] };
  /** Has seen all rows of the file and of the journal. Its types are fixed only to write the file, and it is dropped then. */
  private schema: RowSchema | undefined;
  /** The columns of the rows that the file had when `schema` was loaded. */
  private storedColumns: Fields | undefined;
  private hasRejected = false;

  private constructor(
    path: string,
    config: FileConfig,
    { log, clock }: OpenContext,
    begin: JournaledParquet["begin"],
    lock: JournaledParquet["lock"],
    declared: Fields,
  ) {
    this.path = path;
    this.config = config;
    this.log = log;
    this.begin = begin;
    this.declared = declared;
    this.lock = lock;
    this.syncs = new SharedSync(journalOf(config.path), clock, () => this.journal!.fd);
  }

  static async open(
    path: string,
    config: FileConfig,
    context: OpenContext,
    declared: Fields,
  ): Promise<JournaledParquet> {
    await checkJournal(journalOf(path));
    const begin = await loadParquetWriter(config.compression === "none" ? undefined : config.compression);
    if (await sizeOf(path)) {
      const foreign = { path: config.path, reason: "it is not a Parquet file that mqb wrote" };
      // Rewriting another tool's file would change column types, such as timestamps.
      const existing = await openParquetFile(path, config.path).catch((cause: unknown) => {
        throw isMqbError(cause) && cause.kind === "permanent" ? fileErrors.CANNOT_APPEND(foreign, { cause }) : cause;
      });
      await existing.close();
      if (existing.reader.createdBy !== CREATED_BY) throw fileErrors.CANNOT_APPEND(foreign);
      checkDeclaredTypes(columnsOf(existing.reader), declared);
    }
    const lock = await lockOutput(path, config.path, fileModes(context));
    if (!context.drain)
      context.log.info(
        `${config.path} is written when the route stops; until then, rows are in ${journalOf(config.path)}`,
      );
    const file = new JournaledParquet(path, config, context, begin, lock, declared);
    file.mode = fileModes(context).file;
    for (const parent of lock.parents) file.syncs.addDirectory(parent);
    return file;
  }

  describe(origin: RowOrigin): void {
    this.origin = origin;
  }

  append(
    batch: MessageBatch,
    input: ParquetRows,
    syncs: SyncPolicy,
    stopsAtFailure = false,
  ): Promise<readonly Outcome[] | undefined> {
    return this.mutex.run(async () => {
      if (batch.length === 0) return undefined;
      try {
        this.describe(input.originOf(batch.metadata(0)));
        this.schema ??= await this.loadSchema();
        const { rows, rejected } = input.add(batch, this.schema, stopsAtFailure);
        this.hasRejected ||= rejected.length > 0;
        const outcomes = this.outcomesOf(batch, rejected, stopsAtFailure);
        const bytes = toLines(rows.filter((row) => row !== undefined));
        if (bytes.length === 0) return outcomes;

        const journal = (this.journal ??= await this.openJournal());
        await writeAll(journal.fd, bytes);
        journal.size += bytes.length;
        this.syncs.unsyncedBytes += bytes.length;
        await syncs.written();
        return outcomes;
      } catch (cause) {
        // Reopening removes a partial line.
        await this.closeJournal().catch(() => {});
        throw fileErrors.PARQUET_UNFINISHED(this.failure(cause), { cause });
      }
    });
  }

  finish(): Promise<void> {
    return this.mutex.run(async () => {
      try {
        if (!this.journal) {
          // An empty input yields a file without rows, but an input that was rejected completely yields none.
          const needsWrite = (await sizeOf(this.path)) ? await statIfExists(journalOf(this.path)) : !this.hasRejected;
          if (!needsWrite) return;
        }
        this.journal ??= await this.openJournal();
        const { schema } = this;
        this.schema = undefined;
        if (this.journal.size > 0) await this.replaceFile(schema ?? (await this.loadSchema()), this.lines());
        await this.closeJournal();
        await rm(journalOf(this.path));
      } catch (cause) {
        throw fileErrors.PARQUET_UNFINISHED(this.failure(cause), { cause });
      }
    });
  }

  close(): Promise<void> {
    return this.mutex.run(async () => {
      try {
        await this.closeJournal();
      } finally {
        await this.lock.release();
      }
    });
  }

  private outcomesOf(
    batch: MessageBatch,
    rejected: readonly RejectedRecord[],
    stopsAtFailure: boolean,
  ): Outcome[] | undefined {
    if (rejected.length === 0) return undefined;
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    for (const { index, error } of rejected) {
      outcomes[index] = failed(error);
      if (stopsAtFailure) outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: this.config.path })), index + 1);
    }
    return outcomes;
  }

  /** Returns a schema that has seen the rows of the file and of the journal. A column keeps its type while new rows fit it. */
  private async loadSchema(): Promise<RowSchema> {
    const { origin } = this;
    const schema = new RowSchema(this.declared);
    this.storedColumns = undefined;
    if (!(await sizeOf(this.path))) return schema;
    this.journal ??= await this.openJournal();

    const file = await openParquetFile(this.path, this.config.path);
    await file.close();
    const columns = columnsOf(file.reader);
    // The types of a file without rows, such as the scale of a decimal, were not derived from values.
    const hasRows = file.reader.rowCount > 0;
    if (hasRows) this.storedColumns = columns;
    for (const described of hasRows ? [columns, origin.columns] : [origin.columns, columns]) schema.describe(described);

    await addLines(schema, this.storedLines(), { ...origin, columns, type: { kind: "struct", fields: columns } });
    await addLines(schema, this.journalLines(), origin);
    return schema;
  }

  private emptySchema(): RowSchema {
    const schema = new RowSchema(this.declared);
    schema.describe(this.origin.columns);
    return schema;
  }

  /** A journal belongs to a file with content, so that deleting or emptying the file also discards its journal. */
  private async openJournal(): Promise<NonNullable<JournaledParquet["journal"]>> {
    const name = journalOf(this.config.path);
    const stats = await statIfExists(this.path);
    const path = journalOf(this.path);
    const mode = stats ? Number(stats.mode) & 0o777 : this.mode;
    if (!(await checkJournal(path))) await replaceFile(path, JOURNAL_HEADER, mode);

    const fd = await open(path, "a+");
    try {
      const start = JOURNAL_HEADER.length;
      const journalSize = Number((await fstat(fd)).size) - start;
      const hasFile = stats !== undefined && stats.size > 0n;
      const end = hasFile ? ((await endOfLast(fd, NEWLINE, start, start + journalSize)) ?? start) : start;
      await truncateAppended(fd, path, end);
      const size = end - start;
      if (size > 0) this.log.info(`recovered ${size} bytes of rows from ${name}`);
      if (!hasFile && journalSize > 0) this.log.warn(`discarded ${name}, because its Parquet file was removed`);
      if (hasFile) await syncDirectory(dirname(this.path));
      else await this.replaceFile(this.emptySchema());
      return { fd, size };
    } catch (error) {
      await close(fd);
      throw error;
    }
  }

  private async closeJournal(): Promise<void> {
    await this.syncs.flush();
    const { journal } = this;
    this.journal = undefined;
    if (journal) await close(journal.fd);
  }

  private async *lines(): AsyncGenerator<Buffer> {
    yield* this.storedLines();
    yield* this.journalLines();
  }

  private journalLines(): AsyncIterable<Buffer> {
    return createReadStream(journalOf(this.path), { start: JOURNAL_HEADER.length, highWaterMark: READ_BYTES });
  }

  private async *storedLines(): AsyncGenerator<Buffer> {
    const file = await openParquetFile(this.path, this.config.path);
    try {
      for (let row = 0; row < file.reader.rowCount; ) {
        const batch = (await file.reader.read(row, READ_BATCH))!;
        row += batch.length;
        yield toLines(Array.from({ length: batch.length }, (_, index) => batch.payload(index)));
      }
    } finally {
      await file.close();
    }
  }

  private async replaceFile(schema: RowSchema, lines?: AsyncIterable<Buffer>): Promise<void> {
    const temporary = `${journalOf(this.path)}.tmp`;
    const fd = await open(temporary, "w", this.mode);
    try {
      const stats = await statIfExists(this.path);
      if (stats) await copyOwnership(fd, stats);
      const columns = schema.fix(true);
      const file = this.begin(columns);
      if (lines) for await (const bytes of file.writeAll(lines)) await writeAll(fd, bytes);
      await writeAll(fd, file.finish());
      await sync(fd);
      await rename(temporary, this.path);
      if (lines) for (const [name, type] of columns) this.warnOfText(name, this.storedColumns?.get(name), type);
      await syncDirectory(dirname(this.path));
    } finally {
      await close(fd);
      await rm(temporary, { force: true });
    }
  }

  /** Reports each field whose stored values became text or JSON. */
  private warnOfText(path: string, before: FieldType | undefined, after: FieldType): void {
    if (!before || before.kind === "null") return;

    if (before.kind === "struct" && after.kind === "struct") {
      for (const [name, type] of after.fields) this.warnOfText(`${path}.${name}`, before.fields.get(name), type);
    } else if (before.kind === "array" && after.kind === "array") {
      this.warnOfText(`${path}[]`, before.element, after.element);
    } else if (before.kind !== after.kind && (after.kind === "string" || after.kind === "json")) {
      this.log.warn(
        `changed the column ${JSON.stringify(path)} of ${this.config.path} to ${after.kind}, because a value did not fit; earlier rows have mqb's spelling of their ${before.kind} values`,
      );
    }
  }

  private failure(cause: unknown): { path: string; journal: string; reason: string } {
    return { path: this.config.path, journal: journalOf(this.config.path), reason: reasonOf(cause) };
  }
}

/** Returns whether the journal exists. Throws one of `storeErrors` unless it begins with the header. */
async function checkJournal(path: string): Promise<boolean> {
  if (!(await statIfExists(path))?.isFile()) return false;

  const store = `the journal ${path}`;
  const head = await text(createReadStream(path, { end: READ_BYTES }));
  if (head.startsWith(JOURNAL_HEADER)) return true;

  JOURNAL_FORMAT.check(store, /^\{"mqb_format":(\d+)/.exec(head)?.[1]);
  const hint =
    "it was not changed; restore it from a backup, or rename it to rows.jsonl and add the rows that it still has with mqb copy --append";
  throw storeErrors.HEADER_LOST({ store }, { hint });
}

function columnsOf({ description }: ParquetReader): Fields {
  return new Map(description.columns.map((column) => [column.name, describedType(column)]));
}

async function addLines(schema: RowSchema, chunks: AsyncIterable<Buffer>, origin: RowOrigin): Promise<void> {
  for await (const lines of wholeLines(chunks, READ_BYTES))
    for (const batch of splitLines(lines, READ_BATCH))
      for (let index = 0; index < batch.length; index++) schema.add(batch.payload(index), origin);
}

async function sizeOf(path: string): Promise<number> {
  return Number((await statIfExists(path))?.size ?? 0);
}
