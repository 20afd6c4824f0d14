import { LOOPS } from "./compile/loops.ts";
import { METHODS } from "./dates/methods.ts";
import { FUNCTIONS } from "./functions/index.ts";

/** The reference entry of a function. */
export interface ReferenceEntry {
  readonly name: string;
  /** The minimum and maximum number of arguments, excluding a method's receiver. */
  readonly inputs: readonly [number, number];
  /** A description of the result. */
  readonly description: string;
  readonly example: string;
  /** The example's result as JSON. */
  readonly result: string;
}

export interface LanguageReference {
  readonly functions: readonly ReferenceEntry[];
  readonly loops: readonly ReferenceEntry[];
  readonly methods: readonly ReferenceEntry[];
}

type Descriptions = Readonly<Record<string, readonly [description: string, example: string, result: string]>>;
type Arities = Readonly<Record<string, { readonly inputs: readonly [number, number] }>>;

/**
 * Returns the reference entries of all functions, for the documentation generator.
 * @throws If the descriptions and the functions do not match.
 */
export function languageReference(): LanguageReference {
  const loops: Arities = Object.fromEntries(Object.keys(LOOPS).map((name) => [name, { inputs: [2, 2] as const }]));
  return {
    functions: toEntries(FUNCTIONS, FUNCTION_DESCRIPTIONS),
    loops: toEntries(loops, LOOP_DESCRIPTIONS),
    methods: toEntries(METHODS, METHOD_DESCRIPTIONS),
  };
}

function toEntries(table: Arities, descriptions: Descriptions): ReferenceEntry[] {
  const mismatched = Object.keys({ ...table, ...descriptions }).filter(
    (name) => !Object.hasOwn(descriptions, name) || !Object.hasOwn(table, name),
  );
  if (mismatched.length > 0) throw new Error(`undocumented or unknown functions: ${mismatched.join(", ")}`);
  return Object.entries(table).map(([name, { inputs }]) => {
    const [description, example, result] = descriptions[name]!;
    return { name, inputs, description, example, result };
  });
}

