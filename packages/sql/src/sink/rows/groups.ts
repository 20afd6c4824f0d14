import type { Bound, BulkWriter, PreparedInsert } from "../../contract/statements.ts";
import type { ColumnInfo, TableInfo } from "../../contract/table.ts";

/** The insert or upsert for one set of columns. */
export interface Statement {
  readonly insert: PreparedInsert;
  /** Its rows neither overtake nor are overtaken by any other row. */
  readonly isOrdered: boolean;
}

/** The rows of one execution of a statement, in `writer` if the insert has one, and otherwise in `rows`. */
export interface PendingGroup {
  readonly insert: PreparedInsert;
  readonly positions: number[];
  readonly rows: Bound[][];
  readonly writer: BulkWriter | undefined;
  /** Whether the first record needed no renaming or conversion. */
  readonly isVerbatim: boolean;
}

/**
 * Divides the rows of one batch among few statements, with the same result as one statement for each row.
 *
 * A statement cannot upsert a key twice, so each row joins the first group after the one with the previous version of
 * its key: the keys `1 2 1 3 2 1` become `1 2 3`, `1 2` and `1`. No version is left out, because only the database
 * knows whether it is valid.
 */
export class Groups {
  /** In the order of writing. */
  readonly all: PendingGroup[] = [];
  private readonly unambiguousKeys: RegExp;
  /** By normalized key, the index of the first group that its next version may join. */
  private readonly nextGroups = new Map<string, number>();
  /** The index of the group with the latest ordered row. No row joins an earlier group. */
  private barrier = 0;

  constructor(unambiguousKeys: RegExp) {
    this.unambiguousKeys = unambiguousKeys;
  }

  /**
   * Returns the group for the next row.
   * @param key The JSON values of the row's key, separated by commas, or `undefined` for a sink without a key.
   */
  join({ insert, isOrdered }: Statement, isVerbatim: boolean, key: string | undefined): PendingGroup {
    const { all, nextGroups } = this;
    const normalized = key?.toLowerCase().replaceAll('"', "");
    // An ambiguous key may be equal to any other, as `1.0` is to `1`.
    const keepsPlace = isOrdered || (key !== undefined && !this.unambiguousKeys.test(key));

    // Rows without a key keep their order among the rows with the same columns.
    const earliest =
      normalized === undefined ? all.findLastIndex((group) => group.insert === insert) : nextGroups.get(normalized);
    let index = Math.max(earliest ?? 0, this.barrier, keepsPlace ? all.length - 1 : 0);
    while (index < all.length && !accepts(all[index]!, insert, isVerbatim)) index++;

    if (normalized !== undefined) nextGroups.set(normalized, index + 1);
    if (keepsPlace) this.barrier = index;
    return (all[index] ??= { insert, positions: [], rows: [], writer: insert.bulk?.(), isVerbatim });
  }
}

/** A writer takes either whole records or single values, never both. */
function accepts(group: PendingGroup, insert: PreparedInsert, isVerbatim: boolean): boolean {
  return group.insert === insert && (!group.writer?.record || group.isVerbatim === isVerbatim);
}

const INTEGER = String.raw`"?(?:0|-?[1-9]\d*)"?`;
/** Printable ASCII without escapes. Some collations ignore a space at the end. */
const PLAIN_STRING = String.raw`"[ !#-[\]-~]*(?<! )"`;

/** By column type, the JSON values that no database regards as equal if they differ in more than case and quotes. */
const UNAMBIGUOUS_VALUES: ReadonlyMap<unknown, string> = new Map([
  ["integer", INTEGER],
  ["decimal", INTEGER],
  ["string", `(?:${PLAIN_STRING}|${INTEGER})`],
  ["uuid", String.raw`"[a-fA-F\d]{8}(?:-[a-fA-F\d]{4}){3}-[a-fA-F\d]{12}"`],
  ["date", String.raw`"\d{4}-\d\d-\d\d"`],
]);

/** Returns the pattern of the keys that `Groups` can compare without the database. */
export function unambiguousKeys(key: readonly (ColumnInfo | undefined)[]): RegExp {
  const values = key.map((column) => UNAMBIGUOUS_VALUES.get(column?.neutral?.kind) ?? "(?!)");
  return new RegExp(`^${values.join()}$`);
}

/** Whether the outcome of an upsert of these columns can depend on the rows of other keys, and so on their order. */
export function dependsOnOtherRows(table: TableInfo, key: readonly string[], written: readonly ColumnInfo[]): boolean {
  if (!table.hasIndependentRows) return true;

  // A column that the upsert omits keeps its value or gets its default, as a serial id does.
  const omitted = table.columns.filter((column) => !column.generated && !written.includes(column));
  const isOmitted = (name: string): boolean => omitted.some((column) => column.name === name);
  return table.uniqueKeys.some((unique) => !key.every((name) => unique.includes(name)) && !unique.every(isOmitted));
}
