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
  /** The index of each column among those of the table. */
  readonly ordinals: readonly number[];
  /** The member index for each column, or -1 for the extra column. */
  readonly members: readonly number[];
  /** Indexes of the members without a column. */
  readonly unmapped: readonly number[];
  /** Every column has a member of exactly its name. */
  readonly isExact: boolean;
}

/** A mapping that is being built. */
interface OpenMapping extends Mapping {
  readonly columns: ColumnInfo[];
  readonly ordinals: number[];
  readonly members: number[];
  readonly unmapped: number[];
  isExact: boolean;
}

/** A column that can be written. */
interface Target {
  readonly column: ColumnInfo;
  readonly ordinal: number;
  /** The number of the latest mapping that has the column, and the column's index in it. */
  mappedIn: number;
  index: number;
}

/**
 * Matches fields to columns by exact name, or else ignoring case if that is unambiguous, or else by `shortColumnName`.
 * Every row may have another shape, so mapping one takes a single lookup for each exact name.
 */
export class ColumnMap {
  private readonly exact = new Map<string, Target>();
  /** `undefined` if several columns differ only by case. */
  private readonly loose = new Map<string, Target | undefined>();
  /** Lower-case names of computed columns. The server derives their values, so omitting them loses nothing. */
  private readonly computed: ReadonlySet<string>;
  private readonly extra: string | undefined;
  private readonly byPosition: boolean;
  private latest: { readonly shape: Shape; readonly mapping: Mapping } | undefined;
  private mappings = 0;

  /** @param byPosition The fields of CSV without a header (`column1`, `column2`, …) may fill all columns in order. */
  constructor(columns: readonly ColumnInfo[], extra: string | undefined, byPosition = false) {
    this.extra = extra;
    this.byPosition = byPosition && extra === undefined;
    this.computed = new Set(columns.filter(({ generated }) => generated).map(({ name }) => name.toLowerCase()));
    for (const [ordinal, column] of columns.entries()) {
      if (column.generated) continue;
      const target = { column, ordinal, mappedIn: 0, index: 0 };
      this.exact.set(column.name, target);
      const lower = column.name.toLowerCase();
      this.loose.set(lower, this.loose.has(lower) ? undefined : target);
      if (column.name === UNNAMED_COLUMN) this.loose.set("", target);
    }
  }

  /** Consecutive calls with one shape return the same instance. */
  of(shape: Shape): Mapping {
    if (this.latest?.shape !== shape) this.latest = { shape, mapping: this.map(shape) };
    return this.latest.mapping;
  }

  find(name: string): ColumnInfo | undefined {
    return this.targetOf(name)?.column;
  }

  private targetOf(name: string): Target | undefined {
    return this.exact.get(name) ?? this.loose.get(name.toLowerCase()) ?? this.exact.get(shortColumnName(name));
  }

  private map({ names }: Shape): Mapping {
    const current = ++this.mappings;
    const mapping: OpenMapping = { columns: [], ordinals: [], members: [], unmapped: [], isExact: true };
    if (this.isPositional(names)) {
      for (const target of this.exact.values()) this.assign(mapping, target, mapping.members.length);
      mapping.isExact = false;
      return mapping;
    }

    // The last of several members with the same name wins.
    let others: Map<string, number> | undefined;
    for (let member = 0; member < names.length; member++) {
      const target = this.exact.get(names[member]!);
      if (target) this.assign(mapping, target, member);
      else (others ??= new Map()).set(names[member]!, member);
    }
    if (!others) return mapping;

    const exactColumns = mapping.columns.length;
    for (const [name, member] of others) {
      const target = this.targetOf(name);
      if (target && target.mappedIn !== current) this.assign(mapping, target, member);
      else if (this.extra !== undefined || !this.computed.has(name.toLowerCase())) mapping.unmapped.push(member);
    }

    const extra = this.extra === undefined ? undefined : this.exact.get(this.extra);
    if (extra && mapping.unmapped.length > 0 && extra.mappedIn !== current) this.assign(mapping, extra, -1);
    mapping.isExact = mapping.columns.length === exactColumns;
    return mapping;
  }

  private isPositional(names: readonly string[]): boolean {
    if (!this.byPosition || names.length !== this.exact.size) return false;
    return names.every((name, index) => name === `column${index + 1}` && !this.find(name));
  }

  /** Makes a member the source of a column in the latest mapping. */
  private assign({ columns, ordinals, members }: OpenMapping, target: Target, member: number): void {
    if (target.mappedIn !== this.mappings) {
      target.mappedIn = this.mappings;
      target.index = columns.length;
      columns.push(target.column);
      ordinals.push(target.ordinal);
    }
    members[target.index] = member;
  }
}
