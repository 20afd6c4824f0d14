/** ClickHouse wraps integers, truncates decimals and clamps times without an error, so values are validated first. */
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue } from "@mqb/json";
import { dateValidator, type TimeRange, timestampValidator, timeValidator } from "./times.ts";
import { localZone, type ParsedType, parseType, tupleElements } from "./types.ts";

/** Returns why a value cannot be stored unchanged, or `undefined` if it can. */
export type Validator = (value: JsonValue) => string | undefined;

export interface ValidatorOptions {
  /** `value_format: mq_bridge`: the server may drop excess digits and the unknown elements of a tuple. */
  readonly isLenient?: boolean;
  readonly nullAsDefault: boolean;
  readonly wideDates: boolean;
  /** The server's time zone. */
  readonly timezone: string;
}

type Rounding = (number: number) => number;

/** How each floating-point type rounds a number. */
export const ROUNDINGS: ReadonlyMap<string, Rounding> = new Map<string, Rounding>([
  ["Float64", (number) => number],
  ["Float32", Math.fround],
  ["BFloat16", toBFloat16],
]);

const DATE_TIME: TimeRange = ["1970-01-01 00:00:00", "2106-02-07 06:28:15"];

export function compileValidator(text: string, options: ValidatorOptions): Validator {
  const type = parseType(text);
  const validate = compileNotNull(type, options);
  const onNull = type.nullable || options.nullAsDefault ? undefined : "the type is not Nullable";
  return (value) => (value === null ? onNull : validate(value));
}

function compileNotNull(type: ParsedType, options: ValidatorOptions): Validator {
  const { name, args } = type;
  const { isLenient = false } = options;
  const [, unsigned, bits] = /^(U?)Int(\d+)$/.exec(name) ?? [];
  if (bits) return unsigned ? integer(0n, 2n ** BigInt(bits) - 1n) : signedInteger(bits);
  const round = ROUNDINGS.get(name);
  if (round) return float(round, isLenient);
  switch (name) {
    case "Decimal":
      return decimal(Number(args[0]), Number(args[1]), isLenient);
    case "Enum8":
    case "Enum16": {
      const validate = signedInteger(name.slice(4));
      // The server reads a string of digits that is not a name as the number of an element.
      const isNumber = (text: string) => /^[+-]?\d+$/.test(text) && !args.some((arg) => arg.startsWith(`'${text}'`));
      return (value) => {
        if (typeof value !== "string") return validate(value);
        return isNumber(value) ? "it is not an element of the enum" : undefined;
      };
    }
    case "Date":
      return temporal(dateValidator(["1970-01-01", "2149-06-06"]), integer(0n, 65_535n));
    case "Date32":
      return temporal(dateValidator(options.wideDates ? ["0000-01-01", "9999-12-31"] : ["1900-01-01", "2299-12-31"]));
    case "DateTime": {
      const validate = timestampValidator(DATE_TIME, 0, localZone(type, options.timezone));
      return ignoringFraction(temporal(validate, integer(0n, 2n ** 32n - 1n)), 0, isLenient);
    }
    case "DateTime64": {
      const precision = Number(args[0]);
      // Servers disagree on whether a number means seconds or ticks, so only strings are accepted.
      const validate = timestampValidator(rangeOf(precision, options), precision, localZone(type, options.timezone));
      return ignoringFraction(temporal(validate), precision, isLenient);
    }
    case "Time":
    case "Time64":
      return temporal(timeValidator(Number(args[0] ?? 0)));
    case "Array":
      return array(compileValidator(args[0]!, options));
    case "Nested":
      return array(tuple(type, options));
    case "Tuple":
      return tuple(type, options);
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
  // Comparing a number with a bigint is slow.
  const [low, high] = [Number(min), Number(max)];
  return (value) => {
    if (typeof value === "boolean") return undefined;
    const text = scalarText(value);
    if (!/^[+-]?\d{1,78}$/.test(text)) return problem;
    const fits = text.length < 16 ? isBetween(Number(text), low, high) : isBetween(BigInt(text), min, max);
    return fits ? undefined : problem;
  };
}

function isBetween<T extends number | bigint>(value: T, min: T, max: T): boolean {
  return value >= min && value <= max;
}

function signedInteger(bits: string): Validator {
  const limit = 2n ** (BigInt(bits) - 1n);
  return integer(-limit, limit - 1n);
}

const NUMBER = /^[+-]?(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,4}))?$/i;

