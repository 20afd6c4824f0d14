import { batchOf, isMqbError, Message, type MessageBatch, type Metadata, type TableDescription } from "@mqb/sdk";
import type * as Library from "hyparquet";
import { describeField } from "./column-types.ts";
import { parquetErrors } from "./errors.ts";
import { alias, type FieldPlan, planField } from "./to-json.ts";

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
const MAX_BATCH_CHARACTERS = 8 * 1024 * 1024;

/** Wraps an error of `ParquetSource.read`, which says nothing about the file's validity. */
class ReadFailure extends Error {}

interface RowGroup {
  readonly start: number;
  readonly end: number;
  readonly columns: readonly (readonly unknown[])[];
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
  private readonly fields: readonly (FieldPlan & { readonly name: string; readonly key: string })[];
  private group: RowGroup | undefined;

  private constructor(
    library: typeof Library,
    source: ParquetSource,
    metadata: Library.FileMetaData,
    compressors: Library.Compressors,
  ) {
    this.library = library;
    this.source = source;
    this.compressors = compressors;
    this.createdBy = metadata.created_by;
    this.rowCount = metadata.row_groups.reduce((sum, group) => sum + Number(group.num_rows), 0);
    if (this.rowCount !== Number(metadata.num_rows)) throw new Error("the row counts in the footer disagree");
    const tree = library.parquetSchema(metadata);
    this.description = { columns: tree.children.flatMap((child) => describeField(child) ?? []), primaryKey: [] };
    this.fields = tree.children.map((child, index) => ({
      ...planField(child, index, source.name),
      name: child.element.name,
      key: `${index > 0 ? "," : ""}${JSON.stringify(child.element.name)}:`,
    }));
    const paths = leafPaths(tree, []);
    for (const { columns } of metadata.row_groups) {
      if (columns.length !== paths.length) throw new Error("a row group does not match the schema");
      for (const [index, column] of columns.entries()) column.meta_data!.path_in_schema = paths[index]!;
    }
    this.metadata = { ...metadata, schema: [tree.element, ...this.fields.flatMap((field) => field.elements)] };
  }

  /**
   * Reads the footer.
   * @throws A `permanent` error that names the file if it is truncated, corrupt or not Parquet.
   */
  static async open(source: ParquetSource): Promise<ParquetReader> {
    const [library, compressors] = await Promise.all([import("hyparquet"), loadDecompressors(source)]);
    try {
      if (source.size < 12) throw new Error(`it has only ${source.size} bytes`);
      const metadata = await library.parquetMetadataAsync(asyncBuffer(source), { geoparquet: false });
      return new ParquetReader(library, source, metadata, compressors);
    } catch (error) {
      throw classify(error, source);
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
      throw classify(error, this.source, start);
    }
  }

  private format({ columns, start: first }: RowGroup, start: number, end: number): MessageBatch {
    const messages: Message[] = [];
    for (let row = start, size = 0; row < end && size < MAX_BATCH_CHARACTERS; row++) {
      let text = "{";
      for (let index = 0; index < columns.length; index++) {
        const { name, key, format } = this.fields[index]!;
        try {
          text += key + format(columns[index]![row - first]);
        } catch (cause) {
          throw new Error(`the column ${JSON.stringify(name)} of row ${row + 1} has an invalid value`, { cause });
        }
      }
      size += text.length;
      messages.push(new Message(`${text}}`, METADATA));
    }
    return batchOf(messages);
  }

  private async decodeGroup(row: number): Promise<RowGroup> {
    const { metadata, source, compressors } = this;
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
    const pages = new Map(this.fields.map((_, index) => [alias(index), [] as ArrayLike<unknown>[]]));
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    const parsers = {
      stringFromBytes: (bytes: Uint8Array | undefined) => bytes && decoder.decode(bytes),
      timestampFromNanoseconds: (nanoseconds: bigint) => nanoseconds,
    };
    await this.library.parquetRead({
      file: asyncBuffer(source),
      metadata: { ...metadata, row_groups: [group], num_rows: group.num_rows },
      compressors,
      utf8: false,
      parsers: parsers as Library.ParquetParsers,
      onChunk: ({ columnName, columnData }) => void pages.get(columnName)!.push(columnData),
    });
    const columns = Array.from(pages.values(), (chunks) => chunks.flatMap((chunk) => Array.from(chunk)));
    if (columns.some((column) => column.length !== rows)) throw new Error("a column has the wrong number of values");
    return { start, end: start + rows, columns };
  }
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

function asyncBuffer(source: ParquetSource): Library.AsyncBuffer {
  const slice = async (start: number, end: number): Promise<ArrayBuffer> => {
    if (!(start >= 0 && start <= end && end <= source.size)) throw new RangeError("an offset is outside the file");
    const bytes = await source.read(start, end).catch((cause: unknown) => {
      throw new ReadFailure("", { cause });
    });
    return (bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)).buffer as ArrayBuffer;
  };
  return {
    byteLength: source.size,
    slice(start, end = source.size) {
      const reading = slice(start, end);
      // The library prefetches ranges, and abandons the rest after a failure.
      reading.catch(() => {});
      return reading;
    },
  };
}

function classify(error: unknown, source: ParquetSource, row?: number): unknown {
  if (error instanceof ReadFailure) return error.cause;
  if (isMqbError(error) && error.code.startsWith("MQB_PARQUET")) return error;
  return parquetErrors.INVALID_FILE({ source: source.name, row }, { cause: error });
}
