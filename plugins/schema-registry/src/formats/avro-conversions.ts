/** The JSON forms of Avro's numbers, bytes and logical types. */
import { Decimal, JsonNumber, type JsonValue } from "@mqb/json";
import { readBase64, readDateTime } from "@mqb/sdk/tables";
import type { AvroType } from "./avro-type.ts";

/** Converts between JSON and the value that the binary encoding holds. */
export interface Conversion<T> extends Pick<AvroType, "expected" | "kinds"> {
  /**
   * Returns JSON text in ASCII.
   * @throws If the value is invalid.
   */
  toJson(value: T): string;
  /**
   * Returns `undefined` if the value does not fit.
   * @param isDefault See `Document`.
   */
  fromJson(json: JsonValue, isDefault: boolean): T | undefined;
}

const NON_FINITE = new Set<JsonValue>(["NaN", "Infinity", "-Infinity"]);
const NANOS_PER_SECOND = 1_000_000_000n;
const SECONDS_PER_DAY = 86_400n;
const MAX_DECIMAL_DIGITS = 1000;

export const UUID: Conversion<Buffer> = {
  expected: "a UUID",
  kinds: ["string"],
  toJson: (value) => `"${value.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}"`,
  fromJson(json, isDefault) {
    if (isDefault) return bytes(16).fromJson(json, true);
    const isUuid = typeof json === "string" && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(json);
    return isUuid ? Buffer.from(json.replaceAll("-", ""), "hex") : undefined;
  },
};

export function bytes(size: number | undefined): Conversion<Buffer> {
  return {
    expected: size === undefined ? "Base64" : `${size} bytes in Base64`,
    kinds: ["string"],
    toJson: (value) => `"${value.toString("base64")}"`,
    fromJson(json, isDefault) {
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

export function integer(type: "int" | "long"): Conversion<number | bigint> {
  return {
    expected: `a ${type === "int" ? 32 : 64}-bit integer`,
    kinds: ["number"],
    toJson(value) {
      if (type === "int" && value !== (Number(value) | 0)) throw new Error("an int has more than 32 bits");
      return String(value);
    },
    fromJson: (json) => fit(type, numberOf(json)?.toBigInt()),
  };
}

export function floating(type: "float" | "double"): Conversion<number> {
  const round = type === "float" ? Math.fround : Number;
  const toJson = (value: number): string => {
    if (!Number.isFinite(value)) return `"${value}"`;
    // Without the fraction, Python reads it as the integer 0.
    if (Object.is(value, -0)) return "-0.0";
    for (let digits = 6; type === "float" && value !== 0 && digits <= 9; digits++) {
      const short = Number(value.toPrecision(digits));
      if (round(short) === value) return numberText(short);
    }
    return numberText(value);
  };
  return {
    expected: `a number that fits a ${type}`,
    kinds: ["number", "string"],
    toJson,
    fromJson(json) {
      if (NON_FINITE.has(json)) return Number(json);
      const number = numberOf(json);
      const value = round(number?.toNumber() ?? Number.NaN);
      if (!number || !Number.isFinite(value)) return undefined;
      // Fractions are approximate by nature, but an integer is probably an identifier.
      const isRounded = /^-?\d+$/.test(number.text) && BigInt(value) !== number.toBigInt();
      return isRounded && !number.equals(new JsonNumber(toJson(value))) ? undefined : value;
    },
  };
}

function numberText(value: number): string {
  return Math.abs(value) < 1e21 ? String(value) : JsonNumber.of(value).text;
}

export function decimal(precision: number, scale: number, size: number | undefined): Conversion<Buffer> {
  return {
    expected: `a decimal with at most ${precision - scale} digits before and ${scale} after the point`,
    kinds: ["number"],
    toJson(value) {
      if (value.length > MAX_DECIMAL_DIGITS || scale > MAX_DECIMAL_DIGITS) throw new Error("a decimal is too long");
      const unscaled = BigInt.asIntN(value.length * 8, BigInt(`0x0${value.toString("hex")}`));
      return String(new Decimal(unscaled, scale));
    },
    fromJson(json, isDefault) {
      if (isDefault && typeof json === "string") return bytes(size).fromJson(json, true);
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
export function temporal(
  type: "int" | "long",
  logical: JsonValue | undefined,
): Conversion<number | bigint> | undefined {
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
    toJson(value) {
      const nanos = BigInt(value) * nanosPerUnit;
      const fraction = ((nanos % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
      const iso = new Date(Number((nanos - fraction) / 1_000_000n)).toJSON() as string | null;
      if (!iso || !/^\d{4}-/.test(iso)) return plain.toJson(value);
      if (kind === "date") return `"${iso.slice(0, 10)}"`;
      const text = `${iso.slice(0, 20)}${String(fraction).padStart(9, "0").slice(0, digits)}`;
      if (kind === "time") return text.startsWith("1970-01-01") ? `"${text.slice(11)}"` : plain.toJson(value);
      return kind === "timestamp" ? `"${text}Z"` : `"${text}"`;
    },
    fromJson(json) {
      if (typeof json !== "string") return plain.fromJson(json, false);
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
