import type { MirrorState } from "@mqb/cdc";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import type { Session } from "../../client/session.ts";
import type { UnloggedCascades } from "../cascades.ts";
import { type ColumnFacts, type DeclaredColumn, hasOtherType, keepsValues } from "../decode/alter-table.ts";
import type { MirrorHooks, ParentChange } from "../decode/decoder.ts";
import type { Cascade } from "../decode/foreign-keys.ts";
import type { SchemaChange, Statement, Write } from "../decode/statement.ts";
import type { SelectedTable } from "../tables.ts";
import type { Entry, History } from "./history.ts";
import { SideEffects } from "./side-effects.ts";

interface WatcherSetup {
  readonly state: MirrorState;
  readonly history: History;
  /** The server has `lower_case_table_names`. */
  readonly ignoresCase: boolean;
  withSession<T>(work: (session: Session) => Promise<T>): Promise<T>;
  /** Lists the tables again, and adds new columns to the target. */
  refresh(): Promise<void>;
}

const AS_STATEMENT = "a session without binlog_format ROW logged a statement that may have written it";
const ANY_COLUMN: ParentChange = () => true;

/**
 * Follows the decoded log, and invalidates each table whose rows may differ from what its row events describe.
 *
 * Invariants:
 * - A table is invalidated only for an event that its copy does not include, so a replay of the log has no effect.
 * - The catalog may be older or newer than the event. It is used only where a change of the catalog invalidates the
 *   table too, or together with the `History`.
 * - `touched` has the tables that the open transaction may have written, each with the number of its last write.
 */
export class Watcher implements MirrorHooks {
  /** Increases whenever the catalog may have changed. */
  schemaVersion = 0;
  private readonly setup: WatcherSetup;
  /** Every table that was ever listed, with its latest definition. */
  private readonly tables = new Map<string, SelectedTable>();
  /** The tables whose foreign keys are known. Absent if the server logs cascades. */
  private inspected: ReadonlySet<string> | undefined;
  private index = { entries: [] as readonly Entry<"cascade">[], byParent: new Map<string, Entry<"cascade">[]>() };
  private sideEffects = new SideEffects();
  private lookup: Promise<void> | undefined;
  private readonly touched = new Map<string, { readonly table: SourceTable; readonly write: number }>();
  private readonly savepoints = new Map<string, number>();
  private writes = 0;
  private xid = "";

  constructor(setup: WatcherSetup) {
    this.setup = setup;
  }

  /** Records a listing of the catalog. */
  listed(tables: readonly SelectedTable[], found: UnloggedCascades | undefined): void {
    for (const table of tables) this.tables.set(this.keyOf(table), table);
    this.inspected = found && new Set(found.inspected.map((table) => this.keyOf(table)));
    for (const cascade of found?.cascades ?? []) this.setup.history.set("cascade", cascade);
  }

  /** Resolves when all decoded events are evaluated. */
  async settled(): Promise<void> {
    await this.lookup;
  }

  /** Invalidates the tables that received the rows of an XA transaction that is still prepared. */
  excludePrepared(): void {
    for (const { fact, until } of this.setup.history.list("prepared"))
      if (until === undefined)
        this.invalidate(fact.tables, fact.position, "an XA transaction is prepared, but not committed");
  }

  begin(): void {
    this.touched.clear();
    this.savepoints.clear();
  }

  opened(table: SourceTable, key: string | undefined, position: bigint): void {
    const name = this.touch(table);
    const listed = this.tables.get(name);
    if (!listed) return;
    if (key !== undefined && key !== listed.key.join()) this.invalidate([table], position, "its key has changed");
    for (const { fact, until = 0n } of this.setup.history.list("inexact"))
      if (position <= until && this.keyOf(fact) === name)
        this.invalidate([table], position, "it has no key, and was written while it was copied");
  }

  isParent(table: SourceTable): boolean {
    return this.cascadesFrom(table).length > 0;
  }

  parentChanged(parent: SourceTable, change: ParentChange, position: bigint): void {
    const reason = `a change of ${sourceTableName(parent)} may have run a foreign key action, which is not logged`;
    const visited = { delete: new Set<Cascade>(), update: new Set<Cascade>() };
    const pending = [{ table: parent, change }];
    for (const { table, change } of pending)
      for (const { fact: cascade, until = position } of this.cascadesFrom(table)) {
        const effect = position <= until && effectOf(cascade, change);
        if (!effect || visited[effect].has(cascade)) continue;
        visited[effect].add(cascade);
        const { child, childColumns } = cascade;
        this.invalidate([child], position, reason);
        pending.push({ table: child, change: effect === "delete" ? effect : (name) => childColumns.includes(name) });
      }
  }

