import type { RejectedRecord } from "@mqb/formats";
import { type BatchFields, compileBatchFields, isJsonArray, type JsonObject, type JsonValue } from "@mqb/json";
import {
  avoidRescueColumn,
  describedType,
  type Fields,
  type FieldType,
  NULL_TYPE,
  parquetErrors,
  parseDeclaration,
  type RowOrigin,
  type RowSchema,
  toLines,
  uniteFields,
} from "@mqb/parquet";
import type { MessageBatch, Metadata, OpenContext } from "@mqb/sdk";
import {
  type ColumnType,
  InputTables,
  InvalidValue,
  readBytes,
  readChangeEvent,
  readJson,
  stringRuleOf,
  type TableDescription,
} from "@mqb/sdk/tables";
import * as z from "zod";
import { addChangeColumns, CHANGE_COLUMNS, sourceColumnName } from "./change-columns.ts";
import { decodeEventTime, eventTimePath, isPlainTime, withEventTime } from "./parquet-event-time.ts";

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
      "The Parquet column types of some or all fields. The types are `boolean`, `int8` to `int64`, `uint8` to `uint64`, `float32`, `double`, `decimal(P,S)`, `string`, `binary`, `uuid`, `date`, `time`, `timestamp`, `local_timestamp`, `json` and `list<TYPE>`. For a struct, write a map of its fields. String values are converted to the column's type. A field that you omit gets its type from its JSON values, or from `infer_types`.",
    examples: [{ at: "timestamp", price: "decimal(10,2)", "address.zip": "string" }],
  });

export interface RowOptions {
  readonly schema?: Readonly<Record<string, unknown>> | null | undefined;
  /** Undeclared fields get the types that the input describes, or that their strings suggest. Otherwise a string stays one. */
  readonly infer_types?: boolean | null | undefined;
  /** Top-level fields that are not stored, such as those in the names of Hive folders. */
  readonly omit?: readonly string[] | undefined;
  /** The option `partition_time`. Its field is a timestamp, unless it is declared or described. */
  readonly eventTime?: string | null | undefined;
  readonly hasRescueColumn?: boolean;
}

export type ParquetContext = Pick<OpenContext, "tables" | "routeInput" | "clock">;

const UNDESCRIBED: TableDescription = { columns: [], primaryKey: [] };
const ENCODED_IN_CELLS = ["json", "array", "struct", "binary"];

type Decoder = (value: JsonValue) => JsonValue;

/** A batch that a schema has taken. */
export interface AddedRows {
  /** The JSON to write for each message that was not rejected. It may refer to the batch's memory. */
  readonly rows: readonly (Uint8Array | undefined)[];
  readonly rejected: readonly RejectedRecord[];
}

/** Copies some of the rows as JSON Lines. */
export function linesAt({ rows }: AddedRows, indices: Uint32Array): Buffer {
  return toLines(Array.from(indices, (index) => rows[index]!));
}

interface Table {
  readonly origin: RowOrigin;
  /** Convert fields to the form in which they are read from Parquet. */
  readonly decoders: ReadonlyMap<string, Decoder>;
  /** The rows come from CSV. */
  readonly hasCells: boolean;
  /** The path of the field that `partition_time` makes a timestamp. */
  readonly timePath: readonly string[] | undefined;
}

/** Turns messages into Parquet rows: it finds the description of each, decodes its fields, and adds the change columns. */
export class ParquetRows {
  /** The fields of the option `schema`, and the change columns. */
  readonly declared: Fields;
  private readonly context: ParquetContext;
  private readonly omit: readonly string[];
  private readonly infersTypes: boolean;
  private readonly hasChanges: boolean;
  private readonly hasRescueColumn: boolean;
  private readonly timePath: readonly string[] | undefined;
  private readonly timeFinder: BatchFields | undefined;
  private readonly descriptions: InputTables;
  private readonly tables = new WeakMap<TableDescription, Table>();

  constructor(options: RowOptions, context: ParquetContext) {
    const { schema, omit = [], eventTime, hasRescueColumn = false } = options;
    this.infersTypes = options.infer_types === true;
    this.context = context;
    this.omit = omit;
    this.hasChanges = context.routeInput?.changes === true;
    this.hasRescueColumn = hasRescueColumn;
    this.descriptions = new InputTables(context);
    const changeColumns = this.hasChanges ? CHANGE_COLUMNS : new Map();
    this.declared = this.toColumns(uniteFields(parseDeclaration(schema ?? {}), changeColumns));

    const timePath = eventTimePath(eventTime);
    if (
      timePath &&
      !omit.includes(timePath.join(".")) &&
      withEventTime({ kind: "struct", fields: this.declared }, timePath)
    ) {
      this.timePath = timePath;
      this.timeFinder = compileBatchFields([timePath]);
    }
  }

  /** Call it before `add` for each batch. */
  load(batch: MessageBatch): Promise<void> {
    return this.descriptions.load(batch);
  }

