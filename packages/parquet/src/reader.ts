import { isMqbError, type MessageBatch } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import type * as Library from "hyparquet";
import { RowBatcher } from "./row-batcher.ts";
import type { ByteRange } from "./chunk-stream.ts";
import { describeField } from "./column-types.ts";
import { Damage } from "./damage.ts";
import { parquetErrors } from "./errors.ts";
import { PageBudget } from "./page-budget.ts";
import { loadPageLibrary, type PageLibrary } from "./page-library.ts";
import { RowGroupReader, rangeOf } from "./row-group.ts";
import { RowWriter } from "./to-json.ts";

/** Random access to the bytes of a Parquet file. */
export interface ParquetSource {
  /** Names the file in errors. */
  readonly name: string;
  readonly size: number;
  /** Returns exactly the bytes from `start` to `end`, exclusive. Calls may overlap. Its errors reach the caller unchanged. */
  read(start: number, end: number): Promise<Uint8Array>;
  /** Limits the decoded pages that are in memory together. Default: 1 GiB, or 4 MiB per column if that is more. */
  readonly maxPageBytes?: number | undefined;
}

const MIN_FILE_BYTES = 12;
/** The length of the footer and the magic number. */
const TRAILER_BYTES = 8;
const ENCRYPTION = "Parquet modular encryption";
/** Versions before 1.2.9 omit the header of the dictionary page from the size of a column chunk. */
const SHORT_CHUNK_WRITER = /^parquet-mr(?:$| version (?:0\.|1\.[01]\.|1\.2\.[0-8]\b))/;
const MAX_DICTIONARY_HEADER_BYTES = 100;

/** Wraps an error of `ParquetSource.read`, which says nothing about the file's validity. */
class ReadFailure extends Error {}

/** The row group that is being read. Its rows count from the start of the file. */
interface OpenGroup {
  readonly start: number;
  readonly end: number;
  readonly pages: RowGroupReader;
  /** The row that the cursors are at. */
  next: number;
}

/** Reads the rows of a Parquet file as JSON objects. Holds the dictionary and the current page of each column in memory. */
export class ParquetReader {
  readonly rowCount: number;
  readonly createdBy: string | undefined;
  readonly description: TableDescription;
  private readonly library: PageLibrary;
  private readonly source: ParquetSource;
  private readonly groups: readonly Library.RowGroup[];
  /** The first row of each group. */
  private readonly groupStarts: number[] = [];
  private readonly rows: RowWriter;
  private readonly batch: RowBatcher;
  private group: OpenGroup | undefined;

  private constructor(
    library: PageLibrary,
    source: ParquetSource,
    metadata: Library.FileMetaData,
    schema: Library.SchemaTree,
  ) {
    this.library = library;
    this.source = source;
    this.groups = metadata.row_groups;
    this.createdBy = metadata.created_by;

    this.rowCount = 0;
    for (const group of this.groups) {
      this.groupStarts.push(this.rowCount);
      this.rowCount += Number(group.num_rows);
    }
    // Early versions of parquet-rs left the total at zero.
    const total = Number(metadata.num_rows);
    if (metadata.row_groups.some((group) => group.num_rows < 0n) || (total !== 0 && total !== this.rowCount))
      throw new Damage("the row counts in its footer disagree");

    this.description = { columns: schema.children.flatMap((child) => describeField(child) ?? []), primaryKey: [] };
    this.rows = new RowWriter(schema, source.name);
    this.batch = new RowBatcher(this.rows);
    for (const { columns } of this.groups) {
      if (columns.length !== this.rows.columns.length) throw new Damage("a row group does not match its schema");
      for (const column of columns) checkSupport(column, source.name);
    }
    if (SHORT_CHUNK_WRITER.test(metadata.created_by ?? "")) extendChunks(metadata, source.size);
  }

