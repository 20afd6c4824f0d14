import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { errors as commonErrors, type MessageBatch } from "@mqb/sdk";
import { type ChangeEvent, changeToApply } from "@mqb/sdk/tables";
import type { KeyedTable } from "../../contract/keyed-table.ts";
import type { Bound, Encoder } from "../../contract/statements.ts";
import type { ColumnInfo, TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import type { Mapping } from "../rows/column-map.ts";
import { RecordReader, type RecordSetup } from "../rows/record-reader.ts";
import { EncodedRow } from "../rows/rows.ts";
import type { ManagedTable } from "../managed-table.ts";

/** Encoded values by column. */
export type Row = ReadonlyMap<ColumnInfo, Bound>;

export interface Write {
  readonly type: "write";
  readonly row: Row;
  readonly key: Row;
  /** The key as JSON values, to detect two writes to one row. */
  readonly keyText: string;
  /** Identifies the stored row if its key may have changed. */
  readonly previous: Row | undefined;
  /** For an update in a table without a key: the values of the one row that it replaces. */
  readonly replaced?: Row;
  /** Unchanged columns are omitted, so the row must already exist. */
  readonly isPartial: boolean;
  /** The columns that the event omits because they did not change. Absent if another omitted column may be unchanged too. */
  readonly unchanged: readonly ColumnInfo[] | undefined;
  /** The columns outside `row` that a stored row resets to their defaults. */
  readonly defaulted?: readonly ColumnInfo[];
  /** See `ChangeEvent.requiresRow`. */
  readonly requiresRow?: boolean | undefined;
  /** The event is from a database, which enforced its own unique indexes. False for an ordinary message or a keyed record. */
  readonly isFromDatabase: boolean;
  /** The changes of the table's other rows arrive in source order with this one. */
  readonly isOrdered: boolean;
  /** The source had no such row before. */
  readonly isInsert: boolean;
}

/** A message translated to an operation on the target table. */
export type Change = (
  | Write
  | { readonly type: "delete"; readonly key: Row }
  /** Deletes one row with exactly these values from a table without a key. */
  | { readonly type: "remove"; readonly row: Row; readonly requiresRow: boolean }
  | { readonly type: "truncate" }
) & {
  /** See `ManagedTable.isInStep`. */
  isInStep?: boolean;
  /** Identifies the event in the journal; absent if it has no log position and is harmless to repeat. */
  readonly digest?: string;
  /** Another event with the same order may have this digest too. */
  readonly mayShareDigest?: boolean;
  /** The event's `order`, if the journal is used. */
  readonly order?: string | undefined;
};

export interface ChangeSetup extends RecordSetup {
  readonly info: TableInfo;
  readonly key: readonly string[];
  readonly table: KeyedTable;
  /** The first two source tables seen by this sink. */
  readonly sourceTables: Set<string>;
  readonly managed?: ManagedTable | undefined;
  /** No stored position recognizes a replay. */
  readonly usesJournal: boolean;
  /** New fields become columns. */
  readonly addsColumns?: boolean | undefined;
  /** A handler has produced the payloads. */
  readonly hasHandler?: boolean | undefined;
  /** The input reads events that its senders have written. */
  readonly isForwarded?: boolean | undefined;
}

/** Translates change events to operations on one table. */
export class ChangeReader {
  private readonly setup: ChangeSetup;
  private readonly payloads: RecordReader;
  private readonly keys: RecordReader;
  private readonly keyColumns: readonly ColumnInfo[];
  private readonly looseKey: ColumnInfo | undefined;
  private readonly encoders: ReadonlyMap<ColumnInfo, Encoder>;
  private readonly encoded = new EncodedRow();

  constructor(setup: ChangeSetup) {
    this.setup = setup;
    this.payloads = new RecordReader(setup);
    this.keys = new RecordReader({ ...setup, extra: undefined });
    this.keyColumns = setup.columns.filter(({ name }) => setup.key.includes(name));
    this.looseKey = this.keyColumns.find(({ ignoresCase }) => ignoresCase);
    this.encoders = new Map(setup.columns.map((column) => [column, setup.table.encoder(column)]));
  }

  /** Throws a permanent error for an event that cannot be applied. */
  async read(batch: MessageBatch, index: number, verifySchema: () => Promise<void>): Promise<Change> {
    const event = changeToApply(batch.metadata(index), "apply");
    if (event) this.checkSourceTable(event);
    if (event && this.looseKey && !batch.metadata(index).has("mysql.operation"))
      this.setup.warnings.warn(
        `the collation of the key column ${this.looseKey.name} ignores case: of two source rows with keys such as "a" and "A", the second is rejected; use a binary collation`,
      );
    let change: Change;
    if (event?.operation === "truncate") change = { type: "truncate" };
    else if (event && this.keyColumns.length === 0) change = await this.readKeyless(batch, index, event, verifySchema);
    else if (event?.operation === "delete") change = { type: "delete", key: this.deletedKey(batch, index, event) };
    else change = await this.readWrite(batch, index, event, verifySchema);
    change.isInStep = this.setup.managed?.isInStep(event?.table, event?.position) === true;
    if (!event || !this.setup.usesJournal) return change;

    // A snapshot row has no position. Without a key it would be added again, and only its message id tells it from an equal row.
    const isAppended = change.type === "write" && change.key.size === 0 && event.order !== undefined;
    const position = event.position ?? (isAppended ? `${event.order} ${batch.at(index).id}` : undefined);
    if (position === undefined) return { ...change, order: event.order };

    // An event counts as new if it is replayed through another transform, or if the table now has a column for more of its values.
    const identity = `${event.table}\0${position}\0${change.type === "write" ? countValues(change.row) : 0}\0`;
    const digest = hash("sha256", Buffer.concat([Buffer.from(identity), batch.payload(index)]), "buffer");
    // If the transport has no stable ids, equal envelopes of Debezium get equal positions.
    const mayShareDigest = event.position !== undefined && batch.metadata(index).has("debezium.source");
    return { ...change, digest: digest.toString("base64", 0, 12), mayShareDigest, order: event.order };
  }

  /** Warns if several source tables share the target, and then rejects a truncate. */
  checkSourceTable({ table, operation }: ChangeEvent): void {
    const { sourceTables, warnings } = this.setup;
    if (table !== undefined && sourceTables.size < 2) sourceTables.add(table);
    if (sourceTables.size < 2) return;
    const reason = `changes of several source tables (${[...sourceTables].join(", ")}) are written to this table`;
    const hint = "route each table to its own sink with a switch on mqb.change.table";
    warnings.warn(`${reason}; unless their keys are disjoint, ${hint}`);
    if (operation === "truncate") throw errors.CHANGE({ operation, reason, hint });
  }

  private async readKeyless(
    batch: MessageBatch,
    index: number,
    { operation, key, previousKey, isRowKey }: ChangeEvent,
    verifySchema: () => Promise<void>,
  ): Promise<Change> {
    const rowKey = isRowKey ? key : undefined;
    // Every such event would fail, so this must not drop them one by one.
    if (rowKey === undefined && (operation === "update" || (operation === "delete" && key !== undefined)))
      throw errors.ENVIRONMENT({
        target: this.setup.info.sql,
        reason: `it has no primary key, so ${operation} events cannot be applied; add one, set key, or set apply_changes: false to append them`,
      });
    const write = await this.readWrite(batch, index, undefined, verifySchema);
    if (write.row.size === 0)
      throw commonErrors.REJECTED({ target: this.setup.info.sql, reason: "no field of the payload has a column" });
    if (operation === "delete") return { type: "remove", row: write.row, requiresRow: rowKey !== undefined };
    if (operation === "insert" || rowKey === undefined) return write;

    // The old values describe the stored row only if the route has treated the event's keys like its payload.
    const read = (json: string) =>
      this.encode(this.payloads, this.payloads.read(batch, index, true, Buffer.from(json)));
    if (!isDeepStrictEqual(read(rowKey), write.row))
      throw errors.CHANGE({
        operation,
        reason: `${this.setup.info.sql} has no primary key, and a step changes the row but not the old values that identify it`,
        hint: "add a primary key to both tables, or change the rows only with edit or transform",
      });
    return { ...write, replaced: read(previousKey ?? rowKey) };
  }

  private async readWrite(
    batch: MessageBatch,
    index: number,
    event: ChangeEvent | undefined,
    verifySchema: () => Promise<void>,
  ): Promise<Write> {
    const { payloads } = this;
    let mapping = payloads.read(batch, index, false);
    if (!payloads.isVerified(mapping)) {
      await payloads.verify(mapping, verifySchema);
      mapping = payloads.read(batch, index, false);
    }
    const row = this.encode(payloads, mapping);
    // A table that gains columns as they appear may not have an omitted one yet.
    const mayLackColumn = this.setup.addsColumns === true && event?.requiresRow === true && !!event.unchanged?.length;
    const isPartial = this.omitUnchanged(row, event?.unchanged ?? []) || mayLackColumn;
    const key = this.keyOf(row);
    const keyText = this.setup.key.map((name) => payloads.jsonOf(mapping, name)).join();
    const previous = event && this.previousKey(batch, index, event, mapping, key);
    return {
      type: "write",
      row,
      key,
      keyText,
      previous,
      isPartial,
      unchanged: event && this.unchangedColumns(event),
      requiresRow: event?.requiresRow,
      isFromDatabase: event !== undefined && (event.table !== undefined || !this.setup.isForwarded),
      isOrdered: (event?.ordering ?? "table") === "table",
      isInsert: event?.operation !== "update",
    };
  }

  /** Returns whether the stored row has values that the event lacks. */
  private omitUnchanged(row: Map<ColumnInfo, Bound>, names: readonly string[]): boolean {
    const columns = names.map((name) => this.payloads.map.find(name));
    if (this.setup.extra !== undefined && columns.includes(undefined)) {
      const reason = "it omits an unchanged field that is stored in extra_column";
      throw errors.CHANGE({ operation: "update", reason, hint: "set REPLICA IDENTITY FULL on the source table" });
    }
    // A transform may have turned the absent field into null.
    for (const column of columns) if (column && row.get(column) === null) row.delete(column);
    return columns.some((column) => column && !row.has(column));
  }

  private unchangedColumns({ unchanged = [] }: ChangeEvent): ColumnInfo[] | undefined {
    const columns = unchanged.flatMap((name) => this.payloads.map.find(name) ?? []);
    // A step may have renamed an unchanged field, or a handler may derive other fields from it. The columns of those fields
    // would look removed.
    const isUncertain = columns.length < unchanged.length || (this.setup.hasHandler && unchanged.length > 0);
    return isUncertain ? undefined : columns;
  }

  private previousKey(
    batch: MessageBatch,
    index: number,
    event: ChangeEvent,
    payload: Mapping,
    key: Row,
  ): Row | undefined {
    if (event.key === undefined) return undefined;
    const { keys, payloads } = this;
    const source = keys.read(batch, index, true, Buffer.from(event.key));
    const shared = source.columns.filter((column) => key.has(column));
    const coversKey = shared.length === key.size;
    if (coversKey && event.previousKey === undefined) return undefined;
    // Transforms rewrite the payload but not the metadata. A cast between string and number is harmless.
    const isIntact = ({ name }: ColumnInfo): boolean =>
      unquoted(keys.jsonOf(source, name)) === unquoted(payloads.jsonOf(payload, name));
    if (!coversKey && this.isUniqueKey(source) && source.columns.every(isIntact))
      return this.readKey(batch, index, event.previousKey ?? event.key);
    if (!coversKey)
      this.setup.warnings.warn(
        "key differs from the key of the source table; an update of these columns leaves the old row in place",
      );
    if (event.previousKey === undefined) return undefined;
    if (!shared.every(isIntact) || (!coversKey && source.unmapped.length > 0)) {
      const reason = "it changes a key that the route renames or rewrites (split_key_change is required)";
      throw errors.CHANGE({ operation: "update", reason, hint: "set split_key_change: true on the CDC input" });
    }
    return this.keyOf(new Map([...key, ...this.readKey(batch, index, event.previousKey)]));
  }

  /** Prefers the payload, which has passed through the same transforms as the stored row. */
  private deletedKey(batch: MessageBatch, index: number, event: ChangeEvent): Row {
    const { keys } = this;
    const fields = batch.payload(index).length > 0 ? keys.select(batch, index, this.setup.key) : "{}";
    const key = this.readKey(batch, index, fields);
    if (key.size === this.keyColumns.length || event.key === undefined) return this.keyOf(key);
    const source = keys.read(batch, index, true, Buffer.from(event.key));
    const sourceKey = this.encode(keys, source);
    return this.isUniqueKey(source) ? sourceKey : this.keyOf(new Map([...sourceKey, ...key]));
  }

  private isUniqueKey({ columns, unmapped }: Mapping): boolean {
    const matches = (unique: readonly string[]): boolean =>
      unique.length === columns.length && columns.every(({ name }) => unique.includes(name));
    return unmapped.length === 0 && this.setup.info.uniqueKeys.some(matches);
  }

  private keyOf(row: Row): Row {
    const missing = this.keyColumns.find((column) => row.get(column) == null);
    if (missing) throw errors.KEY_MISSING({ column: missing.name });
    return new Map(this.keyColumns.map((column) => [column, row.get(column)]));
  }

  private readKey(batch: MessageBatch, index: number, json: string): Row {
    return this.encode(this.keys, this.keys.read(batch, index, true, Buffer.from(json)));
  }

  private encode(reader: RecordReader, mapping: Mapping): Map<ColumnInfo, Bound> {
    const values = this.encoded.begin(mapping.columns.map((column) => this.encoders.get(column)!));
    reader.write(this.encoded, mapping);
    return new Map(mapping.columns.map((column, i) => [column, values[i]]));
  }
}

function countValues(row: Row): number {
  let count = 0;
  for (const value of row.values()) if (value !== null) count++;
  return count;
}

function unquoted(json: string | undefined): unknown {
  return json?.startsWith('"') ? JSON.parse(json) : json;
}
