import { errors as commonErrors, type MessageBatch } from "@mqb/sdk";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import type { Bound, PreparedInsert } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import type { Mapping } from "./column-map.ts";
import { Groups, type PendingGroup, type Statement, unambiguousKeys } from "./groups.ts";
import { RecordReader, type RecordSetup } from "./record-reader.ts";
import {
  type BulkGroup,
  EncodedRow,
  encodeEach,
  payloadAt,
  type RowBuilder,
  type RowGroup,
  type Rows,
  rowsFor,
} from "./rows.ts";

export interface ColumnSetup extends RecordSetup {
  /** Column names as the database spells them. */
  readonly key: readonly string[];
  /** Prepares the statement for a set of columns. */
  readonly prepare: (columns: readonly ColumnInfo[]) => Promise<PreparedInsert>;
  /** The table's name, for messages. */
  readonly target: string;
  /** Whether a row with these columns must keep its place among the rows of other keys. */
  readonly isOrdered: (columns: readonly ColumnInfo[]) => boolean;
}

/** The maximum number of cached prepared statements. */
const MAX_PREPARED = 200;

/** Writes each top-level field of a JSON object to the column of the same name. */
export class ColumnRows implements RowBuilder {
  private readonly setup: ColumnSetup;
  private readonly records: RecordReader;
  private readonly unambiguousKeys: RegExp;
  private readonly encoded = new EncodedRow();
  private readonly prepared = new Map<string, Statement>();
  /** A faster lookup of the same statements. */
  private statements = new WeakMap<Mapping, Statement>();

  constructor(setup: ColumnSetup) {
    this.setup = setup;
    this.records = new RecordReader(setup);
    this.unambiguousKeys = unambiguousKeys(
      setup.key.map((name) => setup.columns.find((column) => column.name === name)),
    );
  }

  async build(batch: MessageBatch, verifySchema: () => Promise<void>): Promise<Rows> {
    const isText = isSlabUtf8(batch.unsafeSlab);
    const failed = new Map<number, unknown>();
    const groups = new Groups(this.unambiguousKeys);
    for (let i = 0; i < batch.length; i++) {
      try {
        let mapping = this.read(batch, i, isText);
        let statement = this.cachedStatement(mapping);
        if (!statement || !this.records.isVerified(mapping)) {
          await this.records.verify(mapping, verifySchema);
          statement ??= await this.prepare(mapping);
          // A concurrent batch may have used the reader.
          mapping = this.read(batch, i, isText);
        }
        this.add(groups, statement, mapping, batch, i);
      } catch (error) {
        failed.set(i, error);
      }
    }
    return { groups: groups.all.map((group) => this.finishGroup(group, batch)), failed };
  }

  /** Adds the current record to its group. If it throws, no group has changed. */
  private add(groups: Groups, statement: Statement, mapping: Mapping, batch: MessageBatch, index: number): void {
    const { insert } = statement;
    const row = insert.bulk ? undefined : this.row(insert, mapping);
    const isVerbatim = mapping.isExact && this.records.isVerbatim;
    const { positions, rows, writer } = groups.join(statement, isVerbatim, this.keyOf(mapping));
    positions.push(index);
    if (!writer) rows.push(row!);
    else if (isVerbatim && writer.record) {
      const { bytes, start, end } = payloadAt(batch, index);
      writer.record(bytes, start, end);
    } else this.records.write(writer, mapping);
  }

  private finishGroup({ insert, positions, rows, writer }: PendingGroup, batch: MessageBatch): RowGroup | BulkGroup {
    if (!writer) return { insert, positions, rows };
    const encode = (position: number): Bound[] => this.row(insert, this.read(batch, position, false));
    return { writer, positions, asRows: () => rowsFor(insert, encodeEach(positions, encode)) };
  }

  private read(batch: MessageBatch, index: number, isText: boolean): Mapping {
    const mapping = this.records.read(batch, index, isText);
    if (mapping.columns.length > 0) return mapping;
    const { target, columns, types } = this.setup;
    const names = columns.flatMap(({ name, generated }) => (generated ? [] : name)).join(",");
    const hint = types?.untyped
      ? `if the file has no header, add csv.header=false&csv.columns=${names} to the source, with the names in the order of its cells; otherwise rename the fields with '|edit?rename.FIELD=COLUMN'`
      : `the columns are ${names}; rename the fields with '|edit?rename.FIELD=COLUMN', or read nested records with '|split?path=FIELD'`;
    throw commonErrors.REJECTED({ target, reason: "no field of the payload has a column" }, { hint });
  }

  private cachedStatement(mapping: Mapping): Statement | undefined {
    let statement = this.statements.get(mapping);
    if (statement) return statement;
    statement = this.prepared.get(nameOf(mapping.columns));
    if (statement) this.statements.set(mapping, statement);
    return statement;
  }

  private async prepare({ columns }: Mapping): Promise<Statement> {
    const statement = { insert: await this.setup.prepare(columns), isOrdered: this.setup.isOrdered(columns) };
    if (this.prepared.size >= MAX_PREPARED) {
      this.prepared.clear();
      this.statements = new WeakMap();
    }
    this.prepared.set(nameOf(columns), statement);
    return statement;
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

function nameOf(columns: readonly ColumnInfo[]): string {
  return columns.map(({ name }) => name).join("\u0000");
}
