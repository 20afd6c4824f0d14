import type { MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { type Engine, FIELD_FLAGS, FieldTable, ODD_DOCUMENT } from "@mqb/kernel";
import { compileFields, type FieldFinder, FieldKind } from "./fields.ts";
import type { JsonPath } from "./path.ts";
import { plainNumber } from "./plain-number.ts";

/** For smaller batches, scanning in JavaScript is cheaper than a kernel call. */
const FEW = 4;
const KIND = 7;
const LOOSE = FIELD_FLAGS.blanks | FIELD_FLAGS.repeated;
const UNKNOWN = LOOSE | FIELD_FLAGS.escapes;
const NO_BYTES = new Uint8Array(0);

export interface BatchFieldsOptions {
  readonly engine?: Engine;
  /** Indices of the paths whose values are also parsed as numbers. */
  readonly numbers?: readonly number[];
}

/**
 * Like `compileFields`, but for every message of a batch, usually with one kernel call. Call once at startup. The
 * result is stateful and must not be shared between concurrent users.
 */
export function compileBatchFields(paths: readonly JsonPath[], options: BatchFieldsOptions = {}): BatchFields {
  return new BatchFields(paths, options);
}

/**
 * The fields of the current batch. The entry for message `m` and path `p` is at index `m * width + p` of arrays like
 * those of a `FieldFinder`. Use `at` to iterate over messages.
 */
export class BatchFields {
  readonly width: number;
  /** Valid until the next `begin`, which may replace the arrays. */
  kinds = new Uint8Array(0);
  starts = new Uint32Array(0);
  ends = new Uint32Array(0);
  /**
   * The result of `plainNumber` for each path in `numbers`, including numeric strings; otherwise NaN. The entry for
   * message `m` and the nth such path is at index `m * numberWidth + n`.
   */
  numbers = new Float64Array(0);
  readonly numberWidth: number;
  /** The kernel's flags per message; see `root`. */
  roots = new Uint8Array(0);
  /** The buffer of the message selected by `at`, and the index of its first field. */
  bytes: Uint8Array = NO_BYTES;
  base = 0;
  /** Whether every message is known to be an object. */
  areObjects = false;
  private readonly finder: FieldFinder;
  private readonly paths: readonly JsonPath[];
  private readonly engine: Engine;
  private readonly numbered: readonly number[];
  private table: FieldTable | undefined | "not made" = "not made";
  private batch: MessageBatch | undefined;

  constructor(paths: readonly JsonPath[], { engine = "auto", numbers = [] }: BatchFieldsOptions) {
    this.paths = paths;
    this.engine = engine;
    this.numbered = numbers;
    this.width = paths.length;
    this.numberWidth = numbers.length;
    this.finder = compileFields(paths);
  }

  /** Selects a batch. Selecting the current batch again is free. */
  begin(batch: MessageBatch): void {
    if (batch === this.batch) return;
    this.batch = undefined;
    this.areObjects = false;
    this.reserve(batch.length);
    const { unsafeSlab: slab, length } = batch;
    if (!slab) {
      this.bytes = NO_BYTES;
      for (let index = 0; index < length; index++) {
        const payload = batch.payload(index);
        this.one(index, payload, 0, payload.length);
      }
    } else {
      this.bytes = slab.bytes;
      const table = length < FEW ? undefined : this.tableOnce();
      const ranges = { ...slab, count: length };
      let others = 0;
      for (let index = 0; index < length; ) {
        const done = table ? table.find(ranges, index, this) : 0;
        const rest = done > 0 ? table!.others : 1;
        for (let at = index; rest > 0 && at < index + Math.max(done, 1); at++) {
          if (done === 0 || this.roots[at] === ODD_DOCUMENT) this.one(at, slab.bytes, slab.starts[at]!, slab.ends[at]!);
        }
        others += rest;
        index += Math.max(done, 1);
      }
      this.areObjects = others === 0;
    }
    this.batch = batch;
  }

  /** Selects a message of the batch. */
  at(index: number): void {
    this.base = index * this.width;
    if (!this.batch!.unsafeSlab) this.bytes = this.batch!.payload(index);
  }

  /** The kind of a message's root value; `absent` for invalid JSON. */
  root(index: number): number {
    return this.roots[index]! & KIND;
  }

  /** Whether the objects on the paths have no whitespace between tokens and no duplicate of a requested field. */
  isTight(index: number): boolean {
    const root = this.roots[index]!;
    return (root & LOOSE) === 0 && (root & KIND) !== FieldKind.absent;
  }

  /** Whether none of the found strings contains an escape sequence. */
  isPlain(index: number): boolean {
    return (this.roots[index]! & FIELD_FLAGS.escapes) === 0;
  }

  private one(index: number, bytes: Uint8Array, start: number, end: number): void {
    const { finder, width } = this;
    finder.find(bytes, start, end);
    const base = index * width;
    for (let path = 0; path < width; path++) {
      this.kinds[base + path] = finder.kinds[path]!;
      this.starts[base + path] = finder.starts[path]!;
      this.ends[base + path] = finder.ends[path]!;
    }
    for (let n = 0; n < this.numberWidth; n++) {
      const path = this.numbered[n]!;
      const kind = finder.kinds[path]!;
      const quote = kind === FieldKind.string ? 1 : 0;
      const isText = quote === 1 || kind === FieldKind.number;
      const [from, to] = [finder.starts[path]! + quote, finder.ends[path]! - quote];
      this.numbers[index * this.numberWidth + n] = isText ? plainNumber(bytes, from, to) : Number.NaN;
    }
    this.roots[index] = finder.root === FieldKind.absent ? FieldKind.absent : finder.root | UNKNOWN;
  }

  private reserve(count: number): void {
    if (this.roots.length >= count && this.kinds.length >= count * this.width) return;
    const room = Math.max(64, count);
    this.roots = new Uint8Array(room);
    this.kinds = new Uint8Array(room * this.width);
    this.starts = new Uint32Array(room * this.width);
    this.ends = new Uint32Array(room * this.width);
    this.numbers = new Float64Array(room * this.numberWidth);
  }

  private tableOnce(): FieldTable | undefined {
    if (this.table === "not made") this.table = FieldTable.of(this.paths, this.engine, this.numbered);
    return this.table;
  }
}
