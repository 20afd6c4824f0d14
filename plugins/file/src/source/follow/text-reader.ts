import {
  checkHead,
  decoderOptions,
  type FileDecoderOptions,
  hasEnvelopes,
  type LocalCsvContext,
  localCsvOptions,
  openDecoder,
  settingsOf,
} from "@mqb/dataset";
import {
  CONVENTION_SAMPLE_BYTES,
  type CsvLayout,
  type DecodedBatch,
  type DecoderOptions,
  openUnpacker,
  type RecordDecoder,
  recordCount,
  recordsBefore,
  SNIFF_BYTES,
  type Stamp,
} from "@mqb/formats";
import { MAX_HEADER_BYTES } from "../../config.ts";
import { fileErrors } from "../../errors.ts";
import { readAt } from "../../fs-calls.ts";
import { ChunkDecoder } from "../chunk-decoder.ts";
import { DecompressedInput } from "../decompressed-input.ts";
import type { ByteInput } from "../input.ts";
import type { ChunkPool } from "./chunk-pool.ts";
import type { FileReader, FileRecords } from "./file-reader.ts";
import type { FollowedFile } from "./followed-file.ts";
import type { FileFormat } from "./formats.ts";
import { NOT_STARTED, type Progress } from "./position.ts";
import { extended, HEAD_BYTES, type PrefixChecksum } from "./prefix-checksum.ts";
import { readContents, readHead } from "./read-bytes.ts";
import { SingleByteDecoder } from "./single-byte-decoder.ts";

const SKIP_RECORDS = 4096;
const CARRIAGE_RETURN = 13;

export interface ReaderOptions {
  readonly context: LocalCsvContext;
  readonly pool: ChunkPool;
  /** The number of bytes that a checksum covers at most. */
  readonly checksumLimit: number;
}

/**
 * Reads every format but Parquet. Lines and CSV rows continue at a byte offset. The items of a JSON document have none, so it
 * is decoded from its start, and the delivered items are skipped.
 */
export class TextReader implements FileReader {
  readonly format: FileReader["format"];
  private readonly file: FollowedFile;
  private readonly options: ReaderOptions;
  private readonly decoder: RecordDecoder;
  private readonly chunks: ChunkDecoder;
  private readonly isDocument: boolean;
  /** The number of delivered records that are still to skip. */
  private skip: number;
  /** The offsets of the first byte that the decoder has received, and after the last. */
  private readonly startOffset: number;
  private fedOffset: number;
  /** For a document: the checksum of the bytes so far. */
  private fedChecksum: PrefixChecksum;
  /** Otherwise: copies of the bytes after the delivered offset, as far as a checksum covers them. */
  private readonly undelivered: Buffer[] = [];

  /** @throws A `config` error if the file has another format than its name or the configuration says. */
  static async open(file: FollowedFile, options: ReaderOptions): Promise<TextReader> {
    const { config, settings } = await inspectHead(file);
    const decoding = decoderOptions({ ...config, path: file.label }, settings, options.context);
    const isDocument = config.format === "json_array" || decoding.unwrap !== undefined;
    // An offset comes from an earlier configuration or from `mqb checkpoint set`, and says nothing about the items.
    if (isDocument && file.delivered.offset > 0) file.reset(NOT_STARTED);
    await repeatContinuedRecord(file, options.context);

    if (config.format === "csv" && file.delivered.offset > 0) await findLayoutAgain(file, decoding);
    const { offset } = file.delivered;
    const local = await localCsvOptions(decoding, options.context, offset > 0 ? () => readSample(file) : undefined);
    const layout = offset > 0 ? file.layout : undefined;
    const decoder = openFileDecoder(file, { ...decoding, ...local, offset, layout });

    const unpacker = await openUnpacker(settings.packing, file.label);
    const stored = await file.input.readFrom(unpacker ? 0 : offset - file.shift, options.pool);
    const input = unpacker ? new DecompressedInput(stored, unpacker, offset) : stored;
    return new TextReader(file, options, config.format, isDocument, input, decoder);
  }

