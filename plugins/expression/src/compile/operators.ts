import { Moment } from "../dates/moment.ts";
import { evaluationError } from "../errors.ts";
import { add, compare, divide, modulo, multiply, power, subtract } from "../number/arithmetic.ts";
import { Interval, isEqual, isList, isNumber, isObject, type Value } from "../value.ts";

export type Operator = (left: Value, right: Value) => Value;

/** Operators that evaluate both operands. */
export const OPERATORS: Readonly<Record<string, Operator>> = {
  "==": isEqual,
  "!=": (left, right) => !isEqual(left, right),
  "<": (left, right) => order(left, right) < 0,
  ">": (left, right) => order(left, right) > 0,
  "<=": (left, right) => order(left, right) <= 0,
  ">=": (left, right) => order(left, right) >= 0,
  in: isIn,
  "not in": (left, right) => !isIn(left, right),
  "+": plus,
  "-": arithmetic("Subtract", subtract),
  "*": arithmetic("Multiply", multiply),
  "/": arithmetic("Divide", divide),
  "%": arithmetic("Modulo", modulo),
  "^": arithmetic("Exponent", power),
};

export function unsupported(operation: string): Error {
  return evaluationError(`${operation}: unsupported type`);
}

function arithmetic(operation: string, compute: (a: never, b: never) => Value): Operator {
  return (left, right) => {
    if (isNumber(left) && isNumber(right)) return compute(left as never, right as never);
    throw unsupported(operation);
  };
}

function plus(left: Value, right: Value): Value {
  if (typeof left === "string" && typeof right === "string") return left + right;
  if (isNumber(left) && isNumber(right)) return add(left, right);
  throw unsupported("Add");
}

export function order(left: Value, right: Value): number {
  if (isNumber(left) && isNumber(right)) return compare(left, right);
  if (left instanceof Moment && right instanceof Moment) return left.compare(right);
  throw unsupported("Compare");
}

function isIn(value: Value, container: Value): boolean {
  if (isList(container)) return container.some((item) => isEqual(item, value));
  if (container instanceof Interval && (container.isNumeric() ? isNumber(value) : value instanceof Moment)) {
    const [low, high] = [order(value, container.from), order(value, container.to)];
    return (low > 0 || (low === 0 && container.closed[0])) && (high < 0 || (high === 0 && container.closed[1]));
  }
  if (isObject(container) && typeof value === "string") return container.has(value);
  throw unsupported("In");
}
