import {
  type ChangeChunk,
  type ChangedTable,
  type ChangeLog,
  DELETE,
  DecodeError,
  extrasOf,
  INSERT,
  RowIndexer,
  UPDATE,
} from "@mqb/cdc";
import { countEscapes } from "@mqb/sql";
import { type Column, fixedBytes, lengthBytes, overheadOf, writeValue } from "./column.ts";

export interface Table extends ChangedTable {
  readonly columns: readonly Column[];
  readonly hasKey: boolean;
  /** The table stores the state of a MariaDB SEQUENCE. */
  readonly isSequence: boolean;
  /** The size of a row's JSON without its values. */
  readonly overhead: number;
}

const [OPEN, CLOSE, COMMA] = [123, 125, 44];
/** Up to this row size, reserve the worst case instead of counting escapes. */
const SMALL_ROW_BYTES = 16 * 1024;
/** InnoDB's limit. */
const MAX_KEY_LENGTH = 3072;

/** Writes changes into the log as JSON lines. */
export class RowWriter {
  private readonly log: ChangeLog;
  private readonly indexer: RowIndexer;
  private readonly splitsKeyChange: boolean;
  /** Without a key, only a delete can tell a sink which row an update replaces. */
  private readonly splitsKeyless: boolean;
  /** The start and end of each column's value; -1 for NULL. */
  private row: number[] = [];
  private old: number[] = [];

  constructor(log: ChangeLog, splitsKeyChange: boolean, splitsKeyless: boolean) {
    this.splitsKeyless = splitsKeyless;
    this.log = log;
    this.indexer = new RowIndexer(log);
    this.splitsKeyChange = splitsKeyChange;
  }

  /** Writes the row at `at`, and returns its end offset. */
  insert(table: Table, bytes: Buffer, at: number, end: number, ordinal: number): number {
    const next = readRow(this.row, table, bytes, at, end);
    this.write(table, INSERT, bytes, this.row, at, next, ordinal);
    return next;
  }

  remove(table: Table, bytes: Buffer, at: number, end: number, ordinal: number): number {
    const next = readRow(this.row, table, bytes, at, end);
    this.write(table, DELETE, bytes, this.row, at, next, ordinal);
    return next;
  }

  /** Reads the old and the new row. An update may be split into two changes. */
  update(
    table: Table,
    bytes: Buffer,
    at: number,
    end: number,
    ordinal: number,
  ): { next: number; changes: number; movesKey: boolean } {
    const middle = readRow(this.old, table, bytes, at, end);
    const next = readRow(this.row, table, bytes, middle, end);
    const movesKey = table.hasKey && this.keyDiffers(table, bytes);
    if (table.hasKey ? movesKey && this.splitsKeyChange : this.splitsKeyless) {
      this.write(table, DELETE, bytes, this.old, at, middle, ordinal);
      this.write(table, INSERT, bytes, this.row, middle, next, ordinal + 1);
      return { next, changes: 2, movesKey };
    }
    const chunk = this.write(table, UPDATE, bytes, this.row, middle, next, ordinal);
    if (movesKey) {
      const extras = extrasOf(chunk);
      extras.previousKey = keyValues(table, bytes, this.old);
      extras.oldKey = `[${extras.previousKey.join(",")}]`;
    }
    return { next, changes: 1, movesKey };
  }

  truncate(table: ChangedTable, ordinal: number): void {
    this.indexer.truncate(table, ordinal);
  }

  private write(
    table: Table,
    operation: number,
    bytes: Buffer,
    row: readonly number[],
    begin: number,
    end: number,
    ordinal: number,
  ): ChangeChunk {
    const size = end - begin;
    // A control character inside binary JSON is escaped twice, into seven bytes.
    const maxBytes = size < SMALL_ROW_BYTES ? 7 * size : 3 * size + 5 * countEscapes(bytes, begin, end);
    const key = Math.min(maxBytes, 6 * MAX_KEY_LENGTH) + table.overhead;
    const chunk = this.log.reserve(maxBytes + table.overhead + key);
    const out = chunk.bytes;
    const { columns } = table;
    const { keyRanges } = this.indexer;
    let at = chunk.front;
    let keys = 0;
    for (let i = 0; i < columns.length; i++) {
      const column = columns[i]!;
      out[at++] = i === 0 ? OPEN : COMMA;
      const { label } = column;
      for (let j = 0; j < label.length; j++) out[at++] = label[j]!;
      const start = at;
      const from = row[2 * i]!;
      at = from < 0 ? at + out.write("null", at, "latin1") : writeValue(column, bytes, from, row[2 * i + 1]!, out, at);
      if (column.isKey) {
        keyRanges[keys++] = start;
        keyRanges[keys++] = at;
      }
    }
    out[at++] = CLOSE;
    this.indexer.finish(chunk, table, operation, at, ordinal, keys);
    return chunk;
  }

  private keyDiffers({ columns }: Table, bytes: Buffer): boolean {
    const { row, old } = this;
    return columns.some(({ isKey }, i) => {
      if (!isKey) return false;
      const [a, b] = [row[2 * i]!, old[2 * i]!];
      return bytes.compare(bytes, a, row[2 * i + 1], b, old[2 * i + 1]) !== 0;
    });
  }
}

/** Locates the values of a row, and returns its end offset. */
function readRow(into: number[], { columns }: Table, bytes: Buffer, at: number, end: number): number {
  let next = at + ((columns.length + 7) >> 3);
  for (let i = 0; i < columns.length; i++) {
    if ((bytes[at + (i >> 3)]! & (1 << (i & 7))) !== 0) {
      into[2 * i] = into[2 * i + 1] = -1;
      continue;
    }
    const column = columns[i]!;
    const lead = lengthBytes(column);
    if (next + lead > end) throw new DecodeError("truncated row");
    const size = lead === 0 ? fixedBytes(column) : bytes.readUIntLE(next, lead);
    into[2 * i] = next + lead;
    into[2 * i + 1] = next += lead + size;
  }
  if (next > end) throw new DecodeError("truncated row");
  return next;
}

function keyValues({ columns }: Table, bytes: Buffer, row: readonly number[]): string[] {
  const values: string[] = [];
  for (const [i, column] of columns.entries()) {
    if (!column.isKey) continue;
    const [from, to] = [row[2 * i]!, row[2 * i + 1]!];
    const out = Buffer.allocUnsafe(6 * (to - from) + overheadOf(column));
    values.push(out.toString("utf8", 0, writeValue(column, bytes, from, to, out, 0)));
  }
  return values;
}
