import { type CopyColumn, type CopyPage, type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import { Fnv128 } from "./change-id.ts";

export const OPERATIONS = ["insert", "update", "delete", "truncate"] as const;
export const INSERT = 0;
export const UPDATE = 1;
export const DELETE = 2;
export const TRUNCATE = 3;

/** The table of a change. */
export interface ChangedTable extends SourceTable {
  /** Names of the columns that identify a row, in table order. */
  readonly keyColumns: readonly string[];
  /** The key is the whole row, which several rows can share. */
  readonly hasRowKey?: boolean;
  /** The hash state after the table name, which all ids of this table share. */
  readonly idPrefix: Fnv128;
}

export function changedTable({ schema, table }: SourceTable, keyColumns: readonly string[]): ChangedTable {
  return { schema, table, keyColumns, idPrefix: Fnv128.of(Buffer.from(`${sourceTableName({ schema, table })}\0`)) };
}

/** Details that few changes have. */
export interface RowExtras {
  /** The key before an update changed it. */
  oldKey?: string;
  /** JSON values of `keyColumns` before an update that changed them. */
  previousKey?: readonly string[];
  /** Columns that the server omitted because they did not change. */
  unchanged?: readonly string[];
  /** Columns that hold the JSON value `null` rather than SQL NULL. */
  jsonNulls?: readonly string[];
  /** The row before an update or delete, as JSON. */
  oldRow?: string;
}

/** Rows of one chunk that were taken together. */
export interface RowRange {
  readonly chunk: ChangeChunk;
  readonly from: number;
  readonly to: number;
}

/** The rows of a snapshot that stay in the log as COPY text, for the pipe of `@mqb/sql`. */
export interface PipedRows {
  readonly table: ChangedTable;
  readonly columns: readonly CopyColumn[];
  /** Returns whole lines as JSON rows of a new log, with ordinals from `ordinal` and the position `lsn`. Leaves `lines` unchanged. */
  decode(lines: Buffer, ordinal: number, lsn: bigint): RowRange[];
}

type Memory = Pick<ChangeChunk, "bytes"> & Partial<ChangeChunk>;

/** The assumed row size, for sizing the index arrays. */
const ESTIMATED_ROW_BYTES = 128;
const MAX_ROWS = 8192;

/**
 * An append-only buffer of changes: payload lines grow from the front and keys from the back. Batches are views of the
 * ready rows.
 */
export class ChangeChunk {
  readonly bytes: Buffer;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly keyStarts: Uint32Array;
  readonly keyEnds: Uint32Array;
  readonly operations: Uint8Array;
  readonly relationOf: Uint16Array;
  readonly ordinals: Float64Array;
  /** Commit positions, set when a row becomes ready. */
  readonly lsns: BigUint64Array;
  /** Commit times in Unix milliseconds, set with `lsns`; 0 for the rows of a snapshot. */
  readonly times: Float64Array;
  readonly relations: ChangedTable[] = [];
  extras: Map<number, RowExtras> | undefined;
  /** Set if the rows are COPY text instead of JSON. Such a chunk has no keys, takes no further rows and is never reused. */
  piped: PipedRows | undefined;
  /** Transaction ids (GTIDs) by position. */
  transactionIds: Map<bigint, string> | undefined;
  /** The index of the first row in the whole log. */
  readonly base: number;
  rows = 0;
  /** Rows before this index can be delivered. */
  ready = 0;
  /** The offset after the last payload. */
  front = 0;
  back: number;
  /** The number of deliveries that still reference this chunk. */
  retained = 0;
  /** The number of rows that were detached. */
  detached = 0;

  /** @param used An unreferenced chunk of the same size, whose memory is reused. */
  constructor(base: number, size: number, used?: Memory) {
    const rows = used?.starts?.length ?? Math.min(MAX_ROWS, Math.ceil(size / ESTIMATED_ROW_BYTES));
    this.base = base;
    this.back = size;
    this.bytes = used?.bytes ?? Buffer.allocUnsafeSlow(size);
    this.starts = used?.starts ?? new Uint32Array(rows);
    this.ends = used?.ends ?? new Uint32Array(rows);
    this.keyStarts = used?.keyStarts ?? new Uint32Array(rows);
    this.keyEnds = used?.keyEnds ?? new Uint32Array(rows);
    this.operations = used?.operations ?? new Uint8Array(rows);
    this.relationOf = used?.relationOf ?? new Uint16Array(rows);
    this.ordinals = used?.ordinals ?? new Float64Array(rows);
    this.lsns = used?.lsns ?? new BigUint64Array(rows);
    this.times = used?.times ?? new Float64Array(rows);
  }

  /** Returns a full chunk of inserts that takes over the page. */
  static ofPage(base: number, page: CopyPage, piped: PipedRows, nextOrdinal: () => number): ChangeChunk {
    const chunk = new ChangeChunk(base, page.bytes.length, page);
    chunk.piped = piped;
    chunk.rows = page.starts.length;
    chunk.front = chunk.back;
    chunk.relations.push(piped.table);
    for (let row = 0; row < chunk.rows; row++) chunk.ordinals[row] = nextOrdinal();
    return chunk;
  }

  /** Returns a chunk with a copy of one row's position, table and payload. */
  copyOf(row: number): ChangeChunk {
    const line = this.bytes.subarray(this.starts[row], this.ends[row]! + 1);
    const copy = new ChangeChunk(this.base + row, line.length);
    copy.ends[0] = line.copy(copy.bytes) - 1;
    copy.piped = this.piped;
    copy.operations[0] = this.operations[row]!;
    copy.ordinals[0] = this.ordinals[row]!;
    copy.lsns[0] = this.lsns[row]!;
    copy.relations.push(this.relations[this.relationOf[row]!]!);
    return copy;
  }

  hasCapacity(bytes: number): boolean {
    return this.rows < this.starts.length && this.back - this.front >= bytes && this.relations.length < 0xffff;
  }

  /** Removes the undelivered rows from this index on, and returns the size of their payloads. */
  discard(from: number): number {
    const size = this.front + this.oldRowsSize(from, this.rows);
    this.front = from > 0 ? this.ends[from - 1]! + 1 : 0;
    this.back = from > 0 ? this.keyStarts[from - 1]! : this.bytes.length;
    for (let row = from; row < this.rows; row++) this.extras?.delete(row);
    this.rows = from;
    return size - this.front;
  }

  /** The total length of the old rows of the changes `[from, to)`. */
  oldRowsSize(from: number, to: number): number {
    let size = 0;
    if (this.extras) for (let row = from; row < to; row++) size += this.extras.get(row)?.oldRow?.length ?? 0;
    return size;
  }

  relationIndex(relation: ChangedTable): number {
    const { relations } = this;
    const last = relations.length - 1;
    if (last >= 0 && relations[last] === relation) return last;
    const known = relations.lastIndexOf(relation);
    return known >= 0 ? known : relations.push(relation) - 1;
  }
}
