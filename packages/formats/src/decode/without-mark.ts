import { markLength } from "../text.ts";
import type { DecodedBatch, RecordDecoder, Stamp } from "./decoder.ts";

/** Skips the UTF-8 byte-order mark at the start of a stream. Offsets still count it. */
export class WithoutMark implements RecordDecoder {
  private readonly open: (offset: number) => RecordDecoder;
  private decoder: RecordDecoder;
  /** The first bytes, while they may be the start of a mark. */
  private head: Buffer | undefined = Buffer.alloc(0);

  /** @param open Creates a decoder whose first byte has this offset. */
  constructor(open: (offset: number) => RecordDecoder) {
    this.open = open;
    this.decoder = open(0);
  }

  get keepsChunks(): boolean {
    return this.decoder.keepsChunks;
  }

  get offset(): number {
    return this.decoder.offset;
  }

  get pending(): number {
    return this.head?.length ?? this.decoder.pending;
  }

  get holdsRecord(): boolean {
    return this.decoder.holdsRecord === true;
  }

  flush(): void {
    this.decoder.flush?.();
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    if (!this.head) this.decoder.feed(bytes, start, end);
    else if (this.head.length === 0) this.feedHead(bytes, start, end);
    else this.feedHead(Buffer.concat([this.head, bytes.subarray(start, end)]), 0, this.head.length + end - start);
  }

  end(): void {
    if (this.head?.length) this.decoder.feed(this.head);
    this.head = undefined;
    this.decoder.end();
  }

  take(max: number, stamp?: Stamp): DecodedBatch | undefined {
    return this.decoder.take(max, stamp);
  }

  private feedHead(bytes: Buffer, start: number, end: number): void {
    const chunk = bytes.subarray(start, end);
    const length = markLength(chunk, false);
    this.head = length === undefined ? Buffer.from(chunk) : undefined;
    if (length === undefined) return;

    if (length > 0) this.decoder = this.open(length);
    this.decoder.feed(bytes, start + length, end);
  }
}
