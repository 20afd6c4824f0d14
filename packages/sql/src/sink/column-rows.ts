import type { MessageBatch } from "@mqb/sdk";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import type { Bound, ColumnInfo, PreparedInsert, RowWriter } from "../contract.ts";
import { errors } from "../errors.ts";
import type { Mapping } from "./column-map.ts";
import { EncodedRow, type ValueWriter } from "./encoded-row.ts";
import { RecordReader, type RecordSetup } from "./record-reader.ts";
import { type ByteGroup, payloadAt, type RowBuilder, type RowGroup, type Rows } from "./rows.ts";

export interface ColumnSetup extends RecordSetup {
  /** Column names as the database spells them. */
  readonly key: readonly string[];
  /** Prepares the statement for a set of columns. */
  readonly prepare: (columns: readonly ColumnInfo[]) => Promise<PreparedInsert>;
  /** The table's name, for messages. */
  readonly target: string;
  /** A row must not share a statement with earlier rows if a row with other fields is between them. */
  readonly keepsOrder?: boolean;
}

interface PendingGroup {
  readonly insert: PreparedInsert;
  readonly positions: number[];
  readonly transfer: Transfer;
  readonly rows: Bound[][];
  readonly writer: RowWriter | undefined;
}

/** How records are passed to the driver: as JSON, as the bytes of each field, or as encoded values. */
type Transfer = "json" | "fields" | "rows";

/** The maximum number of cached prepared statements. */
const MAX_PREPARED = 200;

/** Writes each top-level field of a JSON object to the column of the same name. */
export class ColumnRows implements RowBuilder {
  private readonly setup: ColumnSetup;
  private readonly records: RecordReader;
  private readonly encoded = new EncodedRow();
  private readonly prepared = new Map<string, PreparedInsert>();
  /** A faster lookup of the same statements. */
  private inserts = new WeakMap<Mapping, PreparedInsert>();

  constructor(setup: ColumnSetup) {
    this.setup = setup;
    this.records = new RecordReader(setup);
  }

  build(batch: MessageBatch, verifySchema: () => Promise<void>): Rows | Promise<Rows> {
    const isText = isSlabUtf8(batch.unsafeSlab);
    const first = this.setup.key.length === 0 ? this.tryRead(batch, 0, isText) : undefined;
    const insert = first && this.cachedInsert(first);
    const buildGroups = (from: number): Promise<Rows> => this.buildGroups(batch, isText, from, verifySchema);
    return insert?.executeWhile ? this.buildStream(batch, isText, insert, buildGroups) : buildGroups(0);
  }

  /** Streams records into a running statement, up to the first one that needs another statement. */
  private buildStream(
    batch: MessageBatch,
    isText: boolean,
    insert: PreparedInsert,
    rest: (from: number) => Promise<Rows>,
  ): Rows {
    const positions: number[] = [];
    const next = (writer: ValueWriter): boolean => {
      const mapping = this.tryRead(batch, positions.length, isText);
      if (!mapping || this.cachedInsert(mapping) !== insert) return false;
      positions.push(positions.length);
      this.records.write(writer, mapping);
      return true;
    };
    const group: ByteGroup = {
      positions,
      execute: (signal) => insert.executeWhile!(next, signal),
      asRows: () => this.asRows(insert, positions, batch),
    };
    return { groups: [group], failed: new Map(), rest: () => rest(positions.length) };
  }

  /** Returns `undefined` for a record that `buildGroups` must verify or reject. */
  private tryRead(batch: MessageBatch, index: number, isText: boolean): Mapping | undefined {
    try {
      const mapping = index < batch.length ? this.read(batch, index, isText) : undefined;
      return mapping && this.records.isVerified(mapping) ? mapping : undefined;
    } catch {
      return undefined;
    }
  }

