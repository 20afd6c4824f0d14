import { nearest } from "@mqb/sdk/unstable";
import { IGNORABLE_OPTIONS } from "./ignored.ts";

/** How a librdkafka option is handled. `T` is the settings object that it updates. */
export type Option<T> =
  /** Returns the reason if the value is invalid. */
  | { readonly apply: (value: string, options: T) => string | undefined }
  /** Ignoring it would be unsafe: the reason and an alternative. */
  | { readonly rejected: string };

export type OptionTable<T> = Readonly<Record<string, Option<T>>>;

export interface OptionProblem {
  /** The index in the list. */
  readonly index: number;
  readonly level: "error" | "note";
  readonly message: string;
}

export type OptionList = readonly (readonly [name: string, value: string])[];

/** Applies a list of options; later ones win. Known names that no table has are ignored, with one note for all. */
export function readOptions<T>(
  list: OptionList | null | undefined,
  tables: readonly OptionTable<T>[],
  options: T,
): readonly OptionProblem[] {
  const problems: OptionProblem[] = [];
  const ignored = new Set<string>();
  for (const [index, [name, value]] of (list ?? []).entries()) {
    const option = tables.map((table) => own(table, name)).find((found) => found !== undefined);
    const error = (message: string): unknown => problems.push({ index, level: "error", message });
    if (!option) {
      if (IGNORABLE_OPTIONS.includes(name)) ignored.add(name);
      else error(unknownOption(name, tables.flatMap(Object.keys)));
    } else if ("rejected" in option) {
      if (value !== "") error(`"${name}" cannot be set: ${option.rejected}`);
    } else {
      const reason = option.apply(value, options);
      if (reason !== undefined) error(`"${name}" cannot be "${value}": ${reason}`);
    }
  }

  if (ignored.size > 0) {
    const message = `mqb has its own Kafka client, which ignores ${[...ignored].join(", ")}; the delivery guarantee is the same`;
    problems.push({ index: (list ?? []).findIndex(([name]) => ignored.has(name)), level: "note", message });
  }
  return problems;
}

function unknownOption(name: string, handled: readonly string[]): string {
  const closest = nearest(name, [...handled, ...IGNORABLE_OPTIONS]);
  return `"${name}" is not a librdkafka option${closest === undefined ? "" : `; did you mean "${closest}"?`}`;
}

function own<V>(table: Readonly<Record<string, V>>, name: string): V | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** The setting that receives a parsed value, or a function that stores it. */
type Target<T, V> = { [K in keyof T]-?: V extends T[K] ? K : never }[keyof T] | ((options: T, value: V) => void);

/** An option that stores the result of `parse`. If that is `undefined`, the problem is `expected`. */
function parsed<T, V>(target: Target<T, V>, parse: (text: string) => V | undefined, expected: string): Option<T> {
  return {
    apply(text, options) {
      const value = parse(text);
      if (value === undefined) return `expected ${expected}`;
      if (typeof target === "function") target(options, value);
      else options[target] = value as T[typeof target];
      return undefined;
    },
  };
}

export function string<T>(target: Target<T, string>): Option<T> {
  return parsed(target, (value) => value, "a string");
}

/** An integer in a range. */
export function number<T>(min: number, max: number, target: Target<T, number>): Option<T> {
  const isValid = (text: string): boolean => /^-?\d+$/.test(text) && Number(text) >= min && Number(text) <= max;
  return parsed(target, (text) => (isValid(text) ? Number(text) : undefined), `an integer from ${min} to ${max}`);
}

/** An option that `withOptionFields` has copied into a field of the endpoint. */
export const FIELD = { apply: (): undefined => undefined };

export function flag<T>(target: Target<T, boolean>): Option<T> {
  return parsed(target, (text) => FLAGS.get(text.toLowerCase()), "true or false");
}

/** One of several keywords; `target` receives the mapped value. */
export function choice<T, const V>(words: Readonly<Record<string, V>>, target: Target<T, NoInfer<V>>): Option<T> {
  return parsed<T, V>(target, (text) => own(words, text.toLowerCase()), `one of ${Object.keys(words).join(", ")}`);
}

/** An option with only one supported value. */
export function fixed<T>(value: string, reason: string): Option<T> {
  const isValue = (text: string): boolean => `${FLAGS.get(text) ?? text}` === value;
  return { apply: (text) => (isValue(text.toLowerCase()) ? undefined : `it is always ${value}: ${reason}`) };
}

const FLAGS = new Map([
  ["true", true],
  ["t", true],
  ["1", true],
  ["false", false],
  ["f", false],
  ["0", false],
]);
