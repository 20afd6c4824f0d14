import { Moment } from "../dates/moment.ts";
import { evaluationError, unreadableValue } from "../errors.ts";
import { numberFromText, numberText } from "../number/text.ts";
import { isList, isNull, isNumber, isObject, typeName, type Value } from "../value.ts";
import type { ZenFunction } from "./arguments.ts";

const unary = (compute: (value: Value) => Value): ZenFunction => ({
  inputs: [1, 1],
  call: ([value]) => compute(value ?? null),
});

export const TYPES: Readonly<Record<string, ZenFunction>> = {
  type: unary(typeName),
  number: unary(toNumber),
  string: unary(toText),
  bool: unary(toBool),
  isNumeric: unary((value) => isNumber(value) || (typeof value === "string" && numberFromText(value) !== undefined)),
  keys: unary(keys),
  values: unary((value) => {
    if (isObject(value)) return [...value.values()];
    throw evaluationError(`values: a ${typeName(value)} has no values`);
  }),
};

function toNumber(value: Value): Value {
  if (isNumber(value)) return value;
  if (typeof value === "boolean") return value ? 1 : 0;
  if (typeof value !== "string") throw evaluationError(`number: a ${typeName(value)} cannot be a number`);
  const number = numberFromText(value);
  if (number === undefined) throw (value === "" ? evaluationError : unreadableValue)("number: invalid number");
  return number;
}

/** Converts a value to a string, also for template interpolation. */
export function toText(value: Value): string {
  if (typeof value === "string") return value;
  if (isNumber(value)) return numberText(value);
  if (value instanceof Moment && value.isMissing) throw evaluationError("string: the date is null or empty");
  if (value === null || typeof value === "boolean" || value instanceof Moment) return String(value);
  throw evaluationError(`string: a ${typeName(value)} cannot be a string`);
}

function toBool(value: Value): boolean {
  if (isNull(value)) return false;
  if (typeof value === "boolean") return value;
  if (isNumber(value)) return value !== 0;
  if (typeof value === "string") return value === "" || value.trim() === "true";
  return true;
}

function keys(value: Value): Value {
  if (isObject(value)) return [...value.keys()];
  if (isList(value)) return value.map((_, index) => index);
  throw evaluationError(`keys: a ${typeName(value)} has no keys`);
}
