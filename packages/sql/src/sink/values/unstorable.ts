/** The options `invalid_dates`, `invalid_times` and `nul_characters`, for values that some databases cannot store. */
import { FieldKind, isJsonArray, isJsonObject, type JsonValue, parseJson, readString, writeJson } from "@mqb/json";
import { describeError, kindOf } from "@mqb/sdk";
import { type ColumnType, InvalidValue, readDateTime, readTime, type TableDescription } from "@mqb/sdk/tables";
import { dateOf } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../../options/config.ts";
import type { Dialect } from "../../contract/dialect.ts";
import type { Kind } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import type { BatchWriter } from "../attempt.ts";
import type { ColumnMap } from "../rows/column-map.ts";
import { kindAt } from "../rows/members.ts";
import { type Field, stringField, type ValueContext } from "./values.ts";

export const CONVERSION_OPTIONS = ["invalid_dates", "invalid_times", "nul_characters"] as const;
type Option = (typeof CONVERSION_OPTIONS)[number];
export type ConversionOptions = Partial<Pick<SqlxConfig, Option>>;

/** The conversion of one column's values. */
export interface Conversion {
  readonly option: Option;
  /** The warning for the first converted value. */
  readonly warning: string;
  /**
   * Returns the replacement for a value that is not null, or `undefined` to keep it.
   * @param jsonStrings See `ValueContext.jsonStrings`.
   */
  apply(
    kind: Kind,
    bytes: Buffer,
    start: number,
    end: number,
    jsonStrings: ValueContext["jsonStrings"],
  ): Field | undefined;
}

/** Returns the conversion of a column, if an option concerns it. `source` is the field's type, if it is known. */
export type Conversions = (column: ColumnInfo, source?: ColumnType) => Conversion | undefined;

const SUBJECTS: Readonly<Record<Option, { readonly value: string; readonly modes: string }>> = {
  invalid_dates: { value: "a zero, invalid or out-of-range date", modes: "set_null or clamp" },
  invalid_times: { value: "a time outside 00:00:00 to 24:00:00", modes: "set_null or clamp" },
  nul_characters: { value: "a NUL character", modes: "remove or replace" },
};

const NOT_NULL_MODES = "clamp, or to set_null after you drop the NOT NULL constraint of the column";

const NULL: Field = { kind: FieldKind.null, bytes: Buffer.from("null") };
const NUL_ESCAPE = "\\u0000";
const DATE_LENGTH = "2026-01-02".length;
const DAY_NANOSECONDS = 86_400_000_000_000n;
/** Tests for the form of the dates that MySQL stores, whether or not the day exists. */
const MYSQL_DATE = /^\d{4}-(?:0\d|1[0-2])-(?:[0-2]\d|3[01])/;
/** Tests for an hour that every server takes, so that most times need not be read. */
const HOUR_OF_DAY = /^(?:[01]?\d|2[0-3]):/;

/** Returns `undefined` if no option asks for a conversion. */
export function conversionsOf(options: ConversionOptions, dialect: Dialect): Conversions | undefined {
  const isSet = (option: Option): boolean => (options[option] ?? "reject") !== "reject";
  if (!CONVERSION_OPTIONS.some(isSet)) return undefined;
  return (column, source) => {
    const option = optionFor(column.neutral, source);
    if (!option || !isSet(option)) return undefined;
    const mode = options[option];
    return {
      option,
      warning: `column ${column.name} received ${SUBJECTS[option].value}; such values are converted by ${option}: ${mode}`,
      apply:
        option === "nul_characters"
          ? withoutNul(column, mode === "remove" ? "" : "\\ufffd")
          : temporal(column, dialect, mode === "set_null"),
    };
  };
}

/** Makes the columns nullable that `set_null` can write NULL to, for a table that is created from the description. */
export function allowingNulls(table: TableDescription, options: ConversionOptions): TableDescription {
  const columns = table.columns.map((column) => {
    const option = optionFor(column.type);
    const takesNull = option && options[option] === "set_null" && !table.primaryKey.includes(column.name);
    return takesNull ? { ...column, nullable: true } : column;
  });
  return { ...table, columns };
}

interface ExplainSetup {
  readonly config: ConversionOptions;
  readonly dialect: Dialect;
  readonly target: string;
  readonly map: Pick<ColumnMap, "find">;
}

/** Makes the error of a rejected record name the option that would convert it. Accepted records are not inspected. */
export function explainingRejections(write: BatchWriter, setup: ExplainSetup): BatchWriter {
  return async (batch, attempt) => {
    await write(batch, attempt);
    for (const [index, error] of attempt.failures) {
      if (kindOf(error, "retryable") !== "permanent") continue;
      attempt.failures.set(index, explain(error, batch.payload(index), setup) ?? error);
    }
  };
}

function explain(
  cause: unknown,
  payload: Uint8Array,
  { config: options, dialect, target, map }: ExplainSetup,
): Error | undefined {
  const candidates = dialect.rejections?.conversions?.(describeError(cause)) ?? [];
  if (candidates.length === 0) return undefined;
  const converting = conversionsOf(
    { invalid_dates: "clamp", invalid_times: "clamp", nul_characters: "remove" },
    dialect,
  )!;
  for (const [field, value] of fieldsOf(payload)) {
    const column = map.find(field);
    const option = optionFor(column?.neutral);
    if (!column || !option || (options[option] ?? "reject") !== "reject") continue;
    if (!candidates.includes(option)) continue;
    if (convertValue(converting(column)!, value, true) === value) continue;
    const { value: subject, modes } = SUBJECTS[option];
    const usable = column.notNull && option !== "nul_characters" ? NOT_NULL_MODES : modes;
    return errors.UNSTORABLE({ target, column: column.name, option, value: subject, modes: usable }, { cause });
  }
  return undefined;
}

