import type { MessageBatch, OpenContext } from "@mqb/sdk";
import { CHANGE_METADATA, readChangeEvent } from "@mqb/sdk/tables";
import type { SqlConnection } from "../../contract/database.ts";
import type { ColumnInfo } from "../../contract/table.ts";
import { changeMetadata, copyLinesOf } from "../../copy-pipe.ts";
import type { Attempt } from "../attempt.ts";
import type { CopyPipe } from "../pipe.ts";
import { type Change, ChangeReader, type ChangeSetup, type Write } from "./change-reader.ts";
import { type Conflict, conflictError, enforcedKeys, supersededKeys } from "./conflicts.ts";
import { Journal, type JournalSetup } from "./journal.ts";
import { ChangeStatements } from "./statements.ts";
import { streamOf, WrittenColumns, type WrittenColumnsSetup } from "./written-columns.ts";

interface WriterSetup extends ChangeSetup, JournalSetup, WrittenColumnsSetup {
  readonly tables: Pick<OpenContext["tables"], "describeInput">;
  /** Two events can have different fields, as documents can. */
  readonly fieldsVary: boolean;
  /** Inserts the rows of a snapshot, as long as the table has none of them. */
  readonly pipe: CopyPipe | undefined;
}

export function hasChangeEvents(batch: MessageBatch): boolean {
  for (let i = 0; i < batch.length; i++) if (changeMetadata(batch, i).has(CHANGE_METADATA.operation)) return true;
  return false;
}

/** Applies each batch of change events to a keyed table, in order and in one transaction. */
export class ChangeWriter {
  private readonly setup: WriterSetup;
  private readonly reader: ChangeReader;
  private readonly written: WrittenColumns | undefined;
  private journal: Journal | undefined;
  private rollbacks: number | undefined;

  constructor(setup: WriterSetup) {
    this.setup = setup;
    this.reader = new ChangeReader(setup);
    this.written = setup.fieldsVary && setup.key.length > 0 ? new WrittenColumns(setup) : undefined;
  }

  async write(batch: MessageBatch, attempt: Attempt): Promise<void> {
    const { signal } = attempt;
    const { table, pipe } = this.setup;
    if (pipe && copyLinesOf(batch)) {
      this.reader.checkSourceTable(readChangeEvent(batch.shared!)!);
      if (await pipe.write(batch, attempt)) return;
    }
    const journal = this.setup.usesJournal ? await this.currentJournal(signal) : undefined;
    const valid = new Map<number, Change>();
    for (let i = 0; i < batch.length; i++) {
      try {
        const change = await this.reader.read(batch, i, attempt.verifySchema);
        journal?.checkRepeatable(change);
        valid.set(i, change);
      } catch (error) {
        await attempt.fail([i], error);
      }
    }
    await this.clearAbsent(batch, valid);

    await attempt.write([...valid.keys()], [...valid.values()], async (changes, positions) => {
      try {
        const remaining = journal?.skipApplied(changes) ?? changes;
        await this.commit(journal, remaining, signal);
        attempt.skipDuplicates(positions, changes.length - remaining.length);
      } catch (error) {
        const change = changes[0]!;
        if (changes.length > 1 || change.type !== "write" || !change.isFromDatabase || !table.isUniqueViolation(error))
          throw error;
        if (change.isInStep)
          return this.setup.managed!.markStale("a change conflicts with a row in a unique index of the target");
        if (!change.isOrdered) throw conflictError(change, error);

        await attempt.verifySchema();
        const conflict = await this.examineConflict(batch, valid, positions[0]!, change);
        await this.commit(journal, changes, signal, conflict).catch((cause: unknown) => {
          throw table.isUniqueViolation(cause) ? conflictError(change, cause) : cause;
        });
      }
    });
    // A failed commit may have succeeded on the server. Only the stored journal shows whether it did.
    if (attempt.stopped) this.journal = undefined;
  }

  /** An event is the whole row, so a field that its stream has written before and that it lacks was removed at the source. */
  private async clearAbsent(batch: MessageBatch, changes: Map<number, Change>): Promise<void> {
    if (!this.written) return;

    const writes = [...changes].filter(
      (entry): entry is [number, Write] => entry[1].type === "write" && entry[1].unchanged !== undefined,
    );
    for (const [stream, group] of Map.groupBy(writes, ([index]) => streamOf(batch.metadata(index)))) {
      const present = new Set<string>();
      for (const [, { row }] of group) for (const { name } of row.keys()) present.add(name);

      const written = await this.written.add(stream, present);
      const columns = this.setup.columns.filter(
        ({ name, generated, identity }) => written.has(name) && !generated && !identity,
      );
      for (const [index, write] of group) changes.set(index, withAbsentCleared(write, columns));
    }
  }

  private async examineConflict(
    batch: MessageBatch,
    changes: ReadonlyMap<number, Change>,
    index: number,
    write: Write,
  ): Promise<Conflict> {
    const { info, managed, sourceTables, tables } = this.setup;
    // An index of one source table says nothing about the rows of another.
    const hasOneSource = sourceTables.size < 2 && managed?.isExclusive !== false;
    const [source] = hasOneSource ? await tables.describeInput(batch.metadata(index).get(CHANGE_METADATA.table)) : [];
    const later = [...changes].filter(([position]) => position > index).map(([, change]) => change);
    return { write, enforcedKeys: source ? enforcedKeys(info, source) : [], supersededKeys: supersededKeys(later) };
  }

  /** An enclosing transaction can be rolled back and repeated, as after DDL in MySQL. Its changes must not count as applied. */
  private async currentJournal(signal: AbortSignal): Promise<Journal> {
    const rollbacks = (this.setup.database as Partial<SqlConnection>).rollbacks?.();
    if (rollbacks !== this.rollbacks) this.journal = undefined;
    this.rollbacks = rollbacks;

    return (this.journal ??= await Journal.open(this.setup, signal));
  }

  private async commit(
    journal: Journal | undefined,
    changes: readonly Change[],
    signal: AbortSignal,
    conflict?: Conflict,
  ): Promise<void> {
    if (changes.length === 0) return;
    const { table, info } = this.setup;
    await table.transaction(async (transaction) => {
      const statements = new ChangeStatements(transaction, info, table, (reason) =>
        this.setup.managed?.markStale(reason),
      );
      if (conflict) await statements.deleteOutdated(conflict);
      await statements.apply(changes);
      await journal?.record(transaction, changes);
    }, signal);
    journal?.committed(changes);
  }
}

/** An absent column becomes what it would be in a new row: its default, or else NULL. */
function withAbsentCleared(write: Write, columns: readonly ColumnInfo[]): Write {
  const absent = columns.filter((column) => !write.row.has(column) && !write.unchanged?.includes(column));
  if (absent.length === 0) return write;

  const row = new Map(write.row);
  for (const column of absent) if (column.defaultSql === undefined) row.set(column, null);
  return { ...write, row, defaulted: absent.filter((column) => !row.has(column)) };
}
