import type { Compressor } from "@mqb/codecs";
import type { FileEncoder, PreparedBatch } from "./file-format.ts";
import type { SharedFormat } from "./shared-format.ts";
import { Spool } from "./spool.ts";

/** The size of a compressed member or an encrypted frame. */
const PACK_BYTES = 1024 * 1024;
/** Chunks that are kept longer reach the old generation, where they are collected late. */
const SPILL_BYTES = 256 * 1024;

/** One file that is being written. Its bytes pass from the encoder through the packer to the spool. */
export class DataFile {
  rows = 0;
  readonly spool: Spool;
  readonly format: SharedFormat;
  private readonly encoder: FileEncoder;
  private readonly packer: Compressor | undefined;
  private unpacked: Buffer[] = [];
  private unpackedBytes = 0;

  constructor(format: SharedFormat, packer: Compressor | undefined, spoolDirectory: string) {
    this.format = format;
    this.encoder = format.inner.create();
    this.packer = packer;
    this.spool = new Spool(spoolDirectory);
  }

  /** The memory of the records that have not reached the spool, so that their final size is unknown. */
  get pendingBytes(): number {
    return this.encoder.bufferedBytes + this.unpackedBytes;
  }

  get memoryBytes(): number {
    return this.pendingBytes + this.spool.memoryBytes;
  }

  accepts(format: SharedFormat, batch: PreparedBatch): boolean {
    return format === this.format && this.encoder.accepts(batch);
  }

  async append(batch: PreparedBatch, indices: Uint32Array): Promise<void> {
    this.rows += indices.length;
    this.push(await this.encoder.append(batch, indices));
  }

  /** Releases memory as far as that does not harm the compression. */
  async trim(): Promise<void> {
    if (this.unpackedBytes >= PACK_BYTES) await this.pack();
    if (this.spool.memoryBytes >= SPILL_BYTES) await this.spool.spill();
  }

  /** Moves all records to the spool. */
  async drain(): Promise<void> {
    this.push(await this.encoder.drain());
    await this.pack();
  }

  /** Stores the state of the format, and completes the content of the spool. */
  async finish(signal: AbortSignal): Promise<void> {
    await this.format.save(signal);
    for await (const chunk of this.encoder.encodeSpooled?.() ?? []) {
      this.push([chunk]);
      await this.trim();
    }
    this.push(await this.encoder.finish());
    // A concurrent batch may have added a column in between.
    await this.format.save(signal);
    await this.pack();
  }

  async close(): Promise<void> {
    await this.encoder.close?.();
    await this.spool.close();
  }

  private push(chunks: readonly Buffer[]): void {
    if (!this.packer) {
      this.spool.push(chunks);
      return;
    }
    for (const chunk of chunks) {
      this.unpacked.push(chunk);
      this.unpackedBytes += chunk.length;
    }
  }

  private async pack(): Promise<void> {
    if (this.unpackedBytes === 0) return;
    const bytes = this.unpacked.length === 1 ? this.unpacked[0]! : Buffer.concat(this.unpacked);
    this.unpacked = [];
    this.unpackedBytes = 0;
    this.spool.push(await this.packer!.compress(bytes));
  }
}
