import {
  CLOSE_ARRAY,
  compileFields,
  depthError,
  type FieldFinder,
  FieldKind,
  isJsonArray,
  isJsonObject,
  type JsonPath,
  OPEN_ARRAY,
  OPEN_OBJECT,
  parsePath,
  peekJson,
} from "@mqb/json";
import { MAX_JSON_DEPTH, scanJsonValue, skipJsonWhitespace } from "@mqb/kernel";
import type { BatchBuilder, ByteSink } from "@mqb/sdk/unstable";
import { rejected } from "../errors.ts";

export interface SplitOptions {
  readonly path: string;
  readonly keep_parent: boolean;
  readonly rows_only: boolean;
  readonly max_parts: number;
}

/** Limits the copies that `keep_parent` creates of one payload. */
export const MAX_EXPANDED_BYTES: number = 256 * 1024 * 1024;
const NULL = Buffer.from("null");
/** Scratch memory for `scanJsonValue`, which keeps nothing in it between calls. */
const scanStack = new Uint8Array(MAX_JSON_DEPTH);

/** `[*]` is optional, because a path continues in each item of an array on its way. */
export function stepsOf(path: string): JsonPath {
  return parsePath(path.replace(/\[\*\](?=\.|$)/g, ""));
}

/** The compiled options of a step. */
export class SplitPlan {
  readonly options: SplitOptions;
  readonly steps: JsonPath;
  /** One for each step of the path. */
  readonly finders: readonly FieldFinder[];

  constructor(options: SplitOptions) {
    this.options = options;
    this.steps = stepsOf(options.path);
    this.finders = (this.steps.length === 0 ? [[]] : this.steps.map((step) => [step])).map((path) =>
      compileFields([path]),
    );
  }
}

/** Finds the parts of the payloads in one buffer, and writes them to a batch. */
export class PartWriter {
  private readonly plan: SplitPlan;
  private readonly bytes: Buffer;
  private readonly builder: BatchBuilder;
  private readonly out: ByteSink;
  /** For each depth, four offsets: the start of a parent, the start and end of its field, and the parent's end. */
  private readonly parents: Uint32Array;
  /** The current message, and what it has produced so far. */
  private index = 0;
  private count = 0;
  private copiedBytes = 0;

  constructor(plan: SplitPlan, bytes: Buffer, builder: BatchBuilder, out: ByteSink) {
    this.plan = plan;
    this.bytes = bytes;
    this.builder = builder;
    this.out = out;
    this.parents = new Uint32Array(4 * plan.finders.length);
  }

  /**
   * Writes the parts of the message `index`, whose payload is `bytes[start, end)`. Returns false if it must pass unchanged.
   * After that or an error, the caller discards what was written.
   */
  write(index: number, start: number, end: number): boolean {
    // An empty payload is a tombstone, which must reach the sink.
    if (start === end) return false;

    this.index = index;
    this.count = 0;
    this.copiedBytes = 0;
    if (this.plan.options.rows_only) return this.writeRows(start, end);

    this.visit(start, end, 0);
    return true;
  }

  /** Writes the objects of an array or of several JSON lines. Returns false for any other payload. */
  private writeRows(payloadStart: number, payloadEnd: number): boolean {
    const { bytes } = this;
    const start = skipJsonWhitespace(bytes, payloadStart, payloadEnd);
    const end = start < payloadEnd ? scanJsonValue(bytes, start, payloadEnd, scanStack) : -1;
    if (end < 0) return false;

    const isArray = bytes[start] === OPEN_ARRAY;
    if (isArray !== (skipJsonWhitespace(bytes, end, payloadEnd) === payloadEnd)) return false;

    const { max_parts: maxParts } = this.plan.options;
    const limit = isArray ? end - 1 : payloadEnd;
    for (let at = skipJsonWhitespace(bytes, start + Number(isArray), limit); at < limit; ) {
      const after = bytes[at] === OPEN_OBJECT ? scanJsonValue(bytes, at, limit, scanStack) : -1;
      if (after < 0) return false;

      // Too many rows are an error only if the rest are rows too.
      if (this.count < maxParts) this.add(bytes, at, after, 0);
      else this.count++;

      // An array was validated, so a comma follows.
      at = skipJsonWhitespace(bytes, Math.min(limit, skipJsonWhitespace(bytes, after, limit) + Number(isArray)), limit);
    }
    if (this.count > maxParts) throw this.tooManyParts();
    return true;
  }

