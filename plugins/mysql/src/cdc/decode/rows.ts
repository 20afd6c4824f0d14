import {
  type ChangedTable,
  type ChangeLog,
  DELETE,
  DecodeError,
  INSERT,
  NULL_VALUE,
  PRESENT,
  type RowTable,
  RowWriter,
  UPDATE,
  type ValueFormat,
} from "@mqb/cdc";
import { type Column, type ColumnLayout, fixedBytes, lengthBytes, overheadOf, writeLogged } from "./column.ts";
import type { TableMap } from "./table-map.ts";

export interface Table extends RowTable<Column> {
  readonly hasKey: boolean;
  /** All logged columns: `columns`, and then the hidden ones. */
  readonly layout: readonly ColumnLayout[];
  /** The table stores the state of a MariaDB SEQUENCE. */
  readonly isSequence: boolean;
}

/** InnoDB's limit. */
const MAX_KEY_LENGTH = 3072;
/** A control character inside binary JSON is escaped twice, into seven bytes. */
const FORMAT: ValueFormat<Column> = {
  expansion: 7,
  maxKeyBytes: 6 * MAX_KEY_LENGTH,
  overheadOf,
  writeValue: writeLogged,
};

/** Decodes the row images of a rows event. */
export class RowDecoder {
  private readonly writer: RowWriter<Column>;
  private readonly splitsKeyChange: boolean;
  /** Without a key, only a delete can tell a sink which row an update replaces. */
  private readonly splitsKeyless: boolean;
  private readonly row: number[] = [];
  private readonly old: number[] = [];

  constructor(log: ChangeLog, splitsKeyChange: boolean, splitsKeyless: boolean) {
    this.writer = new RowWriter(log, FORMAT);
    this.splitsKeyChange = splitsKeyChange;
    this.splitsKeyless = splitsKeyless;
  }

  /** Writes the row at `at`, and returns its end offset. */
  insert(table: Table, bytes: Buffer, at: number, end: number, ordinal: number): number {
    const next = readRow(this.row, table.layout, bytes, at, end);
    this.writer.write(table, INSERT, bytes, this.row, undefined, at, next, ordinal);
    return next;
  }

  remove(table: Table, bytes: Buffer, at: number, end: number, ordinal: number): number {
    const next = readRow(this.row, table.layout, bytes, at, end);
    this.writer.write(table, DELETE, bytes, this.row, undefined, at, next, ordinal);
    this.writer.setOldRow(table, bytes, this.row);
    return next;
  }

  /** Reads the old and the new row. An update may be split into two changes. */
  update(table: Table, bytes: Buffer, at: number, end: number, ordinal: number): { next: number; changes: number } {
    const middle = readRow(this.old, table.layout, bytes, at, end);
    const next = readRow(this.row, table.layout, bytes, middle, end);
    const movesKey = table.hasKey && this.keyDiffers(table, bytes);
    if (table.hasKey ? movesKey && this.splitsKeyChange : this.splitsKeyless) {
      this.writer.write(table, DELETE, bytes, this.old, undefined, at, middle, ordinal);
      this.writer.setOldRow(table, bytes, this.old);
      this.writer.write(table, INSERT, bytes, this.row, undefined, middle, next, ordinal + 1);
      return { next, changes: 2 };
    }
    this.writer.write(table, UPDATE, bytes, this.row, undefined, middle, next, ordinal);
    this.writer.setOldRow(table, bytes, this.old);
    if (movesKey) this.writer.setPreviousKey(table, bytes, this.old, true);
    return { next, changes: 1 };
  }

  truncate(table: ChangedTable, ordinal: number): void {
    this.writer.truncate(table, ordinal);
  }

  private keyDiffers({ columns }: Table, bytes: Buffer): boolean {
    const { row, old } = this;
    return columns.some(
      ({ isKey }, i) =>
        isKey && bytes.compare(bytes, row[3 * i + 1], row[3 * i + 2], old[3 * i + 1], old[3 * i + 2]) !== 0,
    );
  }
}

/** Returns the lower-case names of the columns that no row of an update event changes. */
export function unchangedColumns(map: TableMap, bytes: Buffer): Set<string | undefined> {
  const end = bytes.length;
  const old: number[] = [];
  const row: number[] = [];
  const isSame = (k: number): boolean =>
    row[k] === old[k] &&
    (row[k] === NULL_VALUE || bytes.compare(bytes, row[k + 1], row[k + 2], old[k + 1], old[k + 2]) === 0);
  let unchanged = [...map.columns.keys()];
  for (let at = 0; at < end; ) {
    at = readRow(row, map.columns, bytes, readRow(old, map.columns, bytes, at, end), end);
    unchanged = unchanged.filter((i) => isSame(3 * i));
  }
  return new Set(unchanged.map((i) => map.columns[i]!.name?.toLowerCase()));
}

/** Locates the values of a row, and returns its end offset. */
function readRow(into: number[], columns: readonly ColumnLayout[], bytes: Buffer, at: number, end: number): number {
  let next = at + ((columns.length + 7) >> 3);
  for (let i = 0, k = 0; i < columns.length; i++, k += 3) {
    if ((bytes[at + (i >> 3)]! & (1 << (i & 7))) !== 0) {
      into[k] = NULL_VALUE;
      into[k + 1] = into[k + 2] = -1;
      continue;
    }
    const column = columns[i]!;
    const lead = lengthBytes(column);
    if (next + lead > end) throw new DecodeError("truncated row");
    const size = lead === 0 ? fixedBytes(column) : bytes.readUIntLE(next, lead);
    into[k] = PRESENT;
    into[k + 1] = next + lead;
    next += lead + size;
    into[k + 2] = next;
  }
  if (next > end) throw new DecodeError("truncated row");
  return next;
}
