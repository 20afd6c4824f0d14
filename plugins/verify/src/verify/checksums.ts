import { randomBytes } from "node:crypto";
import type { Checksums, ColumnInfo, SqlDatabase } from "@mqb/sql/unstable";

/** A table whose database can compute checksums. */
export interface SummedTable {
  readonly database: SqlDatabase;
  readonly checksums: Checksums;
  /** The table, as a FROM clause names it. */
  readonly from: string;
}

/** One side of a comparison. The columns of both sides correspond by index. */
export interface SummedColumns extends SummedTable {
  readonly columns: readonly ColumnInfo[];
  readonly key: readonly ColumnInfo[];
}

/** The rows that remain to be compared one by one. */
export interface Remainder {
  /** The number of other rows, which both sides have. */
  readonly equalRows: number;
  /** For the source and the target, the SQL condition that selects the rows. Absent if there are none. */
  readonly conditions?: readonly [source: string, target: string];
}

interface Bucket {
  readonly rows: number;
  readonly checksum: string;
}

/**
 * Has both databases divide their rows into buckets, and compares the checksum of each. Rows that both sides have do not
 * affect a comparison, so the result is the same without the equal buckets, however the rows were divided.
 */
export async function excludeEqualRows(
  source: SummedColumns,
  target: SummedColumns,
  signal: AbortSignal,
): Promise<Remainder> {
  // Nobody can write rows whose checksums collide, because nobody knows the salt in advance.
  const salt = randomBytes(8).toString("hex");
  const [before, after] = await Promise.all([readBuckets(source, salt, signal), readBuckets(target, salt, signal)]);

  let equalRows = 0;
  const differing = new Set([...before.keys(), ...after.keys()]);
  for (const [id, { rows, checksum }] of before) {
    const other = after.get(id);
    if (other?.rows !== rows || other.checksum !== checksum) continue;
    equalRows += rows;
    differing.delete(id);
  }
  if (differing.size === 0) return { equalRows };

  const conditionFor = ({ checksums, key }: SummedColumns): string => checksums.inBuckets(key, differing);
  return { equalRows, conditions: [conditionFor(source), conditionFor(target)] };
}

async function readBuckets(table: SummedColumns, salt: string, signal: AbortSignal): Promise<Map<number, Bucket>> {
  const { database, checksums, from, columns, key } = table;
  const query = checksums.query({ from, columns, key, salt });
  const buckets = await database.execute(query, [], signal);
  return new Map(
    buckets.map(([id, rows, checksum]) => [Number(id), { rows: Number(rows), checksum: String(checksum) }]),
  );
}
