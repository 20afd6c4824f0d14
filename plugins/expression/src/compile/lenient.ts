// In a lenient expression, text is compared as the number, boolean or time that it spells, because CSV has no other type.
import { readDateTime } from "@mqb/sdk/tables";
import { createMoment, readMoment } from "../dates/create.ts";
import { Moment } from "../dates/moment.ts";
import { readTimeOfDay } from "../dates/time-of-day.ts";
import { numberFromText } from "../number/text.ts";
import { Interval, isEqual, isList, isNumber, type Value } from "../value.ts";
import { OPERATORS, type Operator } from "./operators.ts";

const TRUTHS: ReadonlyMap<Value, boolean> = new Map<Value, boolean>([
  ...[1, "1", "t", "\u0001"].map((value) => [value, true] as const),
  ...[0, "0", "f", "\u0000"].map((value) => [value, false] as const),
]);
const SHORTEST_TIME = "2026-1-1".length;
const MISSING = new Moment(Number.NaN);

/** Converts a numeric string to a number and returns other values unchanged. */
export function asNumber(value: Value): Value {
  return typeof value === "string" ? (numberFromText(value) ?? value) : value;
}

export function asBoolean(value: Value): Value {
  return typeof value === "string" && /^(?:true|false)$/i.test(value) ? value.length === "true".length : value;
}

/** Where a boolean is expected, also reads the `1` and `0` of SQLite and MySQL, the byte of `BIT(1)`, and the `t` and `f` of PostgreSQL's CSV. */
export function asTruth(value: Value): Value {
  return TRUTHS.get(value) ?? asBoolean(value);
}

/** Whether a string can equal a value of another type, or another string. */
export function spellsValue(text: string): boolean {
  return asBoolean(asNumber(text)) !== text || readDateTime(text) !== undefined;
}

/** Beside a time, an empty string is a missing date, as an empty cell of a CSV file is. */
function asMoment(value: Value): Moment | undefined {
  return value === "" ? MISSING : readMoment(value);
}

/** Two strings are compared as they are, so that "007" differs from "7", unless one is a timestamp. */
function equals(left: Value, right: Value): boolean {
  if (typeof left === "string" && typeof right === "string") return left === right || isSameTime(left, right);
  if (left instanceof Moment) return equalsMoment(left, right);
  if (right instanceof Moment) return equalsMoment(right, left);
  if (isEqual(asBit(left), asBit(right)) || isSameTime(left, right)) return true;
  return typeof left !== typeof right && isEqual(asBoolean(asNumber(left)), asBoolean(asNumber(right)));
}

function isSameTime(left: Value, right: Value): boolean {
  return (isTime(right) || isTime(left)) && readMoment(left)?.compare(readMoment(right) ?? MISSING) === 0;
}

/** A boolean and MySQL's `BIT(1)` equal 1 or 0. */
function asBit(value: Value): Value {
  if (value === true || value === "\u0001") return 1;
  return value === false || value === "\u0000" ? 0 : value;
}

function equalsMoment(moment: Moment, other: Value): boolean {
  if (other === null) return moment.isMissing;
  return moment.compare(asMoment(other) ?? createMoment(other)) === 0;
}

function isIn(value: Value, container: Value): boolean {
  if (isList(container)) return container.some((item) => equals(value, item));
  return OPERATORS["in"]!(container instanceof Interval ? asEndOf(container, value) : value, container) === true;
}

function asEndOf(range: Interval, value: Value): Value {
  return range.isNumeric() ? asNumber(value) : (asMoment(value) ?? createMoment(value));
}

export function lenientOperator(operator: string): Operator {
  if (operator === "==") return equals;
  if (operator === "!=") return (left, right) => !equals(left, right);
  if (operator === "in") return isIn;
  if (operator === "not in") return (left, right) => !isIn(left, right);
  const compute = OPERATORS[operator]!;
  const isOrder = "<>".includes(operator[0]!);
  return (left, right) => {
    const [a, b] = [asNumber(left), asNumber(right)];
    if (isNumber(a) && isNumber(b)) return compute(a, b);
    const times = isOrder ? (asMoments(left, right) ?? asTimesOfDay(left, right)) : undefined;
    return times ? compute(times[0], times[1]) : compute(left, right);
  };
}

function asMoments(left: Value, right: Value): [Moment, Moment] | undefined {
  const from = asMoment(left);
  const to = from && asMoment(right);
  // An empty string beside a number is no missing date.
  const hasTime = (left !== "" && right !== "") || isTime(left) || isTime(right);
  return from && to && hasTime ? [from, to] : undefined;
}

/** Whether a value can only be a time. A number may be one too. */
export function isTime(value: Value): boolean {
  if (typeof value !== "string") return value instanceof Moment;
  return value.length >= SHORTEST_TIME && readDateTime(value) !== undefined;
}

function asTimesOfDay(left: Value, right: Value): [number, number] | undefined {
  const [from, to] = [left, right].map((value) => (typeof value === "string" ? readTimeOfDay(value) : undefined));
  return from === undefined || to === undefined ? undefined : [from, to];
}
