import {
  type FieldReference,
  type MessageBatch,
  type OpenContext,
  sessionKey,
  type TableDescription,
} from "@mqb/core/plugin";
import { type BatchFields, compileBatchFields, FieldKind, tryParseJson } from "@mqb/json";
import { CHANGE_METADATA } from "./change-event.ts";
import { parseRowObject } from "./document-key.ts";

/** Each hidden column that a table has had, as a result of `entryOf`. */
const KNOWN = sessionKey<readonly string[]>("hidden columns");

/** The name of the table of a source without change events. */
const ONLY_TABLE = "";

interface Table {
  readonly fields: readonly string[];
  /** Whether `fields` names every field of a row. */
  readonly isComplete: boolean;
  readonly hidden: readonly FieldReference[];
}

/** A hidden column that a table or one of its rows lacks. */
export interface MissingColumn {
  readonly column: FieldReference;
  /** Empty unless the source has change events. */
  readonly table: string;
}

/** A row whose hidden columns are not those of its table's description. */
export interface Mismatch extends MissingColumn {
  readonly fields: readonly string[];
}

/** A description, reduced to the names of its fields. */
export interface ListedTable extends Pick<TableDescription, "name">, Omit<Table, "hidden"> {}

/**
 * Knows which tables have the columns that a step hashes, masks or removes, for one connection. A column that is renamed
 * would pass the step in clear, so `FieldWatch` fails the route when one leaves its table.
 */
export class HiddenColumns {
  /** The paths of each have one step: the names under which the step may receive the column. */
  readonly columns: readonly FieldReference[];
  private readonly context: OpenContext;
  private readonly tables = new Map<string, Table>();
  private readonly names: readonly unknown[];
  private readonly located: BatchFields;

  constructor(columns: readonly FieldReference[], context: OpenContext) {
    const paths = columns.flatMap((column) => column.paths);
    this.columns = columns;
    this.context = context;
    this.names = paths.map(([name]) => name);
    this.located = compileBatchFields(paths);
  }

  /**
   * Takes the current descriptions, and returns the columns that have left a table, in this run or since an earlier one.
   * They are returned again by each later call, also after a restart, unless `forgets` is set.
   */
  async update(described: readonly ListedTable[], forgets: boolean): Promise<MissingColumn[]> {
    const { session, fieldChecks } = this.context;
    // Another list of names starts again from the current tables, because the user has then reviewed it.
    const key = JSON.stringify(this.columns.map(({ name }) => name).sort());
    const before = (await fieldChecks?.store?.read(key)) ?? session.get(KNOWN) ?? [];
    const known = new Set(before);
    const left: MissingColumn[] = [];

    for (const { name, fields, isComplete } of described) {
      const table = this.tableName(name);
      const hidden = this.columns.filter((column) => isAmong(column, fields));
      this.tables.set(table, { fields, isComplete, hidden });

      for (const column of this.columns) {
        if (hidden.includes(column)) known.add(entryOf(table, column));
        else if (known.delete(entryOf(table, column))) left.push({ column, table });
      }
    }

    // Keep the stored list while a hidden column is missing, so that the next start fails too.
    const storesList = left.length > 0 ? forgets : known.size > before.length;
    if (storesList) {
      await fieldChecks?.store?.write(key, [...known]);
      session.set(KNOWN, [...known]);
    }
    return left;
  }

  /** Returns the tables of a batch that must be described first: new ones, and those that a mirror copies again. */
  undescribedIn(batch: MessageBatch): Set<string> {
    const tables = new Set<string>();
    const count = this.context.routeInput?.changes ? batch.length : 1;
    for (let index = 0; index < count; index++) {
      const metadata = batch.metadata(index);
      const table = this.tableName(metadata.get(CHANGE_METADATA.table));
      if (!this.tables.has(table) || metadata.get(CHANGE_METADATA.operation) === "truncate") tables.add(table);
    }
    return tables;
  }

  /** Records that the source was asked for these tables, so that it is not asked again for those that it cannot describe. */
  markAsked(tables: Iterable<string>): void {
    for (const table of tables) {
      if (!this.tables.has(table)) this.tables.set(table, { fields: [], isComplete: false, hidden: [] });
    }
  }

  /** Returns the rows that suggest that the description of their table is out of date. */
  mismatchesIn(batch: MessageBatch): Mismatch[] {
    const mismatches: Mismatch[] = [];
    const hasNoDescription = this.tables.size === 1 && this.tables.get(ONLY_TABLE)?.fields.length === 0;
    if (hasNoDescription) return mismatches;

    for (let index = 0; index < batch.length; index++) {
      const metadata = batch.metadata(index);
      const name = this.tableName(metadata.get(CHANGE_METADATA.table));
      const table = this.tables.get(name);
      if (!table) continue;

      this.located.select(batch, index);
      for (const column of this.columns) {
        const isListed = table.hidden.includes(column);
        const isPresent = this.isInSelectedRow(column);
        if (isPresent === isListed || (isPresent && !table.isComplete)) continue;

        const fields = fieldsAt(batch, index);
        // A delete may have only its key, and an update may omit the column as unchanged.
        const isPartial = metadata.get(CHANGE_METADATA.operation) === "delete" || isAmong(column, fields);
        if (fields.length === 0 || (isPartial && fields.every((field) => table.fields.includes(field)))) continue;
        mismatches.push({ column, table: name, fields });
      }
    }
    return mismatches;
  }

  /**
   * Returns a field that a row has in place of a column that its table still lists. The row is then a change from before a
   * migration. Call it after `update`.
   */
  replacementIn({ column, table: name, fields }: Mismatch): string | undefined {
    const table = this.tables.get(name);
    if (!table?.isComplete || !table.hidden.includes(column) || isAmong(column, fields)) return undefined;

    return fields.find((field) => !table.fields.includes(field));
  }

  private isInSelectedRow({ paths }: FieldReference): boolean {
    return paths.some(([name]) => this.located.kind(this.names.indexOf(name)) !== FieldKind.absent);
  }

  /** Any sender can set the metadata of a change event, so only a change source has several tables. */
  private tableName(name: string | undefined): string {
    return this.context.routeInput?.changes ? (name ?? ONLY_TABLE) : ONLY_TABLE;
  }
}

function entryOf(table: string, { name }: FieldReference): string {
  return JSON.stringify([table, name]);
}

function isAmong({ paths }: FieldReference, fields: readonly unknown[]): boolean {
  return paths.some(([name]) => fields.includes(name));
}

/** The top-level fields of a row, including those that an update omits as unchanged. */
function fieldsAt(batch: MessageBatch, index: number): string[] {
  const unchanged = tryParseJson(batch.metadata(index).get(CHANGE_METADATA.unchanged) ?? "[]");
  const present = parseRowObject(batch.payload(index))?.keys() ?? [];
  return [...present, ...(Array.isArray(unchanged) ? unchanged.map(String) : [])];
}