const FUNCTION_DESCRIPTIONS: Descriptions = {
  upper: ["the string in upper case", "upper('abc')", '"ABC"'],
  lower: ["the string in lower case", "lower('ABC')", '"abc"'],
  trim: ["the string without surrounding whitespace", "trim(' a b ')", '"a b"'],
  startsWith: ["whether the string begins with the other one", "startsWith('orders.eu', 'orders.')", "true"],
  endsWith: ["whether the string ends with the other one", "endsWith('rows.csv', '.csv')", "true"],
  split: ["the parts of the string between separators", "split('a,b,c', ',')", '["a","b","c"]'],
  join: [
    "the items of the array as one string, with the separator (default `,`) between them; null items are omitted",
    "join(['a', 2, null], '-')",
    '"a-2"',
  ],
  replace: [
    "the string with every occurrence of the second one replaced by the third; neither is a pattern",
    "replace('1.234.567', '.', '')",
    '"1234567"',
  ],
  matches: [
    "whether the regular expression (RE2) is found in the string",
    "matches('EU-123', '^[A-Z]+-[0-9]+$')",
    "true",
  ],
  extract: [
    "the first match of the regular expression and its groups; an empty list without a match",
    "extract('EU-123', '([A-Z]+)-([0-9]+)')",
    '["EU-123","EU","123"]',
  ],
  contains: [
    "whether the string contains the substring, or the array contains the value",
    "contains([1, 2], 2)",
    "true",
  ],
  fuzzyMatch: [
    "the similarity of the strings, from 0 to 1; one score per item for an array",
    "fuzzyMatch('hello', 'hallo')",
    "0.8",
  ],
  len: ["the length of the string in UTF-8 bytes, or of the array", "len([4, 5, 6])", "3"],
  abs: ["the number without its sign", "abs(-2.5)", "2.5"],
  floor: ["the number rounded down", "floor(2.7)", "2"],
  ceil: ["the number rounded up", "ceil(2.1)", "3"],
  round: ["the number rounded to the given decimal places, with ties away from zero", "round(2.345, 2)", "2.35"],
  trunc: ["the number truncated to the given decimal places", "trunc(2.789, 1)", "2.7"],
  sum: ["the sum of the numbers in the list", "sum([1, 2, 3.5])", "6.5"],
  avg: ["their average", "avg([1, 2, 6])", "3"],
  median: ["the median", "median([3, 1, 2])", "2"],
  mode: ["the most frequent number; the smallest on a tie", "mode([1, 2, 2])", "2"],
  min: ["the smallest number or date", "min([3, 1, 2])", "1"],
  max: ["the largest number or date", "max([3, 1, 2])", "3"],
  rand: ["a random integer from 1 to the argument", "rand(1)", "1"],
  type: ["the type: null, bool, number, string, array, object, interval or date", "type('a')", '"string"'],
  number: ["the string, number or boolean as a number", "number('12.50') + 1", "13.5"],
  string: ["the value as a string", "string(12.5)", '"12.5"'],
  bool: ["the value as true or false: false for null, 0 and any string except 'true' and ''", "bool(1)", "true"],
  isNumeric: ["whether it is a number, or a numeric string", "isNumeric('12a')", "false"],
  keys: ["the keys of the object, or the indices of the array", "keys({a: 1})", '["a"]'],
  values: ["the values of the members", "values({a: 1})", "[1]"],
  flatten: ["the array with the items of nested arrays, one level deep", "flatten([[1, 2], 3])", "[1,2,3]"],
  merge: [
    "the objects combined, where later fields win, or the arrays concatenated",
    "merge([{a: 1}, {b: 2}])",
    '{"a":1,"b":2}',
  ],
  mergeDeep: [
    "the objects combined recursively; nested arrays are concatenated",
    "mergeDeep([{a: {b: 1}}, {a: {c: 2}}])",
    '{"a":{"b":1,"c":2}}',
  ],
  parseJson: [
    "the value that a string of JSON contains; null for an empty string, and any other value unchanged",
    `parseJson('{"id": 7}').id`,
    "7",
  ],
  toJson: ["the value as a string of JSON", "toJson([1, 'a'])", '"[1,\\"a\\"]"'],
  date: ["Unix seconds of the string, in UTC", "date('2024-03-15 10:20:30')", "1710498030"],
  time: ["seconds since midnight", "time('10:20:30')", "37230"],
  duration: ["the duration in seconds", "duration('1h 30m')", "5400"],
  year: ["the year of the time", "year('2024-03-15')", "2024"],
  dayOfWeek: ["the day of the week, 1 is Monday", "dayOfWeek('2024-03-15')", "5"],
  dayOfMonth: ["the day of the month", "dayOfMonth('2024-03-15')", "15"],
  dayOfYear: ["the day of the year", "dayOfYear('2024-03-15')", "75"],
  weekOfYear: ["the ISO week", "weekOfYear('2024-03-15')", "11"],
  monthOfYear: ["the month, 1 to 12", "monthOfYear('2024-03-15')", "3"],
  monthString: ["the month's short name", "monthString('2024-03-15')", '"Mar"'],
  weekdayString: ["the day's short name", "weekdayString('2024-03-15')", '"Fri"'],
  dateString: ["the time as a string, in UTC", "dateString(1710498030)", '"2024-03-15 10:20:30"'],
  startOf: [
    "Unix seconds of the start of the second, minute, hour, day, week, month or year",
    "dateString(startOf('2024-03-15 10:20:30', 'month'))",
    '"2024-03-01 00:00:00"',
  ],
  endOf: ["Unix seconds of its end", "dateString(endOf('2024-03-15 10:20:30', 'day'))", '"2024-03-15 23:59:59"'],
  d: [
    "a date with methods, from a string or Unix milliseconds, or the current time; the second argument is the time zone for a string without an offset",
    "d('2024-03-15 10:20', 'Europe/Berlin').timestamp()",
    "1710494400000",
  ],
  parseDate: [
    "a date with methods, from a string in the given [format](../routes/dates.md#formats); the third argument is the time zone for a string without an offset",
    "parseDate('15.03.2024 10:20', 'DD.MM.YYYY HH:mm', 'Europe/Berlin')",
    '"2024-03-15T10:20:00+01:00"',
  ],
};