  undescribed(table: SourceTable | undefined, reason: string, position: bigint): void {
    if (!table) this.schemaVersion++;
    this.invalidate(table ? [table] : this.tables.values(), position, reason);
  }

  rolledBack(position: bigint): void {
    this.invalidate(this.touchedSince(0), position, "a transaction was rolled back after its changes were logged");
  }

  prepared(position: bigint): void {
    const { history } = this.setup;
    if (history.list("prepared").some(({ fact }) => fact.position === position)) return;
    history.set("prepared", { xid: this.xid, position, tables: this.touchedSince(0) });
  }

  statement(statement: Statement, position: bigint): Promise<void> | undefined {
    switch (statement.kind) {
      case "savepoint":
        this.savepoints.set(statement.name, this.writes);
        break;
      case "rollback to": {
        const tables = this.touchedSince(this.savepoints.get(statement.name) ?? 0);
        this.invalidate(tables, position, "logged changes were rolled back to a savepoint");
        break;
      }
      case "xa end":
        this.xid = statement.name;
        break;
      case "xa commit":
      case "xa rollback":
        this.endXa(statement.name, statement.kind === "xa commit", position);
        break;
      case "unreadable":
        this.undescribed(undefined, "the log has a statement whose tables cannot be determined", position);
        break;
      case "schema":
        this.schemaChanged(statement, position);
        if (!statement.additions?.some(({ table }) => !this.setup.state.includes(this.nameOf(table), position))) break;
        this.lookup = this.columnsAdded(statement.additions, position);
        return this.lookup;
      case "write":
        this.lookup = this.written(statement, position);
        return this.lookup;
      default:
    }
    return undefined;
  }

  nameOf(table: SourceTable): SourceTable {
    const { schema, table: name } = this.tables.get(this.keyOf(table)) ?? table;
    return { schema, table: name };
  }

  /** The rows of an XA transaction are delivered when it is prepared, and a snapshot sees them when it commits. */
  private endXa(xid: string, isCommit: boolean, position: bigint): void {
    const { history, state } = this.setup;
    const entry = history
      .list("prepared")
      .find(({ fact, until = position }) => fact.xid === xid && fact.position < position && until === position);
    const late = "an XA transaction that was prepared before its copy was committed after it";
    if (!entry) return void (isCommit && this.invalidate(this.tables.values(), position, late));
    const { fact } = entry;
    history.set("prepared", fact, position);
    if (!isCommit) return void this.invalidate(fact.tables, fact.position, "a prepared XA transaction was rolled back");
    const skipped = fact.tables.filter((table) => state.includes(this.nameOf(table), fact.position));
    this.invalidate(skipped, position, late);
  }

  private schemaChanged(change: SchemaChange, position: bigint): void {
    this.schemaVersion++;
    this.sideEffects = new SideEffects();
    const reason = `${change.verb} may have changed its rows`;
    this.invalidate(change.tables, position, reason);
    if (change.droppedSchema !== undefined) this.invalidate(this.tablesOf(change.droppedSchema), position, reason);
    for (const declared of change.redefinitions ?? []) {
      const facts = this.factsOf(declared);
      if (!facts || !keepsValues(declared.definition, facts)) this.invalidate([declared.table], position, reason);
    }
    // The catalog no longer had the triggers, views or routines that an earlier statement may have run.
    for (const { fact, until = 0n } of this.setup.history.list("written")) {
      const isAffected =
        change.tables.some((table) => this.keyOf(table) === this.keyOf(fact)) ||
        (change.programSchema !== undefined && this.fold(change.programSchema) === this.fold(fact.schema));
      if (isAffected && position <= until) this.invalidate(this.tablesOf(fact.schema), position, AS_STATEMENT);
    }
    if (this.inspected) this.trackCascades(change, this.inspected, position);
  }

  /** The target gets a column from the current catalog, and could reject values of an earlier definition. */
  private async columnsAdded(columns: readonly DeclaredColumn[], position: bigint): Promise<void> {
    if (!columns.every((declared) => this.factsOf(declared))) await this.setup.refresh();
    for (const declared of columns) {
      const facts = this.factsOf(declared);
      if (!facts || hasOtherType(declared.definition, facts))
        this.invalidate([declared.table], position, `its new column ${declared.column} was changed again`);
    }
  }

