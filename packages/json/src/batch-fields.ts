import { isUtf8 } from "node:buffer";
import { asBuffer, type MessageBatch, type Slab } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { type Engine, FIELD_FLAGS, FieldTable, UNSUPPORTED_DOCUMENT } from "@mqb/kernel";
import { compileFields, type FieldFinder, FieldKind } from "./fields.ts";
import type { FieldPath, JsonPath } from "./path.ts";
import { numberText, plainNumber, readString } from "./read.ts";

/** For smaller batches, scanning in JavaScript is cheaper than a kernel call. */
const MIN_KERNEL_BATCH = 4;
const KIND_MASK = 7;
const NOT_COMPACT = FIELD_FLAGS.whitespace | FIELD_FLAGS.repeated;
const ALL_FLAGS = NOT_COMPACT | FIELD_FLAGS.escapes;
const MAX_ASCII = 0x7f;
const NO_BYTES: Buffer = Buffer.alloc(0);

export interface BatchFieldsOptions {
  readonly engine?: Engine;
  /** Indices of the paths whose values are also parsed as numbers. */
  readonly numbers?: readonly number[];
}

/**
 * Like `compileFields`, but for every message of a batch, usually with one kernel call. Values are not parsed, so
 * numbers keep every digit. Call once at startup. The result is stateful; concurrent users each need a `fork`.
 *
 * @example
 * const fields = compileBatchFields([["id"], dottedPath(["tags", "0"])]);
 * fields.select(batch, index);
 * const firstTag = fields.text(1);
 */
export function compileBatchFields(paths: readonly FieldPath[], options: BatchFieldsOptions = {}): BatchFields {
  const { engine = "auto", numbers = [] } = options;
  return new BatchFields({
    paths,
    engine,
    numberPaths: numbers,
    numberColumns: Int32Array.from(paths.keys(), (field) => numbers.indexOf(field)),
    finder: compileFields(paths),
    table: "uninitialized",
  });
}

/** The part of a reader that does not depend on a batch. */
interface Compiled {
  readonly paths: readonly FieldPath[];
  readonly engine: Engine;
  readonly numberPaths: readonly number[];
  readonly numberColumns: Int32Array;
  readonly finder: FieldFinder;
  table: FieldTable | undefined | "uninitialized";
}

/**
 * Reads payload fields. A field is identified by the index of its path.
 *
 * The reader has a current batch (`begin`) and a current message in it (`at`); `select` sets both. Methods that take a
 * field read the current message. In a payload that is not JSON, all fields are absent. Loops over a whole batch can
 * read the arrays instead: the entry for message `m` and field `f` is at index `m * width + f`.
 */
export class BatchFields {
  readonly width: number;
  /** Like the arrays of a `FieldFinder`. Valid until the next `begin`, which may replace them. */
  kinds = new Uint8Array(0);
  starts = new Uint32Array(0);
  ends = new Uint32Array(0);
  /**
   * The result of `plainNumber` for each path in `numbers`, including numeric strings; otherwise NaN. The entry for
   * message `m` and field `f` is at index `m * numberWidth + numberColumns[f]`.
   */
  numbers = new Float64Array(0);
  readonly numberWidth: number;
  /** The index of each field in the `numbers` option, or -1. */
  readonly numberColumns: Int32Array;
  /** The kernel's flags per message; see `root`. */
  roots = new Uint8Array(0);
  /** The buffer that contains the current message. All offsets refer to it. */
  bytes = NO_BYTES;
  /** Whether every message is known to be an object. */
  areObjects = false;
  private readonly compiled: Compiled;
  private batch: MessageBatch | undefined;
  private slab: Slab | undefined;
  private index = 0;
  /** The array index of the current message's first field. */
  private base = 0;

  constructor(compiled: Compiled) {
    this.compiled = compiled;
    this.width = compiled.paths.length;
    this.numberWidth = compiled.numberPaths.length;
    this.numberColumns = compiled.numberColumns;
  }

  /** Returns an independent reader of the same fields, for a batch that is held across an `await`. */
  fork(): BatchFields {
    return new BatchFields(this.compiled);
  }

  /** Selects a batch and scans all of its payloads. Selecting the current batch again is free. */
  begin(batch: MessageBatch): void {
    if (batch !== this.batch) this.scan(batch);
  }

  /** Selects a message of the current batch. */
  at(index: number): void {
    this.index = index;
    this.base = index * this.width;
    if (!this.slab) this.bytes = asBuffer(this.batch!.payload(index));
  }

  /** Selects a batch and one of its messages. Returns the kind of its root value, like `root`. */
  select(batch: MessageBatch, index: number): number {
    this.begin(batch);
    this.at(index);
    return this.root(index);
  }

  /** The range of the current payload in `bytes`. */
  get payloadStart(): number {
    return this.slab ? this.slab.starts[this.index]! : 0;
  }

  get payloadEnd(): number {
    return this.slab ? this.slab.ends[this.index]! : this.bytes.length;
  }

  /** Returns a `FieldKind`. */
  kind(field: number): number {
    return this.kinds[this.base + field]!;
  }

  /** The range of a value in `bytes`, including a string's quotes. Unspecified if the field is absent. */
  start(field: number): number {
    return this.starts[this.base + field]!;
  }

