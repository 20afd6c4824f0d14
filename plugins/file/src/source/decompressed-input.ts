import type { Decompressor } from "@mqb/codecs";
import type { ByteInput, Chunk } from "./input.ts";

/** The decompressed bytes of another input. Rejects with `permanent` errors for damaged data. */
export class DecompressedInput implements ByteInput {
  private readonly inner: ByteInput;
  private readonly decompressor: Decompressor;
  /** Number of decompressed bytes to skip, because they were already read. */
  private skip: number;
  /** The prefetched compressed chunk. */
  private prefetched: Promise<Chunk | "end"> | undefined;

  constructor(inner: ByteInput, decompressor: Decompressor, skip: number) {
    this.inner = inner;
    this.decompressor = decompressor;
    this.skip = skip;
  }

  async next(): Promise<Chunk | "end"> {
    for (;;) {
      const piece = await this.pull();
      if (piece) return piece;
      const chunk = await (this.prefetched ?? this.inner.next());
      this.prefetched = undefined;
      if (chunk === "end") return "end";
      this.decompressor.push(chunk.bytes.subarray(chunk.start, chunk.end));
      this.prefetched = this.inner.next();
      this.prefetched.catch(() => {});
    }
  }

  async finish(): Promise<Chunk | "end"> {
    this.decompressor.finish();
    return (await this.pull()) ?? "end";
  }

  async release(): Promise<void> {
    this.decompressor.close();
    await this.prefetched?.catch(() => {});
  }

  private async pull(): Promise<Chunk | undefined> {
    for (;;) {
      const bytes = await this.decompressor.pull();
      if (bytes === undefined) return undefined;
      if (this.skip >= bytes.length) this.skip -= bytes.length;
      else {
        const start = this.skip;
        this.skip = 0;
        return { bytes, start, end: bytes.length };
      }
    }
  }
}
