import { evaluationError } from "../errors.ts";
import type { ZenNumber } from "../number/decimal.ts";
import { isList, isNumber, typeName, type Value } from "../value.ts";

/** Counts evaluation steps and throws when a message exceeds the limit. */
export interface Steps {
  step(count?: number): void;
}

/** A built-in function. The compiler checks the argument count, and the function checks types. */
export interface ZenFunction {
  /** The minimum and maximum number of arguments. */
  readonly inputs: readonly [number, number];
  readonly call: (inputs: readonly Value[], steps: Steps) => Value;
  /** Creates a `call` specialized for constant arguments; non-constant ones are undefined. */
  readonly prepare?: (constants: readonly (Value | undefined)[]) => ZenFunction["call"];
}

export function stringAt(inputs: readonly Value[], index: number): string {
  const value = inputs[index] ?? null;
  if (typeof value === "string") return value;
  throw evaluationError(`argument ${index} is a ${typeName(value)}, not a string`);
}

export function numberAt(inputs: readonly Value[], index: number): ZenNumber {
  const value = inputs[index] ?? null;
  if (isNumber(value)) return value;
  throw evaluationError(`argument ${index} is a ${typeName(value)}, not a number`);
}

export function listAt(inputs: readonly Value[], index: number): readonly Value[] {
  const value = inputs[index] ?? null;
  if (isList(value)) return value;
  throw evaluationError(`argument ${index} is a ${typeName(value)}, not an array`);
}

export function numbersAt(inputs: readonly Value[], index: number): ZenNumber[] {
  return listAt(inputs, index).map((item) => {
    if (isNumber(item)) return item;
    throw evaluationError("expected an array of numbers");
  });
}
