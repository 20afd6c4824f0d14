import {
  type CsvConfig,
  CsvEncoder,
  createEncoder,
  csvSettings,
  type EncodedBatch,
  type FormatName,
  formatErrors,
  formatOf,
  JSON_ARRAY,
  parseDelimiter,
} from "@mqb/formats";
import { codeOf, type MessageBatch } from "@mqb/sdk";
import type { FileEncoder, FileFormat, PreparedBatch } from "./file-format.ts";

export interface RecordOptions {
  readonly format: FormatName | "parquet";
  readonly delimiter?: string | null | undefined;
  readonly csv?: CsvConfig | null | undefined;
  readonly single_line_json?: boolean | null | undefined;
}

/** A batch that has been encoded as a whole, to find the invalid messages. */
interface PreparedRecords extends PreparedBatch, EncodedBatch {
  readonly batch: MessageBatch;
  readonly columns?: readonly string[] | undefined;
}

const COMMA = Buffer.from(",");
const NO_CHUNKS: readonly Buffer[] = [];

/**
 * Opens a format that is not Parquet.
 * @param sharesColumns CSV files have the columns of all earlier ones, in the same order, and not only those of their batch.
 * @param state The stored result of `FileFormat.state`.
 */
export function openRecordFormat(
  options: RecordOptions,
  onDroppedField: (key: string) => void,
  sharesColumns: boolean,
  state: string | undefined,
): FileFormat {
  const format = formatOf(options.format as FormatName);
  if (format === "csv") return csvFormat(options, onDroppedField, sharesColumns, state);
  const encoder = createEncoder(format, parseDelimiter(options.delimiter)!, options.single_line_json === true);
  const encode = (prepared: PreparedBatch, indices: Uint32Array): readonly Buffer[] => {
    const { batch, chunks } = prepared as PreparedRecords;
    return isWhole(prepared, indices) ? chunks : encoder.encode(batch.select(indices)).chunks;
  };
  return {
    prepare: async (batch): Promise<PreparedRecords> => ({ batch, ...encoder.encode(batch) }),
    create() {
      if (format !== "json_array") return recordFile(encode);
      let hasItems = false;
      const items: Encode = (prepared, indices, isFirst) => {
        hasItems = true;
        return [isFirst ? JSON_ARRAY.head : COMMA, encode(prepared, indices)[1]!];
      };
      return { ...recordFile(items), finish: async () => [...(hasItems ? [] : [JSON_ARRAY.head]), JSON_ARRAY.tail] };
    },
    state: () => undefined,
  };
}

function csvFormat(
  options: RecordOptions,
  onDroppedField: (key: string) => void,
  sharesColumns: boolean,
  state?: string,
): FileFormat {
  const settings = { csv: csvSettings(options.csv ?? undefined), delimiter: parseDelimiter(options.delimiter)! };
  const encoder = new CsvEncoder({ ...settings, onDroppedField });
  const isShared = sharesColumns && settings.csv.columns.length === 0;
  const parse = (text: string | undefined) => (text === undefined ? undefined : (JSON.parse(text) as string[]));
  let shared: readonly string[] | undefined = isShared ? parse(state) : undefined;
  /** Returns the columns that the batch needs. A field without a column adds one. */
  const widened = (batch: MessageBatch, columns: readonly string[]): readonly string[] => {
    const { rejected } = encoder.encode(batch, { columns, empty: false });
    if (!rejected.some(({ error }) => codeOf(error) === formatErrors.CSV_NEW_COLUMN.code)) return columns;
    return union(columns, encoder.encode(batch, { columns: undefined, empty: false }).columns);
  };
  return {
    async prepare(batch): Promise<PreparedRecords> {
      const encoded = encoder.encode(batch, { columns: shared && widened(batch, shared), empty: false });
      if (isShared) shared = encoded.columns ?? shared;
      return { batch, ...encoded };
    },
    create() {
      let header: string | undefined;
      const rows: Encode = (prepared, indices, empty) => {
        const { batch, chunks, columns } = prepared as PreparedRecords;
        header ??= JSON.stringify(columns);
        if (!empty && isWhole(prepared, indices)) return chunks;
        return encoder.encode(batch.select(indices), { columns, empty }).chunks;
      };
      const accepts = (prepared: PreparedBatch): boolean =>
        header === undefined || header === JSON.stringify((prepared as PreparedRecords).columns);
      return { ...recordFile(rows), accepts };
    },
    state(stored) {
      if (!isShared || !shared) return stored;
      return JSON.stringify((shared = union(parse(stored) ?? [], shared)));
    },
  };
}

type Encode = (prepared: PreparedBatch, indices: Uint32Array, isFirst: boolean) => readonly Buffer[];

function recordFile(encode: Encode): FileEncoder {
  let isEmpty = true;
  return {
    bufferedBytes: 0,
    accepts: () => true,
    async append(prepared, indices) {
      const chunks = encode(prepared, indices, isEmpty);
      isEmpty = false;
      // The chunks may be views of the batch or of a much larger buffer.
      return [Buffer.concat(chunks)];
    },
    drain: async () => NO_CHUNKS,
    finish: async () => NO_CHUNKS,
  };
}

function isWhole(prepared: PreparedBatch, indices: Uint32Array): boolean {
  return indices.length + prepared.rejected.length === (prepared as PreparedRecords).batch.length;
}

function union(first: readonly string[], second: readonly string[] = []): readonly string[] {
  return [...new Set([...first, ...second])];
}
