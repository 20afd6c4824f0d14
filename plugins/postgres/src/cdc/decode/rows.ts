import {
  type ChangeLog,
  DELETE,
  DecodeError,
  INSERT,
  NULL_VALUE,
  PRESENT,
  RowWriter,
  UNCHANGED,
  UPDATE,
  type ValueFormat,
} from "@mqb/cdc";
import { MAX_EXPANSION, MAX_OVERHEAD, writeValue } from "../../values/write.ts";
import type { Column, Relation } from "./relation.ts";

/** The types of an update's tuples. */
export const OLD_KEY = 75; // K
const OLD_ROW = 79; // O
const NEW_ROW = 78; // N

/** A key has no size limit, because REPLICA IDENTITY FULL makes it the whole row. */
const FORMAT: ValueFormat<Column> = {
  expansion: MAX_EXPANSION,
  maxKeyBytes: Number.POSITIVE_INFINITY,
  overheadOf: () => MAX_OVERHEAD,
  writeValue,
};

/** Decodes the tuples of a change. pgoutput marks the kinds of their values with the letters that `RowWriter` uses. */
export class RowDecoder {
  private readonly writer: RowWriter<Column>;
  private readonly splitsKeyChange: boolean;
  private readonly tuple: number[] = [];
  private readonly old: number[] = [];

  constructor(log: ChangeLog, splitsKeyChange: boolean) {
    this.writer = new RowWriter(log, FORMAT);
    this.splitsKeyChange = splitsKeyChange;
  }

  /** `at` is the start of the tuple. Like `remove` and `update`, returns the number of changes written. */
  insert(relation: Relation, bytes: Buffer, at: number, end: number, ordinal: number): number {
    this.readTuple(this.tuple, relation, bytes, at, end);
    this.writer.write(relation, INSERT, bytes, this.tuple, undefined, at, end, ordinal);
    return 1;
  }

  /** The old tuple has either all columns or only the key. */
  remove(relation: Relation, bytes: Buffer, at: number, end: number, ordinal: number): number {
    this.readTuple(this.tuple, relation, bytes, at, end);
    this.writer.write(relation, DELETE, bytes, this.tuple, undefined, at, end, ordinal);
    if (bytes[at - 1] === OLD_ROW) this.writer.setOldRow(relation, bytes, this.tuple);
    return 1;
  }

  /** `at` is the type byte of the first tuple. */
  update(relation: Relation, bytes: Buffer, at: number, end: number, ordinal: number): number {
    const kind = bytes[at]!;
    const isKey = kind === OLD_KEY;
    let next = at + 1;
    const hasOld = isKey || kind === OLD_ROW;
    if (hasOld) next = this.readTuple(this.old, relation, bytes, next, end) + 1;
    if (bytes[next - 1] !== NEW_ROW || next > end) throw new DecodeError("an update without its new row");
    this.readTuple(this.tuple, relation, bytes, next, end);
    const old = hasOld ? this.old : undefined;
    // An insert cannot refer to unchanged values of the deleted row, so such an update is never split.
    if ((relation.splitsUpdates ? hasOld : isKey && this.splitsKeyChange) && !this.omitsValues()) {
      this.writer.write(relation, DELETE, bytes, this.old, undefined, at, end, ordinal);
      if (kind === OLD_ROW) this.writer.setOldRow(relation, bytes, this.old);
      this.writer.write(relation, INSERT, bytes, this.tuple, old, at, end, ordinal + 1);
      return 2;
    }
    this.writer.write(relation, UPDATE, bytes, this.tuple, old, at, end, ordinal);
    if (old) this.writer.setPreviousKey(relation, bytes, old, isKey);
    if (kind === OLD_ROW) this.writer.setOldRow(relation, bytes, this.old);
    return 1;
  }

  /** A key of the last change, only for comparisons. */
  keyText({ columns }: Relation, bytes: Buffer, version: "old" | "new"): string {
    const tuple = version === "old" ? this.old : this.tuple;
    const valueAt = (i: number): string => `\0${bytes.toString("latin1", tuple[3 * i + 1], tuple[3 * i + 2])}`;
    return columns.map(({ isKey }, i) => (isKey ? valueAt(i) : "")).join("");
  }

  /** Whether the last update, which must have an old tuple, omits unchanged values. */
  omitsValues(): boolean {
    return this.tuple.some((kind, k) => k % 3 === 0 && kind === UNCHANGED && this.old[k] !== PRESENT);
  }

  /** Writes a snapshot row. `tuple` has the kind, start and end of each value in `bytes`. */
  row(relation: Relation, bytes: Buffer, tuple: readonly number[], end: number, ordinal: number): void {
    this.writer.write(relation, INSERT, bytes, tuple, undefined, tuple[1] ?? end, end, ordinal);
  }

  truncate(relation: Relation, ordinal: number): void {
    this.writer.truncate(relation, ordinal);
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
      if (kind === PRESENT) {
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
