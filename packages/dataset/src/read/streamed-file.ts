import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { sniffCodec } from "@mqb/codecs";
import type { TableDescription } from "@mqb/sdk/tables";
import type { Bucket } from "../bucket.ts";
import { Spool } from "../write/spool.ts";
import { type DecoderContext, FileDecoder, type Records } from "./file-decoder.ts";
import type { DataFile } from "./listing.ts";
import type { ReadOptions } from "./options.ts";
import { unpack } from "./unpack.ts";

/** Enough to recognize a codec or a format. */
const HEAD_BYTES = 64;
const JSON_LINE = /^\{.*\}\r?\n/;
const SPILL_BYTES = 1024 * 1024;
/** A compressed file may be compressed again in transit. */
const MAX_CODECS = 2;

/** Chunks that can be inspected before they are consumed. `kept` has the ones that were read but not consumed. */
class Lookahead {
  private readonly source: AsyncIterator<Buffer>;
  private readonly kept: Buffer[] = [];

  constructor(source: AsyncIterable<Buffer>) {
    this.source = source[Symbol.asyncIterator]();
  }

  /** Yields the chunks from the start, and keeps them. */
  async *inspect(): AsyncGenerator<Buffer> {
    for (let index = 0; index < this.kept.length || (await this.pull()); index++) yield this.kept[index]!;
  }

  async *consume(): AsyncGenerator<Buffer> {
    try {
      while (this.kept.length > 0 || (await this.pull())) yield this.kept.shift()!;
    } finally {
      await this.close();
    }
  }

  /** At least `HEAD_BYTES`, unless there are fewer, or a JSON line is complete: the next one of a feed may take long. */
  async head(): Promise<Buffer> {
    let head = Buffer.alloc(0);
    for await (const chunk of this.inspect()) {
      head = Buffer.concat([head, chunk]);
      if (head.length >= HEAD_BYTES || JSON_LINE.test(head.toString("latin1"))) break;
    }
    return head;
  }

  async close(): Promise<void> {
    await this.source.return?.();
  }

  private async pull(): Promise<boolean> {
    const next = await this.source.next();
    if (!next.done) this.kept.push(next.value);
    return !next.done;
  }
}

/** The records of a `StreamedFile`. */
export interface StreamedRecords {
  readonly description: TableDescription;
  /** Can be iterated once. */
  readonly batches: AsyncIterable<Records>;
}

/**
 * A file that arrives once, in order and without a known size, such as an HTTP response. It is decompressed if it starts
 * like a supported codec. Parquet needs random access, so it is stored in a temporary file first; other formats are
 * decoded as they arrive. Call `decode` at most once, and then `close`.
 */
export class StreamedFile {
  /** The first decompressed bytes, from which the caller can tell the format. */
  readonly head: Buffer;
  private readonly name: string;
  private readonly chunks: Lookahead;
  private readonly spool = new Spool(tmpdir());

  private constructor(name: string, chunks: Lookahead, head: Buffer) {
    this.name = name;
    this.chunks = chunks;
    this.head = head;
  }

  /** @param name Identifies the file in errors. */
  static async open(name: string, bytes: AsyncIterable<Buffer>): Promise<StreamedFile> {
    let chunks = new Lookahead(bytes);
    for (let codecs = 0; ; codecs++) {
      const head = await chunks.head();
      const compression = codecs < MAX_CODECS && sniffCodec(head);
      if (!compression) return new StreamedFile(name, chunks, head);
      chunks = new Lookahead(unpack(chunks.consume(), { compression, cipher: undefined }, name));
    }
  }

  async decode(
    options: ReadOptions,
    context: DecoderContext,
    max: number,
    signal: AbortSignal,
  ): Promise<StreamedRecords> {
    const { chunks, spool, name } = this;
    if (options.format === "parquet") await this.store();
    const read: Bucket["read"] = async (_object, start, end) =>
      Readable.from([await spool.read(Buffer.allocUnsafe(end - start), start)]);
    const decoder = new FileDecoder({ read }, options, context);
    const file: DataFile = { name, key: name, folder: "", size: spool.size, version: "", modifiedMs: 0 };
    return {
      description: await decoder.describe({ ...file, stream: () => chunks.inspect() }, [], signal),
      batches: decoder.decode({ ...file, stream: () => chunks.consume() }, 0, () => max, signal),
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.chunks.close(), this.spool.close()]);
  }

  private async store(): Promise<void> {
    const { spool } = this;
    for await (const chunk of this.chunks.consume()) {
      spool.push([chunk]);
      if (spool.memoryBytes >= SPILL_BYTES) await spool.spill();
    }
    await spool.spill();
  }
}
