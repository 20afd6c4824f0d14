import { markLength } from "../../text.ts";
import { type CsvLayout, findLayout, type Head, type LayoutOptions } from "./find-layout.ts";

const EMPTY = Buffer.alloc(0);
/** From this size on, the head is inspected only when it has doubled, so that a huge first record takes linear time. */
const LARGE_BYTES = 64 * 1024;

/** Collects the first chunks of a CSV file until they show its layout. */
export class CsvHead {
  private readonly options: LayoutOptions;
  private chunks: Buffer[] = [];
  private size = 0;
  private inspectedSize = 0;
  private offset = 0;
  private line = 1;

  constructor(options: LayoutOptions) {
    this.options = options;
  }

  /** The number of bytes after the last line. */
  get pending(): number {
    const { bytes } = this;
    const { delimiter } = this.options;
    const last = bytes.lastIndexOf(delimiter);
    return last < 0 ? bytes.length : bytes.length - last - delimiter.length;
  }

  private get bytes(): Buffer {
    if (this.chunks.length > 1) this.chunks = [Buffer.concat(this.chunks)];
    return this.chunks[0] ?? EMPTY;
  }

  /** Adds the next chunk. It must stay unchanged until `layout` has returned. */
  feed(chunk: Buffer): void {
    const { skip } = this.options.csv;
    let at = 0;
    for (; typeof skip === "number" && this.line <= skip && at < chunk.length; ) {
      const end = chunk.indexOf(10, at);
      at = end < 0 ? chunk.length : end + 1;
      if (end >= 0) this.line++;
    }
    this.offset += at;
    this.size += chunk.length - at;
    this.chunks.push(chunk.subarray(at));
  }

  /** See `findLayout`. */
  layout(state: Head["state"]): CsvLayout | undefined {
    const isDue = state !== "open" || this.size < LARGE_BYTES || this.size >= 2 * this.inspectedSize;
    const layout = isDue ? this.inspect(state) : undefined;
    // The caller may now reuse its chunk.
    if (!layout && this.chunks.length > 0) this.chunks.push(Buffer.from(this.chunks.pop()!));
    return layout;
  }

  /** The collected bytes that belong to the rows. */
  rowsOf({ start }: CsvLayout): Buffer {
    return this.bytes.subarray(start.offset - this.offset);
  }

  private inspect(state: Head["state"]): CsvLayout | undefined {
    const { bytes, offset, line } = this;
    this.inspectedSize = this.size;
    const mark = offset === 0 ? markLength(bytes, state === "ended") : 0;
    if (mark === undefined) return undefined;
    return findLayout({ bytes: bytes.subarray(mark), offset: offset + mark, line, state }, this.options);
  }
}
