import { createHash } from "node:crypto";
import type { Clock, MessageBatch } from "@mqb/core/plugin";
import { FieldKind, type JsonPath } from "@mqb/json";
import type { FieldReader } from "./field-reader.ts";
import type { Key } from "./key.ts";
import type { Kind } from "./kinds/kind.ts";
import { Output } from "./output.ts";
import type { CachedState } from "./states/cached-state.ts";
import type { States } from "./states/states.ts";

/** One aggregate: its key, its computation and its target field. */
export interface Entry {
  readonly into: string;
  readonly path: JsonPath;
  readonly key: Key;
  readonly kind: Kind;
  readonly previous: boolean;
  /** The slot of the first segment of `into`. */
  readonly slot: number;
  /** The slots of the parents of `into`, which must be objects or absent. */
  readonly parents: readonly number[];
}

export interface FoldRules {
  readonly onError: "drop" | "fail" | "skip";
  /** The slot of the time field, or -1 to use the clock. */
  readonly timeSlot: number;
  readonly readOnly: boolean;
  readonly clock: Clock;
}

/**
 * The results of a batch. Per-entry arrays are indexed by `index * entries + entry`. A message with a reason has
 * changed no state, except with `on_error: skip`.
 */
export interface Folded {
  readonly batch: MessageBatch;
  /** The results as JSON, unordered. */
  readonly shown: Output;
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
  private readonly reading: FieldReader;
  private readonly rules: FoldRules;
  private readonly timed: boolean;
  /** The current message's new state, by entry. */
  private readonly next: unknown[];
  private readonly held: (CachedState | undefined)[];
  private readonly own: (string | undefined)[];
  /** Reused for each batch. */
  private readonly shown = new Output(0);
  private now = 0;
  private reason = "";

  constructor(entries: readonly Entry[], reading: FieldReader, rules: FoldRules) {
    this.entries = entries;
    this.reading = reading;
    this.rules = rules;
    this.timed = entries.some(({ kind }) => kind.timed);
    this.next = new Array<unknown>(entries.length);
    this.held = new Array<CachedState | undefined>(entries.length);
    this.own = new Array<string | undefined>(entries.length);
  }

  /** Returns the key of each message and entry, or undefined where a value is missing. */
  keys(batch: MessageBatch): (string | undefined)[] {
    const { entries, reading } = this;
    const count = entries.length;
    const keys = new Array<string | undefined>(batch.length * count);
    reading.begin(batch);
    for (let index = 0; index < batch.length; index++) {
      reading.moveTo(index);
      for (let e = 0; e < count; e++) keys[index * count + e] = reading.isObject ? this.key(e) : undefined;
    }
    return keys;
  }

  /** Pass `keys` if they were already computed. */
  fold(batch: MessageBatch, states: States, keys?: readonly (string | undefined)[]): Folded {
    const size = batch.length * this.entries.length;
    this.shown.length = 0;
    const folded: Folded = {
      batch,
      shown: this.shown,
      from: new Uint32Array(size),
      to: new Uint32Array(size),
      late: undefined,
      reasons: new Array<string | undefined>(batch.length),
      kinds: new Uint8Array(size),
    };
    this.begin(batch);
    for (let index = 0; index < batch.length; index++) this.one(index, folded, states, keys);
    return folded;
  }

  /** Reapplies the messages of one entry whose keys are in `again`, after their states were reloaded. */
  refold(
    folded: Folded,
    e: number,
    again: ReadonlySet<string>,
    states: States,
    keys: readonly (string | undefined)[],
  ): void {
    const { reading, entries, rules } = this;
    this.begin(folded.batch);
    for (let index = 0; index < folded.batch.length; index++) {
      const at = index * entries.length + e;
      const key = keys[at];
      // Skipped and rejected messages changed no state.
      if (key === undefined || !again.has(key) || folded.to[at] === 0) continue;
      if (folded.reasons[index] !== undefined && rules.onError !== "skip") continue;
      reading.moveTo(index);
      const held = states.find(e, key);
      if (this.compute(e, held?.state, folded, at)) states.set(e, key, held, this.next[e]);
      else folded.reasons[index] ??= this.reason;
    }
  }

  private begin(batch: MessageBatch): void {
    this.reading.begin(batch);
    if (this.timed && this.rules.timeSlot < 0) this.now = this.rules.clock.now() / 1000;
  }

  private one(index: number, folded: Folded, states: States, keys: readonly (string | undefined)[] | undefined): void {
    const { reading, entries, rules } = this;
    const count = entries.length;
    const from = index * count;
    reading.moveTo(index);
    if (!reading.isObject) {
      folded.reasons[index] = "the payload is not a JSON object";
      return;
    }
    let reason: string | undefined;
    for (let e = 0; e < count; e++) {
      const at = from + e;
      folded.kinds[at] = reading.kind(entries[e]!.slot);
      const key = (this.own[e] = keys ? keys[at] : this.key(e));
      if (key === undefined) {
        reason ??= `its key for "${entries[e]!.into}" has no value`;
        continue;
      }
      const held = (this.held[e] = states.find(e, key));
      if (!this.compute(e, held?.state, folded, at)) reason ??= this.reason;
    }
    if (reason !== undefined) {
      folded.reasons[index] = reason;
      if (rules.onError !== "skip") return;
    }
    if (rules.readOnly) return;
    for (let e = 0; e < count; e++) {
      if (folded.to[from + e]! > 0) states.set(e, this.own[e]!, this.held[e], this.next[e]);
    }
  }

  /** Computes `next[e]` and writes the result. Returns false and sets `reason` on failure. */
  private compute(e: number, before: unknown, folded: Folded, at: number): boolean {
    const { kind, previous } = this.entries[e]!;
    const { reading, now } = this;
    const { shown } = folded;
    const { timeSlot } = this.rules;
    const time = kind.timed && timeSlot >= 0 ? reading.time(timeSlot) : now;
    const mark = shown.length;
    folded.to[at] = 0;
    if (time === undefined) {
      this.reason = `the field ${reading.name(timeSlot)} is missing or not a time`;
      return false;
    }
    if (!this.hasValidParents(e)) return false;
    const after = kind.fold(reading, before, time);
    const newKey = previous && before === undefined;
    if (after !== undefined) {
      this.next[e] = after;
      if (newKey) shown.text("null");
      if (newKey || kind.show(reading, previous ? before : after, previous ? time : undefined, shown)) {
        folded.from[at] = mark;
        folded.to[at] = shown.length;
        if (kind.late) (folded.late ??= new Uint8Array(folded.to.length))[at] = 1;
        return true;
      }
    }
    shown.length = mark;
    this.reason = kind.reason;
    return false;
  }

  /** Whether all parents of `into` are objects or absent. */
  private hasValidParents(e: number): boolean {
    const { parents, into } = this.entries[e]!;
    const { reading } = this;
    for (let i = 0; i < parents.length; i++) {
      const found = reading.kind(parents[i]!);
      if (found === FieldKind.absent || found === FieldKind.object) continue;
      this.reason = `the field ${reading.name(parents[i]!)} is not an object that "${into}" could be written into`;
      return false;
    }
    return true;
  }

  private key(e: number): string | undefined {
    const key = this.entries[e]!.key(this.reading);
    if (key === undefined || key === "") return undefined;
    if (key.length <= MAX_KEY_LENGTH) return key;
    return `#${createHash("sha256").update(key).digest("base64url")}`;
  }
}
