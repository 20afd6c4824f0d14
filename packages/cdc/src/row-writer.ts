import { countEscapes } from "@mqb/sql/unstable";
import { type ChangeChunk, type ChangedTable, type RowExtras, TRUNCATE } from "./chunk.ts";
import type { ChangeLog } from "./log.ts";

const NEWLINE = 0x0a;
const COMMA = 0x2c;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const LETTER_N = 0x6e;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const NULL = Buffer.from("null");
/** Up to this row size, reserve the worst case instead of counting escapes. */
const SMALL_ROW_BYTES = 16 * 1024;

/** Indexes the rows whose payloads were written at the front of a chunk. */
export class RowIndexer {
  /** The start and end of each key value in the last payload; -1 for an absent value. */
  readonly keyRanges: number[] = [];
  protected readonly log: ChangeLog;

  constructor(log: ChangeLog) {
    this.log = log;
  }

  /** @param keys The number of entries of `keyRanges` that belong to this row. */
  finish(chunk: ChangeChunk, table: ChangedTable, operation: number, end: number, ordinal: number, keys: number): void {
    const row = chunk.rows;
    const { bytes: out } = chunk;
    chunk.starts[row] = chunk.front;
    chunk.ends[row] = end;
    out[end] = NEWLINE;
    const size = end + 1 - chunk.front;
    chunk.front = end + 1;
    chunk.operations[row] = operation;
    chunk.relationOf[row] = chunk.relationIndex(table);
    chunk.ordinals[row] = ordinal;
    chunk.keyEnds[row] = chunk.back;
    if (keys > 0) chunk.back = this.writeKey(out, chunk.back, keys);
    chunk.keyStarts[row] = chunk.back;
    chunk.rows = row + 1;
    this.log.added(size);
  }

  truncate(table: ChangedTable, ordinal: number): void {
    const chunk = this.log.reserve(16);
    this.finish(chunk, table, TRUNCATE, chunk.front + chunk.bytes.write("{}", chunk.front), ordinal, 0);
  }

  /** Writes a key such as `[1,"a"]` backward from `back`, and returns its start. */
  private writeKey(out: Buffer, back: number, count: number): number {
    const { keyRanges } = this;
    let at = back - 1;
    out[at] = CLOSE_BRACKET;
    for (let k = count - 2; k >= 0; k -= 2) {
      const from = keyRanges[k]!;
      if (from < 0) {
        at -= 4;
        out.write("null", at, "latin1");
      } else {
        const to = keyRanges[k + 1]!;
        at -= to - from;
        if (to - from < 64) for (let i = from, j = at; i < to; i++, j++) out[j] = out[i]!;
        else out.copyWithin(at, from, to);
      }
      if (k > 0) out[--at] = COMMA;
    }
    out[--at] = OPEN_BRACKET;
    return at;
  }
}

/** The kinds of the values in a `Tuple`. They equal the letters n, t and u, so that a decoder may copy those. */
export const NULL_VALUE = 110;
export const PRESENT = 116;
/** The server omitted the value because it did not change. */
export const UNCHANGED = 117;

/** Locates a row in a decoder's input: three numbers per column, which are the kind, start and end of its value. */
export type Tuple = readonly number[];

export interface RowColumn {
  readonly name: string;
  /** From `labelOf`. */
  readonly label: Buffer;
  /** The value is part of the key. */
  readonly isKey: boolean;
  /** The input is JSON text, whose `null` must be distinguished from SQL NULL. */
  readonly isJsonText?: boolean;
}

export interface RowTable<Column extends RowColumn> extends ChangedTable {
  readonly columns: readonly Column[];
  /** The maximum size of a row's JSON without its values. */
  readonly overhead: number;
}

/** How a database's values become JSON. */
export interface ValueFormat<Column> {
  /** The maximum number of output bytes per input byte. */
  readonly expansion: number;
  /** The maximum size of the JSON values of a key. */
  readonly maxKeyBytes: number;
  /** The maximum size of a value in addition to its expanded input. */
  overheadOf(column: Column): number;
  /** Writes `bytes[from .. to)` as JSON at `out[at]`, and returns the end offset. */
  writeValue(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number;
}

/** Returns `,"name":`. */
export function labelOf(name: string): Buffer {
  return Buffer.from(`,${JSON.stringify(name)}:`);
}

/** Writes changes into the log as JSON lines. A decoder locates the values and chooses the operation. */
export class RowWriter<Column extends RowColumn> extends RowIndexer {
  private readonly format: ValueFormat<Column>;

  constructor(log: ChangeLog, format: ValueFormat<Column>) {
    super(log);
    this.format = format;
  }

