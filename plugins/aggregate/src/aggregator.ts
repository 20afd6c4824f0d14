import { createHash } from "node:crypto";
import { FieldKind, type JsonPath } from "@mqb/json";
import type { FieldReader, Reducer } from "@mqb/reducers";
import type { Clock, MessageBatch } from "@mqb/sdk";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { Key } from "./key.ts";
import type { CachedState, States } from "./states.ts";

/** One aggregate: its key, its computation and its target field. */
export interface Entry {
  readonly into: string;
  readonly path: JsonPath;
  readonly key: Key;
  readonly reducer: Reducer;
  readonly previous: boolean;
  /** The slot of the first segment of `into`. */
  readonly slot: number;
  /** The slots of the parents of `into`, which must be objects or absent. */
  readonly parents: readonly number[];
}

export interface AggregatorOptions {
  readonly onError: "drop" | "fail" | "skip";
  /** An invalid message stops the route, so those after it must not be counted before they are redelivered. */
  readonly stopsAtInvalid?: boolean;
  /** The slot of the time field, or -1 to use the clock. */
  readonly timeSlot: number;
  readonly readOnly: boolean;
  readonly clock: Clock;
}

/** The result of each entry for one message, or `undefined` where the entry was skipped. */
export type MessageResults = readonly ({ readonly json: string; readonly isLate: boolean } | undefined)[];

/** The messages of a batch that were counted before, by index. They change no state. */
export interface Repeats {
  /** 1 for a message that gets the current totals. */
  readonly covered?: Uint8Array | undefined;
  /** The results that a message got the first time. */
  readonly earlier?: readonly (MessageResults | undefined)[] | undefined;
}

/**
 * The results of a batch. Per-entry arrays are indexed by `index * entries + entry`. A message with a reason has
 * changed no state, except with `on_error: skip`.
 */
export interface BatchResults {
  readonly batch: MessageBatch;
  readonly repeats: Repeats;
  /** The results as JSON, unordered. */
  readonly results: GrowingBuffer;
  /** The byte range of each result. An end of 0 marks a skipped entry. */
  readonly from: Uint32Array;
  readonly to: Uint32Array;
  /** 1 for a message older than the newest of its key. Undefined if there are none. */
  late: Uint8Array | undefined;
  /** The first reason why each message could not be aggregated. */
  readonly reasons: (string | undefined)[];
  /** The `FieldKind` of the first segment of each `into`. */
  readonly kinds: Uint8Array;
}

/** Longer keys are hashed, to bound memory. */
const MAX_KEY_LENGTH = 255;

/** Applies the messages of a batch to their states, in order. */
export class Aggregator {
  readonly entries: readonly Entry[];
  private readonly reader: FieldReader;
  private readonly options: AggregatorOptions;
  private readonly timed: boolean;
  /** The current message's new state, by entry. */
  private readonly next: unknown[];
  private readonly cached: (CachedState | undefined)[];
  private readonly currentKeys: (string | undefined)[];
  /** The size of the last batch's results. */
  private resultBytes = 0;
  private now = 0;
  private reason = "";

  constructor(entries: readonly Entry[], reader: FieldReader, options: AggregatorOptions) {
    this.entries = entries;
    this.reader = reader;
    this.options = options;
    this.timed = entries.some(({ reducer }) => reducer.timed);
    this.next = new Array<unknown>(entries.length);
    this.cached = new Array<CachedState | undefined>(entries.length);
    this.currentKeys = new Array<string | undefined>(entries.length);
  }

  /** Returns the key of each message and entry, or undefined where a value is missing. */
  keys(batch: MessageBatch): (string | undefined)[] {
    const { entries, reader } = this;
    const count = entries.length;
    const keys = new Array<string | undefined>(batch.length * count);
    reader.begin(batch);
    for (let index = 0; index < batch.length; index++) {
      reader.moveTo(index);
      for (let e = 0; e < count; e++) keys[index * count + e] = reader.isObject ? this.key(e) : undefined;
    }
    return keys;
  }

  /** Pass `keys` if they were already computed. */
  aggregate(
    batch: MessageBatch,
    states: States,
    repeats: Repeats,
    keys?: readonly (string | undefined)[],
  ): BatchResults {
    const size = batch.length * this.entries.length;
    const batchResults: BatchResults = {
      batch,
      repeats,
      results: new GrowingBuffer(Math.ceil(this.resultBytes * 1.1)),
      from: new Uint32Array(size),
      to: new Uint32Array(size),
      late: undefined,
      reasons: new Array<string | undefined>(batch.length),
      kinds: new Uint8Array(size),
    };
    this.begin(batch);
    for (let index = 0; index < batch.length; index++) {
      this.aggregateMessage(index, batchResults, states, keys);
      if (this.options.stopsAtInvalid && batchResults.reasons[index] !== undefined) {
        batchResults.reasons.fill(batchResults.reasons[index], index);
        break;
      }
    }
    this.resultBytes = batchResults.results.length;
    return batchResults;
  }

  /** Whether a message has changed its states, now or before. */
  isCounted({ reasons }: BatchResults, index: number): boolean {
    return reasons[index] === undefined || this.options.onError === "skip";
  }

  /** Copies the results of a message out of those of its batch. */
  resultsOf({ results, from, to, late }: BatchResults, index: number): MessageResults {
    return this.entries.map((_, e) => {
      const at = index * this.entries.length + e;
      return to[at] === 0
        ? undefined
        : { json: results.bytes.toString("utf8", from[at], to[at]), isLate: !!late?.[at] };
    });
  }

