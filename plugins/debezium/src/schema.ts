import type { ColumnType } from "@mqb/sdk/tables";

/** A schema as Kafka Connect's JsonConverter writes it. */
export interface Schema {
  readonly type: string;
  readonly optional?: boolean | undefined;
  /** The logical type, or the name of a struct. */
  readonly name?: string | undefined;
  readonly version?: number | undefined;
  readonly parameters?: Readonly<Record<string, string>> | undefined;
  readonly fields?: readonly Field[] | undefined;
  readonly items?: Schema | undefined;
}

export interface Field extends Schema {
  readonly field: string;
}

export const CONNECT = "org.apache.kafka.connect.data.";
export const TIME = "io.debezium.time.";
export const DATA = "io.debezium.data.";
export const PRECISION = "connect.decimal.precision";

const PRIMITIVES = ["boolean", "int16", "int32", "int64", "float", "double", "string", "bytes"];
const LOGICAL: Readonly<Record<string, readonly [namespace: string, type: string]>> = {
  Date: [TIME, "int32"],
  Time: [TIME, "int32"],
  MicroTime: [TIME, "int64"],
  NanoTime: [TIME, "int64"],
  Timestamp: [TIME, "int64"],
  MicroTimestamp: [TIME, "int64"],
  NanoTimestamp: [TIME, "int64"],
  ZonedTimestamp: [TIME, "string"],
  MicroDuration: [TIME, "int64"],
  Json: [DATA, "string"],
  Uuid: [DATA, "string"],
  VariableScaleDecimal: [DATA, "struct"],
};
const VARIABLE_SCALE_FIELDS: readonly Field[] = [
  { type: "int32", optional: false, field: "scale" },
  { type: "bytes", optional: false, field: "value" },
];
const PLAIN_NAMES = [...PRIMITIVES, ...Object.keys(LOGICAL)];

/** The values of the option `types`. */
export const TYPE_NAMES = [...PLAIN_NAMES, "Decimal(SCALE)", "Bits(LENGTH)"];
export const NAMED_TYPE = new RegExp(`^(?:${PLAIN_NAMES.join("|")}|(?:Decimal|Bits)\\(\\d{1,4}\\))(?:\\[\\])?$`);

/** Returns the schema for a name that matches `NAMED_TYPE`. */
export function namedSchema(text: string): Schema {
  if (text.endsWith("[]")) return { type: "array", items: namedSchema(text.slice(0, -2)), optional: true };
  const [name = "", size = ""] = text.split(/[()]/);
  const logical = { type: "bytes", optional: true, version: 1 };
  if (name === "Decimal") return { ...logical, name: CONNECT + name, parameters: { scale: size } };
  if (name === "Bits") return { ...logical, name: DATA + name, parameters: { length: size } };
  const [namespace, type] = LOGICAL[name] ?? [];
  if (type === undefined) return { type: name, optional: true };
  return { ...logical, type, name: namespace + name, ...(type === "struct" && { fields: VARIABLE_SCALE_FIELDS }) };
}

/** Returns the schema that Debezium uses for such a column with its default settings. */
export function columnSchema(type: ColumnType): Schema {
  if (type.kind === "array") return { type: "array", items: columnSchema(type.element), optional: true };
  const schema = namedSchema(typeName(type));
  if (type.kind !== "decimal" || type.precision === undefined) return schema;
  return { ...schema, parameters: { ...schema.parameters, [PRECISION]: `${type.precision}` } };
}

function typeName(type: ColumnType): string {
  switch (type.kind) {
    case "integer": {
      const bits = Math.max(16, type.unsigned ? 2 * type.bits : type.bits);
      return bits > 64 ? "Decimal(0)" : `int${bits}`;
    }
    case "float":
      return type.bits === 32 ? "float" : "double";
    case "decimal":
      return type.precision === undefined ? "VariableScaleDecimal" : `Decimal(${type.scale ?? 0})`;
    case "time":
      return `${unitPrefix(type.precision)}Time`;
    case "timestamp":
      return type.utc ? "ZonedTimestamp" : `${unitPrefix(type.precision)}Timestamp`;
    case "binary":
      return "bytes";
    case "date":
      return "Date";
    case "uuid":
      return "Uuid";
    case "json":
      return "Json";
    default:
      return type.kind;
  }
}

function unitPrefix(precision: number): string {
  if (precision <= 3) return "";
  return precision <= 6 ? "Micro" : "Nano";
}

/** An Avro schema with the attributes that Kafka Connect's Avro converters add. */
type Avro = string | readonly Avro[] | AvroType;

interface AvroType {
  readonly type: Avro;
  readonly name?: string;
  readonly fields?: readonly { readonly name: string; readonly type: Avro }[];
  readonly items?: Avro;
  readonly "connect.name"?: string;
  readonly "connect.type"?: string;
  readonly "connect.parameters"?: Readonly<Record<string, string>>;
}

const AVRO_TYPES: Readonly<Record<string, string>> = { int: "int32", long: "int64", record: "struct", enum: "string" };

/** Restores the Connect schema from which an Avro schema was derived. */
export function fromAvro(text: string): Schema {
  const named = new Map<string, Schema>();
  const shortName = (name: string): string => name.slice(name.lastIndexOf(".") + 1);

  function convert(avro: Avro): Schema {
    if (typeof avro === "string") return named.get(avro) ?? named.get(shortName(avro)) ?? convert({ type: avro });
    if (!("type" in avro)) return { ...convert(avro.find((branch) => branch !== "null")!), optional: true };
    if (typeof avro.type !== "string") return convert(avro.type);
    const schema: Schema = {
      type: avro["connect.type"] ?? AVRO_TYPES[avro.type] ?? avro.type,
      name: avro["connect.name"],
      parameters: avro["connect.parameters"],
      fields: avro.fields?.map(({ name, type }) => ({ ...convert(type), field: name })),
      items: avro.items === undefined ? undefined : convert(avro.items),
    };
    if (avro.name !== undefined) named.set(avro.name, schema).set(shortName(avro.name), schema);
    return schema;
  }

  return convert(JSON.parse(text) as Avro);
}
