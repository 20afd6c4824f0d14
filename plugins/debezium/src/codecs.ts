import {
  Decimal,
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  powerOfTen,
  writeJson,
} from "@mqb/json";
import {
  type ColumnType,
  formatDate,
  formatIsoInstant,
  formatTime,
  formatTimestamp,
  parseDate,
  parseTime,
  parseTimestamp,
  readBase64,
  readBoolean,
  readBytes,
  readDecimal,
} from "@mqb/sdk/tables";
import { CONNECT, DATA, PRECISION, type Schema, TIME } from "./schema.ts";

/** Converts the values of one Connect schema. Both functions throw an error whose message says what is wrong. */
export interface Codec {
  readonly type: ColumnType;
  /** The PostgreSQL type, if `type` is only a string for lack of a neutral one. */
  readonly postgres?: string;
  /** From Debezium's form to mqb's. The value is not null. */
  decode(value: JsonValue): JsonValue;
  /** The reverse. It is absent for types that only Debezium writes. */
  encode?(value: JsonValue): JsonValue;
}

/** Bounds the size of a decoded value. PostgreSQL's numeric has up to 131,072 digits before the point. */
const MAX_DIGITS = 150_000;
const STRING: ColumnType = { kind: "string" };

/** The numbers that the PostgreSQL connector writes for `infinity` and `-infinity`, by the digits of their unit. */
const INFINITIES: Readonly<Record<number, readonly [bigint, bigint]>> = {
  0: [-2147472692n, -2147472691n],
  3: [9223372036825200n, -9223372036832400n],
  6: [9223372036825200000n, -9223372036832400000n],
};

/** @param connector The `source.connector` of the envelope. */
export function codecOf(schema: Schema, connector?: string): Codec {
  return temporalCodec(schema) ?? logicalCodec(schema, connector) ?? plainCodec(schema, connector);
}

function plainCodec({ type, items, fields }: Schema, connector: string | undefined): Codec {
  switch (type) {
    case "int8":
    case "int16":
    case "int32":
    case "int64": {
      const bits = Number(type.slice(3)) as 8 | 16 | 32 | 64;
      return { ...unchanged({ kind: "integer", bits }), encode: (value) => sized(integerOf(value), bits) };
    }
    case "float":
    case "double":
      return { ...unchanged({ kind: "float", bits: type === "float" ? 32 : 64 }), encode: encodeFloat };
    case "boolean":
      return { ...unchanged({ kind: "boolean" }), encode: readBoolean };
    case "string":
      return { ...unchanged(STRING), encode: (value) => (typeof value === "string" ? value : jsonText(value)) };
    case "bytes":
      return {
        type: { kind: "binary" },
        decode: (value) => bytesOf(value).toString("hex"),
        encode: (value) => readBytes(value).toString("base64"),
      };
    case "array":
      return arrayCodec(codecOf(items!, connector));
    case "struct":
      return structCodec(new Map(fields!.map((field) => [field.field, codecOf(field, connector)])));
    default:
      return unchanged({ kind: "json" });
  }
}

function logicalCodec({ name, parameters = {} }: Schema, connector: string | undefined): Codec | undefined {
  switch (name) {
    case `${CONNECT}Decimal`:
      return decimalCodec(Number(parameters["scale"]), Number(parameters[PRECISION]));
    case `${DATA}VariableScaleDecimal`:
      return VARIABLE_SCALE;
    case `${DATA}Json`:
      return { type: { kind: "json" }, decode: (value) => parseJson(Buffer.from(stringOf(value))), encode: jsonText };
    case `${DATA}Uuid`:
      return { ...unchanged({ kind: "uuid" }), encode: stringOf };
    case `${DATA}Bits`:
      return isMysql(connector) ? MYSQL_BITS : bitsCodec(Number(parameters["length"]));
    case `${DATA}geometry.Point`:
      return connector === "postgresql" ? POINT : undefined;
    default:
      return undefined;
  }
}