  /**
   * Adapts a schema to the messages.
   * @param stopsAtFailure Ignores the messages after a rejected one.
   */
  add(batch: MessageBatch, schema: RowSchema, stopsAtFailure = false): AddedRows {
    const rows = new Array<Uint8Array | undefined>(batch.length);
    const rejected: RejectedRecord[] = [];
    for (let index = 0; index < batch.length; index++) {
      try {
        const row = this.addRow(batch, index, schema);
        if (schema.width === 0) throw parquetErrors.INVALID_ROW({ reason: "it has no fields" });
        rows[index] = row;
      } catch (error) {
        rejected.push({ index, error });
        if (stopsAtFailure) break;
      }
    }
    return { rows, rejected };
  }

  /** Returns what the input says about a message of the loaded batch. */
  originOf(metadata: Metadata): RowOrigin {
    return this.tableOf(this.descriptions.of(metadata)).origin;
  }

  /** Like `originOf`, before any message. It has columns only if the input has one table. */
  async describe(): Promise<RowOrigin> {
    const [description, other] = await this.context.tables.describeInput();
    return this.tableOf(other ? undefined : description).origin;
  }

  private addRow(batch: MessageBatch, index: number, schema: RowSchema): Uint8Array {
    const metadata = batch.metadata(index);
    const table = this.tableOf(this.descriptions.of(metadata));
    const { origin, decoders, timePath } = table;
    const payload = batch.payload(index);
    const isRewritten = this.hasChanges || decoders.size > 0 || (timePath && !this.hasIsoTime(batch, index));
    if (!isRewritten) return schema.add(payload, origin);

    const parsed = schema.parse(payload);
    let row = decoders.size > 0 ? decode(parsed, table) : parsed;
    const timed = timePath && decodeEventTime(row, timePath, table.hasCells);
    if (timed) row = timed.row;
    if (this.hasChanges) row = addChangeColumns(row, readChangeEvent(metadata));
    const added = row === parsed ? schema.add(payload, origin) : schema.addParsed(row, origin);
    if (!timePath || timed?.original === undefined) return added;
    return schema.rescue(added, timePath, timed.original, "its own column holds only times, to the microsecond");
  }

  private hasIsoTime(batch: MessageBatch, index: number): boolean {
    this.timeFinder?.select(batch, index);
    return isPlainTime(this.timeFinder?.text(0) ?? "");
  }

  /** Removes and renames the described or declared fields that cannot be stored under their name. */
  private toColumns<T>(fields: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
    const renamed = this.hasRescueColumn ? avoidRescueColumn(fields) : fields;
    if (this.omit.length === 0) return renamed;
    const kept = new Map(renamed);
    for (const name of this.omit) kept.delete(name);
    return kept;
  }

  private tableOf(description = UNDESCRIBED): Table {
    let table = this.tables.get(description);
    if (!table) this.tables.set(description, (table = this.createTable(description)));
    return table;
  }

  private createTable(description: TableDescription): Table {
    const { fields: names = [], untyped } = description;
    const rename = this.hasChanges ? sourceColumnName : (name: string) => name;
    const fields = new Map<string, FieldType>(names.map((name) => [rename(name), NULL_TYPE]));
    const fallbacks = new Map<string, FieldType>();
    const decoders = new Map<string, Decoder>();
    for (const [name, type] of untyped ? this.declared : []) {
      // With inferred types, the rule for cells already reads an empty scalar as null.
      const isDecoded = this.infersTypes ? ENCODED_IN_CELLS.includes(type.kind) : type.kind !== "string";
      if (isDecoded) decoders.set(name, cellDecoder(type));
    }
    for (const column of description.columns) {
      const name = rename(column.name);
      const isTyped = this.infersTypes || this.declared.has(name);
      fields.set(name, isTyped ? describedType(column) : NULL_TYPE);
      if (!isTyped) fallbacks.set(name, typeInJson(column.type));
      if (isTyped && isEncoded(column.type)) decoders.set(column.name, decoderOf(column.type));
    }

    const columns = this.toColumns(fields);
    const described = { kind: "struct", fields: columns } as const;
    const timed = this.timePath && withEventTime(described, this.timePath);
    const rule = this.infersTypes ? stringRuleOf(this.context, description) : "text";
    const origin = { type: timed ?? described, rule, columns, fallbacks, omitted: this.omit };
    return { origin, decoders, hasCells: untyped === true, timePath: timed && this.timePath };
  }
}

/** The type that the JSON values of a column usually have. JSON and array columns have none, because their values vary. */
function typeInJson(type: ColumnType): FieldType {
  if (type.kind === "json" || type.kind === "array") return NULL_TYPE;
  if (type.kind === "integer" || type.kind === "float") return { kind: type.kind, bits: 64 };
  return { kind: type.kind === "boolean" ? "boolean" : "string" };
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