  /**
   * Reapplies the messages of one entry whose keys are in `reloadedKeys`, after their states were reloaded. A store without
   * atomic writes has accepted the other keys, so the batch cannot be repeated as a whole.
   */
  reapply(
    batchResults: BatchResults,
    e: number,
    reloadedKeys: ReadonlySet<string>,
    states: States,
    keys: readonly (string | undefined)[],
  ): void {
    const { reader, entries } = this;
    this.begin(batchResults.batch);
    for (let index = 0; index < batchResults.batch.length; index++) {
      const at = index * entries.length + e;
      const key = keys[at];
      // Skipped and rejected messages changed no state.
      if (key === undefined || !reloadedKeys.has(key) || batchResults.to[at] === 0) continue;
      if (!this.isCounted(batchResults, index) || batchResults.repeats.earlier?.[index]) continue;
      reader.moveTo(index);
      const cached = states.find(e, key);
      if (this.compute(e, cached?.state, batchResults, at)) states.set(e, key, cached, this.next[e]);
      else batchResults.reasons[index] ??= this.reason;
    }
  }

  private begin(batch: MessageBatch): void {
    this.reader.begin(batch);
    if (this.timed && this.options.timeSlot < 0) this.now = this.options.clock.now() / 1000;
  }

  private aggregateMessage(
    index: number,
    batchResults: BatchResults,
    states: States,
    keys: readonly (string | undefined)[] | undefined,
  ): void {
    const { reader, entries, options } = this;
    const count = entries.length;
    const from = index * count;
    reader.moveTo(index);
    if (!reader.isObject) {
      batchResults.reasons[index] = reader.exceededLimit() ?? "the payload is not a JSON object";
      return;
    }
    const earlier = batchResults.repeats.earlier?.[index];
    const isRepeat = earlier !== undefined || batchResults.repeats.covered?.[index] === 1;
    let reason: string | undefined;
    for (let e = 0; e < count; e++) {
      const at = from + e;
      batchResults.kinds[at] = reader.kind(entries[e]!.slot);
      const key = (this.currentKeys[e] = keys ? keys[at] : this.key(e));
      if (key === undefined) {
        reason ??= reader.exceededLimit() ?? `its key for "${entries[e]!.into}" has no value`;
        continue;
      }
      const cached = (this.cached[e] = states.find(e, key));
      const result = earlier?.[e];
      if (result && this.hasValidParents(e)) writeEarlier(result, batchResults, at);
      else if (!this.compute(e, cached?.state, batchResults, at, isRepeat)) reason ??= this.reason;
    }
    if (reason !== undefined) {
      batchResults.reasons[index] = reason;
      if (options.onError !== "skip") return;
    }
    if (options.readOnly || isRepeat) return;
    for (let e = 0; e < count; e++) {
      if (batchResults.to[from + e]! > 0) states.set(e, this.currentKeys[e]!, this.cached[e], this.next[e]);
    }
  }

  /**
   * Computes `next[e]` and writes the result. Returns false and sets `reason` on failure.
   * @param isRepeat `before` includes the message. It is still computed, so that an invalid message is rejected again.
   */
  private compute(e: number, before: unknown, batchResults: BatchResults, at: number, isRepeat = false): boolean {
    const { reducer, previous } = this.entries[e]!;
    const { reader, now } = this;
    const { results } = batchResults;
    const { timeSlot } = this.options;
    const time = reducer.timed && timeSlot >= 0 ? reader.time(timeSlot) : now;
    const start = results.length;
    batchResults.to[at] = 0;
    if (time === undefined) {
      this.reason = `the field ${reader.name(timeSlot)} is missing or not a time; convert it in an edit step, with epoch or parseDate`;
      return false;
    }
    if (!this.hasValidParents(e)) return false;
    const after = reducer.update(reader, before, time);
    const newKey = previous && before === undefined;
    if (after !== undefined) {
      this.next[e] = after;
      if (newKey) results.text("null");
      const shown = previous || (isRepeat && before !== undefined) ? before : after;
      if (newKey || reducer.writeResult(reader, shown, previous ? time : undefined, results)) {
        batchResults.from[at] = start;
        batchResults.to[at] = results.length;
        if (reducer.late && !isRepeat) (batchResults.late ??= new Uint8Array(batchResults.to.length))[at] = 1;
        return true;
      }
    }
    results.length = start;
    this.reason = reducer.reason;
    return false;
  }

  /** Whether all parents of `into` are objects or absent. */
  private hasValidParents(e: number): boolean {
    const { parents, into } = this.entries[e]!;
    const { reader } = this;
    for (let i = 0; i < parents.length; i++) {
      const parentKind = reader.kind(parents[i]!);
      if (parentKind === FieldKind.absent || parentKind === FieldKind.object) continue;
      this.reason = `the field ${reader.name(parents[i]!)} is not an object that "${into}" could be written into`;
      return false;
    }
    return true;
  }

  private key(e: number): string | undefined {
    const key = this.entries[e]!.key(this.reader);
    if (key === undefined || key === "") return undefined;
    if (key.length <= MAX_KEY_LENGTH) return key;
    return `#${createHash("sha256").update(key).digest("base64url")}`;
  }
}

function writeEarlier(
  { json, isLate }: NonNullable<MessageResults[number]>,
  batchResults: BatchResults,
  at: number,
): void {
  const { results, from, to } = batchResults;
  from[at] = results.length;
  results.text(json);
  to[at] = results.length;
  if (isLate) (batchResults.late ??= new Uint8Array(to.length))[at] = 1;
}
