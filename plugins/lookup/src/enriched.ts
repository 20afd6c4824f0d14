import type { MessageBatch, Metadata, Rejection, StageResult } from "@mqb/sdk";
import { BatchBuilder, GrowingBuffer, type OnError } from "@mqb/sdk/unstable";

const FOUND = "lookup.found";
const ERROR = "lookup.error";

/** Builds the output batch in order, without creating message objects. */
export class EnrichedBatch {
  private readonly input: MessageBatch;
  private readonly names: readonly string[];
  private readonly width: number;
  /** Indexed by message and lookup. */
  private readonly found: Uint8Array;
  /** The concatenated output payloads. */
  readonly out: GrowingBuffer;
  private readonly builder: BatchBuilder;
  private readonly failed: Rejection[] = [];
  private reasons: Map<number, string> | undefined;

  /** `names` are the target fields; empty if the result replaces the payload. `growth` is the expected size ratio. */
  constructor(input: MessageBatch, names: readonly string[], growth: number) {
    const { length } = input;
    this.input = input;
    this.names = names.map((name) => `lookup.${name}.found`);
    this.width = Math.max(1, names.length);
    this.found = new Uint8Array(length * this.width);
    this.out = new GrowingBuffer(Math.ceil(input.byteLength * growth) + length);
    this.builder = new BatchBuilder(input, this.out);
  }

  /**
   * Keeps the payload just written to `out`. `found` has one flag per lookup; `reason` describes a tolerated failure.
   */
  keep(index: number, found: readonly boolean[], reason?: string): void {
    this.builder.keep(index);
    for (let i = 0; i < found.length; i++) this.found[index * this.width + i] = found[i] ? 1 : 0;
    if (reason !== undefined) (this.reasons ??= new Map()).set(index, reason);
  }

  fail(index: number, error: unknown, onError?: OnError): void {
    this.failed.push({ index, error, onError });
  }

  finish(): StageResult {
    const rejected = this.failed.sort((a, b) => a.index - b.index);
    return { ...this.builder.finish(this.out.written(), (index) => this.metadata(index)), rejected };
  }

  private metadata(index: number): Metadata {
    const { names, width } = this;
    const metadata = new Map(this.input.metadata(index));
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
