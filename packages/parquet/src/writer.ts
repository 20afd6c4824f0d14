import { type BlockCompressor, type CodecName, openBlockCompressor } from "@mqb/codecs";
import type { ColumnDescription, MessageBatch } from "@mqb/core/plugin";
import type { JsonObject } from "@mqb/json";
import type * as Library from "hyparquet-writer";
import { parquetErrors } from "./errors.ts";
import { type Column, parseRow, RowSchema, rowNormalizer } from "./schema.ts";

/** The `created_by` of the files that `ParquetWriter` writes. */
export const CREATED_BY = "mqb (hyparquet-writer)";

const CODECS = { gzip: "GZIP", lz4: "LZ4_RAW", zstd: "ZSTD" } as const;

/** Encodes one Parquet file at a time, row group by row group. */
export class ParquetWriter {
  private readonly library: typeof Library;
  private readonly codec: CodecName | undefined;
  private readonly compress: BlockCompressor | undefined;
  private file: { columns: readonly Column[]; bytes: Library.ByteWriter; writer: Library.ParquetWriter } | undefined;

  private constructor(library: typeof Library, codec: CodecName | undefined, compress: BlockCompressor | undefined) {
    this.library = library;
    this.codec = codec;
    this.compress = compress;
  }

  /** @param codec The column codec; `undefined` for none. */
  static async load(codec: CodecName | undefined): Promise<ParquetWriter> {
    return new ParquetWriter(await import("hyparquet-writer"), codec, codec && (await openBlockCompressor(codec)));
  }

  /** Starts a file. Every row that follows must have been added to `schema`. */
  begin(schema: RowSchema): void {
    const columns = schema.columns();
    const bytes = new this.library.ByteWriter();
    const codec = this.codec ? CODECS[this.codec] : "UNCOMPRESSED";
    const writer = new this.library.ParquetWriter({
      writer: bytes,
      schema: [{ name: "schema", num_children: columns.length }, ...columns.flatMap((column) => column.elements)],
      codec,
      compressors: this.compress ? { [codec]: this.compress } : {},
      createdBy: CREATED_BY,
    });
    this.file = { columns, bytes, writer };
  }

  /** Encodes one row group and returns the next bytes of the file. */
  write(rows: readonly JsonObject[]): Buffer {
    const { columns, writer } = this.file!;
    const columnData = columns.map((column) => ({
      name: column.name,
      ...(column.encoding && { encoding: column.encoding }),
      data: rows.map((row) => column.convert(row.get(column.name))),
    }));
    void writer.write({ columnData, rowGroupSize: rows.length });
    return this.takeBytes();
  }

  /** Returns the last bytes of the file, which include the footer. */
  finish(): Buffer {
    const { writer } = this.file!;
    // Set only now, because it makes the library serialize the values again, which rounds numbers.
    for (const element of writer.schema) if (element.logical_type?.type === "JSON") element.converted_type = "JSON";
    void writer.finish();
    const bytes = this.takeBytes();
    this.file = undefined;
    return bytes;
  }

  private takeBytes(): Buffer {
    const { bytes } = this.file!;
    const taken = Buffer.from(bytes.getBuffer());
    bytes.index = 0;
    return taken;
  }
}

export interface EncodedParquet {
  /** A complete file, or nothing if no message could become a row. */
  readonly chunks: readonly Buffer[];
  readonly rejected: readonly { readonly index: number; readonly error: unknown }[];
}

/** Encodes a batch as one file with a schema of its own. */
export function encodeParquet(
  writer: ParquetWriter,
  batch: MessageBatch,
  columns: readonly ColumnDescription[] = [],
): EncodedParquet {
  const schema = new RowSchema(new Map(columns.map((column) => [column.name, column])));
  const normalize = rowNormalizer(columns) ?? ((row: JsonObject) => row);
  const rows: JsonObject[] = [];
  const errors = new Map<number, unknown>();
  for (let index = 0; index < batch.length; index++) {
    try {
      const row = normalize(parseRow(batch.payload(index)));
      schema.add(row);
      rows.push(row);
    } catch (error) {
      errors.set(index, error);
    }
  }
  if (schema.isEmpty) {
    const empty = parquetErrors.INVALID_ROW({ reason: "it has no fields" });
    const rejected = Array.from({ length: batch.length }, (_, index) => ({ index, error: errors.get(index) ?? empty }));
    return { chunks: [], rejected };
  }
  writer.begin(schema);
  const rejected = Array.from(errors, ([index, error]) => ({ index, error }));
  return { chunks: [writer.write(rows), writer.finish()], rejected };
}
