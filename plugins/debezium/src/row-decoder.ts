import type { JsonObject, JsonValue } from "@mqb/json";
import { describeError } from "@mqb/sdk";
import type { ColumnDescription } from "@mqb/sdk/tables";
import { type Codec, codecOf } from "./codecs.ts";
import { type Config, configuredType } from "./config.ts";
import { rejected } from "./errors.ts";
import type { Placeholder } from "./placeholder.ts";
import { type Field, namedSchema } from "./schema.ts";

/** A row in mqb's value forms. */
export interface Row {
  readonly values: JsonObject;
  /** The columns that `values` omits because Debezium did not have them. */
  readonly unavailable: readonly string[];
  /** The columns that hold the JSON value `null`. */
  readonly jsonNulls: readonly string[];
}

/** Converts the rows of one version of a table. */
export class RowDecoder {
  /** `undefined` without a schema. */
  readonly columns: readonly ColumnDescription[] | undefined;
  private readonly codecs = new Map<string, Codec>();
  private readonly table: string | undefined;
  private readonly hint: string;

  /** @param fields The columns in the record's schema. Without them, the option `types` applies. */
  constructor(table: string | undefined, fields: readonly Field[] | undefined, connector: string, config: Config) {
    this.table = table;
    this.hint = fields
      ? "check the converter and the transforms of the connector"
      : "correct the column's entry in types";
    this.columns = fields?.map((field) => {
      const codec = codecOf(field, connector);
      this.codecs.set(field.field, codec);
      const native = codec.postgres === undefined ? undefined : { system: "postgres", type: codec.postgres };
      return { name: field.field, type: codec.type, nullable: true, native };
    });
    for (const entry of fields ? [] : Object.keys(config.types ?? {})) {
      const column = entry.startsWith(`${table}.`) ? entry.slice(`${table}.`.length) : entry;
      this.codecs.set(column, codecOf(namedSchema(configuredType(config, table, column)!), connector));
    }
  }

  /** @param placeholder Set if the row can lack values. */
  decode(row: JsonObject, placeholder?: Placeholder): Row {
    const values = new Map<string, JsonValue>();
    const unavailable: string[] = [];
    const jsonNulls: string[] = [];
    for (const [name, value] of row) {
      if (placeholder?.matches(value)) {
        unavailable.push(name);
        continue;
      }
      const decoded = value === null ? null : this.decodeValue(name, value);
      if (decoded === null && value !== null) jsonNulls.push(name);
      values.set(name, decoded);
    }
    return { values, unavailable, jsonNulls };
  }

  private decodeValue(name: string, value: JsonValue): JsonValue {
    const codec = this.codecs.get(name);
    try {
      return codec ? codec.decode(value) : value;
    } catch (error) {
      throw rejected(`cannot decode ${name} of ${this.table ?? "the key"}: ${describeError(error)}`, this.hint);
    }
  }
}
