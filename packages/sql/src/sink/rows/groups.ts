import type { ColumnInfo, TableInfo } from "../../contract/table.ts";

/** The rows of one execution of a statement. */
export interface Group<Statement, Row> {
  readonly statement: Statement;
  readonly rows: Row[];
}

/**
 * Divides the rows of one batch among few statements, with the same result as one statement for each row.
 *
 * A statement cannot upsert a key twice, so each row joins the first group after the one with the previous version of
 * its key: the keys `1 2 1 3 2 1` become `1 2 3`, `1 2` and `1`. No version is left out, because only the database
 * knows whether it is valid.
 */
export class Groups<Statement, Row> {
  /** In the order of writing. */
  readonly all: Group<Statement, Row>[] = [];
  private readonly unambiguousKeys: RegExp;
  /** By normalized key, the index of the first group that its next version may join. */
  private readonly nextGroups = new Map<string, number>();
  /** The index of the group with the latest ordered row. No row joins an earlier group. */
  private barrier = 0;

  constructor(unambiguousKeys: RegExp) {
    this.unambiguousKeys = unambiguousKeys;
  }

  /**
   * Adds the next row to a group of its statement.
   * @param key The JSON values of the row's key, separated by commas, or `undefined` for a sink without a key.
   * @param isOrdered The row neither overtakes nor is overtaken by any other row.
   */
  add(row: Row, statement: Statement, key: string | undefined, isOrdered: boolean): void {
    const { all, nextGroups } = this;
    const normalized = key?.toLowerCase().replaceAll('"', "");
    // An ambiguous key may be equal to any other, as `1.0` is to `1`.
    const keepsPlace = isOrdered || (key !== undefined && !this.unambiguousKeys.test(key));

    // Rows without a key keep their order among the rows of the same statement.
    const earliest =
      normalized === undefined
        ? all.findLastIndex((group) => group.statement === statement)
        : nextGroups.get(normalized);
    let index = Math.max(earliest ?? 0, this.barrier, keepsPlace ? all.length - 1 : 0);
    while (index < all.length && all[index]!.statement !== statement) index++;

    if (normalized !== undefined) nextGroups.set(normalized, index + 1);
    if (keepsPlace) this.barrier = index;
    (all[index] ??= { statement, rows: [] }).rows.push(row);
  }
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

/** Returns the columns that, if an upsert writes one, make its outcome depend on the rows of other keys, and so on their order. */
export function columnsThatRelateRows(table: TableInfo, key: readonly string[]): ReadonlySet<ColumnInfo> {
  const otherKeys = table.uniqueKeys.filter((unique) => !key.every((name) => unique.includes(name)));
  const names = new Set(otherKeys.flat());
  // A column that the upsert omits keeps its value or gets its default, as a serial id does.
  const unique = table.columns.filter(({ name, generated }) => !generated && names.has(name));
  // An expression or a computed column may depend on any column.
  return new Set(table.hasIndependentRows && unique.length === names.size ? unique : table.columns);
}