  private constructor(
    file: FollowedFile,
    options: ReaderOptions,
    format: FileReader["format"],
    isDocument: boolean,
    input: ByteInput,
    decoder: RecordDecoder,
  ) {
    const { offset, records = 0, skip = 0, checksum } = file.delivered;
    this.file = file;
    this.options = options;
    this.format = format;
    this.isDocument = isDocument;
    this.decoder = decoder;
    this.chunks = new ChunkDecoder(input, decoder, (bytes) => this.remember(bytes));
    this.skip = isDocument ? records : skip;
    this.startOffset = this.fedOffset = offset;
    this.fedChecksum = checksum;
  }

  get hasEnded(): boolean {
    return this.chunks.hasEnded;
  }

  /** False until a byte was read, because only `open` checks the start of a file and a continued last line. */
  get isReusable(): boolean {
    return !this.hasEnded && this.fedOffset > this.startOffset;
  }

  get pendingBytes(): number {
    return this.decoder.pending;
  }

  get holdsRecord(): boolean {
    return this.decoder.holdsRecord === true;
  }

  get needsEnd(): boolean {
    return this.pendingBytes > 0 || this.format === "json_array" || this.file.format.settings.isPacked;
  }

  async next(max: number, stamp: Stamp | undefined): Promise<FileRecords | undefined> {
    for (;;) {
      const decoded = this.chunks.take(this.skip > 0 ? Math.min(this.skip, SKIP_RECORDS) : max, stamp);
      if (!decoded) {
        if (this.hasEnded || !(await this.chunks.fill())) return undefined;
        continue;
      }

      const count = recordCount(decoded);
      if (count > 0 && this.skip === 0) return this.toRecords(decoded, count);
      this.skip = Math.max(0, this.skip - count);
      if (count > 0 && !this.isDocument) this.passSkipped(decoded, count);
      decoded.release?.();
    }
  }

  flush(): void {
    this.decoder.flush?.();
  }

  end(): Promise<void> {
    return this.chunks.end();
  }

  close(): Promise<void> {
    return this.chunks.close();
  }

  private remember(bytes: Buffer): void {
    const { checksumLimit } = this.options;
    if (this.isDocument) this.fedChecksum = extended(this.fedChecksum, bytes, this.fedOffset, checksumLimit);
    else if (this.fedOffset < checksumLimit)
      this.undelivered.push(Buffer.from(bytes.subarray(0, checksumLimit - this.fedOffset)));
    this.fedOffset += bytes.length;
  }

  private toRecords(decoded: DecodedBatch, count: number): FileRecords {
    const { file, fedChecksum, isDocument } = this;
    const { checksumLimit } = this.options;
    const before = file.delivered;
    file.layout = this.decoder.layout;

    const bytes = this.takeUndelivered(decoded.offset - before.offset);
    const progressAt = (offset: number, taken: number): Progress => {
      const records = before.records === undefined ? undefined : before.records + taken;
      if (isDocument) return { offset: 0, records, checksum: fedChecksum };

      const covered = bytes.subarray(0, offset - before.offset);
      return { offset, records, checksum: extended(before.checksum, covered, before.offset, checksumLimit) };
    };

    let end = progressAt(decoded.offset, count);
    const { length } = decoded.batch;
    if (!isDocument && this.chunks.endedWithinRecord && decoded.offset === this.fedOffset)
      end = { ...end, lastRecordAt: length > 1 ? decoded.offsetAfter(length - 2) : before.offset };
    const progressAfter = (taken: number): Progress =>
      progressAt(decoded.offsetAfter(taken - 1), recordsBefore(decoded.numbers, taken - 1) + 1);
    return { ...decoded, end, progressAfter };
  }

  /** Moves the offset past records that a migrated position counts as delivered. */
  private passSkipped(decoded: DecodedBatch, count: number): void {
    const { file, skip } = this;
    const { records } = file.delivered;
    file.reset({ ...this.toRecords(decoded, count).end, records, skip: skip > 0 ? skip : undefined });
  }