function fieldsOf(payload: Uint8Array): Iterable<readonly [string, JsonValue]> {
  try {
    const record = parseJson(Buffer.from(payload));
    return isJsonObject(record) ? record : [];
  } catch {
    return [];
  }
}

/** Applies a conversion to a parsed value. Returns the same instance if it needs none. */
export function convertValue(conversion: Conversion, value: JsonValue, isJsonText: boolean): JsonValue {
  if (value === null) return value;
  const bytes = Buffer.from(writeJson(value));
  const field = conversion.apply(kindAt(bytes, 0), bytes, 0, bytes.length, () => (isJsonText ? "parse" : "keep"));
  return field ? parseJson(field.bytes) : value;
}

function optionFor(type: ColumnType | undefined, source?: ColumnType): Option | undefined {
  switch (type?.kind) {
    case "array":
      return optionFor(type.element);
    case "date":
    case "timestamp":
      return "invalid_dates";
    case "time":
      return "invalid_times";
    case "string":
    case "json":
    case undefined:
      // MySQL emits a BIT value as one character per byte.
      return source?.kind === "binary" || source?.kind === "boolean" ? undefined : "nul_characters";
    default:
      return undefined;
  }
}

/** @param replacement JSON text. */
function withoutNul({ neutral, coercion }: ColumnInfo, replacement: string): Conversion["apply"] {
  // Matches every escape, so that an escaped backslash before `u0000` is skipped.
  const replace = (json: string): string =>
    json.replace(/\\(?:u0000|.)/g, (escaped) => (escaped === NUL_ESCAPE ? replacement : escaped));
  return (kind, bytes, start, end, jsonStrings) => {
    if (!bytes.subarray(start, end).includes(NUL_ESCAPE)) return undefined;
    const json = bytes.toString("utf8", start, end);
    let converted = replace(json);
    const isJsonText =
      coercion?.type === "json"
        ? (jsonStrings() ?? coercion.strings) === "parse"
        : neutral?.kind === "array" && json[1] === "[";
    if (kind === FieldKind.string && isJsonText) {
      const text = JSON.parse(converted) as string;
      if (replace(text) !== text) converted = JSON.stringify(replace(text));
    }
    return converted === json ? undefined : { kind, bytes: Buffer.from(converted) };
  };
}

function temporal({ neutral }: ColumnInfo, dialect: Dialect, setsNull: boolean): Conversion["apply"] {
  let type = neutral!;
  while (type.kind === "array") type = type.element;
  const clamp = type.kind === "time" ? clampTime : (text: string) => clampDate(text, type, dialect);
  return (kind, bytes, start, end) => {
    if (kind === FieldKind.string) {
      const clamped = clamp(readString(bytes, start, end));
      if (clamped === undefined) return undefined;
      return setsNull ? NULL : stringField(clamped);
    }
    if (kind !== FieldKind.array) return undefined;
    let isChanged = false;
    const convert = (value: JsonValue): JsonValue => {
      if (isJsonArray(value)) return value.map(convert);
      const clamped = typeof value === "string" ? clamp(value) : undefined;
      if (clamped === undefined) return value;
      isChanged = true;
      return setsNull ? null : clamped;
    };
    const converted = convert(parseJson(bytes.subarray(start, end)));
    return isChanged ? { kind, bytes: Buffer.from(writeJson(converted)) } : undefined;
  };
}

/** Returns the nearest time of day, or `undefined` for a time of day and for a string that is no time at all. */
function clampTime(text: string): string | undefined {
  if (HOUR_OF_DAY.test(text)) return undefined;
  try {
    const nanoseconds = readTime(text.replace(/^-(?=\d:)/, "-0"), 9);
    if (text.startsWith("-")) return "00:00:00";
    return nanoseconds > DAY_NANOSECONDS ? "24:00:00" : undefined;
  } catch (error) {
    if (error instanceof InvalidValue) return undefined;
    throw error;
  }
}

/** Returns the nearest date that the column stores, or `undefined` for such a date and for a string that is no date. */
function clampDate(text: string, type: ColumnType, dialect: Dialect): string | undefined {
  const valid = nearestCalendarDate(text);
  if (!dialect.dateRange) return valid;
  const [min, max] = dialect.dateRange(type);
  const bound = (limit: string): string => (type.kind === "date" ? limit.split(" ")[0]! : limit);
  if (text === "-infinity") return bound(min);
  if (text === "infinity") return bound(max);

  // The date alone is enough if an unknown zone follows it.
  const corrected = valid ?? text;
  const time = readDateTime(corrected) ?? readDateTime(corrected.replace(/[T ].*/is, ""));
  if (!time) return valid;

  const { year } = dateOf(time.days);
  if (text.endsWith(" BC") || year < Number.parseInt(min, 10)) return bound(min);
  return year > 9999 ? bound(max) : valid;
}

/** Corrects a zero year, month or day, and a day beyond the end of its month, all of which MySQL can store. */
function nearestCalendarDate(text: string): string | undefined {
  if (!MYSQL_DATE.test(text) || text.endsWith(" BC")) return undefined;

  let date = text.slice(0, DATE_LENGTH).replace(/^0000/, "0001").replaceAll("-00", "-01");
  for (let day = Number(date.slice(-2)); day > 28 && !readDateTime(date); day--) date = date.slice(0, -2) + (day - 1);
  return text.startsWith(date) ? undefined : date + text.slice(DATE_LENGTH);
}
