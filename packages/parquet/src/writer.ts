import { type CodecName, openBlockCompressor } from "@mqb/codecs";
import type * as Library from "hyparquet-writer";
import type { Columns, ConvertedRow } from "./schema.ts";

/** The `created_by` of the files that `ParquetFile` writes. */
export const CREATED_BY = "mqb (hyparquet-writer)";

const PAGE_BYTES = 256 * 1024;
const SAMPLE_SIZE = 1000;
const CODECS = { gzip: "GZIP", lz4: "LZ4_RAW", zstd: "ZSTD" } as const;

type Compression = Pick<ConstructorParameters<typeof Library.ParquetWriter>[0], "codec" | "compressors">;

/**
 * Loads the library, and returns a function that starts a file.
 * @param codec The column codec; `undefined` for none.
 */
export async function loadParquetWriter(codec: CodecName | undefined): Promise<(columns: Columns) => ParquetFile> {
  const library = await import("hyparquet-writer");
  const compression: Compression = codec
    ? { codec: CODECS[codec], compressors: { [CODECS[codec]]: await openBlockCompressor(codec) } }
    : { codec: "UNCOMPRESSED" };
  return (columns) => new ParquetFile(library, compression, columns);
}

/** Encodes one file, row group by row group. */
export class ParquetFile {
  private readonly columns: Columns;
  private readonly bytes: Library.ByteWriter;
  private readonly writer: Library.ParquetWriter;

  constructor(library: typeof Library, compression: Compression, columns: Columns) {
    this.columns = columns;
    this.bytes = new library.ByteWriter();
    this.writer = new library.ParquetWriter({
      ...compression,
      writer: this.bytes,
      schema: [{ name: "schema", num_children: columns.length }, ...columns.flatMap((column) => column.elements)],
      createdBy: CREATED_BY,
    });
  }

  /** Encodes one row group and returns the next bytes of the file. */
  write(rows: readonly ConvertedRow[]): Buffer {
    const columnData = this.columns.map((column) => columnSource(column, rows));
    void this.writer.write({ columnData, rowGroupSize: rows.length, pageSize: PAGE_BYTES });
    return this.takeBytes();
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

/** The values are collected when the library reaches the column, so that only one column is in memory twice. */
function columnSource({ name, elements }: Columns[number], rows: readonly ConvertedRow[]): Library.ColumnSource {
  // Such strings get no dictionary, and the library would allocate an `ArrayBuffer` for each.
  const isDistinctText = elements[0]!.converted_type === "UTF8" && isMostlyDistinct(name, rows);
  const hasFloats = elements.some(({ type }) => type === "DOUBLE" || type === "FLOAT");
  // The library's dictionaries do not distinguish 0 from -0.
  const isPlain = isDistinctText || (hasFloats && rows.some((row) => hasNegativeZero(row[name])));
  return {
    name,
    ...(isPlain && { encoding: "PLAIN" }),
    get data() {
      const values = rows.map((row) => row[name] ?? null);
      return isDistinctText ? values.map((text) => (text === null ? null : Buffer.from(text as string))) : values;
    },
  };
}

function isMostlyDistinct(name: string, rows: readonly ConvertedRow[]): boolean {
  const step = Math.ceil(rows.length / SAMPLE_SIZE);
  const sample = rows.filter((row, index) => index % step === 0 && row[name] != null).map((row) => row[name]);
  return new Set(sample).size > 0.95 * sample.length;
}

function hasNegativeZero(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return Object.is(value, -0);
  return (Array.isArray(value) ? value : Object.values(value)).some(hasNegativeZero);
}
