import { compileFields, type FieldFinder, FieldKind, type JsonPath, spliceFields } from "@mqb/json";
import type { MessageBatch, Metadata } from "@mqb/sdk";
import { BatchBuilder, GrowingBuffer } from "@mqb/sdk/unstable";
import type { BatchResults, Entry } from "./aggregator.ts";

/** The output of a batch. */
export interface Result {
  readonly batch: MessageBatch;
  /** The original indexes of the messages in `batch`, or undefined if it has all. */
  readonly kept: Uint32Array | undefined;
  /** The removed messages, in ascending order. */
  readonly rejected: readonly { readonly index: number; readonly reason: string }[];
  /** The `into` paths of the first late message and the first with skipped entries. */
  readonly late: string | undefined;
  readonly skipped: string | undefined;
  /** Why entries were skipped, for the log. */
  readonly reasons: readonly string[];
}

const OPEN = 0x7b;
const CLOSE = 0x7d;
const COMMA = 0x2c;
const LATE = "mqb.aggregate.late";
const SKIPPED = "mqb.aggregate.skipped";

/** Writes the results into the payloads and leaves all other bytes unchanged. */
export class ResultWriter {
  private readonly entries: readonly Entry[];
  private readonly skips: boolean;
  /** The JSON fragments between the results, for payloads that have none of the target fields yet. */
  private readonly members: readonly Buffer[];
  private readonly order: readonly number[];
  private readonly finders: readonly FieldFinder[];
  /** One entry writes into the result of another. */
  private readonly overlap: boolean;
  /** The ratio of output to input bytes in the last batch. */
  private growth = 1.5;

  constructor(entries: readonly Entry[], onError: "drop" | "fail" | "skip") {
    this.entries = entries;
    this.skips = onError === "skip";
    this.finders = entries.map(({ path }) => compileFields([path.slice(0, 1)]));
    this.overlap = entries.some((item) => entries.some((other) => item !== other && isInside(item.path, other.path)));
    const tree = new FieldTree();
    if (!this.overlap) for (const [e, { path }] of entries.entries()) tree.put(path as readonly string[], e);
    const fragments: string[] = [""];
    const order: number[] = [];
    tree.write(fragments, order);
    this.members = fragments.map((text) => Buffer.from(text));
    this.order = order;
  }

  run(batchResults: BatchResults): Result {
    const { batch, reasons } = batchResults;
    const { length } = batch;
    const out = new GrowingBuffer(Math.ceil(batch.byteLength * this.growth * 1.05) + 64 * length);
    const builder = new BatchBuilder(batch, out);
    const rejected: { index: number; reason: string }[] = [];
    const marks = new Map<number, readonly [string, string][]>();
    let [late, skipped]: (string | undefined)[] = [];
    const skipReasons: string[] = [];
    for (let index = 0; index < length; index++) {
      const reason = reasons[index];
      if (reason !== undefined && !this.skips) {
        rejected.push({ index, reason });
        continue;
      }
      this.write(batchResults, index, out);
      builder.keep(index);
      if (batchResults.late || reason !== undefined) {
        const pairs = this.marksOf(batchResults, index);
        late ??= pairs.find(([key]) => key === LATE)?.[1];
        skipped ??= pairs.find(([key]) => key === SKIPPED)?.[1];
        if (reason !== undefined) skipReasons.push(reason);
        if (pairs.length > 0) marks.set(index, pairs);
      }
    }
    if (batch.byteLength > 0) this.growth = Math.min(out.length / batch.byteLength, 8);
    const withMarks = (index: number): Metadata | undefined =>
      marks.has(index) ? new Map([...batch.metadata(index), ...marks.get(index)!]) : undefined;
    const { batch: written, origins: kept } = builder.finish(out.written(), withMarks);
    return { batch: written, kept, rejected, late, skipped, reasons: skipReasons };
  }

