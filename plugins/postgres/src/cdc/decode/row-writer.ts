import { type ChangeChunk, type ChangeLog, DELETE, DecodeError, extrasOf, INSERT, RowIndexer, UPDATE } from "@mqb/cdc";
import { countEscapes } from "@mqb/sql";
import { KIND, writeNull } from "./column.ts";
import type { Relation } from "./relation.ts";
import { writeValue } from "./value.ts";

/** The value kinds of a tuple. */
export const NULL_VALUE = 110;
export const TEXT = 116;
const UNCHANGED = 117;
const [OPEN, CLOSE, LETTER_N] = [123, 125, 110];
/** Up to this message size, reserve the worst case instead of counting escapes. */
const SMALL_ROW_BYTES = 16 * 1024;

/** Writes changes into the log as JSON lines, without parsing their values. */
export class RowWriter {
  private readonly log: ChangeLog;
  private readonly indexer: RowIndexer;
  private readonly splitsKeyChange: boolean;
  /** The kind, start and end of each column's value. */
  private tuple: number[] = [];
  private old: number[] = [];
  private unchanged: string[] = [];

  constructor(log: ChangeLog, splitsKeyChange: boolean) {
    this.log = log;
    this.indexer = new RowIndexer(log);
    this.splitsKeyChange = splitsKeyChange;
  }

  /** `at` is the start of the tuple. Like `remove` and `update`, returns the number of changes written. */
  insert(relation: Relation, bytes: Buffer, at: number, end: number, ordinal: number): number {
    this.readTuple(this.tuple, relation, bytes, at, end);
    this.write(relation, INSERT, bytes, this.tuple, undefined, at, end, ordinal);
    return 1;
  }

  /** The old tuple has either all columns or only the key. */
  remove(relation: Relation, bytes: Buffer, at: number, end: number, ordinal: number): number {
    this.readTuple(this.tuple, relation, bytes, at, end);
    this.write(relation, DELETE, bytes, this.tuple, undefined, at, end, ordinal);
    return 1;
  }

  /** `at` is the type byte of the first tuple. */
  update(relation: Relation, bytes: Buffer, at: number, end: number, ordinal: number): number {
    const kind = bytes[at]!;
    const isKey = kind === 75; // K
    let next = at + 1;
    const hasOld = isKey || kind === 79; // O
    if (hasOld) next = this.readTuple(this.old, relation, bytes, next, end) + 1;
    if (bytes[next - 1] !== 78 || next > end) throw new DecodeError("an update without its new row");
    this.readTuple(this.tuple, relation, bytes, next, end);
    const old = hasOld ? this.old : undefined;
    // An insert cannot refer to unchanged values of the deleted row, so such an update is never split.
    if ((relation.splitsUpdates ? hasOld : isKey && this.splitsKeyChange) && !this.omitsValues()) {
      this.write(relation, DELETE, bytes, this.old, undefined, at, end, ordinal);
      this.write(relation, INSERT, bytes, this.tuple, old, at, end, ordinal + 1);
      return 2;
    }
    const chunk = this.write(relation, UPDATE, bytes, this.tuple, old, at, end, ordinal);
    if (!old) return 1;
    const extras = extrasOf(chunk);
    extras.previousKey = this.keyValues(relation, bytes, old);
    if (isKey) extras.oldKey = `[${extras.previousKey.join(",")}]`;
    return 1;
  }

  private omitsValues(): boolean {
    return this.tuple.some((kind, k) => k % 3 === 0 && kind === UNCHANGED && this.old[k] !== TEXT);
  }

  /** Writes a snapshot row. `tuple` has the kind, start and end of each value in `bytes`. */
  row(relation: Relation, bytes: Buffer, tuple: readonly number[], end: number, ordinal: number): void {
    this.write(relation, INSERT, bytes, tuple, undefined, tuple[1] ?? end, end, ordinal);
  }

  truncate(relation: Relation, ordinal: number): void {
    this.indexer.truncate(relation, ordinal);
  }

