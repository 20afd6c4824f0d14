/** Builds files from given pages, for layouts and defects that no writer produces on request. */
import { ByteWriter, ParquetWriter, type SchemaElement } from "hyparquet-writer";
import { serializeTCompactProtocol } from "hyparquet-writer/src/thrift.js";

type ColumnMetaData = NonNullable<ParquetWriter["row_groups"][number]["columns"][number]["meta_data"]>;

/** A page of 32-bit integers below 128. */
export interface Page {
  readonly kind: "v1" | "v2" | "dictionary";
  readonly values: readonly number[];
  readonly repetitions?: readonly number[];
  readonly definitions?: readonly number[];
  /** The values are indices into the dictionary. */
  readonly isCoded?: boolean;
  /** Replace the true numbers in the header. */
  readonly stated?: { readonly entries?: number; readonly size?: number; readonly storedSize?: number };
  /** The size of the statistics in the header. */
  readonly statisticsBytes?: number;
}

export const INTEGER: SchemaElement = { name: "v", type: "INT32", repetition_type: "REQUIRED" };
export const LIST: SchemaElement = { ...INTEGER, repetition_type: "REPEATED" };

const PLAIN = 0;
const RLE = 3;
const RLE_DICTIONARY = 8;
const PAGE_TYPES = { v1: 0, dictionary: 2, v2: 3 };

/** Returns a file with one row group, and one chunk for each leaf of `field`. */
export function fileOf(
  field: readonly SchemaElement[],
  rows: number,
  chunks: readonly (readonly Page[])[],
  metadata: Partial<ColumnMetaData> = {},
): Buffer {
  const bytes = new ByteWriter();
  const writer = new ParquetWriter({ writer: bytes, schema: [{ name: "root", num_children: 1 }, ...field] });

  const columns = chunks.map((pages) => {
    const start = BigInt(bytes.offset);
    for (const page of pages) writePage(page, bytes);
    const size = BigInt(bytes.offset) - start;
    const chunk: ColumnMetaData = {
      type: "INT32",
      encodings: ["PLAIN"],
      path_in_schema: ["v"],
      codec: "UNCOMPRESSED",
      num_values: BigInt(rows),
      total_compressed_size: size,
      total_uncompressed_size: size,
      data_page_offset: start,
      ...metadata,
    };
    return { file_offset: start, meta_data: chunk };
  });

  writer.row_groups.push({ columns, num_rows: BigInt(rows), total_byte_size: BigInt(bytes.offset) });
  writer.num_rows = BigInt(rows);
  void writer.finish();
  return Buffer.from(bytes.getBuffer());
}

function writePage(page: Page, bytes: ByteWriter): void {
  const { kind, values, repetitions = [], definitions = [], isCoded, stated, statisticsBytes = 0 } = page;
  const runs = (numbers: readonly number[]): Buffer => Buffer.from(numbers.flatMap((number) => [2, number]));
  const integers = (numbers: readonly number[]): Buffer => Buffer.from(Int32Array.from(numbers).buffer);

  const levels = [runs(repetitions), runs(definitions)]
    .filter(({ length }) => length > 0)
    .flatMap((part) => (kind === "v1" ? [integers([part.length]), part] : [part]));
  const body = Buffer.concat([...levels, ...(isCoded ? [Buffer.of(8), runs(values)] : [integers(values)])]);

  const entries = stated?.entries ?? (definitions.length || values.length);
  const encoding = isCoded ? RLE_DICTIONARY : PLAIN;
  const statistics = { field_1: new Uint8Array(statisticsBytes) };
  const details = {
    v1: { field_5: { field_1: entries, field_2: encoding, field_3: RLE, field_4: RLE, field_5: statistics } },
    dictionary: { field_7: { field_1: entries, field_2: PLAIN } },
    v2: {
      field_8: {
        field_1: entries,
        field_4: encoding,
        field_5: 2 * definitions.length,
        field_6: 2 * repetitions.length,
      },
    },
  };
  serializeTCompactProtocol(bytes, {
    field_1: PAGE_TYPES[kind],
    field_2: stated?.size ?? body.length,
    field_3: stated?.storedSize ?? body.length,
    ...details[kind],
  });
  bytes.appendBytes(body);
}
