/** How a librdkafka option is handled. `T` is the settings object that it updates. */
export type Option<T> =
  | { readonly apply: (value: string, options: T) => string | undefined }
  /** Not supported: the reason and an alternative. */
  | { readonly rejected: string }
  /** Harmless and without effect: the reason. */
  | { readonly ignored: string };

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
  options: T,
): readonly OptionProblem[] {
  const problems: OptionProblem[] = [];
  for (const [index, [name, value]] of (list ?? []).entries()) {
    const option = tables.map((table) => own(table, name)).find((found) => found !== undefined);
    const error = (message: string): unknown => problems.push({ index, level: "error", message });
    if (!option) error(`"${name}" is not a supported option`);
    else if ("rejected" in option) error(`"${name}" cannot be set: ${option.rejected}`);
    else if ("ignored" in option)
      problems.push({ index, level: "note", message: `"${name}" changes nothing: ${option.ignored}` });
    else {
      const reason = option.apply(value, options);
      if (reason !== undefined) error(`"${name}" cannot be "${value}": ${reason}`);
    }
  }
  return problems;
}

function own<T>(table: OptionTable<T>, name: string): Option<T> | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

/** An integer in a range. */
export function number<T>(min: number, max: number, set: (options: T, value: number) => void): Option<T> {
  return {
    apply(text, options) {
      const value = Number(text);
      if (!/^-?\d+$/.test(text) || value < min || value > max) return `expected an integer from ${min} to ${max}`;
      set(options, value);
      return undefined;
    },
  };
}

export function flag<T>(set: (options: T, value: boolean) => void): Option<T> {
  return {
    apply(text, options) {
      const value = FLAGS.get(text.toLowerCase());
      if (value === undefined) return "expected true or false";
      set(options, value);
      return undefined;
    },
  };
}

/** One of several keywords; `set` receives the mapped value. */
export function choice<T, V>(words: Readonly<Record<string, V>>, set: (options: T, value: V) => void): Option<T> {
  return {
    apply(text, options) {
      const word = text.toLowerCase();
      if (!Object.hasOwn(words, word)) return `expected one of ${Object.keys(words).join(", ")}`;
      set(options, words[word] as V);
      return undefined;
    },
  };
}

/** An option with only one supported value. */
export function fixed<T>(value: string, reason: string): Option<T> {
  return { apply: (text) => (text.toLowerCase() === value ? undefined : `it is always ${value}: ${reason}`) };
}

const FLAGS = new Map([
  ["true", true],
  ["t", true],
  ["1", true],
  ["false", false],
  ["f", false],
  ["0", false],
]);
