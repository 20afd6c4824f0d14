import { hash } from "node:crypto";
import type { InputCapabilities, MessageBatch, OpenContext } from "@mqb/sdk";
import type { Aggregator, BatchResults, MessageResults } from "./aggregator.ts";
import { type Kept, KeptResults } from "./kept-results.ts";

/** How much of the settled batches is remembered, in case the source reads them again. */
const RECENT_MESSAGES = 65_536;
const RECENT_BYTES = 8 * 1024 * 1024;
const RECENT_BATCHES = 1024;
/** A source that goes back over settled messages does so right after a failure or a reconnect. */
const EXPIRY_MS = 5 * 60_000;

type Selection = (index: number) => boolean;

/** Follows one batch until it is settled. */
export interface Receipt {
  /** The results of the messages that were counted before, by index. */
  readonly earlier: readonly (MessageResults | undefined)[] | undefined;
  /** Reports that the totals with this batch are stored. */
  count(results: BatchResults): void;
  /** Reports messages that are acknowledged before the rest. */
  acknowledge(isAcked: Selection): void;
  /** @param isReturned Selects the messages that were nacked or have failed. Default: none. */
  settle(isReturned: Selection | undefined): void;
  /** Reports that the source has not accepted the acknowledgments. */
  commitFailed(): void;
}

interface Tracked {
  readonly batch: MessageBatch;
  readonly opening: number;
  readonly hasPosition: Selection;
  readonly earlier: Receipt["earlier"];
  results?: BatchResults;
  acked?: Selection;
  /** Set once the source may deliver the batch again. It selects the messages for which that is certain. */
  isReturned?: Selection;
  /** What was kept of each message. */
  kept?: (Kept | undefined)[];
}

/**
 * Recognizes redelivered messages that have no source position, and returns the results that they got the first time. It lasts
 * as long as the route, and each result is reused once.
 *
 * - A message that was nacked or abandoned is recognized by its keys and its stable id, or its location in a file or table.
 *   Without a stable id, an equal payload also matches. If that is another message, the redelivered one is counted in its place.
 * - A log goes back over acknowledged messages too, and an output cannot see what the source was told. So a failure also keeps
 *   the recent batches. Those messages may never return, so they need an equal id or location and an equal payload, and expire.
 *
 * Until something fails, it only holds references to the batches.
 */
export class Redeliveries {
  private readonly aggregator: Aggregator;
  private readonly context: Pick<OpenContext, "clock" | "log">;
  private readonly isOutput: boolean;
  private readonly hasStableIds: boolean;
  private readonly redelivers: boolean;
  /** Whether one returned message can bring back others. */
  private readonly rewinds: boolean;
  /** Whether a failed message may be sent again without being counted, so that no other may take its place. */
  private readonly keepsFailed: boolean;
  private readonly kept = new KeptResults();
  private readonly unsettled = new Set<Tracked>();
  private readonly recent = new Set<Tracked>();
  private readonly recentSize = { messages: 0, bytes: 0 };
  /** The first nacked message of each batch. Until they have returned, the source may go back over what it delivers. */
  private readonly awaited = new Set<string>();
  private opening = 0;
  private expiresAt = 0;
  private hasWarned = false;

  /** @param source On an input, its capabilities. */
  constructor(aggregator: Aggregator, { clock, log, routeInput }: OpenContext, source: InputCapabilities | undefined) {
    const input = source ?? routeInput;
    this.aggregator = aggregator;
    this.context = { clock, log };
    this.isOutput = source === undefined;
    this.hasStableIds = input?.stableIds === true && !input.volatile?.includes("id");
    this.redelivers = input !== undefined && input.redelivery !== "none";
    this.rewinds = this.redelivers && input!.orderedCommit && (!this.isOutput || this.hasStableIds);
    this.keepsFailed = this.isOutput && !input?.listener;
  }

