import type { MessageBatch, Metadata, Rejection } from "@mqb/sdk";
import type { OnError } from "@mqb/sdk/unstable";
import { isFailure, type ResultOrFailure } from "./result.ts";

const FOUND = "lookup.found";
const ERROR = "lookup.error";

/** Records what becomes of each message of a batch, and derives its metadata from that. */
export class Outcomes {
  private readonly input: MessageBatch;
  private readonly names: readonly string[];
  private readonly width: number;
  /** Indexed by message and lookup. */
  private readonly found: Uint8Array;
  private readonly failed: Rejection[] = [];
  private reasons: Map<number, string> | undefined;

  /** `names` are the target fields; empty if the result replaces the payload. */
  constructor(input: MessageBatch, names: readonly string[]) {
    const { length } = input;
    this.input = input;
    this.names = names.map((name) => `lookup.${name}.found`);
    this.width = Math.max(1, names.length);
    this.found = new Uint8Array(length * this.width);
  }

  /** @param reason Describes a tolerated failure. */
  keep(index: number, results: readonly ResultOrFailure[], reason?: string): void {
    for (let i = 0; i < results.length; i++) {
      const result = results[i]!;
      this.found[index * this.width + i] = !isFailure(result) && result.found ? 1 : 0;
    }
    if (reason !== undefined) (this.reasons ??= new Map()).set(index, reason);
  }

  fail(index: number, error: unknown, onError?: OnError): void {
    this.failed.push({ index, error, onError });
  }

  rejections(): Rejection[] {
    return this.failed.sort((a, b) => a.index - b.index);
  }

  metadata(index: number): Metadata {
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
