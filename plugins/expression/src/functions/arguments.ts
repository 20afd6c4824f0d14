import { evaluationError } from "../errors.ts";
import type { ZenNumber } from "../number/decimal.ts";
import { isList, isNumber, typeName, type Value } from "../value.ts";

/** Counts evaluation steps and throws when a message exceeds the limit. */
export interface Steps {
  step(count?: number): void;
  /** Counts the steps for creating or parsing a string of this length. */
  stepText(length: number): void;
}

export type Call = (inputs: readonly Value[], steps: Steps) => Value;

/** What the compiler knows about one call of a function. */
export interface CallSite {
  /** One item per argument: its value if it is a literal. */
  readonly constants: readonly (Value | undefined)[];
  /** One item per argument: its name if it is a field, for error messages. */
  readonly names: readonly (string | undefined)[];
  readonly isLenient: boolean;
}

/**
 * A built-in function. The compiler checks the argument count, and the function checks types. It has either one `call`, or
 * prepares one for each call site. An error of `prepare` is a syntax error.
 */
export type ZenFunction = {
  /** The minimum and maximum number of arguments. */
  readonly inputs: readonly [number, number];
} & ({ readonly call: Call } | { readonly prepare: (site: CallSite) => Call });

/** Compiles a string argument, such as a pattern: once if it is a literal, and otherwise whenever it changes. */
export function preparedArgument<T>(
  { constants }: Pick<CallSite, "constants">,
  index: number,
  compile: (text: string) => T,
): (inputs: readonly Value[]) => T {
  const constant = constants[index];
  let last = typeof constant === "string" ? { text: constant, compiled: compile(constant) } : undefined;
  return (inputs) => {
    const text = stringAt(inputs, index);
    if (last?.text !== text) last = { text, compiled: compile(text) };
    return last.compiled;
  };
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
