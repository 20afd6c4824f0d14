import { type Compressor, sniffCodec } from "@mqb/codecs";
import { warnOfDroppedField } from "@mqb/dataset";
import {
  CsvEncoder,
  createEncoder,
  type EncodedRows,
  formatErrors,
  looksSealed,
  openPacker,
  type RecordEncoder,
  type RejectedRecord,
  SNIFF_BYTES,
} from "@mqb/formats";
import {
  codeOf,
  type EndpointStatus,
  encodeUntilFailure,
  errors,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  type Shared,
} from "@mqb/sdk";
import { type FileConfig, type RecordSettings, recordSettings } from "../config.ts";
import { fileErrors } from "../errors.ts";
import { close, fstat, open, readAt } from "../fs-calls.ts";
import { AppendFile, type FileState } from "./append-file.ts";
import { readHead, readHeader } from "./csv-header.ts";
import { compressChunks, outcomesOf, WRITTEN_COLUMNS } from "./encode.ts";
import { checkQuotesClosed, missingDelimiter } from "./file-end.ts";
import { SyncPolicy } from "./sync.ts";
import { widenCsv } from "./widen-csv.ts";

/** Opens a regular file to append to. */
export async function openAppendPublisher(config: FileConfig, path: string, context: OpenContext): Promise<Publisher> {
  const settings = recordSettings(config, context);
  const compressor = await openPacker(settings.packing);
  const { format, delimiter, csv } = settings;
  const { compression, encryption = null } = config;
  const signature = [format, delimiter.toString("hex"), compression, encryption, format === "csv" ? csv : null];
  const writeFormat = { terminator: compressor ? undefined : delimiter, signature: JSON.stringify(signature) };
  const shared = await AppendFile.share(path, writeFormat, context);
  const publisher = new AppendPublisher(config, path, settings, compressor, shared, context);
  try {
    await publisher.prepare();
    return publisher;
  } catch (error) {
    await publisher.close();
    throw error;
  }
}

/** Appends each batch with one write. A batch is compressed as separate members and encrypted as one frame. */
class AppendPublisher implements Publisher {
  private readonly config: FileConfig;
  private readonly path: string;
  private readonly settings: RecordSettings;
  private readonly compressor: Compressor | undefined;
  private readonly shared: Shared<AppendFile>;
  private readonly file: AppendFile;
  private readonly encoder: RecordEncoder | undefined;
  private readonly rows: CsvEncoder | undefined;
  private readonly syncs: SyncPolicy;
  private readonly context: OpenContext;
  /** A copy has written the whole CSV file, so it may rewrite it with more columns. */
  private mayWiden = false;
  private closed = false;
  private failure: string | undefined;

  constructor(
    config: FileConfig,
    path: string,
    settings: RecordSettings,
    compressor: Compressor | undefined,
    shared: Shared<AppendFile>,
    context: OpenContext,
  ) {
    this.config = config;
    this.path = path;
    this.settings = settings;
    this.compressor = compressor;
    this.shared = shared;
    this.file = shared.value;
    this.context = context;
    const { format, delimiter, csv } = settings;
    if (format === "csv") {
      this.rows = new CsvEncoder({ csv, delimiter, onDroppedField: warnOfDroppedField(config.path, context) });
    } else this.encoder = createEncoder(format, delimiter, config.single_line_json === true);
    this.syncs = new SyncPolicy(config, context, this.file.syncs);
  }

  /** Detects at startup the conditions that would fail every batch. */
  async prepare(): Promise<void> {
    await checkCodec(this.config, this.path, this.settings);
    await checkKey(this.config, this.path, this.settings);
    if (this.rows) await this.file.inspect((state) => this.loadColumns(state));
    await this.file.inspect(async () => void (await missingDelimiter(this.path, this.settings, false)));
  }

  async send(batch: MessageBatch): Promise<readonly Outcome[] | undefined> {
    if (this.closed) throw errors.CLOSED({ target: this.config.path });
    try {
      const rejected = this.rows ? await this.sendRows(batch, this.rows) : await this.sendRecords(batch, this.encoder!);
      await this.syncs.written();
      this.failure = undefined;
      return outcomesOf(batch, rejected, this.context.drain !== undefined);
    } catch (error) {
      this.failure = error instanceof Error ? error.message : String(error);
      throw error;
    }
  }

  async flush(): Promise<void> {
    await this.syncs.flush();
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    try {
      await this.syncs.close();
    } finally {
      await this.shared.release();
    }
  }

  status(): EndpointStatus {
    return {
      healthy: this.failure === undefined,
      target: this.config.path,
      ...(this.failure === undefined ? {} : { error: this.failure }),
    };
  }

  private async sendRecords(batch: MessageBatch, encoder: RecordEncoder): Promise<readonly RejectedRecord[]> {
    const { chunks, rejected } = encodeUntilFailure(batch, this.context, this.config.path, (part) =>
      encoder.encode(part),
    );
    try {
      const bytes = this.compressor ? await compressChunks(chunks, this.compressor) : chunks;
      await this.file.append((state) => this.afterLastRecord(state, bytes));
      return rejected;
    } finally {
      encoder.release(chunks);
    }
  }

