import { hash } from "node:crypto";
import { StoredFormat } from "@mqb/sdk";
import type { DueLayout, DueRow, DueTable, DueTransaction } from "@mqb/sql/due";

/**
 * One waiting message.
 *
 * The oldest message of a key is its *head*, whose `id` is the key. Only a head is claimed. The others are *followers*, whose
 * ids sort directly behind it. When the head is finished, the first follower takes its id. So one lookup by id tells whether a
 * key has rows.
 */
export interface WaitingRow extends DueRow {
  /** The `id` of its head. */
  readonly message_key: string;
  /** Numbers the rows in the order in which they were stored. */
  readonly seq: number;
  readonly stored_at: number;
  readonly attempts: number;
  /** It starts with `OVERLOADED` after an overload of the server that other messages did not meet. */
  readonly last_error: string;
  /** For a head: how many rows are behind it. It is too high after an operator has deleted some. */
  followers: number;
  /** Names the message in logs and dead letters. */
  readonly location: string;
  /** The result of `toEnvelope`. */
  readonly message: string;
}

export interface Header {
  /** Random. It tells this table from another one with the same name. */
  id: string | null;
  /** See `RetryStoreSettings.keyName`. */
  key: string | null;
  rows: number;
  /** The `seq` of the newest row. */
  seq: number;
  /** What `seq` was when a route had last delivered a message. Absent until then. */
  passedSeq?: number;
  /** The length of the longest `message` since the table was last empty. */
  longest: number;
}

export type WaitingTable = DueTable<WaitingRow, Header>;
export type WaitingTransaction = DueTransaction<WaitingRow, Header>;

export const LAYOUT: DueLayout<WaitingRow, Header> = {
  step: "retry",
  format: new StoredFormat(1),
  columns: {
    message_key: "text",
    seq: "integer",
    stored_at: "integer",
    attempts: "integer",
    last_error: "text",
    followers: "integer",
    location: "text",
    message: "text",
  },
  indexed: "stored_at",
  header: { id: null, key: null, rows: 0, seq: 0, longest: 0 },
};

export const OVERLOADED = "overloaded for this message: ";

/** The `claimed_until` of a follower. It keeps the row from being due, whatever an operator writes to `due_at`. */
export const FOLLOWS = -1;

/** The head of the messages that lack the configured key. */
export const MISSING_KEY = "%missing";
const PLAIN_KEY = /^[\w.:@/-]+$/;
const MAX_KEY_LENGTH = 200;

/** Returns the id of a key's head. It is percent-encoded, so it has no space, and no key can produce an id such as `%missing`. */
export function headId(key: string): string {
  const encoded = PLAIN_KEY.test(key) ? key : encodeURI(key.toWellFormed());
  if (encoded.length > MAX_KEY_LENGTH) return `%sha256-${hash("sha256", key)}`;
  return encoded || MISSING_KEY;
}

/** The id of a message without a key, which has no followers. */
export function loneId(seq: number): string {
  return `%lone-${seq}`;
}

export function asHead(row: WaitingRow, followers: number): WaitingRow {
  return { ...row, id: row.message_key, claimed_by: "", claimed_until: 0, followers };
}

export function asFollower(row: WaitingRow): WaitingRow {
  const id = `${row.message_key} ${String(row.seq).padStart(15, "0")}`;
  return { ...row, id, claimed_by: "", claimed_until: FOLLOWS, followers: 0 };
}

/** Reads the oldest followers of a key whose ids are above `afterId`. */
export function followersOf(
  transaction: WaitingTransaction,
  key: string,
  limit: number,
  afterId = key,
): Promise<WaitingRow[]> {
  return transaction.between(afterId, `${key}!`, limit);
}

/** Replaces what PostgreSQL cannot store in a text column. */
export function storable(text: string): string {
  return text.replace(/[\0\p{Surrogate}]/gu, "\uFFFD");
}
