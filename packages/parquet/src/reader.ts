import { isMqbError, type MessageBatch, type Metadata } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { GrowingBuffer, slabBatch } from "@mqb/sdk/unstable";
import type * as Library from "hyparquet";
import { describeField } from "./column-types.ts";
import { type DecodedColumn, joinPages } from "./decoded-column.ts";
import { parquetErrors } from "./errors.ts";
import { type ChunkVerifier, loadChunkVerifier } from "./pages.ts";
import { TextPool } from "./text-pool.ts";
import { alias, type FieldPlan, memberPrefix, planField } from "./to-json.ts";

/** Random access to the bytes of a Parquet file. */
export interface ParquetSource {
  /** Names the file in errors. */
  readonly name: string;
  readonly size: number;
  /** Returns exactly the bytes from `start` to `end`, exclusive. Its errors reach the caller unchanged. */
  read(start: number, end: number): Promise<Uint8Array>;
  /** The largest uncompressed row group. Default: 1 GiB. */
  readonly maxRowGroupBytes?: number | undefined;
}

const METADATA: Metadata = new Map([["mq_bridge.original_format", "parquet"]]);
const MAX_ROW_GROUP_BYTES = 1024 ** 3;
const LINE_FEED = Buffer.from("\n");
const MAX_BATCH_BYTES = 8 * 1024 * 1024;
const MIN_FILE_BYTES = 12;
/** The length of the footer and the magic number. */
const TRAILER_BYTES = 8;
const ENCRYPTION = "Parquet modular encryption";
/** Versions before 1.2.9 omit the header of the dictionary page from the size of a column chunk. */
const SHORT_CHUNK_WRITER = /^parquet-mr(?:$| version (?:0\.|1\.[01]\.|1\.2\.[0-8]\b))/;
const MAX_DICTIONARY_HEADER_BYTES = 100;

/** Wraps an error of `ParquetSource.read`, which says nothing about the file's validity. */
class ReadFailure extends Error {}

/** A defect of the file. Unlike the errors of the library, its message is shown. */
class Damage extends Error {}

interface RowGroup {
  readonly start: number;
  readonly end: number;
  readonly columns: readonly DecodedColumn[];
  /** The `memberPrefix` of each column in the pool of strings. Copying is fastest from a single buffer. */
  readonly prefixIds: readonly number[];
}

/** Reads the rows of a Parquet file as JSON objects. Holds one decoded row group in memory. */
export class ParquetReader {
  readonly rowCount: number;
  readonly createdBy: string | undefined;
  readonly description: TableDescription;
  private readonly library: typeof Library;
  private readonly source: ParquetSource;
  private readonly metadata: Library.FileMetaData;
  private readonly compressors: Library.Compressors;
  private readonly verify: ChunkVerifier;
  /** The path of each column chunk, for errors. */
  private readonly columnNames: readonly string[];
  private readonly fields: readonly (FieldPlan & { readonly name: string; readonly prefix: Uint8Array })[];
  private readonly strings = new TextPool();
  private readonly out = new GrowingBuffer();
  private group: RowGroup | undefined;

  private constructor(
    library: typeof Library,
    source: ParquetSource,
    metadata: Library.FileMetaData,
    compressors: Library.Compressors,
    verify: ChunkVerifier,
  ) {
    this.verify = verify;
    this.library = library;
    this.source = source;
    this.compressors = compressors;
    this.createdBy = metadata.created_by;
    this.rowCount = metadata.row_groups.reduce((sum, group) => sum + Number(group.num_rows), 0);
    // Early versions of parquet-rs left the total at zero.
    const total = Number(metadata.num_rows);
    if (metadata.row_groups.some((group) => group.num_rows < 0n) || (total !== 0 && total !== this.rowCount))
      throw new Damage("the row counts in its footer disagree");
    const tree = library.parquetSchema(metadata);
    this.description = { columns: tree.children.flatMap((child) => describeField(child) ?? []), primaryKey: [] };
    this.fields = tree.children.map((child, index) => ({
      ...planField(child, index, source.name, this.strings),
      name: child.element.name,
      prefix: memberPrefix(child, index),
    }));
    const paths = leafPaths(tree, []);
    this.columnNames =
      metadata.row_groups[0]?.columns.map((column) => column.meta_data?.path_in_schema.join(".") ?? "") ?? [];
    for (const { columns } of metadata.row_groups) {
      if (columns.length !== paths.length) throw new Damage("a row group does not match its schema");
      for (const [index, column] of columns.entries()) {
        checkSupport(column, source.name);
        column.meta_data!.path_in_schema = paths[index]!;
        // See `planField`.
        if (column.meta_data!.type === "INT96") column.meta_data!.type = "FIXED_LEN_BYTE_ARRAY";
      }
    }
    if (SHORT_CHUNK_WRITER.test(metadata.created_by ?? "")) extendChunks(metadata, source.size);
    this.metadata = metadata;
  }

