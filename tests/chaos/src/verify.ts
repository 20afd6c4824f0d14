/** Generates rows and verifies the delivered ones, independently of any system or client. */

/** Number of distinct keys. A row's key is derived from its number. */
export const KEYS = 7;

/** The ordering guarantee to verify: total, per key, or none. */
export type Order = "all" | "key" | "none";

/** The result of comparing the sink with the source. Each repeat of a row counts as one duplicate. */
export interface RowCounts {
  readonly rows: number;
  readonly lost: number;
  readonly duplicates: number;
  /** The first and last duplicated row, which identify the rounds to inspect. */
  readonly duplicateRange?: readonly [number, number];
  /** Lines that are corrupt or were never written. */
  readonly corrupt: number;
  /** Rows whose first delivery is out of order. */
  readonly reordered: number;
  /** A few examples of each violation, for the report. */
  readonly examples: readonly string[];
}

export const EXAMPLES = 5;
const FILLER = "abcdefghij";

export function keyOf(n: number): string {
  return `key-${n % KEYS}`;
}

/** The payload of row `n`. Lengths vary. */
export function rowText(n: number): string {
  return `{"n":${n},"key":"${keyOf(n)}","text":"${FILLER.repeat(1 + (n % 20))}"}`;
}

/** Returns the row's number, or undefined unless the string matches that row exactly. */
export function rowNumber(text: string): number | undefined {
  const n = Number(/^\{"n":(\d+),/.exec(text)?.[1] ?? Number.NaN);
  return Number.isSafeInteger(n) && rowText(n) === text ? n : undefined;
}

/** Compares the delivered rows, in order, with rows 0 to `rows` - 1. */
export function verifyRows(rows: number, readAll: Iterable<string>, order: Order): RowCounts {
  const deliveries = new Uint32Array(rows);
  const highest = new Map<string, number>();
  const examples: string[] = [];
  const count = { corrupt: 0, reordered: 0 };
  const note = (kind: keyof typeof count, detail: string): void => {
    if (++count[kind] <= EXAMPLES) examples.push(`${kind}: ${detail}`);
  };
  for (const text of readAll) {
    const n = rowNumber(text);
    if (n === undefined || n >= rows) {
      note("corrupt", JSON.stringify(text.slice(0, 80)));
      continue;
    }
    if (deliveries[n]!++ > 0 || order === "none") continue;
    const group = order === "all" ? "" : keyOf(n);
    const last = highest.get(group) ?? -1;
    if (n < last) note("reordered", `${n} after ${last}`);
    else highest.set(group, n);
  }
  let lost = 0;
  let duplicates = 0;
  let duplicateRange: [number, number] | undefined;
  for (const [n, times] of deliveries.entries()) {
    if (times === 0 && ++lost <= EXAMPLES) examples.push(`lost: ${n}`);
    if (times < 2) continue;
    duplicates += times - 1;
    duplicateRange = [duplicateRange?.[0] ?? n, n];
  }
  return { rows, lost, duplicates, ...(duplicateRange && { duplicateRange }), ...count, examples };
}