  /** Follows the path from its step `depth` on, in the value `bytes[start, end)`. */
  private visit(start: number, end: number, depth: number): void {
    const { bytes, parents } = this;
    const finder = this.plan.finders[depth];
    if (finder && !finder.find(bytes, start, end))
      throw depthError(bytes.subarray(start, end)) ?? rejected("split", "it requires a valid JSON payload");

    if (finder && finder.kinds[0] !== FieldKind.absent) {
      parents[4 * depth] = start;
      parents[4 * depth + 1] = finder.starts[0]!;
      parents[4 * depth + 2] = finder.ends[0]!;
      parents[4 * depth + 3] = end;
      this.visit(finder.starts[0]!, finder.ends[0]!, depth + 1);
      return;
    }

    const open = skipJsonWhitespace(bytes, start, end);
    if (bytes[open] === OPEN_ARRAY && typeof this.plan.steps[depth] !== "number") this.visitItems(open, end, depth);
    else if (!finder) throw this.reject("it is not an array");
    else throw this.reject(`it is missing${depth === 0 ? arraysOf(bytes.subarray(start, end)) : ""}`);
  }

  private visitItems(open: number, end: number, depth: number): void {
    const { bytes, plan } = this;
    let at = skipJsonWhitespace(bytes, open + 1, end);
    // As in a left join, a parent without items is kept.
    if (bytes[at] === CLOSE_ARRAY && plan.options.keep_parent) this.add(NULL, 0, NULL.length, depth);

    while (at < end && bytes[at] !== CLOSE_ARRAY) {
      const after = scanJsonValue(bytes, at, end, scanStack);
      if (depth < plan.finders.length) this.visit(at, after, depth);
      else this.add(bytes, at, after, depth);
      at = skipJsonWhitespace(bytes, skipJsonWhitespace(bytes, after, end) + 1, end);
    }
  }

  /** Writes the item `source[start, end)` as a part; with `keep_parent`, inside the text of its `depth` parents. */
  private add(source: Buffer, start: number, end: number, depth: number): void {
    const { bytes, out, parents } = this;
    const { keep_parent: keepParent, max_parts: maxParts } = this.plan.options;
    if (this.count++ === maxParts) throw this.tooManyParts();

    const before = out.length;
    const offsets = keepParent ? 4 * depth : 0;
    for (let at = 0; at < offsets; at += 4) out.copy(bytes, parents[at]!, parents[at + 1]!);
    out.copy(source, start, end);
    for (let at = offsets - 4; at >= 0; at -= 4) out.copy(bytes, parents[at + 2]!, parents[at + 3]!);

    this.copiedBytes += out.length - before - (end - start);
    if (this.copiedBytes > MAX_EXPANDED_BYTES)
      throw this.reject(`its parts would exceed ${MAX_EXPANDED_BYTES} bytes with keep_parent`);
    this.builder.keep(this.index);
  }

  private tooManyParts(): Error {
    return this.reject(`it has more than ${this.plan.options.max_parts} items (max_parts)`);
  }

  private reject(reason: string): Error {
    return rejected("split", `cannot split the field ${this.plan.options.path}: ${reason}`);
  }
}

/** Names the top-level arrays of a payload, for an error. */
function arraysOf(payload: Uint8Array): string {
  const row = peekJson(payload);
  const names = isJsonObject(row) ? [...row].filter(([, value]) => isJsonArray(value)).map(([name]) => name) : [];
  return names.length === 0 ? "" : `; a path can start with these arrays: ${names.slice(0, 10).join(", ")}`;
}
