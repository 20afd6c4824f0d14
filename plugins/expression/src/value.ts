import { Decimal, isJsonArray, isJsonObject, JsonNumber, type JsonValue } from "@mqb/json";
import { Moment } from "./dates/moment.ts";
import { compare } from "./number/arithmetic.ts";
import type { ZenNumber } from "./number/decimal.ts";
import { exactNumberText, jsonNumberText, readNumberText } from "./number/text.ts";

/** A runtime value. Objects preserve member order. */
export type Value =
  | null
  | boolean
  | string
  | ZenNumber
  | readonly Value[]
  | ReadonlyMap<string, Value>
  | Interval
  | Moment;

/** A range of numbers or of dates. */
export class Interval<End extends ZenNumber | Moment = ZenNumber | Moment> {
  readonly from: End;
  readonly to: End;
  readonly closed: readonly [boolean, boolean];

  constructor(from: End, to: End, closed: readonly [boolean, boolean]) {
    this.from = from;
    this.to = to;
    this.closed = closed;
  }

  isNumeric(): this is Interval<ZenNumber> {
    return isNumber(this.from);
  }

  toString(): string {
    const [open, close] = [this.closed[0] ? "[" : "(", this.closed[1] ? "]" : ")"];
    const format = (end: ZenNumber | Moment): string => (isNumber(end) ? jsonNumberText(end) : String(end));
    return `${open}${format(this.from)}..${format(this.to)}${close}`;
  }
}

export function isNumber(value: Value): value is ZenNumber {
  return typeof value === "number" || value instanceof Decimal;
}

export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

export function isObject(value: Value): value is ReadonlyMap<string, Value> {
  return value instanceof Map;
}

/** The date of null is an object, so that it has methods, but it stands for null. */
export function isNull(value: Value): boolean {
  return value === null || (value instanceof Moment && value.isMissing);
}

/** Returns the name that `type()` reports. */
export function typeName(value: Value): string {
  if (value === null) return "null";
  if (typeof value === "boolean") return "bool";
  if (typeof value === "string") return "string";
  if (isNumber(value)) return "number";
  if (isList(value)) return "array";
  if (isObject(value)) return "object";
  return value instanceof Interval ? "interval" : "date";
}

/** The `==` operator: same type and value. Arrays and objects are never equal. */
export function isEqual(a: Value, b: Value): boolean {
  if (a instanceof Moment && b instanceof Moment) return a.compare(b) === 0;
  if (a === b) return a === null || typeof a !== "object";
  return isNumber(a) && isNumber(b) && compare(a, b) === 0;
}

export function fromJson(value: JsonValue): Value {
  if (value instanceof JsonNumber) return readNumberText(value.text);
  if (isJsonArray(value)) return value.map(fromJson);
  if (isJsonObject(value)) return new Map([...value].map(([key, item]) => [key, fromJson(item)]));
  return value;
}

/** Serializes a value as compact JSON. A range becomes a string. */
export function toJson(value: Value): string {
  return serialize(value, jsonNumberText);
}

/** Like `toJson`, but with all digits of computed numbers, so that `fromJson` restores the value. */
export function toExactJson(value: Value): string {
  return serialize(value, exactNumberText);
}

function serialize(value: Value, number: (value: ZenNumber) => string): string {
  if (isNumber(value)) return number(value);
  if (isList(value)) return `[${value.map((item) => serialize(item, number)).join(",")}]`;
  if (isObject(value))
    return `{${[...value].map(([key, item]) => `${JSON.stringify(key)}:${serialize(item, number)}`).join(",")}}`;
  return JSON.stringify(value instanceof Interval ? String(value) : value);
}
