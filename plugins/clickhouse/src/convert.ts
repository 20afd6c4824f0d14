/** ClickHouse wraps integers, truncates decimals and clamps times without an error, so values are validated first. */
import { isUtf8 } from "node:buffer";
import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue, parseJson } from "@mqb/json";
import { asBuffer, errors } from "@mqb/sdk";

/** Returns why a value cannot be stored unchanged, or `undefined` if it can. */
export type Validator = (value: JsonValue) => string | undefined;

export interface ValidatorOptions {
  readonly nullAsDefault: boolean;
  readonly wideDates: boolean;
}

export interface ColumnType {
  readonly name: string;
  readonly args: readonly string[];
  readonly nullable: boolean;
}

/** Parses a row. ClickHouse strings can hold any bytes, so a row that is not UTF-8 is read as Latin-1. */
export function parseRow(bytes: Uint8Array, target: string): JsonObject {
  const text = isUtf8(bytes) ? bytes : Buffer.from(asBuffer(bytes).toString("latin1"));
  const row = parseJson(text, { duplicateKeys: "reject" });
  if (isJsonObject(row)) return row;
  throw errors.REJECTED({ target, reason: "the payload is not a JSON object" });
}

/** Splits a type into its name and arguments, and removes wrappers that do not affect its values. */
export function parseType(text: string): ColumnType {
  const [, name = "", inner = ""] = /^\s*(\w+)(?:\((.*)\))?\s*$/s.exec(text) ?? [];
  const args = [""];
  let depth = 0;
  for (const [piece] of inner.matchAll(/'(?:[^'\\]|\\.)*'|`(?:[^`\\]|\\.)*`|./gs)) {
    if (piece === "(") depth++;
    if (piece === ")") depth--;
    if (piece === "," && depth === 0) args.push("");
    else args[args.length - 1] += piece;
  }
  if (name === "Nullable") return { ...parseType(inner), nullable: true };
  if (name === "LowCardinality" || name === "SimpleAggregateFunction") return parseType(args.at(-1)!);
  return { name, args: inner ? args.map((arg) => arg.trim()) : [], nullable: name === "Variant" || name === "Dynamic" };
}

export function compileValidator(text: string, options: ValidatorOptions): Validator {
  const type = parseType(text);
  const validate = compileNotNull(type, options);
  const onNull = type.nullable || options.nullAsDefault ? undefined : "the type is not Nullable";
  return (value) => (value === null ? onNull : validate(value));
}

function compileNotNull({ name, args }: ColumnType, options: ValidatorOptions): Validator {
  const [, unsigned, bits] = /^(U?)Int(\d+)$/.exec(name) ?? [];
  if (bits) return unsigned ? integer(0n, 2n ** BigInt(bits) - 1n) : signedInteger(bits);
  const [earliest, latest] = options.wideDates ? ["0000-01-01", "9999-12-31"] : ["1900-01-01", "2299-12-31"];
  switch (name) {
    case "Float64":
      return float((number) => number);
    case "Float32":
    case "BFloat16":
      return float(Math.fround);
    case "Decimal":
      return decimal(Number(args[0]), Number(args[1]));
    case "Enum8":
    case "Enum16": {
      const validate = signedInteger(name.slice(4));
      return (value) => (typeof value === "string" ? undefined : validate(value));
    }
    case "Date":
      return time("1970-01-01", "2149-06-06", 0, integer(0n, 65_535n));
    case "Date32":
      return time(earliest, latest, 0);
    case "DateTime":
      return time("1970-01-01", "2106-02-06", 0, integer(0n, 2n ** 32n - 1n));
    case "DateTime64":
      // Servers disagree on whether a number means seconds or ticks, so only strings are accepted.
      return Number(args[0]) > 7
        ? time("1900-01-01", "2262-04-10", Number(args[0]))
        : time(earliest, latest, Number(args[0]));
    case "Array":
      return array(compileValidator(args[0]!, options));
    case "Nested":
      return array(tuple(args, options));
    case "Tuple":
      return tuple(args, options);
    case "Map": {
      const [key, item] = [compileValidator(args[0]!, options), compileValidator(args[1]!, options)];
      return (value) =>
        isJsonObject(value) ? firstProblem(value, ([k, v]) => key(k) ?? item(v)) : "expected an object";
    }
    default:
      return () => undefined;
  }
}

function firstProblem<T>(items: Iterable<T>, validate: (item: T) => string | undefined): string | undefined {
  for (const item of items) {
    const problem = validate(item);
    if (problem) return problem;
  }
  return undefined;
}