function temporalCodec({ name }: Schema): Codec | undefined {
  switch (name) {
    case `${TIME}Date`:
    case `${TIME}IsoDate`:
    case `${CONNECT}Date`:
      return counted(
        { kind: "date" },
        0,
        32,
        (days) => formatDate(Number(days)),
        (text) => BigInt(parseDate(text)),
      );
    case `${TIME}Time`:
    case `${CONNECT}Time`:
      return timeCodec(3);
    case `${TIME}MicroTime`:
    case `${TIME}IsoTime`:
      return timeCodec(6);
    case `${TIME}NanoTime`:
      return timeCodec(9);
    case `${TIME}Timestamp`:
    case `${CONNECT}Timestamp`:
      return timestampCodec(3);
    case `${TIME}MicroTimestamp`:
    case `${TIME}IsoTimestamp`:
      return timestampCodec(6);
    case `${TIME}NanoTimestamp`:
      return timestampCodec(9);
    case `${TIME}ZonedTimestamp`:
      return ZONED_TIMESTAMP;
    case `${TIME}ZonedTime`:
      return { type: STRING, postgres: "time with time zone", decode: (value) => stringOf(value).replace(/Z$/, "+00") };
    case `${TIME}MicroDuration`:
      return { ...timeCodec(6), type: STRING, postgres: "interval" };
    case `${TIME}NanoDuration`:
      return { ...timeCodec(9), type: STRING };
    case `${TIME}Interval`:
      return { ...unchanged(STRING), postgres: "interval" };
    default:
      return undefined;
  }
}

export function isMysql(connector: string | undefined): boolean {
  return connector === "mysql" || connector === "mariadb";
}

function unchanged(type: ColumnType): Codec {
  return { type, decode: (value) => value };
}

function arrayCodec({ type, decode, encode }: Codec): Codec {
  const each = (convert: (value: JsonValue) => JsonValue) => (value: JsonValue) => {
    if (!isJsonArray(value)) throw new Error("it is not an array");
    return value.map((item) => (item === null ? null : convert(item)));
  };
  // As in the PostgreSQL sources, the prefix marks the elements as binary.
  const decodeItem = type.kind === "binary" ? (item: JsonValue) => `\\x${decode(item)}` : decode;
  const encodeItem = (item: JsonValue): JsonValue => {
    if (isJsonArray(item) && type.kind !== "json") throw new Error("it has more than one dimension");
    return encode!(item);
  };
  return { type: { kind: "array", element: type }, decode: each(decodeItem), encode: each(encodeItem) };
}

function structCodec(fields: ReadonlyMap<string, Codec>): Codec {
  const decodeMember = ([name, member]: [string, JsonValue]) =>
    [name, member === null ? null : (fields.get(name)?.decode(member) ?? member)] as const;
  return { type: { kind: "json" }, decode: (value) => new Map(Array.from(objectOf(value), decodeMember)) };
}

/** A time as a number of units. Avro's logical types and `time.precision.mode=isostring` give strings instead. */
function counted(
  type: ColumnType,
  digits: number,
  bits: number,
  format: (units: bigint, digits: number) => string,
  parse: (text: string, digits: number) => bigint,
): Codec {
  const [positive, negative] = (type.kind !== "time" && INFINITIES[digits]) || [];
  return {
    type,
    decode(value) {
      if (typeof value === "string" && isInfinity(value)) return value;
      const units = typeof value === "string" ? parse(value.replace(/Z$/, ""), digits) : integerOf(value);
      if (units === positive) return "infinity";
      return units === negative ? "-infinity" : format(units, digits);
    },
    encode(value) {
      const infinity = value === "infinity" ? positive : negative;
      const text = stringOf(value);
      return sized(isInfinity(text) && infinity !== undefined ? infinity : parse(text, digits), bits);
    },
  };
}

function timeCodec(precision: number): Codec {
  return counted({ kind: "time", precision }, precision, precision === 3 ? 32 : 64, formatTime, parseTime);
}

function timestampCodec(precision: number): Codec {
  return counted({ kind: "timestamp", precision, utc: false }, precision, 64, formatTimestamp, parseTimestamp);
}

function isInfinity(text: string): boolean {
  return text === "infinity" || text === "-infinity";
}

const ZONED_TIMESTAMP: Codec = {
  type: { kind: "timestamp", precision: 6, utc: true },
  decode: (value) => (isInfinity(stringOf(value)) ? value : formatTimestamp(nanosecondsOf(value), 9, "+00")),
  encode: (value) => (isInfinity(stringOf(value)) ? value : formatIsoInstant(nanosecondsOf(value))),
};

function nanosecondsOf(value: JsonValue): bigint {
  return parseTimestamp(stringOf(value), 9);
}

