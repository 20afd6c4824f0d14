const DURATIONS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  kb: 1000,
  mb: 1000 ** 2,
  gb: 1000 ** 3,
  kib: 1024,
  mib: 1024 ** 2,
  gib: 1024 ** 3,
};

/** The unit implied by the suffix of a field name. */
const FIELD_UNITS: readonly {
  readonly suffix: RegExp;
  readonly unit: string;
  readonly factors: typeof DURATIONS;
  readonly divisor: number;
}[] = [
  { suffix: /_ms$/, unit: "milliseconds", factors: DURATIONS, divisor: 1 },
  { suffix: /_(?:secs?|seconds)$/, unit: "seconds", factors: DURATIONS, divisor: 1000 },
  { suffix: /_bytes$/, unit: "bytes", factors: SIZES, divisor: 1 },
];

/** Suggests the number to use instead of a value such as `30s`. Returns undefined if the value has no unit. */
export function unitHint(text: string, field: string): string | undefined {
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/i.exec(text) ?? [];
  const short = unit.toLowerCase();
  if (number === undefined || (DURATIONS[short] ?? SIZES[short]) === undefined) return undefined;
  const fieldUnit = FIELD_UNITS.find(({ suffix }) => suffix.test(field));
  const factor = fieldUnit?.factors[short];
  if (!fieldUnit) return "write the number alone";
  const prefix = `"${field}" is in ${fieldUnit.unit}: write`;
  const value = factor === undefined ? Number.NaN : (Number(number) * factor) / fieldUnit.divisor;
  return Number.isSafeInteger(value) ? `${prefix} ${value}` : `${prefix} the number alone`;
}
