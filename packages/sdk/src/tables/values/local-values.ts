/** Recognizes numbers and dates in local spellings, such as `1.234,56` and `31.01.2026`. */
import { compileDateReader, type DateReader } from "./date-format/read.ts";
import { MONTH_NAMES } from "./date-format/tokens.ts";

export type LocalKind = "number" | "time";

/** A number has a decimal point or a decimal comma, and a date starts with its day or its month. */
export type Convention = "point" | "comma" | "day first" | "month first";

export const CONVENTIONS = {
  number: ["point", "comma"],
  time: ["day first", "month first"],
} as const satisfies Record<LocalKind, readonly Convention[]>;

/** One meaning of a text. */
export interface Reading {
  /** A plain number, or ISO 8601. */
  readonly value: string;
  /** The CSV options that select this reading, such as `csv.decimal=,`. */
  readonly options: string;
}

export interface LocalValue {
  readonly kind: LocalKind;
  /** Has the conventions in which the text is valid. Both have the same value if the convention does not matter. */
  readonly readings: Readonly<Partial<Record<Convention, Reading>>>;
  /** A number that could as well be an IP address or a phone number, or a date that could be a version or a code. */
  readonly mayBeCode: boolean;
  /** The year has two digits, and is as likely to be in the past century as in this one. */
  readonly lacksCentury?: boolean;
  /** Set for a date that `readings` end with the year. It has the third meaning of `26/01/15`, or `false` if there is none. */
  readonly yearFirst?: Reading | false;
}

