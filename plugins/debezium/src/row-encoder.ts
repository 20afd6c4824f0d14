import type { JsonObject, JsonValue } from "@mqb/json";
import { describeError } from "@mqb/sdk";
import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import { type Codec, codecOf, isMysql } from "./codecs.ts";
import { type Config, configuredType } from "./config.ts";
import { rejected } from "./errors.ts";
import type { Placeholder } from "./placeholder.ts";
import { columnSchema, type Field, namedSchema, type Schema } from "./schema.ts";

interface Column {
  readonly schema: Schema;
  readonly codec: Codec;
  readonly described: ColumnDescription | undefined;
}

const STRING = namedSchema("string");

/** Converts the rows of one table to Debezium's logical types, and provides their schema. */
export class RowEncoder {
  private readonly table: string;
  private readonly config: Config;
  private readonly placeholder: Placeholder;
  private readonly columns = new Map<string, Column>();
  private readonly isDescribed: boolean;

  constructor(table: string, description: TableDescription | undefined, config: Config, placeholder: Placeholder) {
    this.table = table;
    this.config = config;
    this.placeholder = placeholder;
    this.isDescribed = description !== undefined && !description.partial;
    for (const described of description?.columns ?? [])
      this.columns.set(described.name, this.createColumn(described.name, describedSchema(described), described));
  }

  /**
   * Returns the schemas of the described columns and of those in `names`.
   * @param unchanged The columns that hold the placeholder. One whose type has none is a string in this event.
   */
  fields(names: Iterable<string>, key: readonly string[], unchanged: readonly string[]): Field[] {
    return Array.from(new Set([...this.columns.keys(), ...names, ...unchanged]), (field) => ({
      ...this.columnOf(field, unchanged).schema,
      optional: !key.includes(field),
      field,
    }));
  }

  /** @param jsonNulls The columns whose `null` is a JSON value. */
  encode(row: JsonObject, unchanged: readonly string[], jsonNulls: readonly string[] = []): Map<string, JsonValue> {
    const encoded = new Map<string, JsonValue>();
    for (const [name, value] of row) {
      const isNull = value === null && !jsonNulls.includes(name);
      encoded.set(name, isNull ? null : this.encodeValue(name, value, this.columnOf(name, unchanged)));
    }
    return encoded;
  }

  placeholderOf(name: string): JsonValue {
    return this.placeholder.valueFor(this.columnOf(name, [name]).schema)!;
  }

  private columnOf(name: string, unchanged: readonly string[]): Column {
    // The description is current, so it lacks a column that was dropped after the event.
    const column = this.columns.get(name) ?? this.createColumn(name, this.isDescribed ? STRING : undefined, undefined);
    const fits = !unchanged.includes(name) || this.placeholder.valueFor(column.schema) !== undefined;
    return fits ? column : { schema: STRING, codec: codecOf(STRING), described: undefined };
  }

  private createColumn(name: string, fallback: Schema | undefined, described: ColumnDescription | undefined): Column {
    const configured = configuredType(this.config, this.table, name);
    const schema = configured === undefined ? fallback : namedSchema(configured);
    if (schema) return { schema, codec: codecOf(schema), described };
    throw rejected(
      `the type of ${name} of ${this.table} is unknown, because the source has no description or a step changes the payload`,
      "list the columns in types, or set schema: false",
    );
  }

  private encodeValue(name: string, value: JsonValue, { codec, described }: Column): JsonValue {
    const type = described?.type;
    try {
      if (typeof value !== "string") return codec.encode!(value);
      if (type?.kind === "json" && type.serialized && codec.type.kind === "json") return value;
      const isLatin1 = type?.kind === "binary" && type.latin1 && codec.type.kind === "binary";
      return codec.encode!(isLatin1 ? Buffer.from(value, "latin1").toString("hex") : value);
    } catch (error) {
      throw rejected(
        `cannot encode ${name} of ${this.table}: ${describeError(error)}`,
        `write the column as text with types: { "${name}": string }`,
      );
    }
  }
}

function describedSchema({ type, native }: ColumnDescription): Schema {
  // MySQL's TIME has up to 838 hours, which exceeds 32 bits of milliseconds.
  return type.kind === "time" && isMysql(native?.system) ? namedSchema("MicroTime") : columnSchema(type);
}