  /** Takes the earlier results of a batch's messages. Returns `undefined` if all of them have a position. */
  receive(batch: MessageBatch, hasPosition: Selection): Receipt | undefined {
    let first = 0;
    while (first < batch.length && hasPosition(first)) first++;
    if (first === batch.length) return undefined;

    const tracked: Tracked = { batch, opening: this.opening, hasPosition, earlier: this.take(batch, hasPosition) };
    if (this.awaited.size > 0) tracked.isReturned = () => false;
    this.unsettled.add(tracked);
    return {
      earlier: tracked.earlier,
      count: (results) => {
        tracked.results = results;
        this.keep(tracked);
      },
      acknowledge(isAcked) {
        tracked.acked = isAcked;
      },
      settle: (isReturned) => this.settle(tracked, isReturned),
      commitFailed: () => {
        // Others are among the recent batches, which is safer, because the acknowledgments may have arrived after all.
        if (this.hasStableIds || batch.locate) return;
        tracked.isReturned = (index) => !tracked.acked?.(index);
        this.keep(tracked);
      },
    };
  }

  /** On an output: forgets the failed messages that a retry has finished, so that they cannot match others. */
  sent(batch: MessageBatch, hasFailed: Selection): void {
    if (this.kept.size === 0) return;

    const keys = this.keysOf(batch);
    for (let index = 0; index < batch.length; index++) {
      if (hasFailed(index)) {
        this.expectRepeats();
        continue;
      }
      const kept = this.kept.find(
        this.nameOf(batch, index, keys),
        ({ id, payload }) => !payload && id === batch.id(index),
      );
      if (!kept) continue;
      this.kept.delete(kept);
      this.kept.add({ ...kept, names: kept.names.slice(0, 1), payload: payloadHash(batch, index), expires: true });
    }
  }

  /** Called whenever the step opens. After a reconnect, the unsettled messages return, and acknowledgments may have been lost. */
  open(): void {
    this.opening += 1;
    this.expectRepeats();
    for (const tracked of this.unsettled) this.settle(tracked, (index) => !tracked.acked?.(index));
    if (this.redelivers) this.keepRecent();
    this.awaited.clear();
  }

  /** Postpones the expiry, because the source may now go back. */
  private expectRepeats(): void {
    this.expiresAt = this.context.clock.monotonic() + EXPIRY_MS;
  }

  private take(batch: MessageBatch, hasPosition: Selection): Receipt["earlier"] {
    const { kept, awaited } = this;
    if (kept.size + awaited.size > 0 && this.context.clock.monotonic() > this.expiresAt) {
      kept.deleteExpiring();
      awaited.clear();
      this.expectRepeats();
    }
    if (kept.size + awaited.size === 0) return undefined;

    const keys = this.keysOf(batch);
    for (let index = 0; index < batch.length && awaited.size > 0; index++)
      awaited.delete(this.nameOf(batch, index, keys));

    const earlier = new Array<MessageResults | undefined>(batch.length).fill(undefined);
    const takeBy = (nameOf: (index: number) => string): void => {
      for (let index = 0; index < batch.length && kept.size > 0; index++) {
        if (earlier[index] || hasPosition(index)) continue;
        const found = kept.find(nameOf(index), (one) => this.matches(one, batch, index));
        if (!found) continue;
        kept.delete(found);
        earlier[index] = found.results;
      }
    };
    takeBy((index) => this.nameOf(batch, index, keys));
    if (this.matchesPayloads) takeBy((index) => payloadName(batch, index, keys));

    if (!earlier.some(Boolean)) return undefined;
    this.expectRepeats();
    return earlier;
  }

  private matches({ id, opening, payload }: Kept, batch: MessageBatch, index: number): boolean {
    if (this.keepsFailed && opening === this.opening && id !== batch.id(index)) return false;
    return payload === undefined || payload === payloadHash(batch, index);
  }