  private write(
    relation: Relation,
    operation: number,
    bytes: Buffer,
    tuple: readonly number[],
    old: readonly number[] | undefined,
    begin: number,
    end: number,
    ordinal: number,
  ): ChangeChunk {
    const size = end - begin;
    const maxBytes = size < SMALL_ROW_BYTES ? 6 * size : 3 * size + 5 * countEscapes(bytes, begin, end);
    const chunk = this.log.reserve(2 * (maxBytes + relation.overhead));
    const out = chunk.bytes;
    const { columns } = relation;
    const { keyRanges } = this.indexer;
    let at = chunk.front;
    let isFirst = true;
    let keys = 0;
    let jsonNulls: string[] | undefined;
    if (this.unchanged.length > 0) this.unchanged.length = 0;
    out[at++] = OPEN;
    for (let i = 0, k = 0; i < columns.length; i++, k += 3) {
      const column = columns[i]!;
      let from = tuple[k + 1]!;
      let to = tuple[k + 2]!;
      let kind = tuple[k]!;
      if (kind === UNCHANGED && old && old[k] === TEXT) {
        kind = TEXT;
        from = old[k + 1]!;
        to = old[k + 2]!;
      }
      if (kind === UNCHANGED) {
        this.unchanged.push(column.name);
        // The column is omitted from the payload, and null in the key.
        if (column.isKey) keyRanges[keys++] = keyRanges[keys++] = -1;
        continue;
      }
      const { label } = column;
      // The first label is written without its comma.
      for (let j = isFirst ? 1 : 0; j < label.length; j++) out[at++] = label[j]!;
      isFirst = false;
      const start = at;
      at = kind === NULL_VALUE ? writeNull(out, at) : writeValue(column, bytes, from, to, out, at);
      // No other JSON value starts with the letter n.
      if (column.kind === KIND.json && kind === TEXT && bytes[from] === LETTER_N) (jsonNulls ??= []).push(column.name);
      if (column.isKey) {
        keyRanges[keys++] = start;
        keyRanges[keys++] = at;
      }
    }
    out[at++] = CLOSE;
    this.indexer.finish(chunk, relation, operation, at, ordinal, keys);
    if (this.unchanged.length > 0) extrasOf(chunk).unchanged = [...this.unchanged];
    if (jsonNulls) extrasOf(chunk).jsonNulls = jsonNulls;
    if (relation.isFull) extrasOf(chunk).key = this.keyValues(relation, bytes, tuple, old);
    return chunk;
  }

  private keyValues(
    { columns, keyColumns }: Relation,
    bytes: Buffer,
    row: readonly number[],
    old?: readonly number[],
  ): string[] {
    const values: string[] = [];
    for (const [i, column] of columns.entries()) {
      if (!keyColumns.includes(column.name)) continue;
      const tuple = old && row[3 * i] === UNCHANGED ? old : row;
      const [kind, from, to] = [tuple[3 * i], tuple[3 * i + 1]!, tuple[3 * i + 2]!];
      if (kind !== TEXT) values.push("null");
      else {
        const out = Buffer.allocUnsafe(6 * (to - from) + 8);
        values.push(out.toString("utf8", 0, writeValue(column, bytes, from, to, out, 0)));
      }
    }
    return values;
  }

  /** Locates the values of a tuple, and returns its end offset. */
  private readTuple(into: number[], { columns }: Relation, bytes: Buffer, at: number, end: number): number {
    if (at + 2 > end) throw new DecodeError("truncated row");
    const count = (bytes[at]! << 8) | bytes[at + 1]!;
    if (count !== columns.length) throw new DecodeError("wrong number of columns");
    at += 2;
    for (let i = 0, k = 0; i < count; i++, k += 3) {
      const kind = bytes[at]!;
      if (at >= end) throw new DecodeError("truncated row");
      at += 1;
      into[k] = kind;
      into[k + 1] = into[k + 2] = at;
      if (kind === TEXT) {
        if (at + 4 > end) throw new DecodeError("truncated row");
        const size = bytes.readUInt32BE(at);
        at += 4;
        into[k + 1] = at;
        at += size;
        into[k + 2] = at;
        if (at > end) throw new DecodeError("truncated row");
      } else if (kind !== NULL_VALUE && kind !== UNCHANGED) {
        throw new DecodeError(`a value of unknown type ${kind}`);
      }
    }
    // Setting the length is slower than comparing it.
    if (into.length !== 3 * count) into.length = 3 * count;
    return at;
  }
}
