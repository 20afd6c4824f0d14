import { type CodecName, openBlockCompressor } from "@mqb/codecs";
import type * as Library from "hyparquet-writer";
import type { Columns, ConvertedRow } from "./schema.ts";

/** The `created_by` of the files that `ParquetFile` writes. */
export const CREATED_BY = "mqb (hyparquet-writer)";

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
    const columnData = this.columns.map(({ name, elements }) => {
      const data = rows.map((row) => row[name] ?? null);
      // The library's dictionaries do not distinguish 0 from -0.
      const isPlain = elements.some(({ type }) => type === "DOUBLE" || type === "FLOAT") && hasNegativeZero(data);
      return { name, data, ...(isPlain && { encoding: "PLAIN" as const }) };
    });
    void this.writer.write({ columnData, rowGroupSize: rows.length });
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

  private takeBytes(): Buffer {
    const taken = Buffer.from(this.bytes.getBuffer());
    this.bytes.index = 0;
    return taken;
  }
}

function hasNegativeZero(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return Object.is(value, -0);
  return (Array.isArray(value) ? value : Object.values(value)).some(hasNegativeZero);
}
