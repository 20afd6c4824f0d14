import { isUtf8 } from "node:buffer";
import { Decimal, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import { readBase64, readDateTime } from "@mqb/sdk/tables";

export type JsonKind = "null" | "boolean" | "number" | "string" | "array" | "object";

/** Converts between JSON and the values that avsc reads and writes. */
export interface Converter<T = never> {
  /** Describes the JSON values that `write` accepts. */
  readonly expected: string;
  /** What `read` returns: the usual kind, followed by that of exceptional values such as NaN. */
  readonly kinds: readonly JsonKind[];
  read(value: T): JsonValue;
  /**
   * Returns `undefined` if the value does not fit.
   * @param isDefault The value is a default in a schema, where bytes are code points instead of Base64.
   */
  write(json: JsonValue, isDefault: boolean): unknown;
}

const NON_FINITE = new Set<JsonValue>(["NaN", "Infinity", "-Infinity"]);
const NANOS_PER_SECOND = 1_000_000_000n;
const SECONDS_PER_DAY = 86_400n;
const MAX_DECIMAL_DIGITS = 1000;

/** Returns the converter of a primitive or fixed type. An unknown or invalid logical type is ignored, as Avro requires. */
export function scalarConverter(type: string, attributes: JsonObject): Converter | undefined {
  const logical = attributes.get("logicalType");
  const number = (name: string) => (attributes.get(name) as JsonNumber | undefined)?.toNumber?.();
  switch (type) {
    case "null":
      return {
        expected: "null",
        kinds: ["null"],
        read: () => null,
        write: (json) => (json === null ? null : undefined),
      };
    case "boolean":
      return {
        expected: "a boolean",
        kinds: ["boolean"],
        read: (value) => value,
        write: (json) => (typeof json === "boolean" ? json : undefined),
      };
    case "string":
      return STRING;
    case "float":
    case "double":
      return floating(type);
    case "int":
    case "long":
      return temporal(type, logical) ?? integer(type);
    case "bytes":
    case "fixed": {
      const size = type === "fixed" ? number("size") : undefined;
      const [precision = 0, scale = 0] = [number("precision"), number("scale")];
      if (logical === "decimal" && precision > 0 && scale >= 0 && scale <= precision)
        return decimal(precision, scale, size);
      return logical === "uuid" && size === 16 ? UUID : bytes(size);
    }
    default:
      return undefined;
  }
}

/** Strings are read as bytes, because avsc would replace invalid UTF-8 silently. */
export const STRING: Converter<Buffer> = {
  expected: "a string",
  kinds: ["string"],
  read(value) {
    if (!isUtf8(value)) throw new Error("a string is not valid UTF-8");
    return value.toString();
  },
  write: (json) => (typeof json === "string" && !/\p{Surrogate}/u.test(json) ? Buffer.from(json) : undefined),
};

const UUID: Converter<Buffer> = {
  expected: "a UUID",
  kinds: ["string"],
  read: (value) => value.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"),
  write(json, isDefault) {
    if (isDefault) return bytes(16).write(json, true);
    const isUuid = typeof json === "string" && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(json);
    return isUuid ? Buffer.from(json.replaceAll("-", ""), "hex") : undefined;
  },
};

function bytes(size: number | undefined): Converter<Buffer> {
  return {
    expected: size === undefined ? "Base64" : `${size} bytes in Base64`,
    kinds: ["string"],
    read: (value) => value.toString("base64"),
    write(json, isDefault) {
      if (typeof json !== "string") return undefined;
      const value = isDefault ? latin1Bytes(json) : readBase64(json);
      return size === undefined || value?.length === size ? value : undefined;
    },
  };
}

function latin1Bytes(text: string): Buffer | undefined {
  const value = Buffer.from(text, "latin1");
  return value.toString("latin1") === text ? value : undefined;
}

/** Numbers may be strings, as in CSV files and in the JSON form of Protobuf. */
function numberOf(json: JsonValue): JsonNumber | undefined {
  if (json instanceof JsonNumber) return json;
  return typeof json === "string" && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(json)
    ? new JsonNumber(json)
    : undefined;
}

function fit(type: "int" | "long", value: bigint | undefined): bigint | number | undefined {
  if (value === undefined || BigInt.asIntN(type === "int" ? 32 : 64, value) !== value) return undefined;
  return type === "int" ? Number(value) : value;
}

function integer(type: "int" | "long"): Converter<number | bigint> {
  return {
    expected: `a ${type === "int" ? 32 : 64}-bit integer`,
    kinds: ["number"],
    read(value) {
      if (type === "int" && value !== (Number(value) | 0)) throw new Error("an int has more than 32 bits");
      return JsonNumber.of(value);
    },
    write: (json) => fit(type, numberOf(json)?.toBigInt()),
  };
}

function floating(type: "float" | "double"): Converter<number> {
  const round = type === "float" ? Math.fround : Number;
  const read = (value: number): JsonValue => {
    if (!Number.isFinite(value)) return String(value);
    // Without the fraction, Python reads it as the integer 0.
    if (Object.is(value, -0)) return new JsonNumber("-0.0");
    for (let digits = 6; type === "float" && value !== 0 && digits <= 9; digits++) {
      const short = Number(value.toPrecision(digits));
      if (round(short) === value) return JsonNumber.of(short);
    }
    return JsonNumber.of(value);
  };
  return {
    expected: `a number that fits a ${type}`,
    kinds: ["number", "string"],
    read,
    write(json) {
      if (NON_FINITE.has(json)) return Number(json);
      const number = numberOf(json);
      const value = round(number?.toNumber() ?? Number.NaN);
      if (!number || !Number.isFinite(value)) return undefined;
      // Fractions are approximate by nature, but an integer is probably an identifier.
      const isRounded = /^-?\d+$/.test(number.text) && BigInt(value) !== number.toBigInt();
      return isRounded && !number.equals(read(value) as JsonNumber) ? undefined : value;
    },
  };
}

function decimal(precision: number, scale: number, size: number | undefined): Converter<Buffer> {
  return {
    expected: `a decimal with at most ${precision - scale} digits before and ${scale} after the point`,
    kinds: ["number"],
    read(value) {
      if (value.length > MAX_DECIMAL_DIGITS || scale > MAX_DECIMAL_DIGITS) throw new Error("a decimal is too long");
      const unscaled = BigInt.asIntN(value.length * 8, BigInt(`0x0${value.toString("hex")}`));
      return new JsonNumber(String(new Decimal(unscaled, scale)));
    },
    write(json, isDefault) {
      if (isDefault && typeof json === "string") return bytes(size).write(json, true);
      const [mantissa, exponent = "0"] = numberOf(json)?.text.split(/e/i) ?? [];
      const unscaled = mantissa && new JsonNumber(`${mantissa}e${BigInt(exponent) + BigInt(scale)}`).toBigInt();
      if (typeof unscaled !== "bigint" || String(unscaled).replace("-", "").length > precision) return undefined;
      let length = size ?? 1;
      while (BigInt.asIntN(length * 8, unscaled) !== unscaled) length += 1;
      if (length > (size ?? length)) return undefined;
      return Buffer.from(
        BigInt.asUintN(length * 8, unscaled)
          .toString(16)
          .padStart(length * 2, "0"),
        "hex",
      );
    },
  };
}

/** Dates, times and timestamps are ISO 8601 strings. A value that this form cannot represent remains an integer. */
function temporal(type: "int" | "long", logical: JsonValue | undefined): Converter<number | bigint> | undefined {
  const [, kind, unit] =
    /^(date|time|timestamp|local-timestamp)(?:-(millis|micros|nanos))?$/.exec(
      typeof logical === "string" ? logical : "",
    ) ?? [];
  if (!kind || (kind === "date") === (unit !== undefined)) return undefined;
  const digits = { millis: 3, micros: 6, nanos: 9 }[unit ?? ""] ?? 0;
  const nanosPerUnit = kind === "date" ? SECONDS_PER_DAY * NANOS_PER_SECOND : 10n ** BigInt(9 - digits);
  const plain = integer(type);
  const example =
    { date: "2024-01-31", time: "12:00:00", timestamp: "2024-01-31T12:00:00Z" }[kind] ?? "2024-01-31T12:00:00";
  return {
    expected: `a ${logical as string} such as "${example}"${digits > 0 ? ` with at most ${digits} decimal places` : ""}`,
    kinds: ["string", "number"],
    read(value) {
      const nanos = BigInt(value) * nanosPerUnit;
      const fraction = ((nanos % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
      const iso = new Date(Number((nanos - fraction) / 1_000_000n)).toJSON() as string | null;
      if (!iso || !/^\d{4}-/.test(iso)) return plain.read(value);
      if (kind === "date") return iso.slice(0, 10);
      const text = `${iso.slice(0, 20)}${String(fraction).padStart(9, "0").slice(0, digits)}`;
      if (kind === "time") return text.startsWith("1970-01-01") ? text.slice(11) : plain.read(value);
      return kind === "timestamp" ? `${text}Z` : text;
    },
    write(json) {
      if (typeof json !== "string") return plain.write(json, false);
      const time = readDateTime(kind === "time" ? `1970-01-01T${json}` : json);
      // A value has exactly the parts of its type, so that a union takes the right branch.
      if (!time || time.hasTime === (kind === "date") || (time.offset !== undefined) !== (kind === "timestamp"))
        return undefined;
      if (kind === "date") return fit(type, BigInt(time.days));
      if (kind === "time" && time.days !== 0) return undefined;
      return time.fitsDigits(digits) ? fit(type, time.epochUnits(digits)) : undefined;
    },
  };
}
