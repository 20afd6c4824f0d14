/** Generates rows and verifies the delivered ones, independently of any system or client. */

/** Number of distinct keys. A row's key is derived from its number. */
export const KEYS = 7;

/** The ordering guarantee to verify: total, per key, or none. */
export type Order = "all" | "key" | "none";

/** The result of comparing the sink with the source. Each repeat of a row counts as one duplicate. */
export interface Tally {
  readonly rows: number;
  readonly lost: number;
  readonly doubled: number;
  /** The first and last duplicated row, which identify the rounds to inspect. */
  readonly doubledRows?: readonly [number, number];
  /** Lines that are corrupt or were never written. */
  readonly foreign: number;
  /** Rows whose first delivery is out of order. */
  readonly reordered: number;
  /** A few examples of each violation, for the report. */
  readonly examples: readonly string[];
}

const EXAMPLES = 5;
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
export function judge(rows: number, arrivals: Iterable<string>, order: Order): Tally {
  const times = new Uint32Array(rows);
  const youngest = new Map<string, number>();
  const examples: string[] = [];
  const count = { foreign: 0, reordered: 0 };
  const note = (kind: keyof typeof count, what: string): void => {
    if (++count[kind] <= EXAMPLES) examples.push(`${kind}: ${what}`);
  };
  for (const text of arrivals) {
    const n = rowNumber(text);
    if (n === undefined || n >= rows) {
      note("foreign", JSON.stringify(text.slice(0, 80)));
      continue;
    }
    if (times[n]!++ > 0 || order === "none") continue;
    const lane = order === "all" ? "" : keyOf(n);
    const last = youngest.get(lane) ?? -1;
    if (n < last) note("reordered", `${n} behind ${last}`);
    else youngest.set(lane, n);
  }
  let lost = 0;
  let doubled = 0;
  let doubledRows: [number, number] | undefined;
  for (const [n, seen] of times.entries()) {
    if (seen === 0 && ++lost <= EXAMPLES) examples.push(`lost: ${n}`);
    if (seen < 2) continue;
    doubled += seen - 1;
    doubledRows = [doubledRows?.[0] ?? n, n];
  }
  return { rows, lost, doubled, ...(doubledRows && { doubledRows }), ...count, examples };
}