  private async buildGroups(
    batch: MessageBatch,
    isText: boolean,
    from: number,
    verifySchema: () => Promise<void>,
  ): Promise<Rows> {
    const failed = new Map<number, unknown>();
    const groups: (RowGroup | ByteGroup)[] = [];
    let open = new Map<PreparedInsert, PendingGroup>();
    // A repeated key starts a new statement, so that the later row wins.
    let keys = new Set<string>();
    const close = (): void => {
      for (const group of open.values()) groups.push(this.finishGroup(group, batch));
      open = new Map();
      keys = new Set();
    };
    for (let i = from; i < batch.length; i++) {
      try {
        let mapping = this.read(batch, i, isText);
        let insert = this.cachedInsert(mapping);
        if (!insert || !this.records.isVerified(mapping)) {
          await this.records.verify(mapping, verifySchema);
          insert ??= await this.prepare(mapping);
          // A concurrent batch may have used the reader.
          mapping = this.read(batch, i, isText);
        }
        const transfer = transferOf(insert, mapping.isExact && this.records.isVerbatim);
        const row = transfer === "rows" ? this.row(insert, mapping) : undefined;
        const key = this.keyOf(mapping);
        let group = open.get(insert);
        const canJoin = group ? group.transfer === transfer : !this.setup.keepsOrder;
        if (!canJoin || (key !== undefined && keys.has(key))) {
          close();
          group = undefined;
        }
        if (key !== undefined) keys.add(key);
        if (!group) {
          const writer = transfer === "fields" ? insert.writer!() : undefined;
          open.set(insert, (group = { insert, transfer, positions: [], rows: [], writer }));
        }
        group.positions.push(i);
        if (row) group.rows.push(row);
        else if (group.writer) this.records.write(group.writer, mapping);
      } catch (error) {
        failed.set(i, error);
      }
    }
    close();
    return { groups, failed };
  }

  private finishGroup(
    { insert, transfer, positions, rows, writer }: PendingGroup,
    batch: MessageBatch,
  ): RowGroup | ByteGroup {
    if (transfer === "rows") return { insert, positions, rows };
    return {
      positions,
      execute: (signal) => (writer ? writer.execute(signal) : insert.executeJson!(jsonArray(batch, positions), signal)),
      asRows: () => this.asRows(insert, positions, batch),
    };
  }

  private asRows(insert: PreparedInsert, positions: readonly number[], batch: MessageBatch): Rows {
    const failed = new Map<number, unknown>();
    const valid: number[] = [];
    const rows: Bound[][] = [];
    for (const position of positions) {
      try {
        rows.push(this.row(insert, this.read(batch, position, false)));
        valid.push(position);
      } catch (error) {
        failed.set(position, error);
      }
    }
    return { groups: rows.length > 0 ? [{ insert, positions: valid, rows }] : [], failed };
  }

  private read(batch: MessageBatch, index: number, isText: boolean): Mapping {
    const mapping = this.records.read(batch, index, isText);
    if (mapping.columns.length === 0) throw errors.NO_FIELD({ target: this.setup.target });
    return mapping;
  }

  private cachedInsert(mapping: Mapping): PreparedInsert | undefined {
    let insert = this.inserts.get(mapping);
    if (insert) return insert;
    insert = this.prepared.get(nameOf(mapping.columns));
    if (insert) this.inserts.set(mapping, insert);
    return insert;
  }

  private async prepare({ columns }: Mapping): Promise<PreparedInsert> {
    const insert = await this.setup.prepare(columns);
    if (this.prepared.size >= MAX_PREPARED) {
      this.prepared.clear();
      this.inserts = new WeakMap();
    }
    this.prepared.set(nameOf(columns), insert);
    return insert;
  }

  private row({ encoders }: PreparedInsert, mapping: Mapping): Bound[] {
    const row = this.encoded.begin(encoders);
    this.records.write(this.encoded, mapping);
    return row;
  }

  /** The current record's key as a string, or `undefined` for a sink without a key. Throws if a key value is missing. */
  private keyOf(mapping: Mapping): string | undefined {
    let text: string | undefined;
    for (const column of this.setup.key) {
      const json = this.records.jsonOf(mapping, column);
      if (json === undefined) throw errors.KEY_MISSING({ column });
      text = text === undefined ? json : `${text},${json}`;
    }
    return text;
  }
}

function transferOf(insert: PreparedInsert, isVerbatim: boolean): Transfer {
  if (insert.executeJson && isVerbatim) return "json";
  return insert.writer ? "fields" : "rows";
}

/** The payloads as one JSON array. */
function jsonArray(batch: MessageBatch, positions: readonly number[]): Buffer {
  let size = 1 + positions.length;
  for (const position of positions) {
    const { start, end } = payloadAt(batch, position);
    size += end - start;
  }
  const array = Buffer.allocUnsafe(size);
  let at = 0;
  for (const position of positions) {
    array[at] = at === 0 ? 0x5b : 0x2c;
    const { bytes, start, end } = payloadAt(batch, position);
    at += 1 + bytes.copy(array, at + 1, start, end);
  }
  array[at] = 0x5d;
  return array;
}

function nameOf(columns: readonly ColumnInfo[]): string {
  return columns.map(({ name }) => name).join("\u0000");
}
