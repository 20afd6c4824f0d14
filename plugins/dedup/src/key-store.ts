import type { Message } from "@mqb/sdk";
import { FRAME_HEADER_SIZE, seal } from "@mqb/state";
import { FrameKind, KEY_SIZE, keysFrame, replyFrame } from "./log/frame.ts";
import type { Log, StoredReply } from "./log/log.ts";
import { ReserveResult, type Table } from "./table/table.ts";

/** The outcome of a delivery's new messages. */
export interface DeliveryResult {
  /** 1 for each message that failed. Undefined if all were accepted. */
  readonly failed: Uint8Array | undefined;
  /** The replies, by index. */
  readonly replies: ReadonlyMap<number, Message> | undefined;
  /** When the accepted keys expire, in Unix milliseconds. */
  readonly expiresAt: number;
}

/**
 * The stored and reserved keys of one store, shared by all routes that use it.
 *
 * A key is absent, reserved or accepted. A reserved key belongs to exactly one of `reservations`, which settles once: each of
 * its keys is then accepted, after it is in the log if there is one, or released. `acceptEarly` accepts some of them before.
 */
export class KeyStore {
  /** The hash seed. */
  readonly seed: Uint8Array;
  readonly table: Table<StoredReply | Message>;
  private readonly log: Log | undefined;
  private readonly reservations = new Map<number, Reservation>();
  private lastId = 0;

  constructor(seed: Uint8Array, table: Table<StoredReply | Message>, log?: Log) {
    this.seed = seed;
    this.table = table;
    this.log = log;
  }

  /** Creates a reservation for up to `count` keys, which must be reserved without an intervening `await`. */
  begin(count: number, now: number): Reservation {
    this.table.evict(now);
    const id = ++this.lastId;
    const reservation = new Reservation(id, this.table.begin(count));
    this.reservations.set(id, reservation);
    return reservation;
  }

  /** Reserves the key at word offset `from` unless it is known. Returns a `ReserveResult` value. */
  reserve(reservation: Reservation, words: Uint32Array, now: number, from = 0): number {
    const found = this.table.reserve(words, now, reservation.id, from);
    if (found === ReserveResult.reserved) reservation.count++;
    return found;
  }

  /** The reservation of the key that the last `reserve` found in flight. */
  get foundReservation(): Reservation {
    return this.reservations.get(this.table.foundReservation)!;
  }

  /** The entry that the last `reserve` found. */
  get foundEntry(): number {
    return this.table.foundEntry;
  }

  /** Stores the accepted keys and releases the others. If writing the log fails, all are released. */
  settle(reservation: Reservation, result: DeliveryResult): Promise<void> | undefined {
    const omitted = reservation.early?.map((isEarly, i) => isEarly | (result.failed?.[i] ?? 0)) ?? result.failed;
    const frames = this.log && framesOf(this.table, reservation, { ...result, failed: omitted });
    if (!frames) {
      this.apply(reservation, result, result.replies);
      return undefined;
    }
    return this.store(reservation, result, frames);
  }

  /** Stores the keys of the messages that have finished before the others of their reservation, which stay reserved. */
  async acceptEarly(
    reservation: Reservation,
    isFinished: (index: number) => boolean,
    expiresAt: number,
  ): Promise<void> {
    reservation.early ??= new Uint8Array(reservation.count);
    const { early, first, count } = reservation;
    const omitted = early.map((isEarly, i) => Number(isEarly === 1 || !isFinished(i)));

    const frames = this.log && framesOf(this.table, reservation, { failed: omitted, replies: undefined, expiresAt });
    if (frames) {
      await this.log.append(frames, expiresAt);
      if (reservation.isSettled) return this.loadKeys(frames[0]!, expiresAt);
    }
    for (let i = 0; i < count; i++) {
      if (omitted[i] === 1) continue;
      this.table.accept(first + i, expiresAt);
      early[i] = 1;
    }
  }

  /** Releases the keys that a reservation still holds. */
  release(reservation: Reservation): void {
    if (reservation.isSettled) return;
    for (let i = 0; i < reservation.count; i++)
      if (reservation.early?.[i] !== 1) this.table.release(reservation.first + i);
    this.finish(reservation, new Uint8Array(reservation.count).fill(1));
  }

  /** The stored reply of an entry. */
  async readReply(number: number): Promise<Message | undefined> {
    const storedReply = this.table.replies.get(number);
    return storedReply && "segment" in storedReply ? await this.log?.readReply(storedReply) : storedReply;
  }

  async close(): Promise<void> {
    await this.log?.close();
  }

