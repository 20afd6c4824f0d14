/** Sends each value that a reader emitted through a filter, `edit` and `aggregate`, and checks that they understood it. */
import { parseJson, writeJson } from "@mqb/json";
import { Message } from "@mqb/sdk";
import { jsonOf, type Source } from "./matrix.ts";
import { idOf, replay } from "./routes.ts";
import { canonicalTimestamp, isSame, parse, show, type Value } from "./value.ts";

type Row = Source["rows"][number];

/** One use of the field `v` by one step. */
interface Check {
  readonly step: object;
  /**
   * Returns the further fields of the message, as JSON: the value in the oracle's spelling, or its neighbors.
   * `undefined` means that the step cannot read the value, and must reject its message.
   */
  fields(value: Scalar): Record<string, string> | undefined;
  /** For a step with state: the field `v` of an earlier message with the same key. */
  earlier?(value: Scalar, emitted: string): string;
  /** Whether the field `r` of the delivered message is right. Default: the message only has to arrive. */
  isRight?(result: Value, value: Scalar, emitted: string): boolean;
}

type Scalar = Extract<Value, { text: string }>;

const filter = (expression: string): object => ({ filter: { expression, lenient: true } });
const compute = (expression: string): object => ({ edit: { compute: { r: expression } } });
const aggregate = (field: string, options: object = {}): object => ({
  aggregate: {
    key: "${payload:id}",
    into: "r",
    fields: { r: field },
    consistency: "single_writer",
    on_error: "fail",
    ...options,
  },
});
const quote = JSON.stringify;

/** The result of a computation, or of an aggregate's only field. */
function resultOf(result: Value): Value {
  return result?.kind === "object" ? (result.fields.get("r") ?? null) : result;
}

function isNumberNear(result: Value, expected: number): boolean {
  const number = resultOf(result);
  return number?.kind === "number" && Math.abs(Number(number.text) - expected) < 1e-4;
}

/** Spells a timestamp that is some minutes later, in ISO 8601. Returns `undefined` for `infinity` and `0000-00-00`. */
function shifted({ text }: Scalar, minutes: number): string | undefined {
  const [minute = "", seconds = ""] = canonicalTimestamp(text).split(" ");
  const date = new Date(Date.parse(minute) + minutes * 60_000);
  if (Number.isNaN(date.getTime())) return undefined;
  return date.toISOString().replace("00.000Z", `${seconds.replace(/^\d\./, "0$&")}Z`.replace(".Z", "Z"));
}

function timestampFields(value: Scalar): Record<string, string> | undefined {
  const [below, same, above] = [-1, 0, 1].map((minutes) => shifted(value, minutes));
  return same === undefined
    ? undefined
    : { below: quote(below), same: quote(same), above: quote(above), isAfter: "true", isBefore: "true" };
}

const isInfinite = ({ text }: Scalar): boolean => /^-?infinity$/.test(text);

const TIMESTAMPS: readonly Check[] = [
  {
    step: filter("d(v) == d(same) and v >= same and (v > below) == isAfter and d(v).isBefore(above) == isBefore"),
    fields(value) {
      if (!isInfinite(value)) return timestampFields(value);
      const [isAfter, date] = [value.text === "infinity", '"2000-01-01"'];
      return { same: quote(value.text), below: date, above: date, isAfter: `${isAfter}`, isBefore: `${!isAfter}` };
    },
  },
  {
    step: compute("d(v).add(1, 'minute')"),
    fields: (value) => (isInfinite(value) ? {} : timestampFields(value)),
    isRight: (result, value) => isSame({ kind: "timestamp", text: shifted(value, 1) ?? value.text }, result),
  },
  {
    // A count from one half-life earlier still weighs a half.
    step: aggregate("decayed_count(1m)", { time: "v" }),
    fields: timestampFields,
    earlier: (value) => quote(shifted(value, -1) ?? 0),
    isRight: (result) => isNumberNear(result, 1.5),
  },
];

/** JSON has no NaN and no infinity, and neither has an expression. */
const hasDigits = ({ text }: Scalar): boolean => /^-?[\d.]/.test(text);
const isNegative = ({ text }: Scalar): boolean => Number(text) < 0;

const NUMBERS: readonly Check[] = [
  {
    step: filter("(v < 0) == isNegative and v >= v and (v > 1) == isLarge"),
    fields: (value) =>
      hasDigits(value) ? { isNegative: `${isNegative(value)}`, isLarge: `${Number(value.text) > 1}` } : undefined,
  },
  {
    step: compute("number(v)"),
    fields: (value) => (hasDigits(value) ? {} : undefined),
    isRight: (result, value) => isSame(value, result),
  },
  {
    step: aggregate("sum(v)"),
    fields: (value) => (hasDigits(value) ? {} : undefined),
    isRight: (result, value) => isSame(value, resultOf(result)),
  },
];

const isTrue = ({ text }: Scalar): boolean => /^(?:true|t|1)$/.test(text);

