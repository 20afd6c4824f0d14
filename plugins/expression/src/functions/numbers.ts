import { Moment } from "../dates/moment.ts";
import { evaluationError } from "../errors.ts";
import { add, compare, divide, negate, roundTo } from "../number/arithmetic.ts";
import type { ZenNumber } from "../number/decimal.ts";
import { isNumber, type Value } from "../value.ts";
import { listAt, numberAt, numbersAt, type ZenFunction } from "./arguments.ts";

const unary = (compute: (number: ZenNumber) => Value): ZenFunction => ({
  inputs: [1, 1],
  call: (inputs) => compute(numberAt(inputs, 0)),
});
const aggregate = (compute: (numbers: ZenNumber[]) => Value): ZenFunction => ({
  inputs: [1, 1],
  call: (inputs) => compute(numbersAt(inputs, 0)),
});
const rounded = (rounding: "trunc" | "half"): ZenFunction => ({
  inputs: [1, 2],
  call: (inputs) => roundTo(numberAt(inputs, 0), inputs.length > 1 ? decimalPlaces(numberAt(inputs, 1)) : 0, rounding),
});

export const NUMBERS: Readonly<Record<string, ZenFunction>> = {
  abs: unary((number) => (compare(number, 0) < 0 ? negate(number) : number)),
  floor: unary((number) => roundTo(number, 0, "floor")),
  ceil: unary((number) => roundTo(number, 0, "ceil")),
  round: rounded("half"),
  trunc: rounded("trunc"),
  sum: aggregate((numbers) => numbers.reduce(add, 0)),
  avg: aggregate((numbers) => divide(nonEmpty(numbers).reduce(add, 0), numbers.length)),
  median: aggregate(median),
  mode: aggregate(mode),
  min: { inputs: [1, 1], call: (inputs) => extreme(inputs, -1) },
  max: { inputs: [1, 1], call: (inputs) => extreme(inputs, 1) },
  rand: unary((number) => {
    const limit = typeof number === "number" ? Math.trunc(number) : 0;
    if (limit < 1) throw evaluationError("rand: the argument must be at least 1");
    return 1 + Math.floor(Math.random() * limit);
  }),
};

/** Returns the minimum or maximum of numbers or dates. */
function extreme(inputs: readonly Value[], sign: number): Value {
  const items = listAt(inputs, 0);
  if (items.length > 0 && items.every((item) => item instanceof Moment)) {
    return items.reduce((best, item) => (item.compare(best) * sign > 0 || best.isMissing ? item : best));
  }
  return nonEmpty(numbersAt(inputs, 0)).reduce((best, item) => (compare(item, best) * sign > 0 ? item : best));
}

function median(numbers: ZenNumber[]): Value {
  const sorted = nonEmpty(numbers).toSorted(compare);
  const middle = sorted.length >> 1;
  if (sorted.length % 2 === 1) return sorted[middle]!;
  return divide(add(sorted[middle - 1]!, sorted[middle]!), 2);
}

/** Returns the most frequent number; the smallest one on a tie. */
function mode(numbers: ZenNumber[]): Value {
  const sorted = nonEmpty(numbers).toSorted(compare);
  let [best, bestCount, run] = [sorted[0]!, 0, 0];
  for (const [index, number] of sorted.entries()) {
    run = index > 0 && compare(number, sorted[index - 1]!) === 0 ? run + 1 : 1;
    if (run > bestCount) [best, bestCount] = [number, run];
  }
  return best;
}

function nonEmpty(numbers: ZenNumber[]): ZenNumber[] {
  if (numbers.length === 0) throw evaluationError("the array is empty");
  return numbers;
}

function decimalPlaces(number: Value): number {
  if (isNumber(number) && typeof number === "number" && Number.isInteger(number) && number >= 0) return number;
  throw evaluationError("the number of digits is not an integer");
}