  /** Returns the metadata that names a message's late and skipped entries. */
  private marksOf({ late, to }: BatchResults, index: number): [string, string][] {
    const pairs: [string, string][] = [
      [LATE, this.names(index, (at) => late?.[at] === 1 && to[at]! > 0)],
      [SKIPPED, this.names(index, (at) => to[at] === 0)],
    ];
    return pairs.filter(([, entries]) => entries !== "");
  }

  private write({ batch, results, from, to, kinds, reasons }: BatchResults, index: number, out: GrowingBuffer): void {
    const { unsafeSlab: slab } = batch;
    const count = this.entries.length;
    const bytes = slab ? slab.bytes : batch.payload(index);
    const start = slab ? slab.starts[index]! : 0;
    const end = slab ? slab.ends[index]! : bytes.length;
    const first = index * count;
    let canAppend = reasons[index] === undefined && !this.overlap;
    for (let e = 0; e < count; e++) if (kinds[first + e] !== FieldKind.absent) canAppend = false;
    if (canAppend) {
      let close = end - 1;
      while (bytes[close] !== CLOSE) close--;
      let last = close - 1;
      while (bytes[last]! <= 0x20) last--;
      out.copy(bytes, start, close);
      // An opening brace here means that the object is empty.
      if (bytes[last] !== OPEN) out.byte(COMMA);
      for (let i = 0; i < count; i++) {
        const at = first + this.order[i]!;
        out.put(this.members[i]!);
        out.put(results.bytes.subarray(from[at]!, to[at]!));
      }
      out.put(this.members[count]!);
      out.byte(CLOSE);
      return;
    }
    let payload: Uint8Array = bytes.subarray(start, end);
    for (let e = 0; e < count; e++) {
      const at = first + e;
      if (to[at]! > 0) payload = this.setField(payload, e, results.bytes.subarray(from[at]!, to[at]!));
    }
    out.put(payload);
  }

  /** An existing field moves to the end of the document, as in mq-bridge. */
  private setField(payload: Uint8Array, e: number, value: Buffer): Uint8Array {
    const { path } = this.entries[e]!;
    const finder = this.finders[e]!;
    const first = path.slice(0, 1);
    finder.find(payload, 0, payload.length);
    if (finder.kinds[0] === FieldKind.absent) return put(payload, path, value);
    const without = put(payload, first, undefined);
    if (path.length === 1 || finder.kinds[0] !== FieldKind.object) return put(without, path, value);
    return put(without, first, put(payload.subarray(finder.starts[0]!, finder.ends[0]!), path.slice(1), value));
  }

  private names(index: number, predicate: (at: number) => boolean): string {
    const first = index * this.entries.length;
    return this.entries
      .filter((_, e) => predicate(first + e))
      .map(({ into }) => into)
      .join(",");
  }
}

/** A tree of the target fields of all entries. */
class FieldTree {
  private readonly children = new Map<string, FieldTree | number>();

  put([step, ...rest]: readonly string[], e: number): void {
    if (rest.length === 0) this.children.set(step!, e);
    else {
      const found = this.children.get(step!);
      const subtree = found instanceof FieldTree ? found : new FieldTree();
      this.children.set(step!, subtree);
      subtree.put(rest, e);
    }
  }

  /** Appends to the last fragment, and starts a new one after each result. */
  write(fragments: string[], order: number[]): void {
    let first = true;
    for (const [key, value] of this.children) {
      fragments[fragments.length - 1] += `${first ? "" : ","}${JSON.stringify(key)}:`;
      first = false;
      if (value instanceof FieldTree) {
        fragments[fragments.length - 1] += "{";
        value.write(fragments, order);
        fragments[fragments.length - 1] += "}";
      } else {
        order.push(value);
        fragments.push("");
      }
    }
  }
}

function put(document: Uint8Array, path: JsonPath, value: Buffer | undefined): Buffer {
  return spliceFields(document, 0, document.length, [{ path, value }]);
}

function isInside(path: JsonPath, other: JsonPath): boolean {
  return path.length >= other.length && other.every((step, at) => step === path[at]);
}