const BOOLEANS: readonly Check[] = [
  {
    step: filter("(v == true) == same and (v == false) != same"),
    fields: (value) => ({ same: `${isTrue(value)}` }),
  },
  { step: compute("v ? 1 : 0"), fields: () => ({}), isRight: (result, value) => isSame(value, result) },
];

/** The whole seconds of a time of day in UTC, or of a duration. */
function secondsOf({ text }: Scalar): number {
  const [, sign, hours, minutes, seconds, offset = 0] = /^(-?)(\d+):(\d+):([\d.]+)([+-]\d+)?/.exec(text)!;
  const total = (Number(hours) - Number(offset)) * 3600 + Number(minutes) * 60 + Number(seconds);
  return Math.floor(sign ? -total : total);
}

const TIMES: readonly Check[] = [
  { step: filter("(v > '02:00') == isLater"), fields: (value) => ({ isLater: `${secondsOf(value) > 7200}` }) },
  { step: compute("time(v)"), fields: () => ({}), isRight: (result, value) => isNumberNear(result, secondsOf(value)) },
];

const STRINGS: readonly Check[] = [
  { step: filter("v == same and v != same + 'x'"), fields: ({ text }) => ({ same: quote(text) }) },
  { step: compute("'' + v"), fields: () => ({}), isRight: (result, value) => isSame(value, result) },
];

/** A value of any type is not null, survives a round trip through text, and is a key. */
const ANY: readonly Check[] = [
  { step: filter("v != null"), fields: () => ({}) },
  {
    step: compute("parseJson(toJson([v]))[0]"),
    fields: () => ({}),
    isRight: (result, _, emitted) => isSame(parse("json", emitted), { kind: "json", root: result }),
  },
  {
    step: aggregate("count", { key: "${payload:id}:${payload:v}" }),
    fields: () => ({}),
    earlier: (_, emitted) => emitted,
    isRight: (result) => isNumberNear(result, 2),
  },
];

const NULLS: readonly Check[] = [
  { step: filter("v == null and not (d(v) > d('2000-01-01'))"), fields: () => ({}) },
  { step: compute("v * 2"), fields: () => ({}), isRight: (result) => result === null },
  { step: compute("d(v)"), fields: () => ({}), isRight: (result) => result === null },
];

const CHECKS: Readonly<Record<string, readonly Check[]>> = {
  timestamp: TIMESTAMPS,
  number: NUMBERS,
  float32: NUMBERS,
  float64: NUMBERS,
  boolean: BOOLEANS,
  time: TIMES,
  text: STRINGS,
  string: STRINGS,
};

/** Returns one line for each value that a step misread, and the number of values that were checked. */
export async function stepFaultsOf(source: Source): Promise<{ faults: string[]; checked: number }> {
  const faults: string[] = [];
  let checked = 0;
  for (const recording of source.recordings) {
    const cases = new Map<Check, [Row, string][]>();
    for (const row of source.rows) {
      const emitted = jsonOf(recording, row);
      const kind = row.column.type === "bit(1)" ? "boolean" : row.value?.kind;
      const checks = emitted === "null" ? NULLS : [...(CHECKS[kind!] ?? []), ...ANY];
      for (const check of checks) cases.set(check, [...(cases.get(check) ?? []), [row, emitted]]);
      checked += checks.length;
    }
    for (const [check, rows] of cases) {
      const found = await run(check, rows);
      faults.push(...found.map((fault) => `${fault} by ${quote(check.step)} (${recording.readers.join(", ")})`));
    }
  }
  return { faults, checked };
}

async function run(check: Check, rows: readonly (readonly [Row, string])[]): Promise<string[]> {
  const messages = rows.flatMap(([{ id, value }, emitted]) => {
    const fields = Object.entries(check.fields(value as Scalar) ?? {}).map(([name, json]) => `,"${name}":${json}`);
    const values = check.earlier ? [check.earlier(value as Scalar, emitted), emitted] : [emitted];
    return values.map((json) => new Message(`{"id":${id},"v":${json}${fields.join("")}}`));
  });
  const delivered: Message[] = [];
  const rejections = await replay({ messages, tables: [], changes: false }, { deliver: {} }, [check.step], delivered);
  const results = new Map(delivered.map((message) => [idOf(message), fieldOf(message, "r")]));

  return rows.flatMap(([{ id, value, column, literal }, emitted]) => {
    const subject = `${column.type} ${literal} as ${emitted}`;
    const isReadable = check.fields(value as Scalar) !== undefined;
    if (rejections.has(id)) return isReadable ? [`${subject} was rejected (${rejections.get(id)})`] : [];
    if (!results.has(id)) return [`${subject} was discarded`];
    const result = results.get(id)!;
    const isRight = isReadable && (check.isRight?.(result, value as Scalar, emitted) ?? true);
    return isRight ? [] : [`${subject} gave ${show(result)}`];
  });
}

function fieldOf({ payload }: Message, name: string): Value {
  const fields = parseJson(payload) as ReadonlyMap<string, never>;
  const json = parse("json", writeJson(fields.get(name) ?? null).toString());
  return json?.kind === "json" ? json.root : json;
}
