import { isJsonArray, type JsonObject, type JsonValue } from "@mqb/json";
import {
  describedType,
  type Fields,
  type FieldType,
  NULL_TYPE,
  parseDeclaration,
  parseRow,
  uniteFields,
} from "@mqb/parquet";
import type { MessageBatch, OpenContext } from "@mqb/sdk";
import {
  type ColumnType,
  InputTables,
  InvalidValue,
  readBytes,
  readChangeEvent,
  readJson,
  type TableDescription,
} from "@mqb/sdk/tables";
import * as z from "zod";
import { addChangeColumns, CHANGE_COLUMNS, sourceColumnName } from "./change-columns.ts";

/** The option `schema` of the outputs that write Parquet. */
export const parquetSchemaConfig = z
  .record(z.string(), z.unknown())
  .superRefine((declaration, context) => {
    try {
      uniteFields(CHANGE_COLUMNS, parseDeclaration(declaration));
    } catch (error) {
      context.addIssue({ code: "custom", message: (error as Error).message });
    }
  })
  .nullish()
  .meta({
    "x-mqb-side": "output",
    description:
      "With `format: parquet`, the types of some or all fields: `boolean`, `int8` to `int64`, `uint8` to `uint64`, `float32`, `double`, `decimal(P,S)`, `string`, `binary`, `uuid`, `date`, `time`, `timestamp`, `local_timestamp`, `json`, `list<TYPE>`, or a map for a struct. Strings are converted. Other fields get the input's type, or an inferred one.",
    examples: [{ at: "timestamp", price: "decimal(10,2)", "address.zip": "string" }],
  });

export interface RowOptions {
  readonly schema?: Readonly<Record<string, unknown>> | null | undefined;
  /** Top-level fields that are not stored, such as those in the names of Hive folders. */
  readonly omit?: readonly string[] | undefined;
}

export type ParquetContext = Pick<OpenContext, "describeInput" | "routeInput" | "clock">;

type Decoder = (value: JsonValue) => JsonValue;
type RowType = FieldType & { kind: "struct" };

/** A message as the row that is written. */
export interface InputRow {
  readonly row: JsonObject;
  /** Whether `row` differs from the payload. */
  readonly isRewritten: boolean;
  /** The types that the input describes for it. */
  readonly source: RowType | undefined;
}

interface Table {
  readonly type: RowType;
  /** Convert fields to the form in which they are read from Parquet. */
  readonly decoders: ReadonlyMap<string, Decoder>;
}

/** Turns messages into Parquet rows: it finds the description of each, decodes its fields, and adds the change columns. */
export class ParquetRows {
  /** The fields of the option `schema`, and the change columns. */
  readonly declared: Fields;
  private readonly context: ParquetContext;
  private readonly omit: readonly string[];
  private readonly hasChanges: boolean;
  private readonly descriptions: InputTables;
  private readonly tables = new WeakMap<TableDescription, Table>();

  constructor({ schema, omit = [] }: RowOptions, context: ParquetContext) {
    this.context = context;
    this.omit = omit;
    this.hasChanges = context.routeInput?.changes === true;
    this.descriptions = new InputTables(context);
    const changeColumns = this.hasChanges ? CHANGE_COLUMNS : new Map();
    this.declared = this.omitFrom(uniteFields(parseDeclaration(schema ?? {}), changeColumns));
  }

  /** Call it before `read` for each batch. */
  load(batch: MessageBatch): Promise<void> {
    return this.descriptions.load(batch);
  }

  /** @throws A `permanent` error if the message cannot become a row. */
  read(batch: MessageBatch, index: number): InputRow {
    const metadata = batch.metadata(index);
    const description = this.descriptions.of(metadata);
    const table = description && this.tableOf(description);
    const payload = parseRow(batch.payload(index));
    let row = table?.decoders.size ? decode(payload, table) : payload;
    if (this.hasChanges) row = addChangeColumns(row, readChangeEvent(metadata));
    row = this.omitFrom(row);
    return { row, isRewritten: row !== payload, source: table?.type };
  }

  /** Returns the columns of an input with one table, for a file without rows. */
  async describe(): Promise<Fields | undefined> {
    const [description, other] = await this.context.describeInput();
    return description && !other ? this.tableOf(description).type.fields : undefined;
  }

  private omitFrom<T>(fields: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
    if (this.omit.length === 0) return fields;
    const kept = new Map(fields);
    for (const name of this.omit) kept.delete(name);
    return kept;
  }

  private tableOf(description: TableDescription): Table {
    let table = this.tables.get(description);
    if (table) return table;
    const { columns, fields: names = [], untyped } = description;
    const rename = this.hasChanges ? sourceColumnName : (name: string) => name;
    const fields = new Map<string, FieldType>(names.map((name) => [rename(name), NULL_TYPE]));
    const decoders = new Map<string, Decoder>();
    for (const [name, type] of untyped ? this.declared : [])
      if (type.kind !== "string") decoders.set(name, cellDecoder(type));
    for (const column of columns) {
      fields.set(rename(column.name), describedType(column));
      if (isEncoded(column.type)) decoders.set(column.name, decoderOf(column.type));
    }
    table = { type: { kind: "struct", fields: this.omitFrom(fields) }, decoders };
    this.tables.set(description, table);
    return table;
  }
}

function decode(payload: JsonObject, { decoders }: Table): JsonObject {
  const row = new Map(payload);
  for (const [name, decoder] of decoders) {
    try {
      if (row.has(name)) row.set(name, decoder(row.get(name)!));
    } catch (error) {
      // SQLite does not validate its JSON columns, so such a value stays a string.
      if (!(error instanceof InvalidValue)) throw error;
    }
  }
  return row;
}

function isEncoded(type: ColumnType): boolean {
  if (type.kind === "array") return isEncoded(type.element);
  return (type.kind === "json" && type.serialized === true) || (type.kind === "binary" && type.latin1 === true);
}

function decoderOf(type: ColumnType): Decoder {
  if (type.kind === "json") return (value) => readJson(value, type);
  if (type.kind !== "array") return (value) => (value === null ? null : readBytes(value, type).toString("hex"));
  const element = decoderOf(type.element);
  return (value) => (isJsonArray(value) ? value.map(element) : value);
}

/** In CSV, an empty cell of any type but `string` is null, and nested values are JSON. */
function cellDecoder({ kind }: FieldType): Decoder {
  const serialized = kind === "json" || kind === "array" || kind === "struct";
  return (value) => (value === "" ? null : readJson(value, { kind, serialized }));
}
