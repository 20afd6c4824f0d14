import type { CodecName } from "@mqb/codecs";
import {
  checkDeclaration,
  type Fields,
  formatFields,
  loadParquetWriter,
  type ParquetFile,
  parseFields,
  RESCUE_COLUMN,
  RowSchema,
  TypeConflict,
} from "@mqb/parquet";
import { batchOf, errors, Message, type MessageBatch, type OpenContext } from "@mqb/sdk";
import { readPrefix } from "@mqb/sdk/tables";
import type { FileEncoder, FileFormat, PreparedBatch } from "./file-format.ts";
import { type AddedRows, linesAt, type ParquetContext, ParquetRows, type RowOptions } from "./parquet-rows.ts";

/** The estimated memory of the rows at which they are encoded as a row group. */
const ROW_GROUP_BYTES = 12 * 1024 * 1024;
const TARGET = "the Parquet output";

export interface ParquetOptions extends RowOptions {
  /** The codec of the columns. */
  readonly compression: CodecName | "none";
}

type FolderContext = ParquetContext & Pick<OpenContext, "log" | "tables">;

interface PreparedRows extends AddedRows {
  /** The `RowSchema.version` that a file needs for these rows. */
  readonly version: number;
}

/**
 * Opens the format of Parquet files that share one schema. The first types come from the prefix of the input. If the route
 * cannot read ahead, and for later fields, they come from the rows that have arrived when the next file encodes its first.
 * @param storedState The result of `state()` in an earlier run.
 * @throws A `config` error if `options.schema` contradicts the stored types.
 */
export async function openParquetFormat(
  options: ParquetOptions & { readonly target: string },
  context: FolderContext,
  storedState: string | undefined,
): Promise<FileFormat> {
  const input = new ParquetRows({ ...options, hasRescueColumn: true }, context);
  const storedFields = parseState(storedState);
  checkDeclaredTypes(storedFields, input.declared);

  const reported = new Set<string>();
  const onRescue = (path: string, reason: string): void => {
    if (reported.has(path)) return;
    reported.add(path);
    context.log.warn(
      `${options.target}: the field ${JSON.stringify(path)} has values that are stored in the column ${RESCUE_COLUMN}, because ${reason}; convert the field with the edit step, or declare its type in schema and write to a new location`,
    );
  };
  const schema = new RowSchema(input.declared, { stored: storedFields, onRescue });
  // A field with the name of the rescue column is renamed instead.
  const omitted = options.omit?.filter((name) => name !== RESCUE_COLUMN);
  const begin = await loadParquetWriter(options.compression === "none" ? undefined : options.compression, omitted);
  let hasPrefix = false;
  return {
    async prepare(batch): Promise<PreparedRows> {
      await input.load(batch);
      if (!hasPrefix) await inferFromPrefix(batch, input, schema, context);
      hasPrefix = true;
      return { ...input.add(batch, schema), version: schema.version };
    },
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

/** @throws A `config` error unless each declared type is that of the existing files, or a wider number. */
export function checkDeclaredTypes(stored: Fields, declared: Fields): void {
  try {
    checkDeclaration(stored, declared);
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

async function inferFromPrefix(
  batch: MessageBatch,
  input: ParquetRows,
  schema: RowSchema,
  context: FolderContext,
): Promise<void> {
  // One batch of a live source says less than the rows that arrive until the first row group is full.
  const readsAhead = ((await context.tables.peekInput?.(1, 1)) ?? []).length > 0;
  if (!readsAhead) return;

  const metadata = batch.metadata(0);
  const payloads = await readPrefix(context, batch);
  input.add(batchOf(payloads.map((payload) => new Message(payload, metadata))), schema);
  schema.fix();
}

/** Buffers the rows of one row group. The file takes the columns that the schema has when its first group is encoded. */
class ParquetEncoder implements FileEncoder {
  private readonly schema: RowSchema;
  private readonly begin: (columns: Fields) => ParquetFile;
  private file: ParquetFile | undefined;
  /** The version of the schema that `file` has. */
  private version = Infinity;
  private lines: Buffer[] = [];
  private payloadBytes = 0;

  constructor(schema: RowSchema, begin: (columns: Fields) => ParquetFile) {
    this.schema = schema;
    this.begin = begin;
  }

  /** Encoding a row takes twice the bytes of its JSON. */
  get bufferedBytes(): number {
    return 2 * this.payloadBytes;
  }

  accepts(batch: PreparedBatch): boolean {
    return (batch as PreparedRows).version <= this.version;
  }

  async append(batch: PreparedBatch, indices: Uint32Array): Promise<readonly Buffer[]> {
    const lines = linesAt(batch as PreparedRows, indices);
    this.lines.push(lines);
    this.payloadBytes += lines.length;
    return this.bufferedBytes >= ROW_GROUP_BYTES ? this.encode() : [];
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
    if (this.payloadBytes === 0) return [];
    const lines = Buffer.concat(this.lines);
    this.lines = [];
    this.payloadBytes = 0;
    return [this.open().write(lines)];
  }
}
