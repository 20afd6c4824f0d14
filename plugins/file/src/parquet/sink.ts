import { createReadStream } from "node:fs";
import { realpath, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { openSchema, ParquetRows } from "@mqb/dataset";
import { createDecoder, csvSettings } from "@mqb/formats";
import { writeJson } from "@mqb/json";
import {
  type Columns,
  type ConvertedRow,
  CREATED_BY,
  describedType,
  type Fields,
  type FieldType,
  formatFields,
  loadParquetWriter,
  NULL_TYPE,
  type ParquetFile,
  parquetErrors,
  parseRow,
  RowSchema,
} from "@mqb/parquet";
import {
  ACCEPTED,
  errors,
  failed,
  isMqbError,
  type MessageBatch,
  Mutex,
  once,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { DEFAULT_MODES, fileModes } from "@mqb/sdk/unstable";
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
  truncate,
  writeAll,
} from "../fs-calls.ts";
import { lockOutput } from "../paths.ts";
import { isStdout } from "../sink/stream-publisher.ts";
import { journalOf, openParquetFile } from "./source.ts";

const NEWLINE = Buffer.from("\n");
const ROW_GROUP = { rows: 65_536, bytes: 4 * 1024 * 1024 };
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
  const isExport = context.endsAtBacklog && routeInput?.changes && !routeInput.advances && !routeInput.forwardsChanges;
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
        .then(() => file.append(batch, input, context.stopsAtFailure))
        .finally(() => (sending -= 1));
    },
    // A flush during a send only asks for that send to settle, which it does by itself.
    async flush() {
      if (sending > 0) return;
      const columns = hasSent ? undefined : await input.describe();
      if (columns) file.describe(columns);
      await file.finish();
    },
    close: once(async () => {
      closed = true;
      try {
        if (hasSent && !context.willReconnect()) await file.finish();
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
  private readonly path: string;
  private readonly config: FileConfig;
  private readonly log: OpenContext["log"];
  private readonly begin: (columns: Columns) => ParquetFile;
  private readonly lock: { release(): Promise<void> };
  /** The mode of a new file. */
  private mode = DEFAULT_MODES.file;
  private readonly mutex = new Mutex();
  private journal: { readonly fd: number; size: number } | undefined;
  /** The columns of the input's tables. */
  private readonly described = new Set<Fields>();
  /** The columns of the file when it was opened. */
  private existing: Fields = new Map();
  /** Validates the appended rows. Its types are fixed only to write the file, and it is replaced then. */
  private schema: RowSchema;
  /** Whether the file or the journal has rows that `schema` has not seen. */
  private hasUnseenRows = false;
  private hasRejected = false;

  private constructor(
    path: string,
    config: FileConfig,
    log: OpenContext["log"],
    begin: JournaledParquet["begin"],
    lock: JournaledParquet["lock"],
    declared: Fields,
  ) {
    this.path = path;
    this.config = config;
    this.log = log;
    this.begin = begin;
    this.declared = declared;
    this.schema = new RowSchema(declared);
    this.lock = lock;
  }

  static async open(
    path: string,
    config: FileConfig,
    context: OpenContext,
    declared: Fields,
  ): Promise<JournaledParquet> {
    const begin = await loadParquetWriter(config.compression === "none" ? undefined : config.compression);
    let columns: Fields = new Map();
    if (await sizeOf(path)) {
      const foreign = { path: config.path, reason: "it is not a Parquet file that mqb wrote" };
      // Rewriting another tool's file would change column types, such as timestamps.
      const existing = await openParquetFile(path, config.path).catch((cause: unknown) => {
        throw isMqbError(cause) && cause.kind === "permanent" ? fileErrors.CANNOT_APPEND(foreign, { cause }) : cause;
      });
      await existing.close();
      if (existing.reader.createdBy !== CREATED_BY) throw fileErrors.CANNOT_APPEND(foreign);
      columns = new Map(existing.reader.description.columns.map((column) => [column.name, describedType(column)]));
      openSchema(declared, columns);
    }
    const lock = await lockOutput(path, config.path, fileModes(context));
    if (!context.draining)
      context.log.info(
        `${config.path} is written when the route stops; until then, rows are in ${journalOf(config.path)}`,
      );
    const file = new JournaledParquet(path, config, context.log, begin, lock, declared);
    file.mode = fileModes(context).file;
    file.existing = columns;
    return file;
  }

  describe(columns: Fields): void {
    this.described.add(columns);
  }

  append(batch: MessageBatch, input: ParquetRows, stopsAtFailure = false): Promise<readonly Outcome[] | undefined> {
    return this.mutex.run(async () => {
      let outcomes: Outcome[] | undefined;
      const lines: Uint8Array[] = [];
      for (let index = 0; index < batch.length; index++) {
        try {
          lines.push(this.toLine(batch, index, input), NEWLINE);
        } catch (error) {
          (outcomes ??= new Array<Outcome>(batch.length).fill(ACCEPTED))[index] = failed(error);
          this.hasRejected = true;
          if (!stopsAtFailure) continue;
          outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: this.config.path })), index + 1);
          break;
        }
      }
      if (lines.length === 0) return outcomes;
      try {
        const journal = (this.journal ??= await this.openJournal());
        const bytes = Buffer.concat(lines);
        await writeAll(journal.fd, bytes);
        if (this.config.fsync === "batch") await sync(journal.fd);
        journal.size += bytes.length;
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
        if (this.journal.size > 0) await this.replaceFile(await this.takeSchema(), this.rows());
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

  /** Returns a schema that has seen the rows of the file and of the journal. */
  private async takeSchema(): Promise<RowSchema> {
    const schema = this.hasUnseenRows ? this.describedSchema() : this.schema;
    if (this.hasUnseenRows)
      for await (const batch of this.rows())
        for (let index = 0; index < batch.length; index++) schema.add(parseRow(batch.payload(index)));
    this.schema = new RowSchema(this.declared);
    this.hasUnseenRows = true;
    return schema;
  }

  /** Returns a schema without rows. The input's types take precedence over those of the existing file. */
  private describedSchema(): RowSchema {
    const schema = new RowSchema(this.declared);
    const isDescribed = (name: string): boolean => [...this.described].some((columns) => columns.has(name));
    schema.describe(
      new Map(Array.from(this.existing, ([name, type]) => [name, isDescribed(name) ? NULL_TYPE : retained(type)])),
    );
    for (const columns of this.described) schema.describe(columns);
    return schema;
  }

  private toLine(batch: MessageBatch, index: number, input: ParquetRows): Uint8Array {
    const { row, isRewritten, source } = input.read(batch, index);
    if (source) this.describe(source.fields);
    this.schema.add(row, source);
    if (this.schema.width === 0) throw parquetErrors.INVALID_ROW({ reason: "it has no fields" });
    if (isRewritten) return writeJson(row);
    const payload = batch.payload(index);
    // In valid JSON, a line break is whitespace.
    return payload.includes(0x0a) ? Uint8Array.from(payload, (byte) => (byte === 0x0a ? 0x20 : byte)) : payload;
  }

  /** A journal belongs to a file with content, so that deleting or emptying the file also discards its journal. */
  private async openJournal(): Promise<NonNullable<JournaledParquet["journal"]>> {
    const name = journalOf(this.config.path);
    const stats = await statIfExists(this.path);
    const fd = await open(journalOf(this.path), "a+", stats ? Number(stats.mode) & 0o777 : this.mode);
    try {
      const journalSize = Number((await fstat(fd)).size);
      this.hasUnseenRows = stats !== undefined && stats.size > 0n;
      const size = this.hasUnseenRows ? ((await endOfLast(fd, NEWLINE, 0, journalSize)) ?? 0) : 0;
      await truncate(fd, size);
      if (size > 0) this.log.info(`recovered ${size} bytes of rows from ${name}`);
      if (!this.hasUnseenRows && journalSize > 0)
        this.log.warn(`discarded ${name}, because its Parquet file was removed`);
      if (this.hasUnseenRows) await syncDirectory(dirname(this.path));
      else await this.replaceFile(this.describedSchema(), []);
      return { fd, size };
    } catch (error) {
      await close(fd);
      throw error;
    }
  }

  private async closeJournal(): Promise<void> {
    const { journal } = this;
    this.journal = undefined;
    if (journal) await close(journal.fd);
  }

  /** Yields the rows of the file, then those of the journal. */
  private async *rows(): AsyncGenerator<MessageBatch> {
    const file = await openParquetFile(this.path, this.config.path);
    try {
      for (let row = 0; row < file.reader.rowCount; ) {
        const batch = (await file.reader.read(row, READ_BATCH))!;
        row += batch.length;
        yield batch;
      }
    } finally {
      await file.close();
    }
    const source = journalOf(this.path);
    const limits = { maxMessageBytes: 1024 ** 3, onOversize: "fail" } as const;
    const csv = csvSettings(undefined);
    const decoder = createDecoder({ format: "raw", delimiter: NEWLINE, csv, source, offset: 0, ...limits });
    for await (const chunk of createReadStream(source, { highWaterMark: 1024 * 1024 })) {
      decoder.feed(chunk as Buffer);
      for (let decoded = decoder.take(READ_BATCH); decoded; decoded = decoder.take(READ_BATCH)) yield decoded.batch;
    }
  }

  private async replaceFile(schema: RowSchema, batches: AsyncIterable<MessageBatch> | readonly never[]): Promise<void> {
    const temporary = `${journalOf(this.path)}.tmp`;
    const fd = await open(temporary, "w", this.mode);
    try {
      const stats = await statIfExists(this.path);
      if (stats) await copyOwnership(fd, stats);
      const file = this.begin(schema.fix(true));
      let rows: ConvertedRow[] = [];
      let bytes = 0;
      for await (const batch of batches) {
        for (let index = 0; index < batch.length; index++) rows.push(schema.convert(parseRow(batch.payload(index))));
        bytes += batch.byteLength;
        if (rows.length < ROW_GROUP.rows && bytes < ROW_GROUP.bytes) continue;
        await writeAll(fd, file.write(rows));
        [rows, bytes] = [[], 0];
      }
      if (rows.length > 0) await writeAll(fd, file.write(rows));
      await writeAll(fd, file.finish());
      await sync(fd);
      await rename(temporary, this.path);
      await syncDirectory(dirname(this.path));
    } finally {
      await close(fd);
      await rm(temporary, { force: true });
    }
  }

  private failure(cause: unknown): { path: string; journal: string; reason: string } {
    return { path: this.config.path, journal: journalOf(this.config.path), reason: reasonOf(cause) };
  }
}

/** Numbers and booleans are inferred again, so that an appended "1" does not become one. */
function retained(type: FieldType): FieldType {
  if (type.kind === "array") return { kind: "array", element: retained(type.element) };
  if (type.kind !== "struct") return /^(?:integer|float|boolean)$/.test(type.kind) ? NULL_TYPE : type;
  return { kind: "struct", fields: new Map(Array.from(type.fields, ([name, inner]) => [name, retained(inner)])) };
}

async function sizeOf(path: string): Promise<number> {
  return Number((await statIfExists(path))?.size ?? 0);
}
