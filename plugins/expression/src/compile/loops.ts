import { Decimal } from "@mqb/json";
import { roundTo, toDouble } from "../number/arithmetic.ts";
import { Interval, isList, type Value } from "../value.ts";
import type { Code, Frame } from "./frame.ts";
import { wrongType } from "./operators.ts";

type Loop = (items: readonly Value[], body: Code, frame: Frame) => Value;

/** Functions that evaluate their second argument for each element of the first, which is bound to `#`. */
export const LOOPS: Readonly<Record<string, Loop>> = {
  map: (items, body, frame) => items.map((item) => evaluateWith(item, body, frame)),
  flatMap: (items, body, frame) => {
    const results = items.map((item) => evaluateWith(item, body, frame));
    return results.flatMap((result) => (isList(result) ? result : [result]));
  },
  filter: (items, body, frame) => items.filter((item) => matches(item, body, frame)),
  some: (items, body, frame) => items.some((item) => matches(item, body, frame)),
  all: (items, body, frame) => items.every((item) => matches(item, body, frame)),
  none: (items, body, frame) => !items.some((item) => matches(item, body, frame)),
  one: (items, body, frame) => items.filter((item) => matches(item, body, frame)).length === 1,
  count: (items, body, frame) => items.filter((item) => matches(item, body, frame)).length,
};

/** Returns the elements of an array, or the integers of a range. */
export function elementsOf(value: Value, frame: Frame): readonly Value[] {
  if (isList(value)) return value;
  if (!(value instanceof Interval) || !value.isNumeric())
    throw wrongType("a function over items takes an array or a range of numbers", value);
  const first = Math.trunc(toDouble(value.from)) + (value.closed[0] ? 0 : 1);
  const last = toDouble(roundTo(value.to, 0, "trunc")) - (value.closed[1] || value.to instanceof Decimal ? 0 : 1);
  const count = Math.max(0, Math.floor(last) - first + 1);
  // Charge the steps before allocating, because a range can be huge.
  frame.step(count);
  return Array.from({ length: count }, (_, index) => first + index);
}

function evaluateWith(item: Value, body: Code, frame: Frame): Value {
  frame.step();
  frame.elements.push(item);
  const value = body(frame);
  frame.elements.pop();
  return value;
}

function matches(item: Value, body: Code, frame: Frame): boolean {
  const value = evaluateWith(item, body, frame);
  if (typeof value === "boolean") return value;
  throw wrongType("a condition must be true or false", value);
}