  private takeUndelivered(length: number): Buffer {
    const parts: Buffer[] = [];
    for (let remaining = length; remaining > 0 && this.undelivered.length > 0; ) {
      const chunk = this.undelivered.shift()!;
      if (chunk.length > remaining) this.undelivered.unshift(chunk.subarray(remaining));
      parts.push(chunk.subarray(0, remaining));
      remaining -= chunk.length;
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }
}

/** Rejects data of another kind than configured, and returns the format that the first bytes imply. */
async function inspectHead(file: FollowedFile): Promise<FileFormat> {
  const { config, settings } = file.format;
  if (settings.isPacked && !config.infer_format) return file.format;

  const head = await readHead(file.bytes, HEAD_BYTES);
  if (!settings.isPacked) checkHead(head.subarray(0, SNIFF_BYTES), file.size, file.label, settings);
  if (!hasEnvelopes(config, file.name, head)) return file.format;

  const envelopes = { ...config, format: "normal" as const };
  return { config: envelopes, settings: settingsOf(envelopes, settings.packing.cipher) };
}

/** If the last record had no delimiter and its writer has continued it since, goes back to its start. */
async function repeatContinuedRecord(file: FollowedFile, { log }: ReaderOptions["context"]): Promise<void> {
  const { offset, records, checksum, lastRecordAt } = file.delivered;
  if (lastRecordAt === undefined || file.shift > 0) return;

  const { delimiter } = file.format.settings;
  const next = await readContentsAt(file, offset, delimiter.length);
  if (next.equals(delimiter.subarray(0, next.length)) || next[0] === CARRIAGE_RETURN) return;

  log.warn(`${file.label}: the last line was continued after its delivery, and is delivered again in full`);
  file.reset({ offset: lastRecordAt, records: records && records - 1, checksum });
}

async function readContentsAt(file: FollowedFile, offset: number, length: number): Promise<Buffer> {
  if (!file.format.settings.isPacked) return await readAt(file.bytes.fd, offset, length);

  const parts: Buffer[] = [];
  let position = 0;
  for await (const chunk of readContents(file.bytes, offset + length)) {
    if (position + chunk.length > offset) parts.push(chunk.subarray(Math.max(0, offset - position)));
    position += chunk.length;
  }
  return Buffer.concat(parts);
}

function openFileDecoder({ format, label }: FollowedFile, options: FileDecoderOptions & DecoderOptions): RecordDecoder {
  const { csv, packing } = format.settings;
  const decoder = openDecoder(options);
  return csv.encoding && !packing.encoding ? new SingleByteDecoder(decoder, csv.encoding, label) : decoder;
}

/** Prepares a CSV file to be continued at its offset. One that lies before the rows, in a title, returns to the start. */
async function findLayoutAgain(file: FollowedFile, options: FileDecoderOptions): Promise<void> {
  file.layout ??= await readLayout(file, options);
  if (file.delivered.offset < file.layout.start.offset) file.reset(NOT_STARTED);
}

async function readLayout(file: FollowedFile, options: FileDecoderOptions): Promise<CsvLayout> {
  const { format, delimiter, csv, source, maxMessageBytes, onOversize } = options;
  // Without the listeners, because the run that read the start has logged it.
  const decoder = openFileDecoder(file, {
    format,
    delimiter,
    csv,
    source,
    maxMessageBytes,
    onOversize,
    unwrap: undefined,
    offset: 0,
  });
  const inspect = (): CsvLayout | undefined => {
    try {
      decoder.take(1);
    } catch (error) {
      // An error in a row is reported if that row is still to be read.
      if (!decoder.layout) throw error;
    }
    return decoder.layout;
  };

  const head = await readHead(file.bytes, MAX_HEADER_BYTES);
  decoder.feed(head);
  // The last line may be unfinished, so it counts only if there is no other row.
  decoder.flush?.();
  if (!inspect()) decoder.end();
  const layout = decoder.layout ?? inspect();
  if (layout && layout.start.offset < MAX_HEADER_BYTES) return layout;
  throw fileErrors.NOT_READABLE({ path: file.label, reason: "its CSV header does not end within the first MiB" });
}

/** Reads the start of a CSV file as UTF-8, so that a continued file keeps its conventions for numbers and dates. */
async function readSample({ bytes, format }: FollowedFile): Promise<Buffer> {
  const { csv, packing } = format.settings;
  const head = await readHead(bytes, CONVENTION_SAMPLE_BYTES);
  return csv.encoding && !packing.encoding ? Buffer.from(new TextDecoder(csv.encoding).decode(head)) : head;
}