  /**
   * Reads the footer.
   * @throws A `permanent` error that names the file if it is truncated, corrupt or not Parquet.
   */
  static async open(source: ParquetSource): Promise<ParquetReader> {
    const [library, compressors, verify] = await Promise.all([
      import("hyparquet"),
      loadDecompressors(source),
      loadChunkVerifier(),
    ]);
    try {
      if (source.size < MIN_FILE_BYTES) throw new Damage(`it has only ${source.size} bytes`);
      const slice = async (start: number, end = source.size): Promise<ArrayBuffer> => {
        const bytes = await readRange(source, start, end);
        if (end === source.size) checkMagic(bytes, source.name);
        return toArrayBuffer(bytes);
      };
      const file = { byteLength: source.size, slice };
      const metadata = await library.parquetMetadataAsync(file, { geoparquet: false });
      return new ParquetReader(library, source, metadata, compressors, verify);
    } catch (error) {
      throw classify(error, source, "its footer is damaged");
    }
  }

  /**
   * Returns between one and `max` rows from the zero-based row `start` on, or `undefined` at the end. Calls must not overlap.
   * @throws A `permanent` error that names the file and the first row of a corrupt row group.
   */
  async read(start: number, max: number): Promise<MessageBatch | undefined> {
    if (start >= this.rowCount) return undefined;
    try {
      if (!this.group || start < this.group.start || start >= this.group.end) {
        this.group = undefined;
        this.group = await this.decodeGroup(start);
      }
      return this.format(this.group, start, Math.min(start + max, this.group.end));
    } catch (error) {
      throw classify(error, this.source, "a page is damaged or has an unknown encoding", start);
    }
  }

  private format({ columns, prefixIds, start: first }: RowGroup, start: number, end: number): MessageBatch {
    const { out, fields, strings } = this;
    const starts = new Uint32Array(end - start);
    const ends = new Uint32Array(end - start);
    let count = 0;

    out.length = 0;
    for (let row = start; row < end && out.length < MAX_BATCH_BYTES; row++) {
      starts[count] = out.length;
      out.ascii("{");
      for (let index = 0; index < columns.length; index++) {
        const { name, write } = fields[index]!;
        const { values, nulls } = columns[index]!;
        strings.write(prefixIds[index]!, out);
        try {
          write(nulls[row - first] === 1 ? null : values[row - first], out);
        } catch {
          throw new Damage(`the column ${JSON.stringify(name)} of row ${row + 1} has an invalid value`);
        }
      }
      out.ascii("}");
      ends[count++] = out.length;
      out.put(LINE_FEED);
    }

    // The batch gets a copy, because it is still in use when the next one is written.
    const bytes = Buffer.from(out.written());
    const slab = { bytes, starts: starts.subarray(0, count), ends: ends.subarray(0, count), terminator: LINE_FEED };
    return slabBatch(slab, undefined, METADATA);
  }

  private async decodeGroup(row: number): Promise<RowGroup> {
    const { metadata, source, compressors, strings } = this;
    let start = 0;
    const group = metadata.row_groups.find(({ num_rows: rows }) => {
      if (row < start + Number(rows)) return true;
      start += Number(rows);
      return false;
    })!;
    const rows = Number(group.num_rows);
    // A decoded value takes at least eight bytes, however well it was encoded.
    const size = (column: Library.ColumnChunk): number =>
      Math.max(Number(column.meta_data!.total_uncompressed_size), Number(column.meta_data!.num_values) * 8);
    checkSize(
      group.columns.reduce((sum, column) => sum + size(column), 0),
      source,
    );

    const file = await this.fetchGroup(group);
    strings.clear();
    const prefixIds = this.fields.map(({ prefix }) => strings.add(prefix));
    const parsers = {
      stringFromBytes(bytes: unknown) {
        if (!(bytes instanceof Uint8Array)) throw new Damage("a column of strings has another value");
        // Escapes and shared prefixes make strings larger than the footer says.
        checkSize(strings.byteLength, source);
        return strings.addString(bytes);
      },
    };

    // The library holds all that one call decodes until it returns, so each call sees a file with a single field.
    const root = { name: "root", num_children: 1 };
    const columns: DecodedColumn[] = [];
    let firstChunk = 0;
    for (const { elements } of this.fields) {
      const leaves = elements.filter((element) => !element.num_children).length;
      const narrowed = { ...group, columns: group.columns.slice(firstChunk, firstChunk + leaves) };
      firstChunk += leaves;

      const pages: ArrayLike<unknown>[] = [];
      await this.library.parquetRead({
        file,
        metadata: { ...metadata, schema: [root, ...elements], row_groups: [narrowed], num_rows: group.num_rows },
        compressors,
        utf8: false,
        parsers: parsers as Library.ParquetParsers,
        onChunk: ({ columnData }) => void pages.push(columnData),
      });
      const column = joinPages(pages);
      if (column.nulls.length !== rows) throw new Damage("a column has the wrong number of values");
      columns.push(column);
    }
    return { start, end: start + rows, columns, prefixIds };
  }

