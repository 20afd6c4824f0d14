import { FieldKind } from "@mqb/json";
import type { PreparedInsert, ValueWriter } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import type { Mapping } from "./column-map.ts";
import { type ParsedRecord, writeValue } from "./parsed-record.ts";

const PRESENT = 0x30;
const ABSENT = 0x31;

/** The columns of one statement for records with different fields: every column that one of them has. */
export class RowLayout {
  readonly columns: readonly ColumnInfo[];
  /** The number of columns, at the end of `columns`, that some record lacks. */
  readonly optional: number;
  /** By ordinal, the index of a column in `columns`. */
  private readonly indices: Int32Array;
  /** For each of `columns`, its index in `mapping`, or -1. */
  private readonly sources: Int32Array;
  /** The flags of `mapping`, as a JSON string. See `PreparedInsert.takesFlags`. */
  private readonly flags: Buffer;
  private mapping: Mapping | undefined;

  /** @param table The columns of the table. */
  constructor(table: readonly ColumnInfo[], records: readonly ParsedRecord[]) {
    const counts = new Uint32Array(table.length);
    for (const { mapping } of records) for (const ordinal of mapping.ordinals) counts[ordinal]!++;

    const required = records[0]!.mapping.ordinals.filter((ordinal) => counts[ordinal] === records.length);
    const optional = [...counts.keys()].filter((ordinal) => counts[ordinal]! > 0 && counts[ordinal]! < records.length);
    // The table's order gives the next batch the same statement, whichever record is its first.
    const ordinals = optional.length === 0 ? required : [...required.sort((a, b) => a - b), ...optional];

    this.columns = ordinals.map((ordinal) => table[ordinal]!);
    this.optional = optional.length;
    this.indices = new Int32Array(table.length);
    for (const [index, ordinal] of ordinals.entries()) this.indices[ordinal] = index;
    this.sources = new Int32Array(ordinals.length);
    this.flags = Buffer.alloc(optional.length + 2, '"');
  }

  /** Passes a record to `writer` as one row of `insert`, which was prepared for this layout. */
  write(record: ParsedRecord, { takesFlags, absentValues }: PreparedInsert, writer: ValueWriter): void {
    const { sources, flags } = this;
    if (record.mapping !== this.mapping) this.locate(record.mapping);

    let parameter = 0;
    if (takesFlags) writer.field(parameter++, FieldKind.string, flags, 0, flags.length);
    for (let index = 0; index < sources.length; index++, parameter++) {
      const source = sources[index]!;
      if (source >= 0) writeValue(record, source, writer, parameter);
      else writer.bound(parameter, absentValues ? absentValues[index] : null);
    }
  }

  /** Returns the parameter of `insert` for each column of a mapping. */
  parametersOf({ ordinals }: Mapping, { takesFlags }: PreparedInsert): number[] {
    return ordinals.map((ordinal) => this.indices[ordinal]! + (takesFlags ? 1 : 0));
  }

  private locate(mapping: Mapping): void {
    const { sources, flags, indices, optional } = this;
    const { ordinals } = mapping;
    sources.fill(-1);
    for (let source = 0; source < ordinals.length; source++) sources[indices[ordinals[source]!]!] = source;

    const required = sources.length - optional;
    for (let i = 0; i < optional; i++) flags[i + 1] = sources[required + i]! < 0 ? ABSENT : PRESENT;
    this.mapping = mapping;
  }
}
