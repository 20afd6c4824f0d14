import { posix } from "node:path";
import {
  type AtRestCipher,
  CsvHead,
  type CsvLayout,
  codecOfPath,
  type DecodedBatch,
  formatOf,
  isEnvelope,
  isJsonLinesPath,
  openEncryption,
  type RecordDecoder,
  recordCount,
  textColumns,
} from "@mqb/formats";
import { ParquetReader } from "@mqb/parquet";
import { errors, isMqbError, type MessageBatch, type OpenContext } from "@mqb/sdk";
import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import type { Bucket } from "../bucket.ts";
import { datasetErrors } from "../errors.ts";
import { checkHead, decoderOptions, openDecoder, reportOversize } from "./diagnostics.ts";
import { download } from "./download.ts";
import type { DataFile } from "./listing.ts";
import { type LocalCsvContext, localCsvOptions } from "./local-csv.ts";
import { optionsOfFile, type ReadOptions, type RecordSettings, settingsOf } from "./options.ts";
import { createStamp, withOrigin } from "./origin.ts";
import { unpack } from "./unpack.ts";

/** Files are read in ranges, so that a slow sink holds neither a connection nor much memory. */
const RANGE_BYTES = 2 * 1024 * 1024;
/** The size of a range when only a header or footer is needed. */
const PEEK_BYTES = 64 * 1024;
const MAX_EXPANSION = 20;
const SKIP_RECORDS = 4096;
/** The beginning of a record in the formats `normal`, `json` and `text`. */
const ENVELOPE = /^\{"message_id":"[\da-f-]{36}","payload(?:_base64)?":/;
const ENVELOPE_BYTES = 128;
/** The names that the outputs of mqb and mq-bridge give to their files. */
const OUTPUT_NAME = /^part-|[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-/;

/** Records of a file, in order. */
export interface Records {
  /** Not empty. */
  readonly batch: MessageBatch;
  /** The index of the first record in the file. Skipped records count. */
  readonly first: number;
  readonly numbers?: DecodedBatch["numbers"];
  /** The format that they were read in. */
  readonly format: ReadOptions["format"];
  /** Recycles the batch's memory. */
  readonly release?: (() => void) | undefined;
}

export type DecoderContext = LocalCsvContext & Pick<OpenContext, "accounting" | "positions" | "service" | "baseDir">;

/** The description of a CSV file with this header. Only the columns of `csv.text` have a type. */
export function describeCsv(header: readonly string[] = [], csv?: ReadOptions["csv"]): TableDescription {
  const fields = [...new Set(header)];
  const text = textColumns(csv?.text, fields);
  const columns = fields
    .filter((name) => text.includes(name))
    .map((name): ColumnDescription => ({ name, type: { kind: "string" }, nullable: true }));
  return { columns, fields, primaryKey: [], untyped: true };
}

/**
 * Whether a file that starts with `head` is to be read as `format: normal`. An output without a format writes envelopes to
 * `.jsonl` files, so an input without a format reads those back.
 * @throws A `config` error for envelopes in another file, where they may be payloads.
 */
export function hasEnvelopes(options: Pick<ReadOptions, "infer_format">, name: string, head: Buffer): boolean {
  if (!options.infer_format || !isJsonLinesPath(name)) return false;
  if (!ENVELOPE.test(head.toString("latin1", 0, ENVELOPE_BYTES))) return false;
  if (OUTPUT_NAME.test(posix.basename(name))) return true;

  const hint = "add ?format=normal to read the messages in them, or ?format=raw to read each line as a payload";
  throw errors.INVALID_CONFIG({ target: name, reason: "it contains message envelopes" }, { hint });
}

/** Decodes and describes the files of a bucket. */
export class FileDecoder {
  /** The share of the current file that `decode` has read, from 0 to 1. */
  fraction = 0;
  private readonly bucket: Pick<Bucket, "read">;
  private readonly options: ReadOptions;
  private readonly context: DecoderContext;
  private readonly cipher: AtRestCipher | undefined;
  private readonly positions: boolean;
  /** The oversized records that were counted, which a rewind passes again. */
  private readonly reported = new Set<string>();

  constructor(bucket: Pick<Bucket, "read">, options: ReadOptions, context: DecoderContext) {
    this.bucket = bucket;
    this.options = options;
    this.context = context;
    this.cipher = openEncryption(options.encryption, context);
    this.positions = options.source_metadata === true || context.positions;
  }

  /** @throws A `config` error if the format must be inferred from an unknown extension. */
  optionsOf({ name, folder }: Pick<DataFile, "name" | "folder">): ReadOptions {
    const options = optionsOfFile(this.options, name);
    // The files of a folder can have different codecs, also if their format is configured.
    const codec = folder !== "" && options.compression === "none" ? codecOfPath(name) : undefined;
    return codec ? { ...options, compression: codec } : options;
  }

  /** Reads the schema or header, and adds the partition columns that the file lacks. Other formats have only those. */
  async describe(
    file: DataFile,
    partitions: readonly ColumnDescription[],
    signal?: AbortSignal,
  ): Promise<TableDescription> {
    const options = this.optionsOf(file);
    if (options.format === "parquet" || options.format === "csv") {
      const own =
        options.format === "csv"
          ? describeCsv((await this.readLayout(file, options, signal))?.columns, options.csv)
          : (await this.openParquet(file, PEEK_BYTES, signal)).description;
      const { columns, fields = columns.map(({ name }) => name) } = own;
      const added = partitions.filter(({ name }) => !fields.includes(name));
      return { ...own, columns: [...columns, ...added], fields: [...fields, ...added.map(({ name }) => name)] };
    }
    const unknown = { columns: [], primaryKey: [], partial: true };
    if (partitions.length === 0 || isEnvelope(formatOf(options.format))) return unknown;
    for await (const head of this.content(file, settingsOf(options, this.cipher), PEEK_BYTES, signal)) {
      if (hasEnvelopes(this.options, file.name, head)) break;
      // Records that have the field themselves keep it, with a type of their own.
      return { ...unknown, columns: partitions.filter(({ name }) => !head.includes(JSON.stringify(name))) };
    }
    return unknown;
  }

  /** Returns `undefined` if the file has no header, or an error that `decode` reports. */
  private async readLayout(file: DataFile, options: ReadOptions, signal?: AbortSignal): Promise<CsvLayout | undefined> {
    const settings = settingsOf(options, this.cipher);
    const head = new CsvHead({ ...settings, source: file.name, maxMessageBytes: options.max_message_bytes });
    try {
      for await (const chunk of this.content(file, settings, PEEK_BYTES, signal)) {
        head.feed(chunk);
        const layout = head.layout("open");
        if (layout) return layout;
      }
      return head.layout("ended");
    } catch (error) {
      if (isMqbError(error) && error.kind === "permanent" && error.code.startsWith("MQB_FORMATS_")) return undefined;
      throw error;
    }
  }

  /**
   * Yields the records of a file after the first `skip`, in batches of at most `max()`.
   * @throws A `permanent` error that names the file if it is corrupt.
   */
  async *decode(file: DataFile, skip: number, max: () => number, signal: AbortSignal): AsyncGenerator<Records> {
    const options = this.optionsOf(file);
    this.fraction = 0;
    if (options.format !== "parquet") return yield* this.decodeStream(file, options, skip, max, signal);
    const reader = await this.openParquet(file, RANGE_BYTES, signal);
    for (let first = skip; first < reader.rowCount; ) {
      const batch = withOrigin((await reader.read(first, max()))!, file.name, first, this.positions);
      this.fraction = first / reader.rowCount;
      yield { batch, first, format: "parquet" };
      first += batch.length;
    }
  }

  private async *decodeStream(
    file: DataFile,
    configured: ReadOptions,
    skip: number,
    max: () => number,
    signal: AbortSignal,
  ): AsyncGenerator<Records> {
    const { name: path } = file;
    const stamp = createStamp({ path, positions: this.positions, epoch: undefined, offsets: false });
    let decoder: RecordDecoder | undefined;
    let options = configured;
    let count = 0;
    const take = (): Records | undefined => {
      for (;;) {
        const first = count;
        const decoded = decoder?.take(
          first < skip ? Math.min(skip - first, SKIP_RECORDS) : max(),
          stamp && ((index, offset, into) => stamp(first + index, offset, into)),
        );
        if (!decoded) return undefined;
        const { batch, oversize, numbers, release } = decoded;
        count += recordCount(decoded);
        if (first < skip) continue;
        if (oversize) this.reportOnce(file, oversize);
        if (batch.length === 0) continue;
        return {
          batch: withOrigin(batch, path, first, false, numbers),
          first,
          numbers,
          format: options.format,
          release,
        };
      }
    };
    const stored = settingsOf(options, this.cipher);
    for await (const chunk of this.content(file, stored, RANGE_BYTES, signal, (part) => (this.fraction = part))) {
      if (!decoder) {
        if (hasEnvelopes(this.options, path, chunk)) options = { ...options, format: "normal" };
        const settings = settingsOf(options, this.cipher);
        const decoding = decoderOptions({ ...options, path }, settings, this.context);
        decoder = openDecoder({ ...decoding, ...(await localCsvOptions(decoding, this.context)), offset: 0 });
      }
      decoder.feed(chunk);
      for (let records = take(); records; records = take()) yield records;
    }

    decoder?.end();
    for (let records = take(); records; records = take()) yield records;
  }

  private reportOnce({ name, version }: DataFile, oversize: NonNullable<DecodedBatch["oversize"]>): void {
    const id = `${oversize.offset} ${version} ${name}`;
    if (!this.reported.has(id)) reportOversize(name, oversize, this.context);
    this.reported.add(id);
  }

  /** A file of up to `wholeBytes` is fetched in one request. */
  private async openParquet(file: DataFile, wholeBytes: number, signal?: AbortSignal): Promise<ParquetReader> {
    const { cipher, bucket } = this;
    const limit = this.checkSize(file);
    const source = { name: file.name, maxPageBytes: limit === Infinity ? undefined : limit };
    if (!cipher && file.size > wholeBytes) {
      const read = (start: number, end: number) => download(bucket, file, start, end, signal);
      return ParquetReader.open({ ...source, size: file.size, read });
    }
    const chunks: Buffer[] = [];
    if (!cipher) chunks.push(await download(bucket, file, 0, file.size, signal));
    else
      for await (const chunk of this.content(
        file,
        settingsOf({ format: "raw", compression: "none" }, cipher),
        RANGE_BYTES,
        signal,
      ))
        chunks.push(chunk);
    const bytes = Buffer.concat(chunks);
    return ParquetReader.open({
      ...source,
      size: bytes.length,
      read: async (start, end) => bytes.subarray(start, end),
    });
  }

  /** Applies `max_object_bytes`, and returns the limit for the decompressed size. */
  private checkSize({ name, size }: DataFile): number {
    const limit = this.options.max_object_bytes ?? Infinity;
    if (size > limit) throw datasetErrors.TOO_LARGE({ object: name, limit, decoded: false });
    return limit * MAX_EXPANSION;
  }

  /** Yields the decrypted and decompressed bytes of a file, with text as UTF-8. */
  private async *content(
    file: DataFile,
    settings: RecordSettings,
    rangeBytes: number,
    signal: AbortSignal | undefined,
    onProgress?: (fraction: number) => void,
  ): AsyncGenerator<Buffer> {
    const limit = this.checkSize(file);
    const { packing } = settings;
    const isPacked = packing.compression !== undefined || packing.cipher !== undefined;
    const { bucket } = this;
    const request = (start: number): Promise<Buffer> => {
      const range = download(bucket, file, start, Math.min(start + rangeBytes, file.size), signal);
      range.catch(() => {});
      return range;
    };
    const ranges = async function* (): AsyncGenerator<Buffer> {
      let ahead: Promise<Buffer> | undefined;
      for (let start = 0; start < file.size; start += rangeBytes) {
        const range = await (ahead ?? request(start));
        const end = start + range.length;
        ahead = end < file.size && rangeBytes === RANGE_BYTES ? request(end) : undefined;
        onProgress?.(start / file.size);
        if (start === 0 && !isPacked) checkHead(range, file.size, file.name, settings);
        yield range;
      }
    };
    let size = 0;
    for await (const chunk of unpack(file.stream?.() ?? ranges(), packing, file.name)) {
      size += chunk.length;
      if (size > limit) throw datasetErrors.TOO_LARGE({ object: file.name, limit, decoded: true });
      yield chunk;
    }
  }
}
