import { describeError, type MessageBatch } from "@mqb/sdk";
import { CHANGE_METADATA, readChangeEvent } from "@mqb/sdk/tables";
import type { SqlConnection } from "../../contract.ts";
import { changeMetadata, copyLinesOf } from "../../copy-pipe.ts";
import { errors } from "../../errors.ts";
import type { Attempt } from "../attempt.ts";
import type { CopyPipe } from "../pipe.ts";
import { type Change, ChangeReader, type ChangeSetup, type Write } from "./change-reader.ts";
import { Journal, type JournalSetup } from "./journal.ts";
import { ChangeStatements } from "./statements.ts";

interface WriterSetup extends ChangeSetup, JournalSetup {
  /** Inserts the rows of a snapshot, as long as the table has none of them. */
  readonly pipe: CopyPipe | undefined;
}

export function hasChangeEvents(batch: MessageBatch): boolean {
  for (let i = 0; i < batch.length; i++) if (changeMetadata(batch, i).has(CHANGE_METADATA.operation)) return true;
  return false;
}

/** Either row may be the newer one, and no later event would restore that one if it were replaced. */
function unorderedConflict({ isInsert }: Write, cause: unknown): Error {
  return errors.CHANGE({
    operation: isInsert ? "insert" : "update",
    reason: `another row has its value in a unique index, and the table's changes are divided among several partitions, so either row may be the newer one (${describeError(cause)})`,
    hint: "make that index of the target non-unique, because the source enforces it, or capture the table again into one partition",
  });
}

/** Applies each batch of change events to a keyed table, in order and in one transaction. */
export class ChangeWriter {
  private readonly setup: WriterSetup;
  private readonly reader: ChangeReader;
  private journal: Journal | undefined;
  private rollbacks: number | undefined;

  constructor(setup: WriterSetup) {
    this.setup = setup;
    this.reader = new ChangeReader(setup);
  }

  async write(batch: MessageBatch, attempt: Attempt): Promise<void> {
    const { signal } = attempt;
    const { table, warnings, pipe } = this.setup;
    if (pipe && copyLinesOf(batch)) {
      this.reader.checkSourceTable(readChangeEvent(batch.shared!)!);
      if (await pipe.write(batch, attempt)) return;
    }
    const journal = this.setup.usesJournal ? await this.currentJournal(signal) : undefined;
    await this.reader.prepare();
    const valid = new Map<number, Change>();
    for (let i = 0; i < batch.length; i++) {
      try {
        valid.set(i, await this.reader.read(batch, i, attempt.verifySchema));
      } catch (error) {
        await attempt.fail([i], error);
      }
    }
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
        if (!change.isOrdered) throw unorderedConflict(change, error);
        // The source had no such conflict, so the other row is from another point in time. A later event restores it.
        await attempt.verifySchema();
        await this.commit(journal, changes, signal, change);
        warnings.count("replaced_rows", batch, positions[0]!);
        warnings.warn(
          "a change event replaced another row with the same value in a unique index; this is expected during a replay, but loses rows if the source lacks that index",
        );
      }
    });
    // A failed commit may have succeeded on the server. Only the stored journal shows whether it did.
    if (attempt.stopped) this.journal = undefined;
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
    conflicting?: Write,
  ): Promise<void> {
    if (changes.length === 0) return;
    const { table, info } = this.setup;
    await table.transaction(async (transaction) => {
      const statements = new ChangeStatements(transaction, info, table, (reason) =>
        this.setup.managed?.markStale(reason),
      );
      if (conflicting) await statements.deleteConflicts(conflicting);
      await statements.apply(changes);
      await journal?.record(transaction, changes);
    }, signal);
    journal?.committed(changes);
  }
}