  /**
   * Reads the footer.
   * @throws A `permanent` error that names the file if it is truncated, corrupt or not Parquet.
   */
  static async open(source: ParquetSource): Promise<ParquetReader> {
    const [library, pageLibrary] = await Promise.all([import("hyparquet"), loadPageLibrary()]);
    try {
      if (source.size < MIN_FILE_BYTES) throw new Damage(`it has only ${source.size} bytes`);
      const slice = async (start: number, end = source.size): Promise<ArrayBuffer> => {
        const bytes = await readRange(source, start, end);
        if (end === source.size) checkMagic(bytes, source.name);
        return toArrayBuffer(bytes);
      };
      const file = { byteLength: source.size, slice };
      const metadata = await library.parquetMetadataAsync(file, { geoparquet: false });
      return new ParquetReader(pageLibrary, source, metadata, library.parquetSchema(metadata));
    } catch (error) {
      throw classify(error, source, "its footer is damaged");
    }
  }

  /**
   * Returns between one and `max` rows from the zero-based row `start` on, or `undefined` at the end. Calls must not overlap.
   * It is fastest if `start` follows the previous batch.
   * @throws A `permanent` error that names the file and `start` if a page of these rows is corrupt.
   */
  async read(start: number, max: number): Promise<MessageBatch | undefined> {
    if (start >= this.rowCount) return undefined;
    try {
      if (this.group?.next !== start || start === this.group.end) this.group = this.openGroup(start);
      return await this.readBatch(this.group, Math.min(max, this.group.end - start));
    } catch (error) {
      // The cursors may be in the middle of a row.
      this.group = undefined;
      throw classify(error, this.source, "a page is damaged or has an unknown encoding", start);
    }
  }

  private async readBatch(group: OpenGroup, max: number): Promise<MessageBatch> {
    const { batch } = this;
    const end = group.next + max;

    batch.clear();
    while (group.next < end && !batch.isFull) {
      const loaded = await group.pages.load(group.next - group.start);
      group.next += batch.addBlock(group.next, Math.min(loaded, end - group.next));
    }
    return batch.finish();
  }

  /** Opens the group that has `row`, to be read from there on. */
  private openGroup(row: number): OpenGroup {
    const { source, library } = this;
    const { columns } = this.rows;
    const index = lastAtMost(this.groupStarts, row);
    const group = this.groups[index]!;
    const start = this.groupStarts[index]!;
    const rows = Number(group.num_rows);

    for (const column of group.columns) {
      if (column.file_path) throw new RangeError("a column chunk is in another file");
      checkRange(rangeOf(column.meta_data!), source);
    }

    const budget = new PageBudget(source.name, columns.length, source.maxPageBytes);
    const read = (from: number, to: number): Promise<Uint8Array> => readRange(source, from, to);
    const pages = new RowGroupReader(group, columns, read, { library, budget, rows, firstRow: row - start });
    return { start, end: start + rows, pages, next: row };
  }
}

/** Returns the last index of `sorted` whose number does not exceed `value`. The first one must not. */
function lastAtMost(sorted: readonly number[], value: number): number {
  let low = 0;
  for (let high = sorted.length; high - low > 1; ) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! <= value) low = middle;
    else high = middle;
  }
  return low;
}

/** Extends each column chunk to the start of the next one, or of the footer. */
function extendChunks(metadata: Library.FileMetaData, fileSize: number): void {
  const columns = metadata.row_groups.flatMap((group) => group.columns.map((column) => column.meta_data!));
  let next = fileSize - metadata.metadata_length - TRAILER_BYTES;
  for (const column of columns.sort((a, b) => rangeOf(b).start - rangeOf(a).start)) {
    const missing = next - rangeOf(column).end;
    if (missing > 0 && missing <= MAX_DICTIONARY_HEADER_BYTES) column.total_compressed_size += BigInt(missing);
    next = rangeOf(column).start;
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

function checkRange({ start, end }: ByteRange, source: ParquetSource): void {
  if (!(start >= 0 && start <= end && end <= source.size))
    throw new Damage("its footer refers to data outside the file");
}

async function readRange(source: ParquetSource, start: number, end: number): Promise<Uint8Array> {
  checkRange({ start, end }, source);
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