  /**
   * Appends one change whose values lie within `bytes[begin .. end)`.
   * @param old The row before an update, which provides the `UNCHANGED` values that it has.
   */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: this loop runs for every value of every change
  write(
    table: RowTable<Column>,
    operation: number,
    bytes: Buffer,
    tuple: Tuple,
    old: Tuple | undefined,
    begin: number,
    end: number,
    ordinal: number,
  ): void {
    const { format, keyRanges } = this;
    const { columns } = table;
    const chunk = this.reserve(table, bytes, begin, end);
    const out = chunk.bytes;
    let at = chunk.front;
    let isFirst = true;
    let keys = 0;
    let unchanged: string[] | undefined;
    let jsonNulls: string[] | undefined;
    out[at++] = OPEN_BRACE;
    for (let i = 0, k = 0; i < columns.length; i++, k += 3) {
      const column = columns[i]!;
      const values = tuple[k] === UNCHANGED && old?.[k] === PRESENT ? old : tuple;
      const kind = values[k]!;
      if (kind === UNCHANGED) {
        (unchanged ??= []).push(column.name);
        // The column is omitted from the payload, and null in the key.
        if (column.isKey) keyRanges[keys++] = keyRanges[keys++] = -1;
        continue;
      }
      const { label } = column;
      // The first label is written without its comma.
      for (let j = isFirst ? 1 : 0; j < label.length; j++) out[at++] = label[j]!;
      isFirst = false;
      const start = at;
      if (kind === NULL_VALUE) {
        for (let j = 0; j < NULL.length; j++) out[at++] = NULL[j]!;
      } else {
        at = format.writeValue(column, bytes, values[k + 1]!, values[k + 2]!, out, at);
        // No other JSON value starts with the letter n.
        if (column.isJsonText && out[start] === LETTER_N) (jsonNulls ??= []).push(column.name);
      }
      if (column.isKey) {
        keyRanges[keys++] = start;
        keyRanges[keys++] = at;
      }
    }
    out[at++] = CLOSE_BRACE;
    this.finish(chunk, table, operation, at, ordinal, keys);
    if (unchanged) extrasOf(chunk).unchanged = unchanged;
    if (jsonNulls) extrasOf(chunk).jsonNulls = jsonNulls;
  }

  /**
   * Records the key that the row of the last change had before.
   * @param hasMoved The update is known to have changed the key.
   */
  setPreviousKey(table: RowTable<Column>, bytes: Buffer, old: Tuple, hasMoved: boolean): void {
    const extras = extrasOf(this.log.last);
    extras.previousKey = this.keyValues(table, bytes, old);
    if (hasMoved) extras.oldKey = `[${extras.previousKey.join(",")}]`;
  }

  /** Records the complete row that the last change replaced or deleted, if the log keeps old rows. */
  setOldRow({ columns }: RowTable<Column>, bytes: Buffer, old: Tuple): void {
    if (!this.log.keepsOldRows) return;
    const members = columns.map((column, i) =>
      old[3 * i] === UNCHANGED ? "" : `${column.label}${this.valueText(column, bytes, old, i)}`,
    );
    const oldRow = `{${members.join("").slice(1)}}`;
    extrasOf(this.log.last).oldRow = oldRow;
    this.log.unread += oldRow.length;
  }

  /** Returns a chunk with capacity for the payload and its key. */
  private reserve({ overhead }: RowTable<Column>, bytes: Buffer, begin: number, end: number): ChangeChunk {
    const { expansion, maxKeyBytes } = this.format;
    const size = end - begin;
    const maxBytes = size < SMALL_ROW_BYTES ? expansion * size : 3 * size + 5 * countEscapes(bytes, begin, end);
    return this.log.reserve(maxBytes + Math.min(maxBytes, maxKeyBytes) + 2 * overhead);
  }

  private keyValues({ columns, keyColumns }: RowTable<Column>, bytes: Buffer, row: Tuple): string[] {
    const values: string[] = [];
    for (const [i, column] of columns.entries())
      if (keyColumns.includes(column.name)) values.push(this.valueText(column, bytes, row, i));
    return values;
  }

  private valueText(column: Column, bytes: Buffer, tuple: Tuple, index: number): string {
    const { format } = this;
    if (tuple[3 * index] !== PRESENT) return "null";
    const from = tuple[3 * index + 1]!;
    const to = tuple[3 * index + 2]!;
    const out = Buffer.allocUnsafe(format.expansion * (to - from) + format.overheadOf(column));
    return out.toString("utf8", 0, format.writeValue(column, bytes, from, to, out, 0));
  }
}

/** The extras of the last row. */
function extrasOf(chunk: ChangeChunk): RowExtras {
  const extras = (chunk.extras ??= new Map());
  const row = chunk.rows - 1;
  let found = extras.get(row);
  if (!found) extras.set(row, (found = {}));
  return found;
}
