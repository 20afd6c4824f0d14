import type { MessageBatch } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { type Engine, FIELD_FLAGS, FieldTable, UNSUPPORTED_DOCUMENT } from "@mqb/kernel";
import { compileFields, type FieldFinder, FieldKind } from "./fields.ts";
import type { JsonPath } from "./path.ts";
import { plainNumber } from "./plain-number.ts";

/** For smaller batches, scanning in JavaScript is cheaper than a kernel call. */
const MIN_KERNEL_BATCH = 4;
const KIND_MASK = 7;
const NOT_COMPACT = FIELD_FLAGS.whitespace | FIELD_FLAGS.repeated;
const ALL_FLAGS = NOT_COMPACT | FIELD_FLAGS.escapes;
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
  private readonly numberPaths: readonly number[];
  private table: FieldTable | undefined | "uninitialized" = "uninitialized";
  private batch: MessageBatch | undefined;

  constructor(paths: readonly JsonPath[], { engine = "auto", numbers = [] }: BatchFieldsOptions) {
    this.paths = paths;
    this.engine = engine;
    this.numberPaths = numbers;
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
        this.findInMessage(index, payload, 0, payload.length);
      }
    } else {
      this.bytes = slab.bytes;
      const table = length < MIN_KERNEL_BATCH ? undefined : this.lazyTable();
      const ranges = { ...slab, count: length };
      let nonObjects = 0;
      for (let index = 0; index < length; ) {
        const done = table ? table.find(ranges, index, this) : 0;
        const rest = done > 0 ? table!.nonObjects : 1;
        for (let at = index; rest > 0 && at < index + Math.max(done, 1); at++) {
          if (done === 0 || this.roots[at] === UNSUPPORTED_DOCUMENT)
            this.findInMessage(at, slab.bytes, slab.starts[at]!, slab.ends[at]!);
        }
        nonObjects += rest;
        index += Math.max(done, 1);
      }
      this.areObjects = nonObjects === 0;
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
    return this.roots[index]! & KIND_MASK;
  }

  /** Whether the objects on the paths have no whitespace between tokens and no duplicate of a requested field. */
  isCompact(index: number): boolean {
    const root = this.roots[index]!;
    return (root & NOT_COMPACT) === 0 && (root & KIND_MASK) !== FieldKind.absent;
  }

  /** Whether none of the found strings contains an escape sequence. */
  isPlain(index: number): boolean {
    return (this.roots[index]! & FIELD_FLAGS.escapes) === 0;
  }

  private findInMessage(index: number, bytes: Uint8Array, start: number, end: number): void {
    const { finder, width } = this;
    finder.find(bytes, start, end);
    const base = index * width;
    for (let path = 0; path < width; path++) {
      this.kinds[base + path] = finder.kinds[path]!;
      this.starts[base + path] = finder.starts[path]!;
      this.ends[base + path] = finder.ends[path]!;
    }
    for (let n = 0; n < this.numberWidth; n++) {
      const path = this.numberPaths[n]!;
      const kind = finder.kinds[path]!;
      const quote = kind === FieldKind.string ? 1 : 0;
      const isNumeric = quote === 1 || kind === FieldKind.number;
      const [from, to] = [finder.starts[path]! + quote, finder.ends[path]! - quote];
      this.numbers[index * this.numberWidth + n] = isNumeric ? plainNumber(bytes, from, to) : Number.NaN;
    }
    this.roots[index] = finder.root === FieldKind.absent ? FieldKind.absent : finder.root | ALL_FLAGS;
  }

  private reserve(count: number): void {
    if (this.roots.length >= count && this.kinds.length >= count * this.width) return;
    const capacity = Math.max(64, count);
    this.roots = new Uint8Array(capacity);
    this.kinds = new Uint8Array(capacity * this.width);
    this.starts = new Uint32Array(capacity * this.width);
    this.ends = new Uint32Array(capacity * this.width);
    this.numbers = new Float64Array(capacity * this.numberWidth);
  }

  private lazyTable(): FieldTable | undefined {
    if (this.table === "uninitialized") this.table = FieldTable.of(this.paths, this.engine, this.numberPaths);
    return this.table;
  }
}
