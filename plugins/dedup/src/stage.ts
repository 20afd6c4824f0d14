import {
  AbortScope,
  ACK,
  type Disposition,
  type InputCapabilities,
  type Message,
  type MessageBatch,
  type MiddlewareContext,
  nack,
  orAborted,
  reply,
  sessionKey,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import { settleNacked, within } from "@mqb/sdk/unstable";
import { closedError, errors } from "./errors.ts";
import type { KeyHash } from "./key/hash.ts";
import type { KeyReader } from "./key/reader.ts";
import type { KeyStore, Reservation } from "./key-store.ts";
import { ReserveResult } from "./table/table.ts";

/** How long a duplicate waits for the first message's result before it is nacked. */
export const MAX_WAIT_MS = 5 * 60_000;
const WARNED_KEYLESS = sessionKey("warned about missing keys");

export interface DeduplicationOptions {
  readonly keyStore: KeyStore;
  readonly keys: KeyReader;
  /** Receives the hashes that `keys` computes. */
  readonly hash: KeyHash;
  readonly ttlMs: number;
  readonly replays: boolean;
  /** Releases the shared key store. */
  readonly release: () => Promise<void>;
}

export type DeduplicationContext = MiddlewareContext<InputCapabilities>;

/** A duplicate of a message in flight. It gets that message's disposition. */
interface Duplicate {
  readonly at: number;
  readonly reservation: Reservation;
  /** The key's entry number. */
  readonly number: number;
}

/** The classification of a batch. */
interface Classified {
  readonly batch: MessageBatch;
  readonly reservation: Reservation;
  /** The indexes of the new messages, or undefined if all are new. */
  readonly kept: Uint32Array | undefined;
  readonly waiting: readonly Duplicate[];
  /** The indexes and entries of duplicates that may have a stored reply. */
  readonly replied: readonly (readonly [at: number, number: number])[];
}

/**
 * Passes on messages whose key is new. A key is reserved from receipt to commit, and stored after the sink accepts the
 * message and before the source is acked. Duplicates are acked, or share the result of a first message that is still in
 * flight.
 *
 * `reservations` holds one entry for each uncommitted delivery. Closing releases their keys, and no commit reaches the source
 * after that, so the source redelivers exactly the messages whose keys may not be stored.
 */
export class Deduplicator implements Stage {
  private readonly options: DeduplicationOptions;
  private readonly context: DeduplicationContext;
  private readonly reservations = new Set<Reservation>();
  private readonly closing = new AbortScope();
  private words = new Uint32Array(0);

  constructor(options: DeduplicationOptions, context: DeduplicationContext) {
    this.options = options;
    this.context = context;
  }

  process(batch: MessageBatch): StageResult {
    const classified = this.classify(batch);
    const { kept } = classified;
    return {
      batch: kept ? batch.select(kept) : batch,
      origins: kept,
      counted: true,
      onCommit: (dispositions) => this.commit(classified, dispositions),
      onCommitPart: (dispositions) => this.commitPart(classified, dispositions),
    };
  }

  beforeClose(): void {
    this.closing.abort();
    for (const reservation of this.reservations) this.options.keyStore.release(reservation);
    this.reservations.clear();
  }

  close(): Promise<void> {
    return this.options.release();
  }

  private classify(batch: MessageBatch): Classified {
    const { keyStore, replays } = this.options;
    const now = this.context.clock.now();
    const reservation = keyStore.begin(batch.length, now);
    this.reservations.add(reservation);
    const waiting: Duplicate[] = [];
    const replied: [number, number][] = [];
    let kept: Uint32Array | undefined;
    const words = this.readKeys(batch);
    for (let at = 0; at < batch.length; at++) {
      const found = keyStore.reserve(reservation, words, now, 4 * at);
      if (found === ReserveResult.reserved) {
        if (kept) kept[reservation.count - 1] = at;
        continue;
      }
      kept ??= leadingIndices(at, batch.length);
      if (found === ReserveResult.inFlight)
        waiting.push({ at, reservation: keyStore.foundReservation, number: keyStore.foundEntry });
      else if (replays) replied.push([at, keyStore.foundEntry]);
    }
    const duplicates = batch.length - reservation.count - waiting.length;
    if (duplicates > 0) this.context.accounting.settle("deduplicated", duplicates);
    return { batch, reservation, kept: kept?.subarray(0, reservation.count), waiting, replied };
  }

  /** Hashes the whole batch first (four words per key), so that the table lookups can overlap in the CPU. */
  private readKeys(batch: MessageBatch): Uint32Array {
    const { keys, hash } = this.options;
    if (this.words.length < 4 * batch.length) this.words = new Uint32Array(4 * batch.length);
    const { words } = this;
    let keyless = 0;
    keys.begin(batch);
    for (let at = 0; at < batch.length; at++) {
      if (!keys.read(at)) keyless++;
      for (let i = 0; i < 4; i++) words[4 * at + i] = hash.words[i]!;
    }
    if (keyless > 0) warnMissingKeys(keyless, batch.length, this.context);
    return words;
  }

  /** Stores the keys of the finished messages. Stored replies, and duplicates of unfinished messages, wait for `commit`. */
  private async commitPart(
    { reservation, kept, waiting, replied }: Classified,
    given: readonly (Disposition | undefined)[],
  ): Promise<(Disposition | undefined)[]> {
    const { keyStore, replays, ttlMs } = this.options;
    if (this.closing.signal.aborted) throw closedError();

    const finished = given.map((disposition) => (replays && disposition?.type === "reply" ? undefined : disposition));
    const isFinished = (index: number): boolean => isProcessed(finished[kept?.[index] ?? index]);
    await keyStore.acceptEarly(reservation, isFinished, this.context.clock.now() + ttlMs);
    if (this.closing.signal.aborted) throw closedError();

    for (const [at] of replied) finished[at] = undefined;
    for (const duplicate of waiting) {
      if (replays || !duplicate.reservation.isAccepted(duplicate.number)) finished[duplicate.at] = undefined;
    }
    return finished;
  }

  /** Stores the keys of the accepted messages, and returns the dispositions with those of the duplicates. */
  private async commit(
    classified: Classified,
    given: readonly Disposition[] | undefined,
  ): Promise<readonly Disposition[] | undefined> {
    const { batch, reservation, kept, waiting, replied } = classified;
    if (this.closing.signal.aborted) throw closedError();
    const ofKept = given && kept ? Array.from(kept, (at) => given[at]!) : given;
    const stored = this.options.keyStore.settle(reservation, {
      failed: failedOf(ofKept),
      replies: this.options.replays ? repliesOf(ofKept) : undefined,
      expiresAt: this.context.clock.now() + this.options.ttlMs,
    });
    if (stored) await stored;
    this.reservations.delete(reservation);
    // The source is closed. It redelivers these messages, which are then recognized.
    if (this.closing.signal.aborted) throw closedError();
    if (waiting.length === 0 && replied.length === 0) return given;
    const dispositions = given?.slice() ?? new Array<Disposition>(batch.length).fill(ACK);
    for (const [at, number] of replied) await this.replay(dispositions, at, number);
    if (waiting.length > 0) await this.resolveDuplicates(waiting, dispositions, batch);
    if (this.closing.signal.aborted) throw closedError();
    return dispositions;
  }

  /** Waits for the first messages, and nacks the duplicates of those that failed. */
  private async resolveDuplicates(
    waiting: readonly Duplicate[],
    dispositions: Disposition[],
    batch: MessageBatch,
  ): Promise<void> {
    await this.waitUntilSettled(waiting.filter(({ reservation, number }) => !reservation.isAccepted(number)));
    let deduplicated = 0;
    const nacked: number[] = [];
    for (const { at, reservation, number } of waiting) {
      if (reservation.isAccepted(number)) {
        deduplicated++;
        if (this.options.replays) await this.replay(dispositions, at, number);
      } else {
        dispositions[at] = nack(errors.FIRST_FAILED({}));
        nacked.push(at);
      }
    }
    if (!this.closing.signal.aborted) await settleDuplicates(deduplicated, nacked, batch, this.context);
  }

  /** Resolves when all reservations are settled, on timeout, or on close. */
  private async waitUntilSettled(waiting: readonly Duplicate[]): Promise<void> {
    const open = new Set(waiting.map((item) => item.reservation).filter((reservation) => !reservation.isSettled));
    if (open.size === 0) return;
    const settled = Promise.all(Array.from(open, (reservation) => reservation.whenSettled()));
    await within(this.context.clock, MAX_WAIT_MS, orAborted(settled, this.closing.signal)).catch(() => {});
  }

  private async replay(dispositions: Disposition[], at: number, number: number): Promise<void> {
    const storedReply: Message | undefined = await this.options.keyStore.readReply(number);
    if (storedReply) dispositions[at] = reply(storedReply);
  }
}

/** Warns once per route, then logs at debug level. */
export function warnMissingKeys(count: number, total: number, { log, session }: DeduplicationContext): void {
  const text = `${count} of ${total} messages lack a value of the deduplication key, so their message id is used`;
  log[session.first(WARNED_KEYLESS) ? "warn" : "debug"](text);
}

/** Counts the duplicates that have waited for a first message. `nacked` has the indices of those whose first message failed. */
export async function settleDuplicates(
  deduplicated: number,
  nacked: readonly number[],
  batch: MessageBatch,
  context: DeduplicationContext,
): Promise<void> {
  context.accounting.settle("deduplicated", deduplicated);
  if (nacked.length > 0) await settleNacked(batch.select(Uint32Array.from(nacked)), errors.FIRST_FAILED({}), context);
}

/** Returns the indexes `0..count` in an array of `length`. */
function leadingIndices(count: number, length: number): Uint32Array {
  const positions = new Uint32Array(length);
  for (let i = 0; i < count; i++) positions[i] = i;
  return positions;
}

/** A source redelivers a nacked message, and a requester may repeat a request after its error reply. Neither is a duplicate. */
function maySendAgain(disposition: Disposition): boolean {
  return disposition.type === "nack" || (disposition.type === "reject" && disposition.failedRequest !== undefined);
}

export function isProcessed(disposition: Disposition | undefined): boolean {
  return disposition !== undefined && !maySendAgain(disposition);
}

/** Returns 1 for each message that may be sent again, or undefined if there is none. */
export function failedOf(keptDispositions: readonly Disposition[] | undefined): Uint8Array | undefined {
  if (!keptDispositions?.some(maySendAgain)) return undefined;
  return Uint8Array.from(keptDispositions, (item) => (maySendAgain(item) ? 1 : 0));
}

function repliesOf(keptDispositions: readonly Disposition[] | undefined): ReadonlyMap<number, Message> | undefined {
  const replies = new Map<number, Message>();
  keptDispositions?.forEach((item, at) => {
    if (item.type === "reply") replies.set(at, item.message);
  });
  return replies.size > 0 ? replies : undefined;
}