function scalarText(value: JsonValue): string {
  if (value instanceof JsonNumber) return value.text;
  return typeof value === "string" ? value : "";
}

function integer(min: bigint, max: bigint): Validator {
  const problem = `expected an integer from ${min} to ${max}`;
  return (value) => {
    if (typeof value === "boolean") return undefined;
    const text = scalarText(value);
    if (!/^[+-]?\d{1,78}$/.test(text)) return problem;
    const number = text.length < 16 ? Number(text) : BigInt(text);
    return number >= min && number <= max ? undefined : problem;
  };
}

function signedInteger(bits: string): Validator {
  const limit = 2n ** (BigInt(bits) - 1n);
  return integer(-limit, limit - 1n);
}

const NUMBER = /^[+-]?(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,4}))?$/i;

function float(round: (number: number) => number): Validator {
  return (value) => {
    const text = scalarText(value);
    const match = NUMBER.exec(text);
    if (!match) return /^[+-]?(?:nan|inf|infinity)$/i.test(text) ? undefined : "expected a number";
    const stored = round(Number(text));
    const underflows = stored === 0 && /[1-9]/.test(`${match[1]}${match[2] ?? ""}`);
    if (!Number.isFinite(stored) || underflows) return "the number is out of range";
    // Fractions are approximate by nature, but an integer such as an id must keep its digits.
    const digits = Number.isInteger(stored) && text.length < 50 ? /^[+-]?0*(\d*?)0*$/.exec(text)?.[1]?.length : 0;
    const isRounded = digits && Number(stored.toPrecision(digits)) !== Number(text);
    return isRounded ? "the integer has more digits than the type stores" : undefined;
  };
}

function decimal(precision: number, scale: number): Validator {
  const problem = `expected a number with at most ${precision - scale} digits before the point and ${scale} after it`;
  return (value) => {
    const match = NUMBER.exec(scalarText(value));
    if (!match) return problem;
    const [, whole = "", fraction = "", exponent = "0"] = match;
    const digits = whole + fraction;
    const point = whole.length + Number(exponent);
    const first = digits.search(/[1-9]/);
    const truncated = /[1-9]/.test(digits.slice(Math.max(0, point + scale)));
    return truncated || (first >= 0 && point - first > precision - scale) ? problem : undefined;
  };
}

const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d)?(?:\.(\d+))?(?:Z|([+-]\d\d)(?::?(\d\d))?)?)?$/;

function time(firstDay: string, lastDay: string, precision: number, validateNumber?: Validator): Validator {
  const [min, end] = [Date.parse(firstDay), Date.parse(lastDay) + 86_400_000];
  return (value) => {
    if (value instanceof JsonNumber && validateNumber) return validateNumber(value);
    const match = TIME.exec(typeof value === "string" ? value : "");
    if (!match) return "expected a string such as 2024-01-02 or 2024-01-02T03:04:05Z";
    const [, day, minute = "00:00", second = ":00", fraction = "", offsetHours = "+00", offsetMinutes = "00"] = match;
    const local = `${day}T${minute}${second}`;
    if (!new Date(`${local}Z`).toJSON()?.startsWith(local)) return "the date or time does not exist";
    if (/[1-9]/.test(fraction.slice(precision))) return `the time has more than ${precision} fractional digits`;
    const instant = Date.parse(`${local}${offsetHours}:${offsetMinutes}`);
    return instant >= min && instant < end ? undefined : `expected a date from ${firstDay} to ${lastDay}`;
  };
}

function array(validate: Validator): Validator {
  return (value) => (isJsonArray(value) ? firstProblem(value, validate) : "expected an array");
}

function tuple(args: readonly string[], options: ValidatorOptions): Validator {
  const elements = args.map((arg) => {
    const [, plain, quoted, type = arg] = /^(?:(\w+)|`(.*?)`)\s+(.*)$/s.exec(arg) ?? [];
    return { name: plain ?? quoted, validate: compileValidator(type, options) };
  });
  return (value) => {
    if (isJsonArray(value) && value.length === elements.length)
      return firstProblem(value.entries(), ([i, item]) => elements[i]!.validate(item));
    if (!isJsonObject(value)) return `expected an object or an array of ${elements.length} elements`;
    return firstProblem(value, ([key, item]) => {
      const element = elements.find(({ name }) => name === key);
      return element ? element.validate(item) : `the tuple has no element ${JSON.stringify(key.slice(0, 100))}`;
    });
  };
}
