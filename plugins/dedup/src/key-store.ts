import type { Message } from "@mqb/core/plugin";
import { Holder } from "./holder.ts";
import { replyFrame, FRAME_HEADER_SIZE, KEY_SIZE, Kind, keysFrame, seal } from "./log/frame.ts";
import type { Log, StoredReply } from "./log/log.ts";
import { Found, type Table } from "./table/table.ts";

/** The outcome of a delivery's new messages. */
export interface DeliveryResult {
  /** 1 for each message that failed. Undefined if all were accepted. */
  readonly failed: Uint8Array | undefined;
  /** The replies, by index. */
  readonly replies: ReadonlyMap<number, Message> | undefined;
  /** When the accepted keys expire, in Unix milliseconds. */
  readonly expiresAt: number;
}

/** The stored and reserved keys of one store, shared by all routes that use it. */
export class KeyStore {
  /** The hash seed. */
  readonly seed: Uint8Array;
  readonly table: Table<StoredReply | Message>;
  private readonly log: Log | undefined;
  private readonly holders = new Map<number, Holder>();
  private lastHolder = 0;

  constructor(seed: Uint8Array, table: Table<StoredReply | Message>, log?: Log) {
    this.seed = seed;
    this.table = table;
    this.log = log;
  }

  /** Creates a holder for up to `count` keys, which must be reserved without an intervening `await`. */
  begin(count: number, now: number): Holder {
    this.table.evict(now);
    const id = ++this.lastHolder;
    const holder = new Holder(id, this.table.begin(count));
    this.holders.set(id, holder);
    return holder;
  }

  /** Reserves the key at word offset `from` unless it is known. Returns a `Found` value. */
  take(holder: Holder, words: Uint32Array, now: number, from = 0): number {
    const found = this.table.reserve(words, now, holder.id, from);
    if (found === Found.nothing) holder.count++;
    return found;
  }

  /** The holder of the key that the last `take` found in flight. */
  get inFlightWith(): Holder {
    return this.holders.get(this.table.foundHolder)!;
  }

  /** The entry that the last `take` found. */
  get foundNumber(): number {
    return this.table.foundNumber;
  }

  /** Stores the accepted keys and releases the others. If writing the log fails, all are released. */
  settle(holder: Holder, result: DeliveryResult): Promise<void> | undefined {
    const frames = this.log && framesOf(this.table, holder, result);
    if (!frames) {
      this.apply(holder, result, result.replies);
      return undefined;
    }
    return this.store(holder, result, frames);
  }

  /** Releases all keys of a holder. */
  release(holder: Holder): void {
    if (holder.isSettled) return;
    for (let i = 0; i < holder.count; i++) this.table.release(holder.first + i);
    this.end(holder, new Uint8Array(holder.count).fill(1));
  }

  /** The stored reply of an entry. */
  async answer(number: number): Promise<Message | undefined> {
    const answer = this.table.replies.get(number);
    return answer && "segment" in answer ? await this.log?.answer(answer) : answer;
  }

  async close(): Promise<void> {
    await this.log?.close();
  }

  private async store(holder: Holder, result: DeliveryResult, frames: readonly Buffer[]): Promise<void> {
    let written: StoredReply;
    try {
      written = await this.log!.append(frames, result.expiresAt);
    } catch (error) {
      this.release(holder);
      throw error;
    }
    if (holder.isSettled) this.learn(frames[0]!, result.expiresAt);
    else this.apply(holder, result, replyLocations(result, frames, written));
  }

  /** Loads keys that were released while they were being written, so that their redeliveries are recognized. */
  private learn(frame: Buffer, expiresAt: number): void {
    const words = new Uint32Array(4);
    for (let at = FRAME_HEADER_SIZE; at < frame.length; at += KEY_SIZE) {
      for (let i = 0; i < 4; i++) words[i] = frame.readUInt32LE(at + 4 * i);
      this.table.load(words, expiresAt);
    }
  }

  private apply(
    holder: Holder,
    result: DeliveryResult,
    replies: ReadonlyMap<number, StoredReply | Message> | undefined,
  ): void {
    const { table } = this;
    const { first, count } = holder;
    const { failed, expiresAt } = result;
    for (let i = 0; i < count; i++) if (failed?.[i] !== 1) table.accept(first + i, expiresAt);
    if (failed) for (let i = 0; i < count; i++) if (failed[i] === 1) table.release(first + i);
    for (const [at, answer] of replies ?? [])
      table.replies.set(first + at, "segment" in answer ? answer : answer.detach());
    this.end(holder, failed);
  }

  private end(holder: Holder, failed: Uint8Array | undefined): void {
    this.holders.delete(holder.id);
    holder.settle(failed);
  }
}

/** Encodes the accepted keys and their replies. Returns undefined if there are none. */
function framesOf(
  table: Table,
  { first, count }: Holder,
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
  const frames = [seal(frame.bytes, Kind.keys)];
  const words = new Uint32Array(4);
  for (const [position, answer] of replies ?? []) {
    table.copyKey(first + position, words, 0);
    frames.push(replyFrame(words, expiresAt, answer));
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
  const places = new Map<number, StoredReply>();
  for (const position of replies.keys()) {
    const end = at + frames[next++]!.length;
    places.set(position, { segment, from: at, to: end });
    at = end;
  }
  return places;
}
