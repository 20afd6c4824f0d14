import { FieldKind } from "@mqb/json";
import type { PreparedInsert, ValueWriter } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import type { BatchRecords } from "./batch-records.ts";

const PRESENT = 0x30;
const ABSENT = 0x31;

/** The columns of one statement for records with different fields: every column that one of them has. */
export class RowLayout {
  readonly columns: readonly ColumnInfo[];
  /** The number of columns, at the end of `columns`, that some record lacks. */
  readonly optional: number;
  private readonly records: BatchRecords;
  /** By ordinal, the index of a column in `columns`. */
  private readonly indices: Int32Array;
  /** For each of `columns`, the number of its value in the latest record that had one, or -1. */
  private readonly sources: Int32Array;
  /** The flags of the current record, as a JSON string. See `PreparedInsert.takesFlags`. */
  private readonly flags: Buffer;

  /**
   * @param table The columns of the table.
   * @param positions The batch indices of the statement's records.
   */
  constructor(table: readonly ColumnInfo[], records: BatchRecords, positions: readonly number[]) {
    const counts = countValues(table.length, records, positions);
    const required = records.ordinalsAt(positions[0]!).filter((ordinal) => counts[ordinal] === positions.length);
    const optional = [...counts.keys()].filter(
      (ordinal) => counts[ordinal]! > 0 && counts[ordinal]! < positions.length,
    );
    // The table's order gives the next batch the same statement, whichever record is its first.
    const ordinals = optional.length === 0 ? required : [...required.sort((a, b) => a - b), ...optional];

    this.columns = ordinals.map((ordinal) => table[ordinal]!);
    this.optional = optional.length;
    this.records = records;
    this.indices = new Int32Array(table.length);
    for (const [index, ordinal] of ordinals.entries()) this.indices[ordinal] = index;
    this.sources = new Int32Array(ordinals.length).fill(-1);
    this.flags = Buffer.alloc(optional.length + 2, '"');
  }

  /** Passes a record to `writer` as one row of `insert`, which was prepared for this layout. */
  write(position: number, { takesFlags, absentValues }: PreparedInsert, writer: ValueWriter): void {
    const { records, indices, sources, flags, optional } = this;
    const first = records.firsts[position]!;
    const limit = records.limits[position]!;
    for (let value = first; value < limit; value++) sources[indices[records.ordinalOf(value)]!] = value;

    let parameter = 0;
    if (takesFlags) {
      for (let flag = 1, index = sources.length - optional; flag <= optional; flag++, index++)
        flags[flag] = sources[index]! >= first && sources[index]! < limit ? PRESENT : ABSENT;
      writer.field(parameter++, FieldKind.string, flags, 0, flags.length);
    }

    for (let index = 0; index < sources.length; index++, parameter++) {
      const value = sources[index]!;
      if (value >= first && value < limit) records.write(position, value, writer, parameter);
      else writer.bound(parameter, absentValues ? absentValues[index] : null);
    }
  }

  /** Returns the parameter of `insert` for a column. */
  parameterOf(ordinal: number, { takesFlags }: PreparedInsert): number {
    return this.indices[ordinal]! + (takesFlags ? 1 : 0);
  }
}

/** Returns, by ordinal, how many of these records have a value for each column. */
function countValues(columns: number, records: BatchRecords, positions: readonly number[]): Uint32Array {
  const counts = new Uint32Array(columns);
  for (const position of positions) {
    const limit = records.limits[position]!;
    for (let value = records.firsts[position]!; value < limit; value++) counts[records.ordinalOf(value)]!++;
  }
  return counts;
}
