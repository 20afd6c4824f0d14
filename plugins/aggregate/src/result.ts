import type { MessageBatch, Metadata } from "@mqb/core/plugin";
import { fieldsFrom, type Slab, type SlabFields, slabBatch } from "@mqb/core/unstable";
import { compileFields, type FieldFinder, FieldKind, type JsonPath, spliceFields } from "@mqb/json";
import type { Entry, Folded } from "./aggregator.ts";
import { Output } from "./output.ts";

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

const LINE_BREAK = 10;
const OPEN = 0x7b;
const CLOSE = 0x7d;
const COMMA = 0x2c;
const LATE = "mqb.aggregate.late";
const SKIPPED = "mqb.aggregate.skipped";

/** Writes the results into the payloads and leaves all other bytes unchanged. */
export class Writer {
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
    this.overlap = entries.some((one) => entries.some((other) => one !== other && isInside(one.path, other.path)));
    const tree = new Branch();
    if (!this.overlap) for (const [e, { path }] of entries.entries()) tree.put(path as readonly string[], e);
    const texts: string[] = [""];
    const order: number[] = [];
    tree.write(texts, order);
    this.members = texts.map((text) => Buffer.from(text));
    this.order = order;
  }

  run(folded: Folded): Result {
    const { batch, reasons } = folded;
    const { length } = batch;
    const out = new Output(Math.ceil(batch.byteLength * this.growth * 1.05) + 64 * length);
    const terminated = endsInLineBreaks(batch.unsafeSlab);
    const starts = new Uint32Array(length);
    const ends = new Uint32Array(length);
    const places = new Uint32Array(length);
    const rejected: { index: number; reason: string }[] = [];
    let marks: Map<number, readonly [string, string][]> | undefined;
    let [late, skipped]: (string | undefined)[] = [];
    const left: string[] = [];
    let kept = 0;
    for (let index = 0; index < length; index++) {
      const reason = reasons[index];
      if (reason !== undefined && !this.skips) {
        rejected.push({ index, reason });
        continue;
      }
      starts[kept] = out.length;
      this.write(folded, index, out);
      ends[kept] = out.length;
      places[kept] = index;
      if (terminated) out.byte(LINE_BREAK);
      if (folded.late || reason !== undefined) {
        const lateEntries = this.names(index, (at) => folded.late?.[at] === 1 && folded.to[at]! > 0);
        const skippedEntries = this.names(index, (at) => folded.to[at] === 0);
        if (lateEntries !== "") late ??= lateEntries;
        if (skippedEntries !== "") skipped ??= skippedEntries;
        if (reason !== undefined) left.push(reason);
        const pairs: [string, string][] = [];
        if (lateEntries !== "") pairs.push([LATE, lateEntries]);
        if (skippedEntries !== "") pairs.push([SKIPPED, skippedEntries]);
        if (pairs.length > 0) (marks ??= new Map()).set(kept, pairs);
      }
      kept++;
    }
    if (batch.byteLength > 0) this.growth = Math.min(out.length / batch.byteLength, 8);
    const some = kept < length ? places.slice(0, kept) : undefined;
    const slab: Slab = {
      bytes: out.bytes.subarray(0, out.length),
      starts: some ? starts.slice(0, kept) : starts,
      ends: some ? ends.slice(0, kept) : ends,
      ...(terminated ? { terminator: batch.unsafeSlab!.terminator! } : {}),
    };
    const written = slabBatch(slab, fieldsOf(batch, some, marks), batch.shared);
    return { batch: written, kept: some, rejected, late, skipped, reasons: left };
  }

  private write({ batch, shown, from, to, kinds, reasons }: Folded, index: number, out: Output): void {
    const { unsafeSlab: slab } = batch;
    const count = this.entries.length;
    const bytes = slab ? slab.bytes : batch.payload(index);
    const start = slab ? slab.starts[index]! : 0;
    const end = slab ? slab.ends[index]! : bytes.length;
    const first = index * count;
    let fresh = reasons[index] === undefined && !this.overlap;
    for (let e = 0; e < count; e++) if (kinds[first + e] !== FieldKind.absent) fresh = false;
    if (fresh) {
      let close = end - 1;
      while (bytes[close] !== CLOSE) close--;
      let last = close - 1;
      while (bytes[last]! <= 0x20) last--;
      out.copy(bytes, start, close);
      // An opening brace here means that the object is empty.
      if (bytes[last] !== OPEN) out.byte(COMMA);
      for (let i = 0; i < count; i++) {
        const at = first + this.order[i]!;
        out.copy(this.members[i]!, 0, this.members[i]!.length);
        out.copy(shown.bytes, from[at]!, to[at]!);
      }
      out.copy(this.members[count]!, 0, this.members[count]!.length);
      out.byte(CLOSE);
      return;
    }
    let payload: Uint8Array = bytes.subarray(start, end);
    for (let e = 0; e < count; e++) {
      const at = first + e;
      if (to[at]! > 0) payload = this.place(payload, e, shown.bytes.subarray(from[at]!, to[at]!));
    }
    out.copy(payload, 0, payload.length);
  }

  /** An existing field moves to the end of the document, as in mq-bridge. */
  private place(payload: Uint8Array, e: number, value: Buffer): Uint8Array {
    const { path } = this.entries[e]!;
    const finder = this.finders[e]!;
    const first = path.slice(0, 1);
    finder.find(payload, 0, payload.length);
    if (finder.kinds[0] === FieldKind.absent) return put(payload, path, value);
    const without = put(payload, first, undefined);
    if (path.length === 1 || finder.kinds[0] !== FieldKind.object) return put(without, path, value);
    return put(without, first, put(payload.subarray(finder.starts[0]!, finder.ends[0]!), path.slice(1), value));
  }

  private names(index: number, which: (at: number) => boolean): string {
    const first = index * this.entries.length;
    return this.entries
      .filter((_, e) => which(first + e))
      .map(({ into }) => into)
      .join(",");
  }
}

/** A tree of the target fields of all entries. */
class Branch {
  private readonly inside = new Map<string, Branch | number>();

  put([step, ...rest]: readonly string[], e: number): void {
    if (rest.length === 0) this.inside.set(step!, e);
    else {
      const found = this.inside.get(step!);
      const branch = found instanceof Branch ? found : new Branch();
      this.inside.set(step!, branch);
      branch.put(rest, e);
    }
  }

  /** Appends to the last fragment, and starts a new one after each result. */
  write(texts: string[], order: number[]): void {
    let first = true;
    for (const [key, value] of this.inside) {
      texts[texts.length - 1] += `${first ? "" : ","}${JSON.stringify(key)}:`;
      first = false;
      if (value instanceof Branch) {
        texts[texts.length - 1] += "{";
        value.write(texts, order);
        texts[texts.length - 1] += "}";
      } else {
        order.push(value);
        texts.push("");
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

function endsInLineBreaks(slab: Slab | undefined): boolean {
  return slab?.terminator?.length === 1 && slab.terminator[0] === LINE_BREAK;
}

function fieldsOf(
  batch: MessageBatch,
  kept: Uint32Array | undefined,
  marks: ReadonlyMap<number, readonly [string, string][]> | undefined,
): SlabFields {
  const fields = fieldsFrom(batch, kept);
  if (!marks) return fields;
  return {
    ...fields,
    metadata(index): Metadata | undefined {
      const marked = marks.get(index);
      return marked ? new Map([...batch.metadata(kept ? kept[index]! : index), ...marked]) : fields.metadata!(index);
    },
  };
}
