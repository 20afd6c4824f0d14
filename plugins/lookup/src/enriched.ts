import type { MessageBatch, Metadata, OnError, Rejection, StageResult } from "@mqb/sdk";
import { fieldsFrom, GrowingBuffer, type Slab, type SlabFields, slabBatch } from "@mqb/sdk/unstable";

const FOUND = "lookup.found";
const ERROR = "lookup.error";
const LINE_BREAK = 10;

/** Builds the output batch in order, without creating message objects. */
export class EnrichedBatch {
  private readonly input: MessageBatch;
  private readonly names: readonly string[];
  private readonly width: number;
  private readonly keptIndices: Uint32Array;
  /** Indexed by kept message and lookup. */
  private readonly found: Uint8Array;
  /** The concatenated output payloads. */
  readonly out: GrowingBuffer;
  private readonly starts: Uint32Array;
  private readonly ends: Uint32Array;
  private readonly terminator: Uint8Array | undefined;
  private count = 0;
  /** The end of the last kept payload in `out`. */
  private end = 0;
  private readonly failed: Rejection[] = [];
  private reasons: Map<number, string> | undefined;

  /** `names` are the target fields; empty if the result replaces the payload. `growth` is the expected size ratio. */
  constructor(input: MessageBatch, names: readonly string[], growth: number) {
    const { length, unsafeSlab: slab } = input;
    this.input = input;
    this.names = names.map((name) => `lookup.${name}.found`);
    this.width = Math.max(1, names.length);
    this.keptIndices = new Uint32Array(length);
    this.found = new Uint8Array(length * this.width);
    this.starts = new Uint32Array(length);
    this.ends = new Uint32Array(length);
    // Results contain no line breaks, so line-delimited payloads stay line-delimited.
    const { terminator } = slab ?? {};
    if (terminator?.length === 1 && terminator[0] === LINE_BREAK) this.terminator = terminator;
    this.out = new GrowingBuffer(Math.ceil(input.byteLength * growth) + length);
  }

  /**
   * Keeps the payload just written to `out`. `found` has one flag per lookup; `reason` describes a tolerated failure.
   */
  keep(index: number, found: readonly boolean[], reason?: string): void {
    const { out } = this;
    const count = this.count++;
    this.keptIndices[count] = index;
    this.starts[count] = this.end;
    this.ends[count] = out.length;
    if (this.terminator) out.byte(LINE_BREAK);
    this.end = out.length;
    for (let i = 0; i < found.length; i++) this.found[count * this.width + i] = found[i] ? 1 : 0;
    if (reason !== undefined) (this.reasons ??= new Map()).set(count, reason);
  }

  fail(index: number, error: unknown, onError?: OnError): void {
    this.failed.push({ index, error, onError });
  }

  finish(): StageResult {
    const { input, failed, count, terminator } = this;
    const kept = count < input.length ? this.keptIndices.slice(0, count) : undefined;
    failed.sort((a, b) => a.index - b.index);
    const slab: Slab = {
      bytes: this.out.written(),
      starts: kept ? this.starts.slice(0, count) : this.starts,
      ends: kept ? this.ends.slice(0, count) : this.ends,
      ...(terminator ? { terminator } : {}),
    };
    return { batch: slabBatch(slab, this.fields(), input.shared), origins: kept, rejected: failed };
  }

  private fields(): SlabFields {
    return { ...fieldsFrom(this.input, this.keptIndices), metadata: (index) => this.metadata(index) };
  }

  private metadata(index: number): Metadata {
    const { names, width } = this;
    const metadata = new Map(this.input.metadata(this.keptIndices[index]!));
    let all = true;
    for (let i = 0; i < width; i++) {
      const found = this.found[index * width + i] === 1;
      all &&= found;
      if (names.length > 0) metadata.set(names[i]!, String(found));
    }
    metadata.set(FOUND, String(all));
    const reason = this.reasons?.get(index);
    if (reason === undefined) metadata.delete(ERROR);
    else metadata.set(ERROR, reason);
    return metadata;
  }
}