function decimalCodec(scale: number, precision: number): Codec {
  const isBounded = Number.isInteger(precision) && precision <= 1000 && scale >= 0 && scale <= precision;
  return {
    type: isBounded ? { kind: "decimal", precision, scale } : { kind: "decimal" },
    // Avro and `decimal.format=NUMERIC` give a number.
    decode: (value) => (value instanceof JsonNumber ? readDecimal(value).toString() : decimalText(value, scale)),
    encode(value) {
      const { coefficient, scale: own } = readDecimal(value);
      if (own <= scale) return encodeInteger(coefficient * powerOfTen(scale - own));
      const divisor = powerOfTen(own - scale);
      if (coefficient % divisor !== 0n) throw new Error(`it has more than ${scale} fractional digits`);
      return encodeInteger(coefficient / divisor);
    },
  };
}

const VARIABLE_SCALE: Codec = {
  type: { kind: "decimal" },
  decode: (value) => decimalText(objectOf(value).get("value"), Number(integerOf(objectOf(value).get("scale")))),
  encode(value) {
    const { coefficient, scale } = readDecimal(value);
    return new Map<string, JsonValue>([
      ["scale", JsonNumber.of(BigInt(scale))],
      ["value", encodeInteger(coefficient)],
    ]);
  },
};

/** Reads Base64 of a big-endian two's complement integer. */
function decimalText(unscaled: JsonValue | undefined, scale: number): string {
  const bytes = bytesOf(unscaled);
  const isValid = Number.isInteger(scale) && Math.abs(scale) <= MAX_DIGITS;
  if (!isValid || bytes.length === 0 || bytes.length > MAX_DIGITS) throw new Error("it is not a valid decimal");
  return new Decimal(BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString("hex")}`)), scale).expand().toString();
}

function encodeInteger(value: bigint): string {
  const magnitude = value < 0n ? ~value : value;
  const size = (magnitude.toString(2).length >> 3) + 1;
  const hex = BigInt.asUintN(8 * size, value).toString(16);
  return Buffer.from(hex.padStart(2 * size, "0"), "hex").toString("base64");
}

/** Debezium writes bits as a little-endian integer. */
function bitsCodec(length: number): Codec {
  return {
    type: STRING,
    postgres: "bit varying",
    decode(value) {
      const bits = BigInt(`0x0${bytesOf(value).reverse().toString("hex")}`).toString(2);
      // The length of an unbounded `bit varying` is the largest integer.
      return length <= MAX_DIGITS ? bits.padStart(length, "0") : bits;
    },
    encode(value) {
      if (!/^[01]+$/.test(stringOf(value))) throw new Error("it is not a string of bits");
      const hex = BigInt(`0b${value}`).toString(16);
      return Buffer.from(hex.length % 2 ? `0${hex}` : hex, "hex")
        .reverse()
        .toString("base64");
    },
  };
}

const MYSQL_BITS: Codec = {
  type: { kind: "binary", latin1: true },
  decode: (value) => bytesOf(value).reverse().toString("latin1"),
};

const POINT: Codec = {
  type: STRING,
  postgres: "point",
  decode: (value) => `(${objectOf(value).get("x")},${objectOf(value).get("y")})`,
};

function encodeFloat(value: JsonValue): JsonValue {
  if (value instanceof JsonNumber || /^(?:NaN|-?Infinity)$/.test(stringOf(value))) return value;
  return new JsonNumber(readDecimal(value).toString());
}

function sized(value: bigint, bits: number): JsonNumber {
  if (BigInt.asIntN(bits, value) !== value) throw new Error(`it does not fit in ${bits} bits`);
  return JsonNumber.of(value);
}

function integerOf(value: JsonValue | undefined): bigint {
  if (typeof value === "string" && /^-?\d{1,20}$/.test(value)) return BigInt(value);
  const integer = value instanceof JsonNumber ? value.toBigInt() : undefined;
  if (integer === undefined || BigInt.asIntN(65, integer) !== integer) throw new Error("it is not a 64-bit integer");
  return integer;
}

function bytesOf(value: JsonValue | undefined): Buffer {
  const bytes = readBase64(stringOf(value));
  if (!bytes) throw new Error("it is not Base64");
  return bytes;
}

function stringOf(value: JsonValue | undefined): string {
  if (typeof value !== "string") throw new Error("it is not a string");
  return value;
}

function objectOf(value: JsonValue): JsonObject {
  if (!isJsonObject(value)) throw new Error("it is not an object");
  return value;
}

export function jsonText(value: JsonValue): string {
  return writeJson(value).toString();
}
