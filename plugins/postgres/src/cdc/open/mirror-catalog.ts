import { type ChangedTable, INSERT, type MirrorState, TRUNCATE } from "@mqb/cdc";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import type { Relation, RelationMessage } from "../decode/relation.ts";
import type { SelectedTable } from "../server/selected-tables.ts";

/**
 * Compares the definition under which a change was logged with the catalog. The log has no DDL, and two reads of the
 * catalog cannot show steps that cancel out, such as a table or column that is renamed, written and renamed back.
 *
 * The catalog is read again before a change that does not match it is decoded, so it is never older than that change.
 *
 * A publication without `publish_via_partition_root` logs changes under the name of their partition. They are given the
 * name of the partitioned table here, so that the target has the same tables with any publication.
 */
export class MirrorCatalog {
  private readonly state: MirrorState;
  private byOid = new Map<string, SelectedTable>();
  private byName = new Map<string, SelectedTable>();
  /** The partitioned tables of an existing publication, by the oids of their partitions. */
  private byPartition = new Map<string, SelectedTable>();
  /** The position of the last change of each relation that belongs to no selected table. It may be a new partition. */
  private readonly unassigned = new Map<string, bigint>();
  /** The tables that the changes of a relation make stale, for the current catalog. */
  private conflicts = new WeakMap<ChangedTable, readonly SourceTable[]>();
  /** For the relation of a new partition: the position at which that partition was found empty. */
  private readonly emptyAt = new WeakMap<RelationMessage, bigint>();
  /** The previous Relation message, if it describes a partitioned table. That of a partition follows it. */
  private root: RelationMessage | undefined;

  constructor(state: MirrorState) {
    this.state = state;
  }

  update(tables: readonly SelectedTable[]): readonly SelectedTable[] {
    this.byOid = new Map(tables.map((table) => [table.oid, table]));
    this.byName = new Map(tables.map((table) => [sourceTableName(table), table]));
    this.byPartition = new Map(
      tables.flatMap((table) =>
        table.membership ? Array.from(table.partitions.keys(), (oid) => [oid, table] as const) : [],
      ),
    );
    this.conflicts = new WeakMap();

    for (const [oid, position] of this.unassigned) {
      const table = this.byPartition.get(oid);
      if (table) this.invalidateAt(table, position, "a new partition was written before mqb noticed it");
    }
    return tables;
  }

  /** Returns the relations that a Relation message defines. */
  async onRelation(relation: RelationMessage, refresh: () => Promise<void>): Promise<RelationMessage[]> {
    const isPartitioned = this.byOid.get(String(relation.oid))?.isPartitioned;
    const relations = [this.asPartitionedTable(relation)];
    // The partition may have been detached since, and be a selected table now. An unrelated table follows only after a
    // truncation of the partitioned table, which is then copied again anyway.
    if (this.root && !isPartitioned) relations.push({ ...this.root, partition: relation.oid });
    this.root = isPartitioned ? relation : undefined;

    const conflicts = relations.flatMap((described) => this.conflictsOf(described));
    if (conflicts.some((table) => this.state.isComplete(table))) await refresh();

    // With `publish_via_partition_root`, the log lacks the truncation of a partition. In the transaction that created
    // the partition, it does not even change the storage.
    const changed = relations.at(-1)!;
    const table = this.tableOf(changed);
    const partition = table?.partitions.get(String(changed.partition));
    if (table && partition) this.emptyAt.set(changed, this.state.emptyAt(table, partition));
    return relations;
  }

  /** Invalidates the tables for which this change, if their copy does not include it, cannot be applied as it is. */
  checkChange(relation: ChangedTable, position: bigint, operation: number): void {
    const described = (relation as Relation).described!;
    let tables = this.conflicts.get(relation);
    if (!tables) this.conflicts.set(relation, (tables = this.conflictsOf(described)));
    for (const table of tables) this.invalidateAt(table, position, "it was changed under another definition");

    const table = this.tableOf(described);
    if (!table) this.unassigned.set(String(described.oid), position);
    else if (position <= (this.emptyAt.get(described) ?? 0n))
      this.invalidateAt(table, position, "a partition was written and emptied");
    else if (operation === TRUNCATE) {
      // The event would empty the other partitions too.
      if (isPartition(described)) this.invalidateAt(table, position, "a partition was truncated");
    } else if (operation !== INSERT && table.lacksIdentity)
      this.invalidateAt(table, position, "it has no replica identity, and rows were updated or deleted");
  }

  private invalidateAt(table: SourceTable, position: bigint, reason: string): void {
    if (!this.state.includes(table, position)) this.state.invalidate(table, reason);
  }

  private asPartitionedTable(relation: RelationMessage): RelationMessage {
    const parent = this.byPartition.get(String(relation.oid));
    if (!parent) return relation;

    const { schema, table, primaryKey, lacksIdentity } = parent;
    const renamed = { ...relation, schema, table, primaryKey, partition: relation.oid };
    if (!lacksIdentity) return renamed;

    // The key of one partition does not identify a row of the whole table.
    return { ...renamed, isFull: false, columns: relation.columns.map((column) => ({ ...column, isKey: false })) };
  }

  private tableOf({ oid }: RelationMessage): SelectedTable | undefined {
    return this.byOid.get(String(oid)) ?? this.byPartition.get(String(oid));
  }

  private conflictsOf(relation: RelationMessage): SelectedTable[] {
    const table = this.tableOf(relation);
    const namesake = this.byName.get(sourceTableName(relation));
    if (table !== namesake) return [table, namesake].filter((item) => item !== undefined);
    return table && !matches(relation, table) ? [table] : [];
  }
}

/** Whether the relation is a partition that was given the name of its partitioned table. */
function isPartition({ oid, partition }: RelationMessage): boolean {
  return oid === partition;
}

/** The table may have gained columns since the change. */
function matches(relation: RelationMessage, table: SelectedTable): boolean {
  const { columns, isFull, partition } = relation;
  if (partition !== undefined && !table.partitions.has(String(partition))) return false;

  // A partition can have its columns in another order.
  const order = isPartition(relation) ? table.membership?.partitionColumns.get(String(partition)) : undefined;
  const expected = order?.flatMap((name) => table.columns.filter((column) => column.name === name)) ?? table.columns;
  const hasColumns = columns.every(({ name, type }, i) => expected[i]?.name === name && expected[i].type === type);
  if (!hasColumns || isFull || table.lacksIdentity) return hasColumns;
  const key = columns.filter(({ isKey }) => isKey).map(({ name }) => name);
  return key.length === table.primaryKey.length && key.every((name) => table.primaryKey.includes(name));
}
