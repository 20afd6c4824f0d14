import type { ChangedTable, MirrorState } from "@mqb/cdc";
import { type SourceTable, sourceTableName } from "@mqb/sql";
import type { Relation, RelationMessage } from "../decode/relation.ts";
import type { SelectedTable } from "../server/selected-tables.ts";

/**
 * Compares the definition under which a change was logged with the catalog. The log has no DDL, and two reads of the
 * catalog cannot show steps that cancel out, such as a table or column that is renamed, written and renamed back.
 *
 * The catalog is read again before a change that does not match it is decoded, so it is never older than that change.
 */
export class MirrorCatalog {
  private readonly state: MirrorState;
  private byOid = new Map<string, SelectedTable>();
  private byName = new Map<string, SelectedTable>();
  /** The tables that the changes of a relation make stale, for the current catalog. */
  private conflicts = new WeakMap<ChangedTable, readonly SourceTable[]>();
  /** The previous Relation message, if it describes a partitioned table. That of a partition follows it. */
  private root: RelationMessage | undefined;

  constructor(state: MirrorState) {
    this.state = state;
  }

  update(tables: readonly SelectedTable[]): readonly SelectedTable[] {
    this.byOid = new Map(tables.map((table) => [table.oid, table]));
    this.byName = new Map(tables.map((table) => [sourceTableName(table), table]));
    this.conflicts = new WeakMap();
    return tables;
  }

  /** Returns the relations that a Relation message defines. */
  async onRelation(relation: RelationMessage, refresh: () => Promise<void>): Promise<RelationMessage[]> {
    const table = this.byOid.get(String(relation.oid));
    const relations = this.root && !table ? [relation, { ...this.root, partition: relation.oid }] : [relation];
    this.root = table?.isPartitioned ? relation : undefined;
    if (this.conflictsOf(relations.at(-1)!).some((item) => this.state.isComplete(item))) await refresh();
    return relations;
  }

  /** Invalidates the tables for which this change, if their copy does not include it, cannot be applied as it is. */
  checkChange(relation: ChangedTable, position: bigint): void {
    let tables = this.conflicts.get(relation);
    if (!tables) this.conflicts.set(relation, (tables = this.conflictsOf((relation as Relation).described!)));
    for (const table of tables)
      if (!this.state.includes(table, position))
        this.state.invalidate(table, "it was changed under another definition");
  }

  private conflictsOf(relation: RelationMessage): SelectedTable[] {
    const table = this.byOid.get(String(relation.oid));
    const namesake = this.byName.get(sourceTableName(relation));
    if (table !== namesake) return [table, namesake].filter((item) => item !== undefined);
    return table && !matches(relation, table) ? [table] : [];
  }
}

/** The table may have gained columns since the change. */
function matches({ columns, isFull, partition }: RelationMessage, table: SelectedTable): boolean {
  if (partition !== undefined && !table.partitions.includes(String(partition))) return false;
  const hasColumns = columns.every(
    ({ name, type }, i) => table.columns[i]?.name === name && table.columns[i].type === type,
  );
  if (!hasColumns || isFull || table.lacksIdentity) return hasColumns;
  const key = columns.filter(({ isKey }) => isKey).map(({ name }) => name);
  return key.length === table.primaryKey.length && key.every((name) => table.primaryKey.includes(name));
}
