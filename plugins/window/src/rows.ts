import { hash } from "node:crypto";
import { StoredFormat } from "@mqb/sdk";
import { type DueLayout, type DueRow, type DueTable, type DueTransaction, MAX_ID_LENGTH } from "@mqb/sql/due";
import { errors } from "./errors.ts";
import type { RowOptions } from "./plan.ts";

/**
 * The totals of one key in one window. `due_at` is compared with `ReadUntil`, not with the clock.
 *
 *   unsent ⇄ sent → deleted      A message makes a sent row unsent again. At its `due_at`, a sent row is deleted.
 *   unsent → frozen → deleted    A frozen row accepts no message, and is deleted when it has been sent.
 */
export interface WindowRow extends DueRow {
  readonly window_start: number;
  /** The fields of the key, as a JSON object. */
  readonly key_fields: string;
  /** The result of `FieldsReducer.save`. */
  totals: string;
  changed_at: number;
  /** Counts the changes. The row is unsent while it is above `sent_version`. */
  version: number;
  sent_version: number;
  is_frozen: 0 | 1;
  /** A claim has expired, so its process may have overwritten newer totals. The row is sent once more when it freezes. */
  is_contested: 0 | 1;
}

export interface Header {
  options: RowOptions | null;
  /** The start of the newest window that has had a frozen or deleted row. No row is created at or before it. */
  newestFrozen: number | null;
  unsentRows: number;
  /** Counts the stored batches, which tells a process whether others are writing. */
  batches: number;
  /** The text of each partition's `Coverage`, by its id. */
  readonly positions: Record<string, string>;
}

export type WindowTable = DueTable<WindowRow, Header>;
export type WindowTransaction = DueTransaction<WindowRow, Header>;

export const LAYOUT: DueLayout<WindowRow, Header> = {
  step: "window",
  format: new StoredFormat(1),
  columns: {
    window_start: "integer",
    key_fields: "text",
    totals: "text",
    changed_at: "integer",
    version: "integer",
    sent_version: "integer",
    is_frozen: "integer",
    is_contested: "integer",
  },
  header: { options: null, newestFrozen: null, unsentRows: 0, batches: 0, positions: {} },
};

/** Makes the times since the year 0 positive, so that ids sort by window. */
const YEAR_0_MS = -62_167_219_200_000;

/** Ids sort by window and then by key, which is the order in which rows are sent. */
export function rowId(start: number, key: string): string {
  const prefix = `${String(start - YEAR_0_MS).padStart(15, "0")} `;
  return prefix + (prefix.length + key.length <= MAX_ID_LENGTH ? key : `#${hash("sha256", key)}`);
}

export function isUnsent(row: WindowRow): boolean {
  return row.version > row.sent_version;
}

/** Records that the target lacks the row's totals, and makes the row due at `dueAt`. */
export function markUnsent(row: WindowRow, header: Header, dueAt: number): void {
  if (!isUnsent(row)) header.unsentRows += 1;
  row.version += 1;
  row.due_at = dueAt;
}

/** Formats a time as RFC 3339 in UTC, without a fraction of zero. */
export function formatTime(ms: number): string {
  return new Date(ms).toISOString().replace(".000Z", "Z");
}

/** Stores the options in the header. They can change only while the table is empty. */
export async function adoptOptions(transaction: WindowTransaction, table: string, options: RowOptions): Promise<void> {
  const { header } = transaction;
  const option = changedOption(header, options);
  if (option === undefined) return;
  if (await transaction.hasRows()) throw errors.OPTIONS_CHANGED({ table, option });
  Object.assign(header, { options, newestFrozen: null, unsentRows: 0 });
}

/** Returns the first option that differs from the stored ones. */
export function changedOption(header: Header, options: RowOptions): string | undefined {
  return (Object.keys(options) as (keyof RowOptions)[]).find((name) => header.options?.[name] !== options[name]);
}
