import type { Slots } from "@mqb/reducers";
import type { MessageBatch, MqbError, OpenContext, Rejection } from "@mqb/sdk";
import { type BatchCoverage, StepCoverage } from "@mqb/sdk/unstable";
import { UNCLAIMED } from "@mqb/sql/due";
import { errors } from "./errors.ts";
import { type Group, Grouper, type Groups } from "./groups.ts";
import { formatTime, markUnsent, type WindowRow, type WindowTransaction } from "./rows.ts";
import type { Store } from "./store.ts";

/** A row waits for the end of its window, so a wrong clock must not create one that stays for years. */
const MAX_AHEAD_MS = 86_400_000;

/** What became of a batch. */
export interface Counted {
  /** If it is `false`, the store has not changed. */
  readonly isStored: boolean;
  readonly rejected: readonly Rejection[];
  /** The number of messages that had been counted before. */
  readonly repeated: number;
}

/** The stored row of a group, and its totals after the messages so far. */
interface Tally {
  readonly row: WindowRow | undefined;
  /** Set if the group's messages are too late. */
  readonly late: MqbError | undefined;
  slots: Slots | undefined;
  isChanged: boolean;
}

/** Adds each batch to its rows, in one transaction with the positions of its messages. */
export class Counter {
  /** The batches that this connection has stored. */
  batches = 0;
  private readonly store: Store;
  private readonly grouper: Grouper;
  private readonly coverage: StepCoverage | undefined;
  private readonly context: OpenContext;

  constructor(store: Store, readsKafka: boolean, context: OpenContext) {
    this.store = store;
    this.grouper = new Grouper(store.plan, readsKafka);
    this.coverage = StepCoverage.open(context);
    this.context = context;
  }

  /** Whether it recognizes a redelivered message. */
  get isExact(): boolean {
    return this.coverage !== undefined;
  }

  /** @param isAllOrNone Stores nothing if a message is invalid. */
  async count(batch: MessageBatch, isAllOrNone: boolean): Promise<Counted> {
    const now = this.context.clock.now();
    const groups = this.grouper.group(batch, now, this.store.acceptsFuture ? Infinity : now + MAX_AHEAD_MS);
    const positions = this.coverage?.of(batch);

    const counted = await this.store.transaction(async (transaction): Promise<Counted> => {
      const { header } = transaction;
      const checked = await positions?.check(positions.ids.map((id) => header.positions[id]));
      const tallies = await this.load(transaction, groups.list);
      const { rejected, repeated } = this.apply(batch, groups, tallies, checked?.covered);
      if (isAllOrNone && rejected.length > 0) return { isStored: false, rejected, repeated };

      await transaction.put(this.changedRows(transaction, groups.list, tallies));
      const invalid = new Set(rejected.map(({ index }) => index));
      if (checked)
        storeTexts(
          transaction,
          positions!,
          checked.texts((index) => !invalid.has(index)),
        );
      header.batches += 1;
      return { isStored: true, rejected, repeated };
    });
    if (counted.isStored) this.batches += 1;
    if (counted.isStored && !positions?.hasPosition(0)) this.store.run.hasCountedWithoutPosition = true;
    return counted;
  }

  /** Stores the final acknowledged positions, without which a later reset of the source could go unnoticed. */
  async storePositions(): Promise<void> {
    const positions = this.coverage?.atClose();
    if (!positions?.ids.length) return;
    await this.store.transaction(async (transaction) => {
      const checked = await positions.check(positions.ids.map((id) => transaction.header.positions[id]));
      storeTexts(
        transaction,
        positions,
        checked.texts(() => false),
      );
    });
  }

  private async load(transaction: WindowTransaction, groups: readonly Group[]): Promise<Tally[]> {
    const rows = await transaction.get(groups.map(({ id }) => id));
    const newestFrozen = transaction.header.newestFrozen ?? -Infinity;

    return groups.map(({ id, start }) => {
      const row = rows.get(id);
      const isLate = row ? row.is_frozen === 1 : start <= newestFrozen;
      return {
        row,
        late: isLate ? errors.LATE({ window: formatTime(start) }) : undefined,
        slots: row && this.store.plan.reducer.load(Buffer.from(row.totals)),
        isChanged: false,
      };
    });
  }

  private apply(batch: MessageBatch, groups: Groups, tallies: readonly Tally[], covered: Uint8Array | undefined) {
    const { reader } = this.grouper;
    const { reducer } = this.store.plan;
    const add = (index: number, tally: Tally): MqbError | undefined => {
      reader.returnTo(index);
      const slots = reducer.update(reader, tally.slots, groups.times[index]! / 1000);
      if (!slots) return errors.INVALID_MESSAGE({ reason: reducer.reason });
      tally.slots = slots;
      tally.isChanged = true;
      return undefined;
    };

    const rejected: Rejection[] = [];
    let repeated = 0;
    for (let index = 0; index < batch.length; index++) {
      if (covered?.[index]) {
        repeated += 1;
        continue;
      }
      const group = groups.ofMessage[index]!;
      const tally = "keyFields" in group ? tallies[group.index]! : undefined;
      const error = tally ? (tally.late ?? add(index, tally)) : group;
      if (error) rejected.push({ index, error });
    }
    return { rejected, repeated };
  }

  private changedRows({ header, now }: WindowTransaction, groups: readonly Group[], tallies: readonly Tally[]) {
    const { everyMs, graceMs, reducer } = this.store.plan;
    const rows: WindowRow[] = [];
    for (const group of groups) {
      const { row = emptyRow(group), slots, isChanged } = tallies[group.index]!;
      if (!isChanged) continue;
      row.totals = reducer.save(slots!);
      row.changed_at = now;
      markUnsent(row, header, Math.max(group.start + everyMs, now) + graceMs);
      rows.push(row);
    }
    return rows;
  }
}

function emptyRow({ id, start, keyFields }: Group): WindowRow {
  return {
    id,
    due_at: 0,
    ...UNCLAIMED,
    window_start: start,
    key_fields: keyFields,
    totals: "",
    changed_at: 0,
    version: 0,
    sent_version: 0,
    is_frozen: 0,
    is_contested: 0,
  };
}

function storeTexts(
  { header }: WindowTransaction,
  { ids }: BatchCoverage,
  texts: readonly (string | undefined)[],
): void {
  for (const [index, text] of texts.entries()) if (text !== undefined) header.positions[ids[index]!] = text;
}