  private factsOf({ table, column }: DeclaredColumn): ColumnFacts | undefined {
    return this.tables.get(this.keyOf(table))?.columns.get(column);
  }

  private trackCascades(change: SchemaChange, inspected: ReadonlySet<string>, at: bigint): void {
    const { cascades = [], droppedKeys = [], renames = [] } = change;
    const { history } = this.setup;
    for (const { child, name } of droppedKeys)
      for (const { fact } of history.list("cascade"))
        if (fact.name === name && this.keyOf(fact.child) === this.keyOf(child)) history.set("cascade", fact, at);
    for (const cascade of cascades) {
      history.set("cascade", cascade);
      // The ancestors of the new parent are not watched yet.
      if (!inspected.has(this.keyOf(cascade.parent)))
        this.mayHaveChanged(cascade.child, "it has a new foreign key", at);
    }
    for (const [from, to] of renames) {
      const renamed = (table: SourceTable): SourceTable => (this.keyOf(table) === this.keyOf(from) ? to : table);
      for (const { fact } of history.list("cascade")) {
        const [parent, child] = [renamed(fact.parent), renamed(fact.child)];
        if (parent === to || child === to) history.set("cascade", { ...fact, parent, child });
      }
    }
  }

  private async written(statement: Write, position: bigint): Promise<void> {
    const { sideEffects, setup } = this;
    if (statement.onlyInserts) this.invalidate(statement.tables, position, AS_STATEMENT);
    else for (const table of statement.tables) this.mayHaveChanged(table, AS_STATEMENT, position);
    const indirect = await setup.withSession((session) => sideEffects.of(session, statement));
    if (!indirect) {
      const remedy = "with SELECT, TRIGGER and SHOW VIEW on *.*, mqb can determine which tables a statement writes";
      return void this.invalidate(this.tables.values(), position, `${AS_STATEMENT}; ${remedy}`);
    }
    for (const table of indirect) this.mayHaveChanged(table, AS_STATEMENT, position);
    if (sideEffects.position <= position) return;
    // The server logs a call of a stored function as a SELECT of its qualified name.
    for (const table of statement.tables.length > 0 ? statement.tables : statement.mentions)
      setup.history.set("written", table, sideEffects.position);
  }

  /** Any row of the table may have been updated or deleted. */
  private mayHaveChanged(table: SourceTable, reason: string, position: bigint): void {
    this.invalidate([table], position, reason);
    this.parentChanged(table, "delete", position);
    this.parentChanged(table, ANY_COLUMN, position);
  }

  private invalidate(tables: Iterable<SourceTable>, position: bigint, reason: string): void {
    const { state } = this.setup;
    for (const written of tables) {
      const table = this.nameOf(written);
      this.touch(table);
      if (!state.includes(table, position)) state.invalidate(table, reason);
    }
  }

  private touch(table: SourceTable): string {
    const key = this.keyOf(table);
    this.touched.set(key, { table, write: ++this.writes });
    return key;
  }

  private touchedSince(write: number): SourceTable[] {
    const entries = [...this.touched.values()].filter((entry) => entry.write > write);
    return entries.map(({ table }) => this.nameOf(table));
  }

  private cascadesFrom(parent: SourceTable): readonly Entry<"cascade">[] {
    const entries = this.setup.history.list("cascade");
    if (entries.length === 0) return [];
    if (entries !== this.index.entries) {
      const byParent = new Map<string, Entry<"cascade">[]>();
      for (const entry of entries) {
        const key = this.keyOf(entry.fact.parent);
        byParent.set(key, [...(byParent.get(key) ?? []), entry]);
      }
      this.index = { entries, byParent };
    }
    return this.index.byParent.get(this.keyOf(parent)) ?? [];
  }

  private tablesOf(schema: string): SourceTable[] {
    return [...this.tables.values()].filter((table) => this.fold(table.schema) === this.fold(schema));
  }

  private keyOf({ schema, table }: SourceTable): string {
    return this.fold(`${schema}\0${table}`);
  }

  private fold(name: string): string {
    return this.setup.ignoresCase ? name.toLowerCase() : name;
  }
}

/** Returns what a change of parent rows does to their children. */
function effectOf({ onDelete, onUpdate, parentColumns }: Cascade, change: ParentChange): Cascade["onDelete"] {
  if (change === "delete") return onDelete;
  return onUpdate && (parentColumns.length === 0 || parentColumns.some(change)) ? "update" : undefined;
}
