import { type CodecName, openBlockCompressor } from "@mqb/codecs";
import { JsonIndex } from "@mqb/json";
import { asBuffer } from "@mqb/sdk";
import type { ByteWriter } from "hyparquet-writer";
import type { writeIndexes } from "hyparquet-writer/src/indexes.js";
import type { writeMetadata } from "hyparquet-writer/src/metadata.js";
import { ChunkWriter, type PageFormat, type WrittenChunk } from "./chunk-writer.ts";
import type { Fields } from "./field-type.ts";
import { wholeLines } from "./lines.ts";
import { ACCEPTED_ROW } from "./nodes.ts";
import { Shredder, schemaElements } from "./shredder.ts";
import type { RowGroup } from "./written-metadata.ts";

/** The `created_by` of the files that `ParquetFile` writes. */
export const CREATED_BY = "mqb (hyparquet-writer)";

const MIB = 1024 * 1024;
/** Each column chunk has a fixed cost, so a group with many columns is larger. The sizes are those of levels and values. */
const GROUP_BYTES = { min: 4 * MIB, perColumn: 16 * 1024, max: 16 * MIB };
const MAX_GROUP_ROWS = 65_536;
/** Bounds rows × columns, because nulls take memory in a reader. */
const MAX_GROUP_CELLS = 2 ** 25;
const CODECS = { gzip: "GZIP", lz4: "LZ4_RAW", zstd: "ZSTD" } as const;
const MAGIC = Buffer.from("PAR1");
const NEWLINE = 0x0a;

/** The codec, and the parts of the library that serialize headers and the footer. */
interface FileFormat extends PageFormat {
  readonly ByteWriter: typeof ByteWriter;
  readonly writeIndexes: typeof writeIndexes;
  readonly writeMetadata: typeof writeMetadata;
}

/**
 * Loads the library, and returns a function that starts a file.
 * @param codec The column codec; `undefined` for none.
 * @param omitted The columns that stay null, even if a row has their key.
 */
export async function loadParquetWriter(
  codec: CodecName | undefined,
  omitted: readonly string[] = [],
): Promise<(columns: Fields) => ParquetFile> {
  const format: FileFormat = {
    codec: codec ? CODECS[codec] : "UNCOMPRESSED",
    compress: codec ? await openBlockCompressor(codec) : (bytes) => bytes,
    ByteWriter: (await import("hyparquet-writer/src/bytewriter.js")).ByteWriter,
    writePageHeader: (await import("hyparquet-writer/src/datapage.js")).writePageHeader,
    writeIndexes: (await import("hyparquet-writer/src/indexes.js")).writeIndexes,
    writeMetadata: (await import("hyparquet-writer/src/metadata.js")).writeMetadata,
  };
  return (columns) => new ParquetFile(format, columns, omitted);
}

/** Encodes one file, row group by row group. Between calls it holds only the footer, because many files may be open. */
export class ParquetFile {
  private readonly format: FileFormat;
  private readonly fields: Fields;
  private readonly omitted: readonly string[];
  private readonly groups: RowGroup[] = [];
  private readonly chunks: WrittenChunk[] = [];
  /** The bytes that were not returned yet. Its `offset` is the size of the file. */
  private bytes: ByteWriter;

  constructor(format: FileFormat, fields: Fields, omitted: readonly string[]) {
    this.format = format;
    this.fields = fields;
    this.omitted = omitted;
    this.bytes = new format.ByteWriter();
    this.bytes.appendBytes(MAGIC);
  }

  /**
   * Encodes rows, usually as one row group, and returns the next bytes of the file.
   * @param lines JSON Lines of rows that were added to the schema before it returned the file's columns.
   */
  write(lines: Buffer): Buffer {
    const shredder = new Shredder(this.fields, this.omitted);
    this.addLines(lines, shredder);
    this.endGroup(shredder);
    return this.takeBytes();
  }

  /** Like `write`, for a stream of any length. */
  async *writeAll(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    const shredder = new Shredder(this.fields, this.omitted);
    for await (const lines of wholeLines(chunks, 0)) {
      this.addLines(lines, shredder);
      if (this.bytes.index > 0) yield this.takeBytes();
    }
    this.endGroup(shredder);
    yield this.takeBytes();
  }

  /** Returns the last bytes of the file, which include the footer. */
  finish(): Buffer {
    const { format, bytes, groups } = this;
    format.writeIndexes(bytes, this.chunks);
    format.writeMetadata(bytes, {
      version: 2,
      created_by: CREATED_BY,
      schema: schemaElements(this.fields),
      num_rows: groups.reduce((rows, group) => rows + group.num_rows, 0n),
      row_groups: groups,
      metadata_length: 0,
    });
    bytes.appendBytes(MAGIC);
    return this.takeBytes();
  }

  private addLines(lines: Buffer, shredder: Shredder): void {
    const { columnCount } = shredder;
    const maxBytes = Math.min(Math.max(columnCount * GROUP_BYTES.perColumn, GROUP_BYTES.min), GROUP_BYTES.max);
    const maxRows = Math.min(MAX_GROUP_ROWS, MAX_GROUP_CELLS / columnCount);

    const row = new JsonIndex();
    for (let start = 0; start < lines.length; ) {
      const end = lines.indexOf(NEWLINE, start);
      row.read(lines, start, end, ACCEPTED_ROW);
      shredder.add(row);
      if (shredder.rows >= maxRows || shredder.byteLength >= maxBytes) this.endGroup(shredder);
      start = end + 1;
    }
  }

  private endGroup(shredder: Shredder): void {
    if (shredder.rows === 0 || shredder.columnCount === 0) return;

    const start = this.bytes.offset;
    const writer = new ChunkWriter(this.format, this.bytes);
    const { rows } = shredder;
    const written = shredder.flush((column) => writer.write(column));
    const columns = written.map(({ chunk }) => chunk);
    for (const chunk of written) this.chunks.push(chunk);
    this.groups.push({
      columns,
      num_rows: BigInt(rows),
      total_byte_size: columns.reduce((size, chunk) => size + chunk.meta_data!.total_uncompressed_size, 0n),
      total_compressed_size: BigInt(this.bytes.offset - start),
    });
  }

  private takeBytes(): Buffer {
    const { bytes } = this;
    this.bytes = new this.format.ByteWriter();
    this.bytes.offset = bytes.offset;
    return asBuffer(bytes.getBytes());
  }
}
