import type { BlockCompressor } from "@mqb/codecs";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { ByteWriter } from "hyparquet-writer";
import { type Chunk, LENGTH_BYTES, type PlainValues, valueEnd } from "./column.ts";
import { bitWidth, buildDictionary, type Dictionary } from "./dictionary-encoder.ts";
import { writeHybrid } from "./hybrid-encoder.ts";
import { statisticsOf } from "./statistics.ts";
import type { ChunkMetadata, ColumnChunk, Encoding, OffsetIndex, PageHeader } from "./written-metadata.ts";

/** A page ends with the row that reaches one of these. With a dictionary, only its entries count. */
const PAGE = { bytes: 256 * 1024, entries: 65_536 };

export interface PageFormat {
  readonly codec: ChunkMetadata["codec"];
  readonly compress: BlockCompressor;
  readonly writePageHeader: (file: ByteWriter, header: PageHeader) => void;
}

/** What the footer says about a column chunk. */
export interface WrittenChunk {
  readonly chunk: ColumnChunk;
  readonly offsetIndex: OffsetIndex;
}

/** The start or end of a page, as the number of rows, entries, values and bytes of plain values before it. */
interface Boundary {
  readonly row: number;
  readonly entry: number;
  readonly value: number;
  readonly byte: number;
}

const CHUNK_START: Boundary = { row: 0, entry: 0, value: 0, byte: 0 };

/** Appends the columns of a row group to a file, each as an optional dictionary page and data pages of version 2. */
export class ChunkWriter {
  private readonly format: PageFormat;
  private readonly file: ByteWriter;
  private readonly page = new GrowingBuffer();
  /** The bytes that compression has saved in the current chunk. */
  private saved = 0;

  constructor(format: PageFormat, file: ByteWriter) {
    this.format = format;
    this.file = file;
  }

  write(column: Chunk): WrittenChunk {
    const { file } = this;
    const { values } = column;
    const type = column.element.type!;
    const start = file.offset;
    this.saved = 0;

    const dictionary = type === "BOOLEAN" ? undefined : buildDictionary(values);
    const directEncoding = type === "BOOLEAN" ? "RLE" : "PLAIN";
    const encoding = dictionary ? "RLE_DICTIONARY" : directEncoding;
    if (dictionary) this.writeDictionaryPage(dictionary.entries);

    const pages: OffsetIndex["page_locations"] = [];
    for (let from = CHUNK_START; from.entry < column.definitions.length; ) {
      const to = pageEnd(column, from, dictionary ? Infinity : PAGE.bytes);
      const { offset } = file;
      this.writeDataPage(column, from, to, encoding, dictionary);
      pages.push({
        offset: BigInt(offset),
        compressed_page_size: file.offset - offset,
        first_row_index: BigInt(from.row),
      });
      from = to;
    }

    const dataPages = { page_type: "DATA_PAGE_V2", encoding, count: pages.length } as const;
    const chunk: ColumnChunk = {
      file_offset: BigInt(start),
      meta_data: {
        type,
        path_in_schema: [...column.path],
        codec: this.format.codec,
        num_values: BigInt(column.definitions.length),
        total_compressed_size: BigInt(file.offset - start),
        total_uncompressed_size: BigInt(file.offset - start + this.saved),
        data_page_offset: pages[0]!.offset,
        statistics: statisticsOf(column, dictionary?.entries ?? values),
        encodings: [encoding],
        encoding_stats: [dataPages],
        ...(dictionary && {
          dictionary_page_offset: BigInt(start),
          encodings: ["PLAIN", encoding],
          encoding_stats: [{ page_type: "DICTIONARY_PAGE", encoding: "PLAIN", count: 1 }, dataPages],
        }),
      },
    };
    return { chunk, offsetIndex: { page_locations: pages } };
  }

  private writeDictionaryPage({ bytes, count }: PlainValues): void {
    const header = { num_values: count, encoding: "PLAIN" } as const;
    this.writePage({ type: "DICTIONARY_PAGE", dictionary_page_header: header }, new Uint8Array(), bytes);
  }

  private writeDataPage(
    column: Chunk,
    from: Boundary,
    to: Boundary,
    encoding: Encoding,
    dictionary: Dictionary | undefined,
  ): void {
    const { page } = this;
    page.length = 0;
    if (column.repetition > 0)
      writeHybrid(column.repetitions.subarray(from.entry, to.entry), bitWidth(column.repetition), page);
    const repetitionBytes = page.length;
    writeHybrid(column.definitions.subarray(from.entry, to.entry), bitWidth(column.definition), page);
    const levels = page.written();

    const plain = column.values.bytes.subarray(from.byte, to.byte);
    if (dictionary) writeIndices(dictionary.indices.subarray(from.value, to.value), dictionary.entries.count, page);
    else if (encoding === "RLE") writeBooleans(plain, page);

    const header = {
      num_values: to.entry - from.entry,
      num_nulls: to.entry - from.entry - (to.value - from.value),
      num_rows: to.row - from.row,
      encoding,
      repetition_levels_byte_length: repetitionBytes,
      definition_levels_byte_length: levels.length - repetitionBytes,
      is_compressed: true,
    };
    const data = encoding === "PLAIN" ? plain : page.written(levels.length);
    this.writePage({ type: "DATA_PAGE_V2", data_page_header_v2: header }, levels, data);
  }

  /** Levels are not compressed. */
  private writePage(header: Omit<PageHeader, `${string}_page_size`>, levels: Uint8Array, data: Uint8Array): void {
    const { file, format } = this;
    const compressed = format.compress(data);
    this.saved += data.length - compressed.length;

    format.writePageHeader(file, {
      ...header,
      uncompressed_page_size: levels.length + data.length,
      compressed_page_size: levels.length + compressed.length,
    });
    file.appendBytes(levels);
    file.appendBytes(compressed);
  }
}

function pageEnd(column: Chunk, from: Boundary, maxBytes: number): Boundary {
  const { definitions, repetitions, definition, values } = column;
  const isRepeated = column.repetition > 0;
  // Outside of lists, each entry is a row, so the last page needs no count.
  const rest = { bytes: values.bytes.length - from.byte, entries: definitions.length - from.entry };
  if (!isRepeated && rest.bytes <= maxBytes && rest.entries <= PAGE.entries)
    return { row: definitions.length, entry: definitions.length, value: values.count, byte: values.bytes.length };

  let { row, entry, value, byte } = from;
  for (; entry < definitions.length; entry++) {
    if (!isRepeated || repetitions[entry] === 0) {
      if (byte - from.byte >= maxBytes || entry - from.entry >= PAGE.entries) break;
      row++;
    }
    if (definitions[entry] !== definition) continue;
    value++;
    byte = valueEnd(values, byte);
  }
  return { row, entry, value, byte };
}

function writeIndices(indices: Uint16Array, dictionarySize: number, out: GrowingBuffer): void {
  const width = bitWidth(dictionarySize - 1);
  out.byte(width);
  writeHybrid(indices, width, out);
}

function writeBooleans(booleans: Uint8Array, out: GrowingBuffer): void {
  const start = out.length;
  out.reserve(LENGTH_BYTES);
  out.length += LENGTH_BYTES;
  writeHybrid(new Uint16Array(booleans), 1, out);
  out.bytes.writeUInt32LE(out.length - start - LENGTH_BYTES, start);
}
