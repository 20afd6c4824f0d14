import { Moment } from "../dates/moment.ts";
import { evaluationError } from "../errors.ts";
import { add, compare, divide, modulo, multiply, power, subtract } from "../number/arithmetic.ts";
import { Interval, isEqual, isList, isNumber, isObject, typeName, type Value } from "../value.ts";

export type Operator = (left: Value, right: Value) => Value;

/** Operators that evaluate both operands. */
export const OPERATORS: Readonly<Record<string, Operator>> = {
  "==": isEqual,
  "!=": (left, right) => !isEqual(left, right),
  "<": (left, right) => order(left, right, "<") < 0,
  ">": (left, right) => order(left, right, ">") > 0,
  "<=": (left, right) => order(left, right, "<=") <= 0,
  ">=": (left, right) => order(left, right, ">=") >= 0,
  in: isIn,
  "not in": (left, right) => !isIn(left, right),
  "+": plus,
  "-": arithmetic("-", subtract),
  "*": arithmetic("*", multiply),
  "/": arithmetic("/", divide),
  "%": arithmetic("%", modulo),
  "^": arithmetic("^", power),
};

const WRONG_TYPE = Symbol("wrong type");

/**
 * Creates the error for values of the wrong type. It names their types, but never the values.
 * @param rule What the operation accepts, such as `- takes numbers`.
 */
export function wrongType(rule: string, ...values: Value[]): Error {
  const error = evaluationError(`${rule}, but got ${values.map(describeType).join(" and ")}`);
  return Object.defineProperty(error, WRONG_TYPE, { value: true });
}

export function isWrongType(error: unknown): error is Error {
  return error instanceof Error && WRONG_TYPE in error;
}

function describeType(value: Value): string {
  if (value === null) return "null";
  if (isList(value) && value.length === 0) return "an empty array";
  const name = typeName(value);
  return `${/^[aeiou]/.test(name) ? "an" : "a"} ${name}`;
}

function arithmetic(operator: string, compute: (a: never, b: never) => Value): Operator {
  return (left, right) => {
    if (isNumber(left) && isNumber(right)) return compute(left as never, right as never);
    throw wrongType(`${operator} takes numbers`, left, right);
  };
}

function plus(left: Value, right: Value): Value {
  if (typeof left === "string" && typeof right === "string") return left + right;
  if (isNumber(left) && isNumber(right)) return add(left, right);
  throw wrongType("+ takes two numbers or two strings", left, right);
}

function order(left: Value, right: Value, operator = "in"): number {
  if (isNumber(left) && isNumber(right)) return compare(left, right);
  if (left instanceof Moment && right instanceof Moment) return left.compare(right);
  throw wrongType(`${operator} takes two numbers or two dates`, left, right);
}

function isIn(value: Value, container: Value): boolean {
  if (isList(container)) return container.some((item) => isEqual(item, value));
  if (container instanceof Interval && (container.isNumeric() ? isNumber(value) : value instanceof Moment)) {
    const [low, high] = [order(value, container.from), order(value, container.to)];
    return (low > 0 || (low === 0 && container.closed[0])) && (high < 0 || (high === 0 && container.closed[1]));
  }
  if (isObject(container) && typeof value === "string") return container.has(value);
  throw wrongType(
    "in takes a value and an array, a number or date and a range, or a string and an object",
    value,
    container,
  );
}
