import type { CodecName } from "@mqb/codecs";
import type { RejectedRecord } from "@mqb/formats";
import { writeJson } from "@mqb/json";
import {
  type Columns,
  type ConvertedRow,
  type Fields,
  formatFields,
  loadParquetWriter,
  type ParquetFile,
  parquetErrors,
  parseFields,
  parseRow,
  RowSchema,
  TypeConflict,
} from "@mqb/parquet";
import { errors, type MessageBatch } from "@mqb/sdk";
import type { FileEncoder, FileFormat, PreparedBatch } from "./file-format.ts";
import { type ParquetContext, ParquetRows, type RowOptions } from "./parquet-rows.ts";

/** The estimated memory of the rows at which they are encoded as a row group. */
const ROW_GROUP_BYTES = 12 * 1024 * 1024;
/** A converted row takes about twice the bytes of its JSON, and encoding adds this much for each column, even if it is null. */
const BYTES_PER_COLUMN = 16;
const TARGET = "the Parquet output";

export interface ParquetOptions extends RowOptions {
  /** The codec of the columns. */
  readonly compression: CodecName | "none";
}

/** A row, or its JSON while one of its fields has no fixed type. */
type Row = ConvertedRow | Buffer;

interface PreparedRows extends PreparedBatch {
  readonly rows: readonly (Row | undefined)[];
  /** The length of each payload. */
  readonly sizes: Uint32Array;
  /** The `RowSchema.version` that a file needs for these rows. */
  readonly version: number;
}

/**
 * Opens the format of Parquet files that share one schema. Inferred types are fixed when the first row group is encoded.
 * @param storedState The result of `state()` in an earlier run.
 * @throws A `config` error if `options.schema` contradicts the stored types.
 */
export async function openParquetFormat(
  options: ParquetOptions,
  context: ParquetContext,
  storedState: string | undefined,
): Promise<FileFormat> {
  const input = new ParquetRows(options, context);
  const schema = openSchema(input.declared, parseState(storedState));
  const begin = await loadParquetWriter(options.compression === "none" ? undefined : options.compression);
  return {
    prepare: (batch) => prepare(batch, input, schema),
    create: () => new ParquetEncoder(schema, begin),
    state(stored) {
      try {
        const fields = schema.unite(parseState(stored));
        return fields.size > 0 ? formatFields(fields) : undefined;
      } catch (cause) {
        if (!(cause instanceof TypeConflict)) throw cause;
        const reason = `another writer has stored the field "${cause.field}" as ${cause.first}, not as ${cause.second}`;
        throw errors.UNAVAILABLE(
          { target: TARGET, reason },
          { hint: "the open files are written again with that type" },
        );
      }
    },
  };
}

/** @throws A `config` error if a declared type differs from that of the existing files. */
export function openSchema(declared: Fields, stored: Fields): RowSchema {
  try {
    return new RowSchema(declared, stored);
  } catch (cause) {
    if (!(cause instanceof TypeConflict)) throw cause;
    const { field, first, second } = cause;
    throw errors.INVALID_CONFIG(
      {
        target: TARGET,
        reason: `schema declares the field "${field}" as ${second}, but the existing data has ${first}`,
      },
      { hint: `declare it as ${first}, or write to a new location` },
    );
  }
}

function parseState(state: string | undefined): Fields {
  try {
    return parseFields(state ?? "{}");
  } catch (cause) {
    const hint = "restore the folder _mqb, or write to a new location";
    throw errors.INVALID_CONFIG({ target: TARGET, reason: "its stored schema is invalid" }, { cause, hint });
  }
}

async function prepare(batch: MessageBatch, input: ParquetRows, schema: RowSchema): Promise<PreparedRows> {
  await input.load(batch);
  const rows = new Array<Row | undefined>(batch.length);
  const sizes = new Uint32Array(batch.length);
  const rejected: RejectedRecord[] = [];
  for (let index = 0; index < batch.length; index++) {
    try {
      const { row, isRewritten, source } = input.read(batch, index);
      const payload = batch.payload(index);
      rows[index] = schema.add(row, source) ?? (isRewritten ? writeJson(row) : Buffer.from(payload));
      sizes[index] = payload.length;
    } catch (error) {
      rejected.push({ index, error });
    }
  }
  if (schema.width > 0) return { rows, sizes, rejected, version: schema.version };
  const causes = new Map(rejected.map(({ index, error }) => [index, error]));
  const empty = parquetErrors.INVALID_ROW({ reason: "it has no fields" });
  const all = Array.from(rows.keys(), (index) => ({ index, error: causes.get(index) ?? empty }));
  return { rows: [], sizes, rejected: all, version: schema.version };
}

/** Buffers the rows of one row group. The file takes the columns that the schema has when its first group is encoded. */
class ParquetEncoder implements FileEncoder {
  private readonly schema: RowSchema;
  private readonly begin: (columns: Columns) => ParquetFile;
  private file: ParquetFile | undefined;
  /** The version of the schema that `file` has. */
  private version = Infinity;
  private rows: Row[] = [];
  private payloadBytes = 0;

  constructor(schema: RowSchema, begin: (columns: Columns) => ParquetFile) {
    this.schema = schema;
    this.begin = begin;
  }

  get bufferedBytes(): number {
    return 2 * this.payloadBytes + this.rows.length * this.schema.width * BYTES_PER_COLUMN;
  }

  accepts(batch: PreparedBatch): boolean {
    return (batch as PreparedRows).version <= this.version;
  }

  async append(batch: PreparedBatch, indices: Uint32Array): Promise<readonly Buffer[]> {
    const { rows, sizes } = batch as PreparedRows;
    const chunks: Buffer[] = [];
    for (const index of indices) {
      this.rows.push(rows[index]!);
      this.payloadBytes += sizes[index]!;
      if (this.bufferedBytes >= ROW_GROUP_BYTES) chunks.push(...this.encode());
    }
    return chunks;
  }

  async drain(): Promise<readonly Buffer[]> {
    return this.encode();
  }

  async finish(): Promise<readonly Buffer[]> {
    return [...this.encode(), this.open().finish()];
  }

  private open(): ParquetFile {
    if (this.file) return this.file;
    this.version = this.schema.version;
    return (this.file = this.begin(this.schema.fix()));
  }

  private encode(): Buffer[] {
    if (this.rows.length === 0) return [];
    const file = this.open();
    const rows = this.rows.map((row) => (Buffer.isBuffer(row) ? this.schema.convert(parseRow(row)) : row));
    this.rows = [];
    this.payloadBytes = 0;
    return [file.write(rows)];
  }
}
