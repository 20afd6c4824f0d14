import { shortenName } from "@mqb/sdk/unstable";
import type { ColumnInfo } from "../../contract/table.ts";
import type { Shape } from "./members.ts";

/** The column for a field with an empty name, such as the index that pandas and R write to a CSV file. */
export const UNNAMED_COLUMN = "_unnamed";

/** PostgreSQL's limit, which is the lowest. */
const SHORT_NAME_BYTES = 63;
/** The sink keeps the full name of each field in memory. */
const MAX_SHORTENED_LENGTH = 4096;

/** The column for a field whose name is too long for the database. Other names are returned unchanged. */
export function shortColumnName(field: string): string {
  return field.length > MAX_SHORTENED_LENGTH ? field : shortenName(field, SHORT_NAME_BYTES);
}

/** Maps the members of an object shape to columns. */
export interface Mapping {
  readonly columns: readonly ColumnInfo[];
  /** The member index for each column, or -1 for the extra column. */
  readonly members: readonly number[];
  /** Indexes of the members without a column. */
  readonly unmapped: readonly number[];
  /** Every column has a member of exactly its name. */
  readonly isExact: boolean;
}

/** Matches fields to columns by exact name, or else ignoring case if that is unambiguous, or else by `shortColumnName`. */
export class ColumnMap {
  private readonly exact = new Map<string, ColumnInfo>();
  /** `undefined` if several columns differ only by case. */
  private readonly loose = new Map<string, ColumnInfo | undefined>();
  /** Lower-case names of computed columns. The server derives their values, so omitting them loses nothing. */
  private readonly computed: ReadonlySet<string>;
  private readonly extra: string | undefined;
  private readonly byPosition: boolean;
  private readonly mappings = new WeakMap<Shape, Mapping>();

  /** @param byPosition The fields of CSV without a header (`column1`, `column2`, …) may fill all columns in order. */
  constructor(columns: readonly ColumnInfo[], extra: string | undefined, byPosition = false) {
    this.extra = extra;
    this.byPosition = byPosition && extra === undefined;
    this.computed = new Set(columns.filter(({ generated }) => generated).map(({ name }) => name.toLowerCase()));
    for (const column of columns) {
      if (column.generated) continue;
      this.exact.set(column.name, column);
      const lower = column.name.toLowerCase();
      this.loose.set(lower, this.loose.has(lower) ? undefined : column);
      if (column.name === UNNAMED_COLUMN) this.loose.set("", column);
    }
  }

  of(shape: Shape): Mapping {
    let mapping = this.mappings.get(shape);
    if (!mapping) this.mappings.set(shape, (mapping = this.map(shape)));
    return mapping;
  }

  find(name: string): ColumnInfo | undefined {
    return this.exact.get(name) ?? this.loose.get(name.toLowerCase()) ?? this.exact.get(shortColumnName(name));
  }

  private map({ names }: Shape): Mapping {
    const isUnnamed = (name: string, index: number): boolean => name === `column${index + 1}` && !this.find(name);
    if (this.byPosition && names.length === this.exact.size && names.every(isUnnamed))
      return { columns: [...this.exact.values()], members: [...names.keys()], unmapped: [], isExact: false };
    const found = new Map<ColumnInfo, number>();
    const unmapped: number[] = [];
    // The last of several members with the same name wins.
    const last = new Map(names.map((name, position) => [name, position]));
    for (const [name, position] of last) {
      const column = this.exact.get(name);
      if (column) found.set(column, position);
    }
    for (const [name, position] of last) {
      if (this.exact.has(name)) continue;
      const column = this.find(name);
      if (column && !found.has(column)) found.set(column, position);
      else if (this.extra !== undefined || !this.computed.has(name.toLowerCase())) unmapped.push(position);
    }
    const extra = this.extra === undefined ? undefined : this.exact.get(this.extra);
    if (extra && unmapped.length > 0 && !found.has(extra)) found.set(extra, -1);
    const isExact = [...found].every(([column, member]) => names[member] === column.name);
    return { columns: [...found.keys()], members: [...found.values()], unmapped, isExact };
  }
}