  /** Encoding depends on the file's header, so it happens under the path lock. */
  private async sendRows(batch: MessageBatch, rows: CsvEncoder): Promise<readonly RejectedRecord[]> {
    let encoded: EncodedRows | undefined;
    let isWidened = false;
    try {
      await this.file.append(async (state) => {
        await this.loadColumns(state);
        const file = { columns: state.columns, empty: state.size === 0 };
        if (file.empty) this.mayWiden = this.context.drain?.endsAtBacklog === true && !this.compressor;
        encoded = encodeUntilFailure(batch, this.context, this.config.path, (part) => rows.encode(part, file));
        isWidened = await this.widen(batch, rows, file.columns, encoded.rejected);
        if (isWidened) return [];
        state.columns = encoded.columns ?? state.columns;
        return this.afterLastRecord(state, await compressChunks(encoded.chunks, this.compressor));
      });
      if (isWidened) return await this.sendRows(batch, rows);
      if (encoded?.columns) this.context.session.set(WRITTEN_COLUMNS, encoded.columns);
      return encoded?.rejected ?? [];
    } finally {
      if (encoded) rows.release(encoded.chunks);
    }
  }

  /** Adds the columns whose absence has rejected records. Returns whether it did. */
  private async widen(
    batch: MessageBatch,
    rows: CsvEncoder,
    columns: readonly string[] | undefined,
    rejected: readonly RejectedRecord[],
  ): Promise<boolean> {
    if (!this.mayWiden || !columns || !this.settings.csv.header) return false;
    if (!rejected.some(({ error }) => codeOf(error) === formatErrors.CSV_NEW_COLUMN.code)) return false;
    const added = rows.newColumns(batch, columns);
    if (added.length > 0) await this.file.whileClosed(() => widenCsv(this.path, this.settings, rows, columns, added));
    return added.length > 0;
  }

  /** Ends the file's last record first if it lacks the delimiter, as many exports do. */
  private async afterLastRecord(state: FileState, chunks: readonly Buffer[]): Promise<readonly Buffer[]> {
    if (!state.isUntouched || state.size === 0 || chunks.length === 0) return chunks;

    const missing = await missingDelimiter(this.path, this.settings, true);
    if (!missing?.length) return chunks;

    if (this.rows) await checkQuotesClosed(this.path, this.settings);
    return [...(await compressChunks([missing], this.compressor)), ...chunks];
  }

  private async loadColumns(state: FileState): Promise<void> {
    if (state.columns !== undefined || state.size === 0) return;
    // A file without a header keeps the columns that this route used before it reconnected.
    state.columns = this.settings.csv.header
      ? await readHeader(this.path, this.settings)
      : this.context.session.get(WRITTEN_COLUMNS);
  }
}

/** Rejects an existing file with a different compression or encryption, because the result would be unreadable. */
async function checkCodec(config: FileConfig, path: string, settings: RecordSettings): Promise<void> {
  const fd = await open(path, "r").catch(() => undefined);
  if (fd === undefined) return;
  let head: Buffer;
  let size: number;
  try {
    head = await readAt(fd, 0, SNIFF_BYTES);
    size = Number((await fstat(fd)).size);
  } finally {
    await close(fd);
  }
  if (head.length === 0) return;
  const { format, packing } = settings;
  const { compression, cipher } = packing;
  const isSealed = looksSealed(head, size);
  if (cipher || isSealed) {
    if (cipher && isSealed) return;
    const [found, configured] = isSealed ? ["", "not "] : ["not ", ""];
    throw codecMismatch(config, `data that is ${found}encrypted`, `data that is ${configured}encrypted`);
  }
  const found = sniffCodec(head);
  if (found === compression) return;
  // A raw payload may start with any bytes, and compressed data may start with padding or a skippable frame.
  if (compression ? found === undefined && isPadding(head) : format === "raw") return;
  throw codecMismatch(
    config,
    found ? `${found} data` : "data that is not compressed",
    compression ? `${compression} data` : `${format} records`,
  );
}

function codecMismatch({ path }: FileConfig, found: string, configured: string): Error {
  return fileErrors.CANNOT_APPEND(
    { path, reason: `it holds ${found}, and ${configured} would be appended, which would make the file unreadable` },
    { hint: "set compression and encryption to what the file was written with, or write to another file" },
  );
}

/** Two keys under one `key_id` would make the file unreadable as a whole. A different `key_id` is a rotation. */
async function checkKey(config: FileConfig, path: string, settings: RecordSettings): Promise<void> {
  const { cipher } = settings.packing;
  if (!cipher) return;
  await readHead(path, { cipher, compression: undefined }).catch((cause: unknown) => {
    if (codeOf(cause) !== "MQB_ENCRYPTION_NOT_AUTHENTIC") return;
    throw fileErrors.CANNOT_APPEND(
      { path: config.path, reason: "it was encrypted with a different key under the same key_id" },
      { cause, hint: "correct encryption.key, or give the new key its own key_id" },
    );
  });
}

function isPadding(head: Buffer): boolean {
  const skippable = head.length >= 4 && (head.readUInt32LE(0) & 0xfffffff0) >>> 0 === 0x184d2a50;
  return skippable || head.every((byte) => byte === 0);
}