  private settle(tracked: Tracked, isReturned: Selection | undefined): void {
    if (!this.unsettled.delete(tracked)) return;

    const { batch } = tracked;
    const first = isReturned ? Array.from({ length: batch.length }).findIndex((_, index) => isReturned(index)) : -1;
    if (!isReturned || first < 0) {
      if (this.redelivers && !tracked.isReturned) this.remember(tracked);
      return;
    }

    this.expectRepeats();
    if (this.rewinds) {
      this.keepRecent();
      if (!this.isOutput) this.awaited.add(this.nameOf(batch, first, this.keysOf(batch)));
    }
    tracked.isReturned = isReturned;
    this.keep(tracked);
  }

  private remember(tracked: Tracked): void {
    const { recent, recentSize: size } = this;
    recent.add(tracked);
    size.messages += tracked.batch.length;
    size.bytes += bytesOf(tracked);
    for (const oldest of recent) {
      if (size.messages <= RECENT_MESSAGES && size.bytes <= RECENT_BYTES && recent.size <= RECENT_BATCHES) break;
      recent.delete(oldest);
      size.messages -= oldest.batch.length;
      size.bytes -= bytesOf(oldest);
    }
  }

  /** Keeps the batches that were settled recently or are in flight, in case the source goes back over them. */
  private keepRecent(): void {
    for (const tracked of [...this.recent, ...this.unsettled]) {
      if (tracked.isReturned) continue;
      tracked.isReturned = () => false;
      this.keep(tracked);
    }
    this.recent.clear();
    Object.assign(this.recentSize, { messages: 0, bytes: 0 });
  }

  /** Keeps the results of a batch's counted messages. It is called again whenever more is known about the batch. */
  private keep(tracked: Tracked): void {
    const { batch, opening, hasPosition, earlier, results, isReturned } = tracked;
    if (!isReturned) return;

    const keys = this.keysOf(batch);
    const kept = (tracked.kept ??= []);
    for (let index = 0; index < batch.length; index++) {
      const isCounted = earlier?.[index] || (results && this.aggregator.isCounted(results, index));
      if (hasPosition(index) || !isCounted) continue;

      const isCertain = isReturned(index);
      const before = kept[index];
      // A result that is gone was reused already. One that remains is replaced once its redelivery is certain.
      if (before && !(isCertain && before.payload !== undefined && this.kept.delete(before))) continue;
      if (!isCertain && !this.hasStableIds && !batch.locate) continue;

      const names = [this.nameOf(batch, index, keys)];
      if (isCertain && this.matchesPayloads) names.push(payloadName(batch, index, keys));
      kept[index] = {
        results: earlier?.[index] ?? this.aggregator.resultsOf(results!, index),
        id: batch.id(index),
        opening,
        names,
        payload: isCertain ? undefined : payloadHash(batch, index),
        // An output does not learn that the route has given a failed message up.
        expires: !isCertain || (this.isOutput && !this.hasStableIds),
      };
      this.kept.add(kept[index]!);
    }
    if (this.kept.shrink() > 0) this.warn();
  }

  private get matchesPayloads(): boolean {
    return this.redelivers && !this.hasStableIds;
  }

  private nameOf(batch: MessageBatch, index: number, keys: Keys): string {
    const location = batch.locate?.(index);
    const id = this.hasStableIds || location === undefined ? batch.id(index) : undefined;
    return `${id ?? ""}\n${location ?? ""}\n${keys(index)}`;
  }

  private keysOf(batch: MessageBatch): Keys {
    const keys = this.aggregator.keys(batch);
    const count = this.aggregator.entries.length;
    return (index) => keys.slice(index * count, (index + 1) * count).join("\n");
  }

  private warn(): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    this.context.log.warn("aggregate cannot remember all nacked messages, and counts the oldest again if they return");
  }
}

/** Returns the keys of a message's totals, as one string. */
type Keys = (index: number) => string;

function payloadName(batch: MessageBatch, index: number, keys: Keys): string {
  return `${payloadHash(batch, index)} ${keys(index)}`;
}

function payloadHash(batch: MessageBatch, index: number): string {
  return hash("sha1", batch.payload(index), "base64url");
}

function bytesOf({ batch, results }: Tracked): number {
  return batch.byteLength + (results?.results.length ?? 0);
}
