// The table as one queue per key. Each function runs in one transaction.

import { UNCLAIMED } from "@mqb/sql/due";
import { asFollower, asHead, FOLLOWS, followersOf, loneId, type WaitingRow, type WaitingTransaction } from "./rows.ts";

/** The length of the messages in one statement and in one claim, unless a single one is longer. */
const MAX_LENGTH = 4 * 1024 * 1024;
/** A claim takes at least this many rows of a key that has them, because each key costs two queries. */
const MIN_SHARE = 32;

/** What a failed attempt changes in a row. */
export type Postponement = Pick<WaitingRow, "due_at" | "attempts" | "last_error">;

/** A message of the source that must wait. */
export interface Arrival extends Pick<WaitingRow, "location" | "message"> {
  /** The id of its head, or `undefined` if it has no key. */
  readonly key: string | undefined;
  /** Absent if it only waits behind another message. */
  readonly postponement: Postponement | undefined;
}

/** The oldest rows of one key, in order. The first is its claimed head. */
export type Chain = readonly WaitingRow[];

/** What has become of a chain. */
export interface ChainResult {
  readonly chain: Chain;
  /** The number of rows at its start that need nothing more. The others stay, even if they have succeeded. */
  readonly finished: number;
  /** By index in the chain. */
  readonly postponements: readonly (Postponement | undefined)[];
}

const UNTRIED: Postponement = { due_at: 0, attempts: 0, last_error: "" };

/** Stores messages behind the rows of their keys. Returns whether one of them is due at once. */
export async function append(transaction: WaitingTransaction, arrivals: readonly Arrival[]): Promise<boolean> {
  const { header, now } = transaction;
  const heads = await transaction.get([...new Set(arrivals.flatMap(({ key }) => key ?? []))]);
  const followers: WaitingRow[] = [];
  let isDue = false;

  for (const { key, postponement = UNTRIED, location, message } of arrivals) {
    const seq = ++header.seq;
    const id = key ?? loneId(seq);
    const row = {
      id,
      ...UNCLAIMED,
      ...postponement,
      message_key: id,
      seq,
      stored_at: now,
      followers: 0,
      location,
      message,
    };
    header.longest = Math.max(header.longest, message.length);

    const head = heads.get(id);
    if (head) {
      head.followers += 1;
      followers.push(asFollower(row));
    } else {
      heads.set(id, row);
      isDue ||= row.due_at <= now;
    }
  }

  header.rows += arrivals.length;
  await put(transaction, [...heads.values(), ...followers]);
  return isDue;
}

/** Claims the keys whose head is due at `time`, with at most `max` rows in all. */
export async function claim(transaction: WaitingTransaction, time: number, max: number): Promise<Chain[]> {
  let room = Math.max(1, Math.min(max, Math.floor(MAX_LENGTH / transaction.header.longest)));
  const heads = await transaction.findDue(time, room);

  const chains: Chain[] = [];
  for (const [index, head] of heads.entries()) {
    if (room === 0) break;

    // Share the room, because different keys can be handled at the same time.
    const share = Math.max(MIN_SHARE, Math.ceil(room / (heads.length - index)));
    const limit = Math.min(head.followers, share - 1, room - 1);
    const followers = limit > 0 ? await followersOf(transaction, head.id, limit) : [];
    room -= 1 + followers.length;
    // A follower that has failed together with its head has a delay of its own.
    const notDue = followers.findIndex(({ due_at }) => due_at > time);
    chains.push([head, ...(notDue < 0 ? followers : followers.slice(0, notDue))]);
  }

  await transaction.claim(heads.slice(0, chains.length));
  return chains;
}

/** Deletes the finished rows, and ends the claims. Returns whether a row is then due at once. */
export async function settle(transaction: WaitingTransaction, results: readonly ChainResult[]): Promise<boolean> {
  const { header, now } = transaction;
  const heads = await transaction.get(results.map(({ chain }) => chain[0]!.id));
  const changed: WaitingRow[] = [];
  const deleted: string[] = [];
  let isDue = false;

  for (const { chain, finished, postponements } of results) {
    // Skip a chain whose claim has expired, or whose head an operator has deleted.
    const head = heads.get(chain[0]!.id);
    if (!head || !transaction.holdsClaim(head) || head.seq !== chain[0]!.seq) continue;

    const rows = [head, ...chain.slice(1)].map((row, index) => ({ ...row, ...postponements[index] }));
    const [done, kept] = [rows.slice(0, finished), rows.slice(finished)];
    const hasUnclaimed = head.followers >= rows.length;
    const [next] =
      kept.length === 0 && hasUnclaimed ? await followersOf(transaction, head.id, 1, rows.at(-1)!.id) : kept;

    header.rows -= done.length;
    // The next row replaces the head, so it gives up its own id, and the head's stays in use.
    const unused = next ? [...done, next].slice(1) : done;
    deleted.push(...unused.map(({ id }) => id));
    if (!next) continue;

    const failedFollowers = kept.filter((_, at) => at > 0 && postponements[finished + at]);
    changed.push(asHead(next, head.followers - done.length), ...failedFollowers);
    isDue ||= next.due_at <= now;
  }

  await transaction.delete(deleted);
  await put(transaction, changed);
  if (header.rows <= 0) await recount(transaction);
  return isDue;
}

/** Corrects the header after an operator has deleted rows, and gives a new head to each key that has lost its own. */
export async function recount(transaction: WaitingTransaction): Promise<void> {
  const { header } = transaction;
  const [counted] = await transaction.query((table) => `SELECT COUNT(*) FROM ${table}`);
  const rows = Number(counted![0]) - 1;
  if (rows === 0) header.longest = 0;
  if (rows === header.rows) return;

  header.rows = rows;
  const orphans = await transaction.query(
    (table) =>
      `SELECT message_key, COUNT(*) FROM ${table} AS follower WHERE claimed_until = ${FOLLOWS} GROUP BY message_key ` +
      `HAVING COUNT(*) > COALESCE((SELECT followers FROM ${table} AS head WHERE head.id = follower.message_key), 0)`,
  );
  for (const [key, count] of orphans) await adopt(transaction, String(key), Number(count));
}

/** Gives followers their head: a newer message that has taken its id meanwhile, or else the first of them. */
async function adopt(transaction: WaitingTransaction, key: string, followers: number): Promise<void> {
  const [head] = (await transaction.get([key])).values();
  if (head) return await transaction.put([{ ...head, followers }]);

  const [first] = await followersOf(transaction, key, 1);
  await transaction.delete([first!.id]);
  await transaction.put([asHead(first!, followers - 1)]);
}

/** Returns when the oldest row was stored. */
export async function oldest(transaction: WaitingTransaction): Promise<number | undefined> {
  const [row] = await transaction.query((table) => `SELECT MIN(stored_at) FROM ${table}`);
  return row![0] === null ? undefined : Number(row![0]);
}

/** Writes rows in statements of a limited length, because a server limits the size of a request. */
async function put(transaction: WaitingTransaction, rows: readonly WaitingRow[]): Promise<void> {
  let from = 0;
  let length = 0;
  for (const [index, { message }] of rows.entries()) {
    length += message.length;
    if (length <= MAX_LENGTH) continue;

    await transaction.put(rows.slice(from, index));
    from = index;
    length = message.length;
  }
  await transaction.put(rows.slice(from));
}
