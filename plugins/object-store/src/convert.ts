import { CODEC_SUFFIX, sniffCodec } from "@mqb/codecs";
import type { ObjectInfo } from "@mqb/dataset";
import {
  CsvEncoder,
  createDecoder,
  createEncoder,
  csvSettings,
  type EncodedBatch,
  formatErrors,
  formatOf,
  isJsonLinesPath,
  looksSealed,
  type OnLoss,
  openEncryption,
  openPacker,
  openUnpacker,
  type Packing,
  parseDelimiter,
  type RecordFormat,
} from "@mqb/formats";
import { describedType, loadParquetWriter, ParquetReader, parseRow, RowSchema } from "@mqb/parquet";
import { type ColumnDescription, type ConnectorContext, errors, type MessageBatch } from "@mqb/sdk";
import { type Client, download } from "./client.ts";
import type { Config } from "./config.ts";
import { objectErrors } from "./errors.ts";

/** Objects are downloaded in ranges, so that a slow sink holds neither a connection nor much memory. */
const RANGE_BYTES = 2 * 1024 * 1024;
const MAX_EXPANSION = 20;

/** Converts between batches and the bytes of objects. */
export class ObjectCodec {
  readonly packing: Packing;
  /** Counts, by kind, the records and objects that were not converted exactly. */
  readonly losses: Record<string, number> = {};
  private readonly context: ConnectorContext<Config, Client>;

  constructor(context: ConnectorContext<Config, Client>) {
    const { format, compression, encryption } = context.config;
    this.context = context;
    this.packing = {
      compression: format === "parquet" || compression === "none" ? undefined : compression,
      cipher: openEncryption(encryption, context),
    };
  }

  /** Warns at the first loss of a kind and at each power of ten. */
  private readonly onLoss: OnLoss = (kind, count, describe) => {
    const before = this.losses[kind] ?? 0;
    const total = (this.losses[kind] = before + count);
    if (before === 0 || String(total).length > String(before).length)
      this.context.log.warn(`${this.context.target}: ${total} record(s) ${describe()}`, { kind });
  };

  /** Returns a function that encodes a batch as the content of one object, before compression and encryption. */
  async encoder(): Promise<(batch: MessageBatch, columns?: readonly ColumnDescription[]) => EncodedBatch> {
    const { config } = this.context;
    if (config.format === "parquet") {
      const begin = await loadParquetWriter(config.compression === "none" ? undefined : config.compression);
      return (batch, columns = []) => {
        const schema = new RowSchema();
        schema.describe(new Map(columns.map((column) => [column.name, describedType(column)])));
        const rows = Array.from(batch, ({ payload }) => parseRow(payload));
        for (const row of rows) schema.add(row);
        const file = begin(schema.fix(true));
        return { chunks: [file.write(rows.map((row) => schema.convert(row))), file.finish()], rejected: [] };
      };
    }
    const format = formatOf(config.format);
    const delimiter = parseDelimiter(config.delimiter)!;
    if (format === "csv") {
      const rows = new CsvEncoder({ csv: csvSettings(config.csv ?? undefined), delimiter, onLoss: this.onLoss });
      return (batch) => rows.encode(batch, { columns: undefined, empty: true });
    }
    const records = createEncoder(format, delimiter, this.onLoss, isJsonLinesPath(`object.${config.extension}`));
    return (batch) => records.encode(batch);
  }

  /** Returns a function that compresses and encrypts the content of one object. */
  async packer(): Promise<(chunks: readonly Buffer[]) => Promise<Buffer>> {
    const packer = await openPacker(this.packing);
    return async (chunks) => {
      const content = Buffer.concat(chunks);
      return packer ? Buffer.concat(await packer.compress(content)) : content;
    };
  }

  /**
   * Yields the records of an object after the first `skip`, in non-empty batches of at most `max()`.
   * @throws A `permanent` error that names the object if it is corrupt.
   */
  async *decode(
    object: ObjectInfo,
    skip: number,
    max: () => number,
    signal: AbortSignal,
  ): AsyncGenerator<MessageBatch> {
    const { format, max_object_bytes: limit } = this.context.config;
    if (limit != null && object.size > limit)
      throw objectErrors.TOO_LARGE({ object: this.nameOf(object), limit, decoded: false });
    if (format === "parquet") {
      const reader = await this.openParquet(object, signal);
      for (let row = skip; row < reader.rowCount; ) {
        const batch = (await reader.read(row, max()))!;
        row += batch.length;
        yield batch;
      }
      return;
    }
    const decoder = this.recordDecoder(formatOf(format), this.nameOf(object));
    const take = function* (): Generator<MessageBatch> {
      for (;;) {
        const batch = decoder.take(skip > 0 ? Math.min(skip, 4096) : max())?.batch;
        if (!batch) return;
        if (skip > 0) skip -= batch.length;
        else if (batch.length > 0) yield batch;
      }
    };
    for await (const chunk of this.content(object, signal)) {
      decoder.feed(chunk);
      yield* take();
    }
    decoder.end();
    yield* take();
  }

