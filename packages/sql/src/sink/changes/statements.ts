import { isDeepStrictEqual } from "node:util";
import { DEFAULT_VALUE, type KeyedTable, type Sql, type TableTransaction } from "../../contract/keyed-table.ts";
import type { Bound } from "../../contract/statements.ts";
import type { ColumnInfo, TableInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { chunks } from "../../state/batches.ts";
import type { Change, Row, Write } from "./change-reader.ts";
import type { Conflict } from "./conflicts.ts";

/** Keeps a DELETE well below SQLite's limit on expression depth. */
const MAX_DELETES = 200;

/** The rows of a run of upserts that are compared with what their events imply. It takes one query. */
const SAMPLED_KEYS = 16;
const NO_ROW_TO_UPDATE = "an update matched no row of the target";

/** Applies changes to a table within one transaction. */
export class ChangeStatements {
  private readonly transaction: TableTransaction;
  private readonly info: TableInfo;
  private readonly table: KeyedTable;
  private readonly rows: string;
  private readonly onDivergence: ((reason: string) => void) | undefined;

  /** @param onDivergence Called if a change with `isInStep` finds the table in another state than it implies. */
  constructor(
    transaction: TableTransaction,
    info: TableInfo,
    table: KeyedTable,
    onDivergence?: (reason: string) => void,
  ) {
    this.rows = info.ownRows ?? info.sql;
    this.onDivergence = onDivergence;
    this.transaction = transaction;
    this.info = info;
    this.table = table;
  }

  /** Applies the changes in order. Consecutive upserts or deletes share a statement. */
  async apply(changes: readonly Change[]): Promise<void> {
    for (let next = 0; next < changes.length; ) {
      const change = changes[next]!;
      if (this.isUpsert(change)) next += await this.upsertRun(changes, next);
      else if (change.type === "delete") next += await this.deleteRun(changes, next);
      else {
        // TRUNCATE would commit the transaction in MySQL, and needs another privilege in PostgreSQL.
        if (change.type === "truncate") await this.delete(["1 = 1"]);
        else if (change.type === "remove") await this.remove(change.row, change);
        else if (change.replaced) await this.replace(change.replaced, change.row);
        else await this.update(change);
        next++;
      }
    }
  }

  /** Deletes the outdated rows that hold one of the written row's unique values. */
  async deleteOutdated({ write, enforcedKeys, supersededKeys }: Conflict): Promise<void> {
    const { row, key, previous = key } = write;
    const others = [" AND NOT ", ...this.matches(key), " AND NOT ", ...this.matches(previous)];

    for (const names of this.info.uniqueKeys) {
      const values = new Map([...row].filter(([{ name }, value]) => names.includes(name) && value !== null));
      if (values.size < names.length) continue;

      const conflicts = [...this.matches(values), ...others];
      // Values that only the target's collation treats as equal may both exist in the source.
      if (enforcedKeys.includes(names)) {
        const identical = Array.from(values, ([column, value]) => this.table.identical(column, value));
        await this.delete(join([conflicts, ...identical], " AND "));
      }
      for (const keys of chunks(supersededKeys, MAX_DELETES))
        if (await this.delete([...conflicts, " AND ", ...this.matchesAny(keys)])) break;
    }
  }

  private isUpsert(change: Change): change is Write & { readonly isPartial: false } {
    if (change.type !== "write" || change.isPartial || change.previous || change.replaced) return false;
    return !this.info.rejectsUpserts || change.key.size === 0;
  }

  /** An upsert hides whether its row existed. */
  private async checkExistence(writes: readonly Write[]): Promise<void> {
    const first = new Map<string, Write>();
    for (const write of writes) if (!first.has(write.keyText)) first.set(write.keyText, write);
    const where = this.matchesAny(Array.from(first.values(), ({ key }) => key));
    const [row] = await this.transaction.query([`SELECT count(*) FROM ${this.rows} WHERE `, ...where]);
    const surplus = Number(String(row![0])) - [...first.values()].filter(({ isInsert }) => !isInsert).length;
    if (surplus !== 0) this.onDivergence?.(surplus > 0 ? "an insert found its row in the target" : NO_ROW_TO_UPDATE);
  }

  private async upsertRun(changes: readonly Change[], start: number): Promise<number> {
    const rows = new Map<string, Bound[]>();
    // Only a constraint could observe an intermediate version of a row.
    const keepsLastOnly = this.info.uniqueKeys.length === 1 && !this.info.hasForeignKeys;
    const { row: firstRow, defaulted = [] } = this.withDefaultValues(changes[start] as Write);
    const columns = [...firstRow.keys()];
    let i = start;
    for (; i < changes.length; i++) {
      const change = changes[i]!;
      if (!this.isUpsert(change) || (rows.has(change.keyText) && !keepsLastOnly)) break;
      const { row, defaulted: reset = [] } = this.withDefaultValues(change);
      if (row.size !== columns.length || !columns.every((column) => row.has(column))) break;
      if (!isDeepStrictEqual(reset, defaulted)) break;
      rows.set(
        change.key.size === 0 ? String(i) : change.keyText,
        columns.map((column) => row.get(column)),
      );
    }
    const keys = changes.slice(start, i).map((change) => (change as Write).key);
    const sample = changes.slice(start, Math.min(i, start + SAMPLED_KEYS));
    if (keys[0]!.size > 0 && sample.every(({ isInStep }) => isInStep)) await this.checkExistence(sample as Write[]);
    await this.rejectMergedKeys(keys);
    for (const part of defaulted.length > 0 ? chunks(keys, MAX_DELETES) : [])
      await this.resetToDefaults(defaulted, this.matchesAny(part));
    await this.transaction.upsert(columns, [...rows.values()]);
    // The rows may also collide with each other.
    if (keys.length > 1) await this.rejectMergedKeys(keys);
    return i - start;
  }

  /** Moves columns from `defaulted` into the row, so that events that lack different fields can share an upsert. */
  private withDefaultValues(write: Write): Pick<Write, "row" | "defaulted"> {
    // A trigger could tell the difference from a separate reset.
    if (!write.defaulted?.length || !this.info.hasIndependentRows) return write;

    const row = new Map(write.row);
    for (const column of write.defaulted) if (column.optionalIn === "upserts") row.set(column, DEFAULT_VALUE);
    return { row, defaulted: write.defaulted.filter((column) => !row.has(column)) };
  }

  private async deleteRun(changes: readonly Change[], start: number): Promise<number> {
    const conditions: Sql[] = [];
    let expected = 0;
    for (const change of changes.slice(start, start + MAX_DELETES)) {
      if (change.type !== "delete") break;
      conditions.push(this.matchesExactly(change.key));
      if (change.isInStep) expected++;
    }
    if ((await this.delete(join(conditions, " OR "))) < expected)
      this.onDivergence?.("a delete matched no row of the target");
    return conditions.length;
  }

  /** Throws if the collation treats a stored key, other than `except`, as equal to a different key in `keys`. */
  private async rejectMergedKeys(keys: readonly Row[], except?: Row): Promise<void> {
    const column = [...keys[0]!.keys()].find(({ ignoresCase }) => ignoresCase);
    if (!column) return;
    const others = except ? [" AND NOT ", ...this.matchesExactly(except)] : [];
    for (const part of chunks(keys, MAX_DELETES)) {
      const conflicts = part.map((key) => [...this.matches(key), " AND NOT ", ...this.matchesExactly(key), ...others]);
      if (!(await this.exists(join(conflicts, " OR ")))) continue;
      throw errors.CHANGE({
        operation: "insert or update",
        reason: `the collation of the key column ${column.name} treats its key as equal to that of another row`,
        hint: "give the column a binary collation, and copy the table again",
      });
    }
  }

  private matchesExactly(key: Row): Sql {
    const exact = [...key]
      .filter(([column]) => column.ignoresCase)
      .map(([column, value]) => this.table.identical(column, value));
    return ["(", ...join([this.matches(key), ...exact], " AND "), ")"];
  }

  private matchesAny(keys: readonly Row[]): Sql {
    const conditions = keys.map((key) => this.matchesExactly(key));
    return ["(", ...join(conditions, " OR "), ")"];
  }

  private async resetToDefaults(columns: readonly ColumnInfo[], where: Sql): Promise<void> {
    const assignments = columns.map(({ name, defaultSql }) => `${this.table.quote(name)} = ${defaultSql}`);
    await this.transaction.write([`UPDATE ${this.rows} SET ${assignments.join(", ")} WHERE `, ...where]);
  }

  private async remove(row: Row, { isInStep = false, requiresRow = false }): Promise<void> {
    if (await this.deleteOne(row)) return;
    if (isInStep) this.onDivergence?.("an update or delete matched no row of the target");
    else if (requiresRow) throw this.oldRowMissing("delete");
  }

  private async replace(oldRow: Row, row: Row): Promise<void> {
    if (!(await this.deleteOne(oldRow))) throw this.oldRowMissing("update");
    await this.transaction.upsert([...row.keys()], [[...row.values()]]);
  }

  /** The row may be stored with other values, and would then stay in the table permanently. */
  private oldRowMissing(operation: string): Error {
    return errors.CHANGE({
      operation,
      reason: `${this.info.sql} has no primary key, and no row with the old values`,
      hint: "copy the existing rows with consume: capture_all and without steps whose result varies, or add a primary key to both tables",
    });
  }

  /** Deletes one row with exactly these values. Returns whether there was one. */
  private async deleteOne(row: Row): Promise<boolean> {
    const { quote, identical, firstRow } = this.table;
    const conditions = Array.from(row, ([column, value]) =>
      value === null ? [`${quote(column.name)} IS NULL`] : identical(column, value),
    );
    return (await this.delete(firstRow(join(conditions, " AND ")))) > 0;
  }

  /** Updates in place, which preserves unchanged and target-only columns and lets foreign keys cascade. */
  private async update({
    row,
    key,
    previous,
    isPartial,
    requiresRow,
    isInsert,
    isInStep,
    defaulted = [],
  }: Write & Change): Promise<void> {
    await this.rejectMergedKeys([key], previous);
    if (previous) await this.rejectMergedKeys([previous], key);
    let where = this.matches(previous ?? key);
    // The new key is already taken if this event is a replay. NOT covers keys that the collation treats as equal.
    if (previous && (await this.exists([...this.matches(key), " AND NOT ", ...where]))) {
      if (isInStep) return this.onDivergence?.("an update found its new key in the target");
      await this.delete(where);
      where = this.matches(key);
    } else if (!(await this.exists(where))) {
      if (isInStep && !isInsert) return this.onDivergence?.(NO_ROW_TO_UPDATE);
      if (!isPartial) return this.transaction.upsert([...row.keys()], [[...row.values()]]);
      if (requiresRow)
        throw errors.CHANGE({
          operation: "update",
          reason: "its row starts to match the filter, and it omits unchanged columns without REPLICA IDENTITY FULL",
          hint: "set REPLICA IDENTITY FULL on the source table and copy it again from a new position",
        });
      throw errors.CHANGE({
        operation: "update",
        reason: "it omits unchanged columns, and the target has no such row",
        hint: "copy the existing rows with consume: capture_all, or set REPLICA IDENTITY FULL on the source table",
      });
    }
    if (defaulted.length > 0) await this.resetToDefaults(defaulted, where);
    const identities = [...row].filter(([column]) => column.identity);
    if (identities.length > 0 && !(await this.exists([...where, " AND ", ...this.matches(identities)])))
      return this.reinsert(row, where);
    const assignments = this.equalities([...row].filter(([column]) => !column.identity));
    if (assignments.length > 0)
      await this.transaction.query([`UPDATE ${this.rows} SET `, ...join(assignments, ", "), " WHERE ", ...where]);
  }

  /** PostgreSQL cannot update a GENERATED ALWAYS identity column. */
  private async reinsert(row: Row, where: Sql): Promise<void> {
    const { info } = this;
    const { quote } = this.table;
    const columns = info.columns.filter(({ generated }) => !generated);
    const values = columns.map((column) => [row.has(column) ? { column, value: row.get(column) } : quote(column.name)]);
    await this.transaction.query([
      `WITH mqb_old AS (DELETE FROM ${this.rows} WHERE `,
      ...where,
      ` RETURNING *) INSERT INTO ${info.sql} (${columns.map(({ name }) => quote(name)).join(", ")}) OVERRIDING SYSTEM VALUE SELECT `,
      ...join(values, ", "),
      " FROM mqb_old",
    ]);
  }

  private async exists(where: Sql): Promise<boolean> {
    return (await this.transaction.query([`SELECT 1 FROM ${this.rows} WHERE `, ...where, " LIMIT 1"])).length > 0;
  }

  private delete(where: Sql): Promise<number> {
    return this.transaction.write([`DELETE FROM ${this.rows} WHERE `, ...where]);
  }

  private matches(values: Iterable<readonly [ColumnInfo, Bound]>): Sql {
    return ["(", ...join(this.equalities(values), " AND "), ")"];
  }

  private equalities(values: Iterable<readonly [ColumnInfo, Bound]>): Sql[] {
    return Array.from(values, ([column, value]) => [`${this.table.quote(column.name)} = `, { column, value }]);
  }
}

function join(parts: readonly Sql[], separator: string): Sql {
  return parts.flatMap((part, i) => (i === 0 ? part : [separator, ...part]));
}