/** A leading zero or plus sign marks a code or a phone number, so neither matches. */
const NUMBER_PATTERNS = {
  point: /^(-?(?:0|[1-9]\d*|[1-9]\d{0,2}([,'’ \u00a0\u202f])\d{3}(?:\2\d{3})*)?)(?:\.(\d+))?(e[+-]?\d{1,4})?$/i,
  comma: /^(-?(?:0|[1-9]\d*|[1-9]\d{0,2}([.'’ \u00a0\u202f])\d{3}(?:\2\d{3})*))(?:,(\d+)(e[+-]?\d{1,4})?)?$/i,
} as const;
const PHONE_OR_LIST = /^\d{3}(?:\D\d{3}){2,}$/;
const IP_ADDRESS = /^\d{1,3}(?:\.(?:[01]\d\d|2[0-4]\d|25[0-5])){3}$/;

const UNIT = String.raw`(?:[A-Z]{0,2}\p{Sc}|%|EUR|USD|GBP|CHF|kr\.?|zł|Kč)`;
const AMOUNT = new RegExp(String.raw`^(?:-?${UNIT}\s?(-?\d.*)|(-?\d.*?)\s?${UNIT})$`, "u");

const MONTH = [...MONTH_NAMES, ...MONTH_NAMES.map((name) => name.slice(0, 3)), "Sept"].join("|");
const YEAR_FIRST = /^[1-9]\d{3}([-/.])\d\d?\1\d\d?(?![\d.])/;
const YEAR_LAST = /^\d\d?([-/.])\d\d?\1([1-9]\d{3}|\d\d)(?![\d.])/;
const DAY_AND_NAME = new RegExp(String.raw`^\d\d?([-/ ])(?:${MONTH})\1([1-9]\d{3}|\d\d)(?!\d)`, "i");
const NAME_AND_DAY = new RegExp(String.raw`^(?:${MONTH}) \d\d?(,?) [1-9]\d{3}(?!\d)`, "i");
/** Such as `1.10.26` and `2026.1.2`. A date with points pads its day and month, unless it ends with the full year. */
const VERSION = /^(?:(?:\d\.\d\d?|\d\d\.\d)\.\d\d|\d{4}\.(?:\d\.\d\d?|\d\d\.\d)|\d\d?\.\d\d?\.(?!19|20|9999)\d{4})$/;
/** Such as the version `20.10.17` and the sort code `20-11-05`. */
const DATE_OR_CODE = /^(?:[1-9]\d\.[1-9]\d\.[1-9]\d|\d\d?-\d\d?-\d\d)$/;
/** The reader takes these years for 2040 to 2068, which is wrong for a date of birth. */
const DOUBTFUL_YEAR = /^(?:[45]\d|6[0-8])$/;
const MAX_LENGTH = 80;

/** The patterns above allow only a few formats. */
const dateReaders = new Map<string, DateReader>();

/**
 * Returns the possible meanings of a trimmed text, or `undefined` if it is neither a number nor a date.
 * @example
 * readLocalValue("1.234")?.readings; // point: 1.234, comma: 1234
 * readLocalValue("31.01.2026")?.readings; // day first: 2026-01-31
 */
export function readLocalValue(text: string): LocalValue | undefined {
  if (text.length > MAX_LENGTH || !/\d/.test(text)) return undefined;
  return readNumber(text) ?? readDate(text);
}

/** Returns the number in a trimmed text with a currency or a percent sign, such as `9,50 €`. */
export function readAmount(text: string): LocalValue | undefined {
  if (text.length > MAX_LENGTH || !/\d/.test(text)) return undefined;
  const [, after, before] = AMOUNT.exec(text) ?? [];
  const number = after ?? before;
  return number === undefined ? undefined : readNumber(number);
}

/** Returns the meanings of a value without repetitions. */
export function distinctReadings({ readings }: LocalValue): Reading[] {
  const [first, second] = Object.values(readings) as [Reading, Reading?];
  return second === undefined || second.value === first.value ? [first] : [first, second];
}

function readNumber(text: string): LocalValue | undefined {
  const readings: Partial<Record<Convention, Reading>> = {};
  for (const convention of CONVENTIONS.number) {
    const [, whole, group, fraction, exponent = ""] = NUMBER_PATTERNS[convention].exec(text) ?? [];
    if (whole === undefined || (fraction === undefined && !/\d/.test(whole))) continue;

    const digits = group === undefined ? whole : whole.replaceAll(group, "");
    const value = `${digits}${fraction === undefined ? "" : `.${fraction}`}${exponent}`;
    readings[convention] = { value, options: numberOptions(convention, group, fraction !== undefined) };
  }

  if (!readings.point && !readings.comma) return undefined;
  const isGrouped = readings.point?.value !== text;
  return { kind: "number", readings, mayBeCode: isGrouped && (PHONE_OR_LIST.test(text) || IP_ADDRESS.test(text)) };
}

function numberOptions(convention: Convention, group: string | undefined, hasFraction: boolean): string {
  const decimal = `csv.decimal=${convention === "comma" ? "," : "."}`;
  if (group === undefined) return decimal;

  const thousands = `csv.thousands=${/\s/.test(group) ? "space" : group.replace("’", "'")}`;
  return hasFraction && convention === "comma" ? `${decimal}&${thousands}` : thousands;
}

function readDate(text: string): LocalValue | undefined {
  if (VERSION.test(text)) return undefined;
  const mayBeCode = DATE_OR_CODE.test(text);

  const [, mark, year] = YEAR_LAST.exec(text) ?? [];
  if (year !== undefined) {
    const readings: Partial<Record<Convention, Reading>> = {};
    const dayFirst = readAs(["DD", "MM", "Y".repeat(year.length)].join(mark), text);
    const monthFirst = readAs(["MM", "DD", "Y".repeat(year.length)].join(mark), text);
    if (dayFirst) readings["day first"] = dayFirst;
    if (monthFirst) readings["month first"] = monthFirst;
    if (!dayFirst && !monthFirst) return undefined;

    const yearFirst = (year.length === 2 && /^\d\d/.test(text) && readAs(["YY", "MM", "DD"].join(mark), text)) || false;
    return { kind: "time", readings, mayBeCode, lacksCentury: DOUBTFUL_YEAR.test(year), yearFirst };
  }

  const certain = certainFormat(text);
  const reading = certain && readAs(certain.format, text);
  if (!reading) return undefined;
  const lacksCentury = DOUBTFUL_YEAR.test(certain.year ?? "");
  return { kind: "time", readings: { "day first": reading, "month first": reading }, mayBeCode, lacksCentury };
}

/** Returns the format of a date that starts with its year or names its month. */
function certainFormat(text: string): { format: string; year?: string } | undefined {
  const [, yearMark] = YEAR_FIRST.exec(text) ?? [];
  if (yearMark !== undefined) return { format: ["YYYY", "MM", "DD"].join(yearMark) };

  const [, mark, year] = DAY_AND_NAME.exec(text) ?? [];
  if (year !== undefined) return { format: ["DD", "MMM", "Y".repeat(year.length)].join(mark), year };

  const [, comma] = NAME_AND_DAY.exec(text) ?? [];
  return comma === undefined ? undefined : { format: `MMM DD${comma} YYYY` };
}

function readAs(format: string, text: string): Reading | undefined {
  let reader = dateReaders.get(format);
  if (!reader) dateReaders.set(format, (reader = compileDateReader(format)));

  const value = reader.read(text)?.toString();
  return value === undefined ? undefined : { value, options: `csv.date_format=${format}` };
}
