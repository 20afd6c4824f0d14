import { errors as commonErrors, type MessageBatch } from "@mqb/sdk";
import { isSlabUtf8 } from "@mqb/sdk/unstable";
import type { PreparedInsert } from "../../contract/statements.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { BatchRecords } from "./batch-records.ts";
import { BatchStatement, type Prepare } from "./batch-statement.ts";
import type { Mapping } from "./column-map.ts";
import { Groups, unambiguousKeys } from "./groups.ts";
import type { Halves } from "./halves.ts";
import { RecordReader, type RecordSetup } from "./record-reader.ts";
import { RowLayout } from "./row-layout.ts";
import type { RowBuilder, Rows } from "./rows.ts";

export interface ColumnSetup extends RecordSetup {
  /** Column names as the database spells them. */
  readonly key: readonly string[];
  readonly prepare: Prepare;
  /** The table's name, for messages. */
  readonly target: string;
  /** Whether a row that has this column must keep its place among the rows of other keys. */
  readonly isOrdered: (column: ColumnInfo) => boolean;
  /** Whether rows with and without this column can share a statement. */
  readonly isOptional: (column: ColumnInfo) => boolean;
  /** Set if large groups may be written on two connections. */
  readonly halves?: Halves | undefined;
}

/** What the columns of a record demand of its group. */
interface Placement {
  readonly mapping: Mapping;
  /** Lists the columns that cannot be optional. Records share a statement if they agree in it. */
  readonly statement: string;
  readonly isOrdered: boolean;
}

/** The maximum number of cached prepared statements. */
const MAX_PREPARED = 200;

/** Writes each top-level field of a JSON object to the column of the same name. */
export class ColumnRows implements RowBuilder {
  private readonly setup: ColumnSetup;
  private readonly reader: RecordReader;
  private readonly unambiguousKeys: RegExp;
  /** The results of `isOrdered` and `isOptional`, by ordinal. */
  private readonly ordered: readonly boolean[];
  private readonly optional: readonly boolean[];
  private readonly prepared = new Map<string, PreparedInsert>();
  private placement: Placement | undefined;

  constructor(setup: ColumnSetup) {
    const { columns, key } = setup;
    this.setup = setup;
    this.reader = new RecordReader(setup);
    this.unambiguousKeys = unambiguousKeys(key.map((name) => columns.find((column) => column.name === name)));
    this.ordered = columns.map(setup.isOrdered);
    this.optional = columns.map(setup.isOptional);
  }

  async build(batch: MessageBatch, verifySchema: () => Promise<void>): Promise<Rows> {
    const isText = isSlabUtf8(batch.unsafeSlab);
    const failed = new Map<number, unknown>();
    const records = new BatchRecords(batch.length);
    const groups = new Groups<string, number>(this.unambiguousKeys);
    for (let i = 0; i < batch.length; i++) {
      try {
        let mapping = this.read(batch, i, isText);
        if (!this.reader.isVerified(mapping)) {
          await this.reader.verify(mapping, verifySchema);
          // A concurrent batch may have used the reader.
          mapping = this.read(batch, i, isText);
        }

        const { statement, isOrdered } = this.placementOf(mapping);
        groups.add(i, statement, this.keyOf(mapping), isOrdered);
        this.reader.store(records, i, mapping);
      } catch (error) {
        failed.set(i, error);
      }
    }

    const statements = new Map<string, BatchStatement>();
    for (const [id, ofStatement] of Map.groupBy(groups.all, ({ statement }) => statement)) {
      const positions = ofStatement.flatMap(({ rows }) => rows);
      try {
        statements.set(id, await this.statementFor(batch, records, positions));
      } catch (error) {
        for (const position of positions) failed.set(position, error);
      }
    }

    const parts = groups.all.flatMap(({ statement, rows }) => statements.get(statement)?.rowsAt(rows) ?? []);
    for (const part of parts) for (const [position, error] of part.failed) failed.set(position, error);
    return { groups: parts.flatMap((part) => part.groups), failed };
  }

  private placementOf(mapping: Mapping): Placement {
    if (this.placement?.mapping === mapping) return this.placement;

    const fixed = mapping.ordinals.filter((ordinal) => !this.optional[ordinal]);
    const isOrdered = mapping.ordinals.some((ordinal) => this.ordered[ordinal]);
    return (this.placement = { mapping, statement: fixed.sort((a, b) => a - b).join(), isOrdered });
  }

  private async statementFor(
    batch: MessageBatch,
    records: BatchRecords,
    positions: readonly number[],
  ): Promise<BatchStatement> {
    const { columns: table, halves } = this.setup;
    const layout = new RowLayout(table, records, positions);
    const insert = await this.prepare(layout.columns, layout.optional);
    return new BatchStatement({ batch, records, table, layout, insert, prepare: this.prepare, halves });
  }

  /** A statement with optional columns may contain their defaults, which a migration can change, so it is not cached. */
  private readonly prepare: Prepare = async (columns, optional) => {
    if (optional > 0) return await this.setup.prepare(columns, optional);

    const name = columns.map((column) => column.name).join("\u0000");
    const insert = this.prepared.get(name) ?? (await this.setup.prepare(columns, 0));
    if (this.prepared.size >= MAX_PREPARED) this.prepared.clear();
    this.prepared.set(name, insert);
    return insert;
  };

  private read(batch: MessageBatch, index: number, isText: boolean): Mapping {
    const mapping = this.reader.read(batch, index, isText);
    if (mapping.columns.length > 0) return mapping;
    const { target, columns, types } = this.setup;
    const names = columns.flatMap(({ name, generated }) => (generated ? [] : name)).join(",");
    const hint = types?.untyped
      ? `if the file has no header, add csv.header=false&csv.columns=${names} to the source, with the names in the order of its cells; otherwise rename the fields with '|edit?rename.FIELD=COLUMN'`
      : `the columns are ${names}; rename the fields with '|edit?rename.FIELD=COLUMN', or read nested records with '|split?path=FIELD'`;
    throw commonErrors.REJECTED({ target, reason: "no field of the payload has a column" }, { hint });
  }

  /** The current record's key as a string, or `undefined` for a sink without a key. Throws if a key value is missing. */
  private keyOf(mapping: Mapping): string | undefined {
    let text: string | undefined;
    for (const column of this.setup.key) {
      const json = this.reader.jsonOf(mapping, column);
      if (json === undefined) throw errors.KEY_MISSING({ column });
      text = text === undefined ? json : `${text},${json}`;
    }
    return text;
  }
}