function float(round: Rounding, isLenient: boolean): Validator {
  return (value) => {
    const text = scalarText(value);
    const match = NUMBER.exec(text);
    if (!match) return /^[+-]?(?:nan|inf|infinity)$/i.test(text) ? undefined : "expected a number";
    const stored = round(Number(text));
    const underflows = stored === 0 && /[1-9]/.test(`${match[1]}${match[2] ?? ""}`);
    if (!Number.isFinite(stored) || underflows) return "the number is out of range";
    if (isLenient) return undefined;

    // Fractions are approximate by nature, but an integer such as an id must keep its digits.
    const mustBeExact =
      Number.isInteger(stored) && (round(stored + 1) === stored || round(stored - 1) === stored || !text.includes("."));
    return mustBeExact && isRounded(text, round) ? "the integer has more digits than the type stores" : undefined;
  };
}

/** Whether a number is neither the exact value of the float that stores it, nor that value with fewer digits. */
export function isRounded(text: string, round: (number: number) => number): boolean {
  const [, whole = "", fraction = ""] = NUMBER.exec(text) ?? [];
  const digits = (whole + fraction).replace(/^0+/, "").replace(/(?<!0)0+$/, "");
  const stored = round(Number(text));
  if (digits === "" || !Number.isFinite(stored)) return false;
  const spellings = [stored.toExponential(), stored.toExponential(Math.min(digits.length - 1, 100))];
  return !spellings.some((spelling) => spelling.replace(/e.*|\D/g, "") === digits);
}

function decimal(precision: number, scale: number, isLenient: boolean): Validator {
  const problem = `expected a number with at most ${precision - scale} digits before the point and ${scale} after it`;
  return (value) => {
    const match = NUMBER.exec(scalarText(value));
    if (!match) return problem;
    const [, whole = "", fraction = "", exponent = "0"] = match;
    const digits = whole + fraction;
    const point = whole.length + Number(exponent);
    const first = digits.search(/[1-9]/);
    const truncated = !isLenient && /[1-9]/.test(digits.slice(Math.max(0, point + scale)));
    return truncated || (first >= 0 && point - first > precision - scale) ? problem : undefined;
  };
}

function toBFloat16(number: number): number {
  const bits = new Uint32Array(Float32Array.of(number).buffer);
  bits[0]! &= 0xffff0000;
  return new Float32Array(bits.buffer)[0]!;
}

/** The range of a DateTime64, which also ends where its ticks exceed 64 bits. */
function rangeOf(precision: number, { wideDates }: ValidatorOptions): TimeRange {
  if (precision === 9)
    return [wideDates ? "1677-09-21 00:12:44" : "1900-01-01 00:00:00", "2262-04-11 23:47:16.854775807"];
  if (!wideDates) return ["1900-01-01 00:00:00", "2299-12-31 23:59:59.999999999"];
  return ["0001-01-01 00:00:00", precision === 8 ? "4892-10-07 21:52:48.54775807" : "9999-12-31 23:59:59.999999999"];
}

function temporal(validateText: (text: string) => string | undefined, validateNumber?: Validator): Validator {
  return (value) =>
    value instanceof JsonNumber && validateNumber
      ? validateNumber(value)
      : validateText(typeof value === "string" ? value : "");
}

/** If the server may truncate a time to `precision` fractional digits, validates what remains. */
function ignoringFraction(validate: Validator, precision: number, isLenient: boolean): Validator {
  if (!isLenient) return validate;

  const excess = new RegExp(precision === 0 ? String.raw`\.\d+` : String.raw`(?<=\.\d{${precision}})\d+`);
  return (value) => {
    if (value instanceof JsonNumber) return validate(new JsonNumber(value.text.replace(/\.\d+$/, "")));
    return validate(typeof value === "string" ? value.replace(excess, "") : value);
  };
}

function array(validate: Validator): Validator {
  return (value) => (isJsonArray(value) ? firstProblem(value, validate) : "expected an array");
}

function tuple(type: ParsedType, options: ValidatorOptions): Validator {
  const elements = tupleElements(type).map((one) => ({
    name: one.name,
    validate: compileValidator(one.type, options),
  }));
  return (value) => {
    if (isJsonArray(value) && value.length === elements.length)
      return firstProblem(value.entries(), ([i, item]) => elements[i]!.validate(item));
    if (!isJsonObject(value)) return `expected an object or an array of ${elements.length} elements`;
    return firstProblem(value, ([key, item]) => {
      const element = elements.find(({ name }) => name === key);
      if (element) return element.validate(item);
      return options.isLenient ? undefined : `the tuple has no element ${JSON.stringify(key.slice(0, 100))}`;
    });
  };
}
