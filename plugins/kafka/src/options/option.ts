/** How a librdkafka option is handled. `T` is the settings object that it updates. */
export type Option<T> =
  | { readonly take: (value: string, into: T) => string | undefined }
  /** Not supported: the reason and an alternative. */
  | { readonly rejected: string }
  /** Harmless and without effect: the reason. */
  | { readonly idle: string };

export type OptionTable<T> = Readonly<Record<string, Option<T>>>;

export interface OptionProblem {
  /** The index in the list. */
  readonly index: number;
  readonly level: "error" | "note";
  readonly message: string;
}

export type OptionList = readonly (readonly [name: string, value: string])[];

/** Applies a list of options; later ones win. Unknown names are rejected. */
export function readOptions<T>(
  list: OptionList | null | undefined,
  tables: readonly OptionTable<T>[],
  into: T,
): readonly OptionProblem[] {
  const problems: OptionProblem[] = [];
  for (const [index, [name, value]] of (list ?? []).entries()) {
    const option = tables.map((table) => own(table, name)).find((found) => found !== undefined);
    const error = (message: string): unknown => problems.push({ index, level: "error", message });
    if (!option) error(`"${name}" is not a supported option`);
    else if ("rejected" in option) error(`"${name}" cannot be set: ${option.rejected}`);
    else if ("idle" in option)
      problems.push({ index, level: "note", message: `"${name}" changes nothing: ${option.idle}` });
    else {
      const reason = option.take(value, into);
      if (reason !== undefined) error(`"${name}" cannot be "${value}": ${reason}`);
    }
  }
  return problems;
}

function own<T>(table: OptionTable<T>, name: string): Option<T> | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** An integer in a range. */
export function number<T>(min: number, max: number, set: (into: T, value: number) => void): Option<T> {
  return {
    take(text, into) {
      const value = Number(text);
      if (!/^-?\d+$/.test(text) || value < min || value > max) return `expected an integer from ${min} to ${max}`;
      set(into, value);
      return undefined;
    },
  };
}

export function flag<T>(set: (into: T, value: boolean) => void): Option<T> {
  return {
    take(text, into) {
      const value = FLAGS.get(text.toLowerCase());
      if (value === undefined) return "expected true or false";
      set(into, value);
      return undefined;
    },
  };
}

/** One of several keywords; `set` receives the mapped value. */
export function choice<T, V>(words: Readonly<Record<string, V>>, set: (into: T, value: V) => void): Option<T> {
  return {
    take(text, into) {
      const word = text.toLowerCase();
      if (!Object.hasOwn(words, word)) return `expected one of ${Object.keys(words).join(", ")}`;
      set(into, words[word] as V);
      return undefined;
    },
  };
}

/** An option with only one supported value. */
export function fixed<T>(value: string, why: string): Option<T> {
  return { take: (text) => (text.toLowerCase() === value ? undefined : `it is always ${value}: ${why}`) };
}

const FLAGS = new Map([
  ["true", true],
  ["t", true],
  ["1", true],
  ["false", false],
  ["f", false],
  ["0", false],
]);