  end(field: number): number {
    return this.ends[this.base + field]!;
  }

  /** Returns a view of a value's JSON. The field must exist. */
  json(field: number): Buffer {
    return this.bytes.subarray(this.start(field), this.end(field));
  }

  /** Decodes a field that is a string. Invalid UTF-8 becomes U+FFFD. */
  string(field: number): string {
    return readString(this.bytes, this.start(field), this.end(field));
  }

  /** Returns the source text of a field that is a number, a boolean or null. */
  literal(field: number): string {
    return numberText(this.bytes, this.start(field), this.end(field));
  }

  /** Returns the result of `plainNumber` for a number or a numeric string, and NaN for other values. */
  plainNumber(field: number): number {
    const column = this.numberColumns[field]!;
    if (column >= 0) return this.numbers[this.index * this.numberWidth + column]!;
    return numberOf(this.kind(field), this.bytes, this.start(field), this.end(field));
  }

  /**
   * Returns a string value unescaped, null for a JSON null, and any other value as written. Returns undefined if the
   * field is absent or not valid UTF-8.
   */
  text(field: number): string | null | undefined {
    const kind = this.kind(field);
    if (kind === FieldKind.null) return null;
    if (!this.hasText(field)) return undefined;
    if (kind === FieldKind.string) return this.string(field);
    return this.bytes.toString("utf8", this.start(field), this.end(field));
  }

  /** Whether `text` would return a string. */
  hasText(field: number): boolean {
    const kind = this.kind(field);
    return kind !== FieldKind.absent && kind !== FieldKind.null && !this.isBinary(field);
  }

  /** Whether the field exists but is not valid UTF-8. */
  isBinary(field: number): boolean {
    if (this.kind(field) === FieldKind.absent) return false;
    const { bytes } = this;
    const end = this.end(field);
    // For short ASCII values, this loop is faster than a native call.
    for (let at = this.start(field); at < end; at++) if (bytes[at]! > MAX_ASCII) return !isUtf8(this.json(field));
    return false;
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

  private scan(batch: MessageBatch): void {
    const { unsafeSlab: slab, length } = batch;
    this.batch = undefined;
    this.slab = slab;
    this.bytes = slab ? slab.bytes : NO_BYTES;
    this.areObjects = false;
    this.reserve(length);
    if (slab) this.scanSlab(slab, length);
    else {
      for (let index = 0; index < length; index++) {
        const payload = batch.payload(index);
        this.findInMessage(index, payload, 0, payload.length);
      }
    }
    this.batch = batch;
  }

  private scanSlab(slab: Slab, count: number): void {
    const table = count < MIN_KERNEL_BATCH ? undefined : this.lazyTable();
    const ranges = { ...slab, count };
    this.areObjects = true;
    for (let index = 0; index < count; ) {
      const done = table ? table.find(ranges, index, this) : 0;
      const next = index + Math.max(done, 1);
      if (done === 0 || table!.nonObjects > 0) {
        this.areObjects = false;
        for (let at = index; at < next; at++) {
          if (done === 0 || this.roots[at] === UNSUPPORTED_DOCUMENT)
            this.findInMessage(at, slab.bytes, slab.starts[at]!, slab.ends[at]!);
        }
      }
      index = next;
    }
  }

  private findInMessage(index: number, bytes: Uint8Array, start: number, end: number): void {
    const { width } = this;
    const { finder, numberPaths } = this.compiled;
    finder.find(bytes, start, end);
    const base = index * width;
    for (let path = 0; path < width; path++) {
      this.kinds[base + path] = finder.kinds[path]!;
      this.starts[base + path] = finder.starts[path]!;
      this.ends[base + path] = finder.ends[path]!;
    }
    for (let n = 0; n < this.numberWidth; n++) {
      const path = numberPaths[n]!;
      const number = numberOf(finder.kinds[path]!, bytes, finder.starts[path]!, finder.ends[path]!);
      this.numbers[index * this.numberWidth + n] = number;
    }
    this.roots[index] = finder.root === FieldKind.absent ? FieldKind.absent : finder.root | ALL_FLAGS;
  }

  private reserve(count: number): void {
    if (this.roots.length >= count) return;
    const capacity = Math.max(2 * this.roots.length, count);
    this.roots = new Uint8Array(capacity);
    this.kinds = new Uint8Array(capacity * this.width);
    this.starts = new Uint32Array(capacity * this.width);
    this.ends = new Uint32Array(capacity * this.width);
    this.numbers = new Float64Array(capacity * this.numberWidth);
  }

  private lazyTable(): FieldTable | undefined {
    const { compiled } = this;
    if (compiled.table === "uninitialized") {
      const { paths, engine, numberPaths } = compiled;
      compiled.table = paths.every(isUnambiguous) ? FieldTable.of(paths, engine, numberPaths) : undefined;
    }
    return compiled.table;
  }
}

function isUnambiguous(path: FieldPath): path is JsonPath {
  return path.every((step) => typeof step !== "object");
}

function numberOf(kind: number, bytes: Uint8Array, start: number, end: number): number {
  if (kind === FieldKind.string) return plainNumber(bytes, start + 1, end - 1);
  return kind === FieldKind.number ? plainNumber(bytes, start, end) : Number.NaN;
}
