import { changedTable, DecodeError, labelOf, type RowColumn, type RowTable } from "@mqb/cdc";
import type { ValueForms } from "../../values/forms.ts";
import { KIND, MAX_OVERHEAD, type ValueForm } from "../../values/write.ts";

export interface Column extends RowColumn, ValueForm {}

/** A table, as the server describes it before its first change and after a schema change. */
export interface Relation extends RowTable<Column> {
  /** Updates are delivered as a delete of the old row and an insert. */
  readonly splitsUpdates: boolean;
  /** Absent for a table that is read from a snapshot. */
  readonly described?: RelationMessage;
}

/** Reads the fields of a message, with bounds checks. */
export class FieldReader {
  at: number;
  private readonly bytes: Buffer;
  private readonly end: number;

  constructor(bytes: Buffer, at: number, end: number) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  byte(): number {
    return this.bytes[this.take(1)]!;
  }

  short(): number {
    return this.bytes.readUInt16BE(this.take(2));
  }

  int(): number {
    return this.bytes.readUInt32BE(this.take(4));
  }

  long(): bigint {
    return this.bytes.readBigUInt64BE(this.take(8));
  }

  text(): string {
    const zero = this.bytes.indexOf(0, this.at);
    if (zero < 0 || zero >= this.end) throw new DecodeError("unterminated string");
    const text = this.bytes.toString("utf8", this.at, zero);
    this.at = zero + 1;
    return text;
  }

  private take(size: number): number {
    const { at } = this;
    if (at + size > this.end) throw new DecodeError("truncated message");
    this.at = at + size;
    return at;
  }
}

const FULL = 102; // f

export interface RelationMessage {
  readonly oid: number;
  readonly schema: string;
  readonly table: string;
  readonly isFull: boolean;
  readonly columns: readonly { readonly name: string; readonly type: number; readonly isKey: boolean }[];
  /** From the catalog. With REPLICA IDENTITY FULL the stream marks every column as a key column. */
  readonly primaryKey?: readonly string[];
  /** For a partitioned table: the oid of the partition that the server described last. */
  readonly partition?: number;
}

/** Reads a Relation message after its type byte. */
export function readDescription(fields: FieldReader): RelationMessage {
  const oid = fields.int();
  const schema = fields.text();
  const table = fields.text();
  const isFull = fields.byte() === FULL;
  const columns: RelationMessage["columns"][number][] = [];
  for (let left = fields.short(); left > 0; left--) {
    const isKey = (fields.byte() & 1) === 1;
    const name = fields.text();
    const type = fields.int();
    fields.int();
    columns.push({ name, type, isKey });
  }
  // An empty name stands for pg_catalog.
  return { oid, schema: schema === "" ? "pg_catalog" : schema, table, isFull, columns };
}

/** `types` must know the column types. */
export function relationOf(
  { schema, table, columns, isFull, primaryKey = [] }: Omit<RelationMessage, "oid">,
  types: ValueForms,
  isMirror = false,
): Relation {
  const identity = columns.filter(({ isKey }) => isKey).map(({ name }) => name);
  // The catalog can be newer than the stream, so its key may name columns that this version of the table lacks.
  const usesPrimaryKey = isFull && primaryKey.length > 0 && primaryKey.every((name) => identity.includes(name));
  // Equal rows can occur more than once, so a mirror must not treat the whole row as a key.
  const splitsUpdates = isMirror && isFull && !usesPrimaryKey;
  // The server marks every column of such a table as part of its key, which would copy the row into ids and headers.
  const rowKey = usesPrimaryKey ? identity.filter((name) => primaryKey.includes(name)) : identity;
  const key = splitsUpdates ? [] : rowKey;
  const all = columns.map(({ name, type }) => {
    const form = types.of(type);
    return { name, ...form, isKey: key.includes(name), isJsonText: form.kind === KIND.json, label: labelOf(name) };
  });
  return {
    ...changedTable({ schema, table }, key),
    columns: all,
    hasRowKey: isFull && !usesPrimaryKey,
    splitsUpdates,
    // A label and `null` for each column.
    overhead: 16 + all.reduce((sum, { label }) => sum + label.length + MAX_OVERHEAD, 0),
  };
}
