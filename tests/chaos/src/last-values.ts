/** Verifies a sink that replaces by key: each of its records must end at its newest version. */
import { EXAMPLES, type RowCounts, rowNumber } from "./verify.ts";

/** The distance between two versions of a record, in rows. It exceeds a batch, so a late batch overwrites newer versions. */
const ACTIVE_RECORDS = 100;
const VERSIONS = 4;

/** The record of which row `n` is a version. Records are retired, so that later rounds cannot repair an old value. */
export function recordOf(n: number): number {
  const generation = Math.floor(n / (ACTIVE_RECORDS * VERSIONS));
  return generation * ACTIVE_RECORDS + (n % ACTIVE_RECORDS);
}

/** Adds the field `record`, which is the sink's key. */
export function withRecord(row: string): string {
  const fields = JSON.parse(row) as { n: number };
  return JSON.stringify({ ...fields, record: recordOf(fields.n) });
}

/** Compares the stored rows with the newest of rows 0 to `rows` - 1. A record with an older value counts as reordered. */
export function verifyLastValues(rows: number, stored: Iterable<string>): RowCounts {
  const expected = new Map(Array.from({ length: rows }, (_, n) => [recordOf(n), n]));
  const counts = { lost: 0, duplicates: 0, corrupt: 0, reordered: 0 };
  const examples: string[] = [];
  const note = (kind: keyof typeof counts, detail: string): void => {
    if (++counts[kind] <= EXAMPLES) examples.push(`${kind}: ${detail}`);
  };

  for (const text of stored) {
    const n = rowNumber(text);
    if (n === undefined || n >= rows) {
      note("corrupt", JSON.stringify(text.slice(0, 80)));
      continue;
    }
    const record = recordOf(n);
    const newest = expected.get(record);
    if (!expected.delete(record)) note("duplicates", `record ${record}`);
    else if (n !== newest) note("reordered", `record ${record} ends at row ${n} instead of ${newest}`);
  }

  for (const record of expected.keys()) note("lost", `record ${record}`);
  return { rows, ...counts, examples };
}