  private nameOf({ key }: ObjectInfo): string {
    return this.context.client.location.root + key;
  }

  private recordDecoder(format: RecordFormat, source: string) {
    const { config } = this.context;
    const foreign = `such as one in ${source} are not envelopes, so the whole record is the payload; is format: raw missing?`;
    return createDecoder({
      format,
      source,
      offset: 0,
      delimiter: parseDelimiter(config.delimiter)!,
      csv: csvSettings(format === "csv" ? (config.csv ?? undefined) : undefined),
      maxMessageBytes: config.max_message_bytes,
      onOversize: "fail",
      onNonEnvelope: () => this.onLoss("not_envelopes", 1, () => foreign),
      onRagged: ({ kind, count, columns }) =>
        this.onLoss(`${kind}_rows`, count, () => `in ${source} are too ${kind} and were fitted to ${columns} columns`),
      onInvalidUtf8: (count) =>
        this.onLoss(
          "invalid_utf8",
          count,
          () => `in ${source} have invalid UTF-8, replaced by U+FFFD; set csv.encoding`,
        ),
    });
  }

  private async openParquet(object: ObjectInfo, signal: AbortSignal): Promise<ParquetReader> {
    const { client, config } = this.context;
    const limit = config.max_object_bytes;
    const source = { name: this.nameOf(object), maxRowGroupBytes: limit == null ? undefined : limit * MAX_EXPANSION };
    if (!this.packing.cipher && object.size > RANGE_BYTES) {
      const read = (start: number, end: number) => download(client, object, start, end, signal);
      return ParquetReader.open({ ...source, size: object.size, read });
    }
    const chunks: Buffer[] = [];
    for await (const chunk of this.content(object, signal)) chunks.push(chunk);
    const file = Buffer.concat(chunks);
    return ParquetReader.open({ ...source, size: file.length, read: async (start, end) => file.subarray(start, end) });
  }

  /** Yields the decrypted and decompressed bytes of an object. */
  private async *content(object: ObjectInfo, signal: AbortSignal): AsyncGenerator<Buffer> {
    const unpacker = await openUnpacker(this.packing, this.nameOf(object));
    if (!unpacker) return yield* this.ranges(object, signal);
    const limit = (this.context.config.max_object_bytes ?? Infinity) * MAX_EXPANSION;
    const tooLarge = () => objectErrors.TOO_LARGE({ object: this.nameOf(object), limit, decoded: true });
    let size = 0;
    const drain = async function* (): AsyncGenerator<Buffer> {
      for (let chunk = await unpacker.pull(); chunk; chunk = await unpacker.pull()) {
        size += chunk.length;
        if (size > limit) throw tooLarge();
        yield chunk;
      }
    };
    try {
      for await (const range of this.ranges(object, signal)) {
        unpacker.push(range);
        yield* drain();
      }
      unpacker.finish();
      yield* drain();
    } finally {
      unpacker.close();
    }
  }

  /** Yields the stored bytes, and downloads one range ahead. */
  private async *ranges(object: ObjectInfo, signal: AbortSignal): AsyncGenerator<Buffer> {
    const request = (start: number): Promise<Buffer> => {
      const range = download(this.context.client, object, start, Math.min(start + RANGE_BYTES, object.size), signal);
      range.catch(() => {});
      return range;
    };
    let next = request(0);
    for (let end = RANGE_BYTES; ; end += RANGE_BYTES) {
      const range = await next;
      if (end === RANGE_BYTES) this.checkHead(object, range);
      if (end >= object.size) return yield range;
      next = request(end);
      yield range;
    }
  }

  /** Rejects an object that would be delivered as garbage because an option is missing. */
  private checkHead(object: ObjectInfo, head: Buffer): void {
    const source = this.nameOf(object);
    if (this.packing.cipher) return;
    if (looksSealed(head, object.size)) throw formatErrors.SEALED({ source });
    if (this.packing.compression || this.context.config.format === "parquet") return;
    const codec = sniffCodec(head);
    if (codec && source.endsWith(CODEC_SUFFIX[codec])) throw formatErrors.COMPRESSED({ source, codec });
    if (source.endsWith(".parquet") && head.toString("latin1", 0, 4) === "PAR1")
      throw errors.INVALID_CONFIG({ target: source, reason: "it is a Parquet file" }, { hint: "set format: parquet" });
  }
}