const LOOP_DESCRIPTIONS: Descriptions = {
  map: ["an array of the expression's result for each item", "map([1, 2, 3], # * 2)", "[2,4,6]"],
  flatMap: ["like map, with array results concatenated", "flatMap([1, 2], [#, #])", "[1,1,2,2]"],
  filter: ["the items for which the test is true", "filter([1, 2, 3], # > 1)", "[2,3]"],
  some: ["whether it is true for at least one item", "some([1, 2, 3], # > 2)", "true"],
  all: ["whether it is true for all", "all([1, 2, 3], # > 2)", "false"],
  none: ["whether it is true for none", "none([1, 2, 3], # > 3)", "true"],
  one: ["whether it is true for exactly one", "one([1, 2, 3], # > 2)", "true"],
  count: ["the number of items for which it is true", "count([1, 2, 3], # > 1)", "2"],
};

const SAMPLE_DATE = "d('2024-03-15T10:20:30Z')";
const METHOD_DESCRIPTIONS: Descriptions = {
  add: [
    "the time plus a duration: an amount and a unit, or `'1d 2h'`",
    `${SAMPLE_DATE}.add(1, 'month').format('%Y-%m-%d')`,
    '"2024-04-15"',
  ],
  sub: ["the time minus a duration", `${SAMPLE_DATE}.sub('1d').format('%Y-%m-%d')`, '"2024-03-14"'],
  set: ["the time with this part changed", `${SAMPLE_DATE}.set('day', 1).format('%Y-%m-%d')`, '"2024-03-01"'],
  startOf: ["the start of its unit", `${SAMPLE_DATE}.startOf('month').format('%Y-%m-%d')`, '"2024-03-01"'],
  endOf: ["the end of its unit", `${SAMPLE_DATE}.endOf('month').format('%Y-%m-%d')`, '"2024-03-31"'],
  diff: [
    "milliseconds since the other time, or whole units",
    `${SAMPLE_DATE}.diff('2024-03-14T10:20:30Z', 'hour')`,
    "24",
  ],
  format: [
    "the time as a string in the given [format](../routes/dates.md#formats)",
    `${SAMPLE_DATE}.format('%d.%m.%Y')`,
    '"15.03.2024"',
  ],
  tz: ["the same moment in another time zone", `${SAMPLE_DATE}.tz('Asia/Tokyo').hour()`, "19"],
  isSame: ["whether it is the same time, or in the same unit", `${SAMPLE_DATE}.isSame('2024-03-01', 'month')`, "true"],
  isBefore: ["whether it is before the other time", `${SAMPLE_DATE}.isBefore('2024-03-16')`, "true"],
  isAfter: ["whether it is after it", `${SAMPLE_DATE}.isAfter('2024-03-16')`, "false"],
  isSameOrBefore: ["whether it is not after it", `${SAMPLE_DATE}.isSameOrBefore('2024-03-16')`, "true"],
  isSameOrAfter: ["whether it is not before it", `${SAMPLE_DATE}.isSameOrAfter('2024-03-16')`, "false"],
  second: ["the second", `${SAMPLE_DATE}.second()`, "30"],
  minute: ["the minute", `${SAMPLE_DATE}.minute()`, "20"],
  hour: ["the hour", `${SAMPLE_DATE}.hour()`, "10"],
  day: ["the day of the month", `${SAMPLE_DATE}.day()`, "15"],
  dayOfYear: ["the day of the year", `${SAMPLE_DATE}.dayOfYear()`, "75"],
  week: ["the ISO week", `${SAMPLE_DATE}.week()`, "11"],
  weekday: ["the day of the week, 1 is Monday", `${SAMPLE_DATE}.weekday()`, "5"],
  month: ["the month, 1 to 12", `${SAMPLE_DATE}.month()`, "3"],
  quarter: ["the quarter, 1 to 4", `${SAMPLE_DATE}.quarter()`, "1"],
  year: ["the year", `${SAMPLE_DATE}.year()`, "2024"],
  isLeapYear: ["whether its year has 366 days", `${SAMPLE_DATE}.isLeapYear()`, "true"],
  timestamp: ["Unix milliseconds", `${SAMPLE_DATE}.timestamp()`, "1710498030000"],
  offsetName: ["the name of its time zone", `${SAMPLE_DATE}.tz('Europe/Berlin').offsetName()`, '"Europe/Berlin"'],
  isValid: [
    "whether the date could be read, and is not null; any other use of an unreadable date is an error",
    "d('no time').isValid()",
    "false",
  ],
  isToday: ["whether its day is today", "d().isToday()", "true"],
  isYesterday: ["whether it was yesterday", "d().isYesterday()", "false"],
  isTomorrow: ["whether it is tomorrow", "d().add(1, 'day').isTomorrow()", "true"],
};
