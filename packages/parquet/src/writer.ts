import { type CodecName, openBlockCompressor } from "@mqb/codecs";
import { type BatchFields, compileBatchFields } from "@mqb/json";
import type * as Library from "hyparquet-writer";
import { Column } from "./column.ts";
import type { Fields } from "./field-type.ts";
import { MAX_CELLS, splitLines, wholeLines } from "./lines.ts";

/** The `created_by` of the files that `ParquetFile` writes. */
export const CREATED_BY = "mqb (hyparquet-writer)";

const PAGE_BYTES = 256 * 1024;
const ROW_GROUP = { rows: 65_536, bytes: 4 * 1024 * 1024 };
const CODECS = { gzip: "GZIP", lz4: "LZ4_RAW", zstd: "ZSTD" } as const;

type Compression = Pick<ConstructorParameters<typeof Library.ParquetWriter>[0], "codec" | "compressors">;

/**
 * Loads the library, and returns a function that starts a file.
 * @param codec The column codec; `undefined` for none.
 */
export async function loadParquetWriter(codec: CodecName | undefined): Promise<(columns: Fields) => ParquetFile> {
  const library = await import("hyparquet-writer");
  const compression: Compression = codec
    ? { codec: CODECS[codec], compressors: { [CODECS[codec]]: await openBlockCompressor(codec) } }
    : { codec: "UNCOMPRESSED" };
  return (columns) => new ParquetFile(library, compression, columns);
}

/** Encodes one file, row group by row group. */
export class ParquetFile {
  private readonly columns: readonly Column[];
  private readonly finder: BatchFields;
  private readonly bytes: Library.ByteWriter;
  private readonly writer: Library.ParquetWriter;

  constructor(library: typeof Library, compression: Compression, fields: Fields) {
    const columns = Array.from(fields, ([name, type], index) => new Column(name, type, index));
    this.finder = compileBatchFields(Array.from(fields.keys(), (name) => [name]));
    this.columns = columns;
    this.bytes = new library.ByteWriter();
    this.writer = new library.ParquetWriter({
      ...compression,
      writer: this.bytes,
      schema: [{ name: "schema", num_children: columns.length }, ...columns.flatMap((column) => column.elements)],
      createdBy: CREATED_BY,
    });
  }

  /**
   * Encodes rows, usually as one row group, and returns the next bytes of the file.
   * @param lines JSON Lines of rows that were added to the schema before it returned the file's columns.
   */
  write(lines: Buffer): Buffer {
    const { columns, writer } = this;
    // A fork releases its arrays afterward, which matters if many files are open.
    const finder = this.finder.fork();
    for (const batch of splitLines(lines, Math.min(ROW_GROUP.rows, MAX_CELLS / columns.length))) {
      finder.begin(batch);
      const columnData = columns.map((column) => column.source({ finder, count: batch.length }));
      // The library reads the first column twice, so its values are converted now.
      if (columnData[0]) columnData[0] = { ...columnData[0] };
      void writer.write({ columnData, rowGroupSize: batch.length, pageSize: PAGE_BYTES });
      this.detachStatistics();
    }
    return this.takeBytes();
  }

  /** Like `write`, for a stream of any length. */
  async *writeAll(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const lines of wholeLines(chunks, ROW_GROUP.bytes)) yield this.write(lines);
  }

  /** Returns the last bytes of the file, which include the footer. */
  finish(): Buffer {
    const { writer } = this;
    // Set only now, because it makes the library serialize the values again, which rounds numbers.
    writer.schema = writer.schema.map((element) =>
      element.logical_type?.type === "JSON" ? { ...element, converted_type: "JSON" } : element,
    );
    void writer.finish();
    return this.takeBytes();
  }

  /** The library keeps the least and greatest string for the footer. As views, they would keep all rows in memory. */
  private detachStatistics(): void {
    for (const { meta_data: column } of this.writer.row_groups.at(-1)?.columns ?? []) {
      const statistics = column?.statistics;
      if (statistics?.min_value instanceof Uint8Array) statistics.min_value = new Uint8Array(statistics.min_value);
      if (statistics?.max_value instanceof Uint8Array) statistics.max_value = new Uint8Array(statistics.max_value);
    }
  }

  /** Also releases the buffer, because many files may be open. */
  private takeBytes(): Buffer {
    const { bytes } = this;
    const taken = Buffer.from(bytes.getBuffer());
    bytes.buffer = new ArrayBuffer(0);
    bytes.view = new DataView(bytes.buffer);
    bytes.index = 0;
    return taken;
  }
}
