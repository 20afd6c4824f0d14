import { hash } from "node:crypto";
import {
  batchOf,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  idFromText,
  Message,
  type OpenContext,
} from "@mqb/sdk";
import { UNCLAIMED } from "@mqb/sql/due";
import { WINDOW_START } from "./plan.ts";
import { formatTime, type Header, isUnsent, markUnsent, type WindowRow, type WindowTransaction } from "./rows.ts";
import type { Store } from "./store.ts";

/** Claims the rows that are due, turns them into messages, and records what the target has received. */
export class Sender {
  private readonly store: Store;
  private readonly keepMs: number;
  private readonly context: OpenContext;
  /** The JSON before each total. */
  private readonly totals: readonly { readonly name: string; readonly prefix: string }[];

  constructor(store: Store, keepMs: number, context: OpenContext) {
    this.store = store;
    this.keepMs = keepMs;
    this.context = context;
    this.totals = store.plan.totals.map(({ name }) => ({ name, prefix: `,${JSON.stringify(name)}:` }));
  }

  /** See `DueRows.claim`. It also deletes the sent rows whose `keep` has passed. */
  async claim(readUntil: number, max: number): Promise<Delivery | undefined> {
    const claimed = await this.store.transaction(async (transaction) => {
      const due = await transaction.findDue(readUntil, max, "is_contested = 1");
      if (due.length === 0) return undefined;

      // Without `keep`, a row freezes before it is sent, so a target that only appends never gets two versions of it.
      for (const row of due) if (this.keepMs === 0 || this.expiryOf(row) <= readUntil) freeze(row, transaction.header);
      const expired = due.filter((row) => !isUnsent(row) && row.is_frozen);
      const extended = due.filter((row) => !isUnsent(row) && !row.is_frozen);
      const unsent = due.filter(isUnsent);
      await transaction.delete(expired.map(({ id }) => id));
      // `keep` has been raised since they were sent.
      await transaction.put(extended.map((row) => ({ ...row, due_at: this.expiryOf(row) })));
      await transaction.claim(unsent);
      return unsent;
    });
    if (!claimed) return undefined;
    if (claimed.length === 0) return EMPTY_DELIVERY;

    this.context.accounting.receive(claimed.length);
    return {
      batch: batchOf(claimed.map((row) => this.messageOf(row))),
      commit: (dispositions) =>
        this.store.transaction((transaction) => this.settle(transaction, claimed, dispositions)),
    };
  }

  /** Makes the rows of the windows that have ended due, however recently they have changed. */
  ignoreLastChange(transaction: WindowTransaction, readUntil: number): Promise<void> {
    const { everyMs, graceMs } = this.store.plan;
    const dueAt = `window_start + ${everyMs + graceMs}`;
    const hasEnded = `version > sent_version AND ${dueAt} <= ${Math.floor(readUntil)}`;
    // No change has made a row due later than this.
    return transaction.updateDue(transaction.now + graceMs, `due_at = ${dueAt}`, hasEnded);
  }

  private async settle(
    transaction: WindowTransaction,
    claimed: readonly WindowRow[],
    dispositions: readonly Disposition[] | undefined,
  ): Promise<void> {
    const { header } = transaction;
    const rows = await transaction.get(claimed.map(({ id }) => id));
    const changed: WindowRow[] = [];
    const finished: string[] = [];

    for (const [index, { id, version }] of claimed.entries()) {
      const row = rows.get(id);
      if (!row) continue;

      if (transaction.holdsClaim(row)) {
        Object.assign(row, UNCLAIMED);
        if (dispositions?.[index]?.type !== "nack") this.markSent(row, version, header);
      } else if (row.version > version) {
        // The claim has expired, so these older totals may have replaced the ones that another replica has sent.
        markUnsent(row, header, Math.min(row.due_at, transaction.now));
      } else continue;

      if (row.is_frozen && !isUnsent(row)) finished.push(id);
      else changed.push(row);
    }
    await transaction.put(changed);
    await transaction.delete(finished);
  }

  private markSent(row: WindowRow, version: number, header: Header): void {
    row.sent_version = version;
    if (isUnsent(row)) return;
    header.unsentRows -= 1;
    row.due_at = this.expiryOf(row);
  }

  private expiryOf({ window_start: start, changed_at: changedAt }: WindowRow): number {
    const { everyMs, graceMs } = this.store.plan;
    return Math.max(start + everyMs, changedAt) + graceMs + this.keepMs;
  }

  /** A row that is sent again after a crash has the same id, and a correction has a new one. */
  private messageOf(row: WindowRow): Message {
    const { reducer } = this.store.plan;
    const slots = reducer.load(Buffer.from(row.totals));
    let payload = `{"${WINDOW_START}":"${formatTime(row.window_start)}"`;
    if (row.key_fields !== "{}") payload += `,${row.key_fields.slice(1, -1)}`;
    for (const { name, prefix } of this.totals) payload += prefix + reducer.result(slots, name);
    payload += "}";

    const digest = hash("sha256", `${this.context.route} ${row.sent_version} ${payload}`);
    return new Message(payload, undefined, idFromText(digest.slice(0, 32)));
  }
}

function freeze(row: WindowRow, header: Header): void {
  row.is_frozen = 1;
  if (row.is_contested && !isUnsent(row)) markUnsent(row, header, row.due_at);
  header.newestFrozen = Math.max(header.newestFrozen ?? row.window_start, row.window_start);
}