  private async store(reservation: Reservation, result: DeliveryResult, frames: readonly Buffer[]): Promise<void> {
    let written: StoredReply;
    try {
      written = await this.log!.append(frames, result.expiresAt);
    } catch (error) {
      this.release(reservation);
      throw error;
    }
    if (reservation.isSettled) this.loadKeys(frames[0]!, result.expiresAt);
    else this.apply(reservation, result, replyLocations(result, frames, written));
  }

  /** Loads keys that were released while they were being written, so that their redeliveries are recognized. */
  private loadKeys(frame: Buffer, expiresAt: number): void {
    const words = new Uint32Array(4);
    for (let at = FRAME_HEADER_SIZE; at < frame.length; at += KEY_SIZE) {
      for (let i = 0; i < 4; i++) words[i] = frame.readUInt32LE(at + 4 * i);
      this.table.load(words, expiresAt);
    }
  }

  private apply(
    reservation: Reservation,
    result: DeliveryResult,
    replies: ReadonlyMap<number, StoredReply | Message> | undefined,
  ): void {
    const { table } = this;
    const { first, count, early } = reservation;
    const { failed, expiresAt } = result;
    for (let i = 0; i < count; i++) if (failed?.[i] !== 1 && early?.[i] !== 1) table.accept(first + i, expiresAt);
    if (failed) for (let i = 0; i < count; i++) if (failed[i] === 1 && early?.[i] !== 1) table.release(first + i);
    for (const [at, storedReply] of replies ?? [])
      table.replies.set(first + at, "segment" in storedReply ? storedReply : storedReply.detach());
    this.finish(reservation, failed);
  }

  private finish(reservation: Reservation, failed: Uint8Array | undefined): void {
    this.reservations.delete(reservation.id);
    reservation.settle(failed);
  }
}

/** Encodes the accepted keys and their replies. Returns undefined if there are none. */
function framesOf(
  table: Table,
  { first, count }: Reservation,
  { failed, replies, expiresAt }: DeliveryResult,
): Buffer[] | undefined {
  let accepted = count;
  if (failed) for (let i = 0; i < count; i++) accepted -= failed[i]!;
  if (accepted === 0) return undefined;
  const frame = keysFrame(accepted);
  if (!failed) table.copyEntries(first, count, frame.words, 0);
  else {
    let at = 0;
    for (let i = 0; i < count; i++) if (failed[i] !== 1) table.copyEntries(first + i, 1, frame.words, 6 * at++);
  }
  for (let i = 0; i < accepted; i++) frame.doubles[3 * i + 2] = expiresAt;
  const frames = [seal(frame.bytes, FrameKind.keys)];
  const words = new Uint32Array(4);
  for (const [position, storedReply] of replies ?? []) {
    table.copyKey(first + position, words, 0);
    frames.push(replyFrame(words, expiresAt, storedReply));
  }
  return frames;
}

/** Returns the log locations of the replies. */
function replyLocations(
  { replies }: DeliveryResult,
  frames: readonly Buffer[],
  { segment, from }: StoredReply,
): ReadonlyMap<number, StoredReply> | undefined {
  if (!replies) return undefined;
  let at = from + frames[0]!.length;
  let next = 1;
  const locations = new Map<number, StoredReply>();
  for (const position of replies.keys()) {
    const finish = at + frames[next++]!.length;
    locations.set(position, { segment, from: at, to: finish });
    at = finish;
  }
  return locations;
}

/** The new messages of one delivery, from receipt to commit. Their duplicates wait for it to settle. */
export class Reservation {
  readonly id: number;
  /** The number of its first entry. The others are consecutive. */
  readonly first: number;
  count = 0;
  isSettled = false;
  /** 1 for each key that was accepted before the reservation settled. */
  early: Uint8Array | undefined;
  /** 1 for each new message that failed. Undefined if all were accepted. */
  private failed: Uint8Array | undefined;
  /** Created for the first waiter. */
  private settled: Promise<void> | undefined;
  private wake: (() => void) | undefined;

  constructor(id: number, first: number) {
    this.id = id;
    this.first = first;
  }

  settle(failed: Uint8Array | undefined): void {
    this.failed = failed;
    this.isSettled = true;
    this.wake?.();
  }

  /** Whether an entry's message has been accepted. */
  isAccepted(number: number): boolean {
    const index = number - this.first;
    return this.early?.[index] === 1 || (this.isSettled && this.failed?.[index] !== 1);
  }

  /** Call it only while the reservation is not settled. */
  whenSettled(): Promise<void> {
    this.settled ??= new Promise((resolve) => {
      this.wake = resolve;
    });
    return this.settled;
  }
}