  /** Reads the column chunks of a row group with one request, and verifies them. */
  private async fetchGroup(group: Library.RowGroup): Promise<Library.AsyncBuffer> {
    const { source } = this;
    const chunks = group.columns.map((column) => column.meta_data!);
    const end = chunks.reduce((last, chunk) => Math.max(last, chunkEnd(chunk)), 0);
    const start = chunks.reduce((first, chunk) => Math.min(first, chunkStart(chunk)), end);
    if (end <= source.size) checkSize(end - start, source);

    const bytes = await readRange(source, start, end);
    const range = (from: number, to: number): Uint8Array => bytes.subarray(from - start, to - start);
    for (const [index, chunk] of chunks.entries()) {
      if (this.verify(range(chunkStart(chunk), chunkEnd(chunk)), chunk)) continue;
      throw new Damage(`a page of the column ${JSON.stringify(this.columnNames[index])} does not match its checksum`);
    }
    return { byteLength: source.size, slice: (from, to = end) => toArrayBuffer(range(from, to)) };
  }
}

function chunkEnd(column: Library.ColumnMetaData): number {
  return chunkStart(column) + Number(column.total_compressed_size);
}

function chunkStart(column: Library.ColumnMetaData): number {
  return Number(column.dictionary_page_offset || column.data_page_offset);
}

/** Extends each column chunk to the start of the next one, or of the footer. */
function extendChunks(metadata: Library.FileMetaData, fileSize: number): void {
  const columns = metadata.row_groups.flatMap((group) => group.columns.map((column) => column.meta_data!));
  let next = fileSize - metadata.metadata_length - TRAILER_BYTES;
  for (const column of columns.sort((a, b) => chunkStart(b) - chunkStart(a))) {
    const missing = next - chunkEnd(column);
    if (missing > 0 && missing <= MAX_DICTIONARY_HEADER_BYTES) column.total_compressed_size += BigInt(missing);
    next = chunkStart(column);
  }
}

/** @param tail The last bytes of the file. */
function checkMagic(tail: Uint8Array, source: string): void {
  const magic = String.fromCharCode(...tail.subarray(-4));
  if (magic === "PARE") throw parquetErrors.UNSUPPORTED_FILE({ source, feature: ENCRYPTION });
  if (magic !== "PAR1") throw new Damage("it has no Parquet footer, so it is truncated or has another format");
}

function checkSupport(column: Library.ColumnChunk, source: string): void {
  if (column.crypto_metadata) throw parquetErrors.UNSUPPORTED_FILE({ source, feature: ENCRYPTION });
  if (column.meta_data!.codec === "LZO") throw parquetErrors.UNSUPPORTED_FILE({ source, feature: "the codec LZO" });
}

function leafPaths(node: Library.SchemaTree, path: readonly string[]): string[][] {
  return node.children.flatMap((child, index) =>
    child.children.length > 0 ? leafPaths(child, [...path, alias(index)]) : [[...path, alias(index)]],
  );
}

function checkSize(size: number, { name, maxRowGroupBytes: limit = MAX_ROW_GROUP_BYTES }: ParquetSource): void {
  if (size > limit) throw parquetErrors.ROW_GROUP_TOO_LARGE({ source: name, limit });
}

async function loadDecompressors(source: ParquetSource): Promise<Library.Compressors> {
  const { compressors } = await import("hyparquet-compressors");
  const bounded = Object.entries(compressors).map(([codec, decompress]) => [
    codec,
    (input: Uint8Array, size: number) => {
      checkSize(size, source);
      // The lz4 decoder rejects the empty dictionary page of a column that has only nulls.
      return size === 0 ? new Uint8Array() : decompress(input, size);
    },
  ]);
  return Object.fromEntries(bounded) as Library.Compressors;
}

async function readRange(source: ParquetSource, start: number, end: number): Promise<Uint8Array> {
  if (!(start >= 0 && start <= end && end <= source.size))
    throw new Damage("its footer refers to data outside the file");
  if (start === end) return new Uint8Array();

  return await source.read(start, end).catch((cause: unknown) => {
    throw new ReadFailure("", { cause });
  });
}

function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  return (bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)).buffer as ArrayBuffer;
}

/** @param reason Replaces the message of an error of the library. */
function classify(error: unknown, source: ParquetSource, reason: string, row?: number): unknown {
  if (error instanceof ReadFailure) return error.cause;
  if (isMqbError(error) && error.code.startsWith("MQB_PARQUET")) return error;
  return parquetErrors.INVALID_FILE({
    source: source.name,
    row,
    reason: error instanceof Damage ? error.message : reason,
  });
}
