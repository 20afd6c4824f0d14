import { compileFields, type FieldFinder, type JsonPath } from "@mqb/json";
import type { MessageBatch } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";

/** Locates a set of fields in one pass over each payload. */
export class Fields {
  private readonly finder: FieldFinder;
  private readonly width: number;

  constructor(paths: readonly JsonPath[]) {
    this.finder = compileFields(paths);
    this.width = paths.length;
  }

  locate(batch: MessageBatch): LocatedFields {
    return new LocatedFields(batch, this.finder, this.width);
  }
}

/** The located fields of a batch: field `f` of message `i` is at `i * width + f`. All are absent in invalid JSON. */
export class LocatedFields {
  readonly batch: MessageBatch;
  readonly width: number;
  readonly kinds: Uint8Array;
  /** Offsets into `bytesOf(index)`. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;

  constructor(batch: MessageBatch, finder: FieldFinder, width: number) {
    const { length } = batch;
    this.batch = batch;
    this.width = width;
    this.kinds = new Uint8Array(length * width);
    this.starts = new Uint32Array(length * width);
    this.ends = new Uint32Array(length * width);
    if (width === 0) return;
    for (let index = 0, at = 0; index < length; index++) {
      const bytes = this.bytesOf(index);
      finder.find(bytes, this.startOf(index), this.endOf(index, bytes));
      for (let field = 0; field < width; field++, at++) {
        this.kinds[at] = finder.kinds[field]!;
        this.starts[at] = finder.starts[field]!;
        this.ends[at] = finder.ends[field]!;
      }
    }
  }

  /** The buffer that contains a payload. */
  bytesOf(index: number): Uint8Array {
    return this.batch.unsafeSlab?.bytes ?? this.batch.payload(index);
  }

  startOf(index: number): number {
    return this.batch.unsafeSlab?.starts[index] ?? 0;
  }

  endOf(index: number, bytes: Uint8Array): number {
    return this.batch.unsafeSlab?.ends[index] ?? bytes.length;
  }
}
