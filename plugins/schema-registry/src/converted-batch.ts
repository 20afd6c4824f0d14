import {
  describeError,
  Message,
  type MessageBatch,
  type Metadata,
  type MqbError,
  type Rejection,
  type StageResult,
} from "@mqb/sdk";
import {
  type BufferPool,
  fieldsFrom,
  GrowingBuffer,
  type OriginFinder,
  setPayloadOrigins,
  slabBatch,
} from "@mqb/sdk/unstable";
import type { SchemaId } from "./client.ts";
import { conversionErrors } from "./errors.ts";
import { readFrame, withoutIdHeader } from "./framing.ts";
import { type DecodedType, type Origin, TYPE_KEY } from "./origin.ts";

/** The offsets of a slab have 32 bits. */
const MAX_BYTES = 2 ** 32 - 1;
const NO_BYTES = new Uint8Array(0);

/** Collects the new payloads of a batch in one buffer, in any order. A message that gets none must be empty, and stays so. */
export class ConvertedBatch {
  readonly input: MessageBatch;
  private readonly pool: BufferPool;
  private out: GrowingBuffer;
  private readonly starts: Uint32Array;
  private readonly ends: Uint32Array;
  private readonly errors = new Map<number, MqbError>();
  private readonly types: (DecodedType | undefined)[];
  /** The metadata of the messages whose keys were decoded. */
  private readonly replacedMetadata = new Map<number, Metadata>();
  /** The last result of `metadata`. Messages often share their metadata, and then share the converted one too. */
  private last: { readonly from: Metadata; readonly type: string | undefined; readonly to: Metadata } | undefined;

  constructor(input: MessageBatch, pool: BufferPool, expectedBytes: number) {
    this.input = input;
    this.pool = pool;
    this.out = new GrowingBuffer(expectedBytes, pool);
    this.starts = new Uint32Array(input.length);
    this.ends = new Uint32Array(input.length);
    this.types = new Array(input.length);
  }

  /**
   * Sets the payload of a message to what `write` appends, or rejects the message if that throws.
   * @param write Returns the type of a decoded payload.
   */
  convert(
    index: number,
    action: "decode" | "encode",
    id: SchemaId,
    write: (index: number, out: GrowingBuffer) => DecodedType | undefined,
  ): void {
    const { out, errors } = this;
    const start = out.length;
    try {
      this.types[index] = write(index, out);
      if (out.length > MAX_BYTES) throw new Error("the converted batch exceeds 4 GiB");

      this.starts[index] = start;
      this.ends[index] = out.length;
      if (errors.size > 0) errors.delete(index);
    } catch (error) {
      out.length = start;
      errors.set(index, conversionErrors.INVALID({ action, id, reason: describeError(error) }));
    }
  }

  reject(index: number, error: MqbError): void {
    this.errors.set(index, error);
  }

  error(index: number): MqbError | undefined {
    return this.errors.get(index);
  }

  /** Returns the new payload of a message as text, if it has one. */
  text(index: number): string | undefined {
    return this.isConverted(index) ? this.out.bytes.toString("utf8", this.starts[index], this.ends[index]) : undefined;
  }

  /** A converted message has the name of its decoded type, and no header with a schema id. */
  metadata(index: number): Metadata {
    const from = this.replacedMetadata.get(index) ?? this.input.metadata(index);
    if (!this.isConverted(index) || this.replacedMetadata.has(index)) return from;

    const type = this.types[index]?.type;
    if (this.last?.from === from && this.last.type === type) return this.last.to;

    const message = withoutIdHeader(new Message(NO_BYTES, from, this.input.id(index)), "value");
    const { metadata } = from.get(TYPE_KEY) === type ? message : message.with({ metadata: [[TYPE_KEY, type]] });
    this.last = { from, type, to: metadata };
    return metadata;
  }

  replaceMetadata(index: number, metadata: Metadata): void {
    this.replacedMetadata.set(index, metadata);
  }

  /** Returns the batch. Its metadata is converted only when a later step reads it. */
  finish(): StageResult {
    const { input, errors } = this;
    this.arrange();

    const bytes = this.out.written();
    const kept =
      errors.size > 0 ? this.starts.map((_, index) => index).filter((index) => !errors.has(index)) : undefined;
    const select = (offsets: Uint32Array): Uint32Array => kept?.map((index) => offsets[index]!) ?? offsets;
    const slab = { bytes, starts: select(this.starts), ends: select(this.ends) };
    const metadata = (at: number): Metadata => this.metadata(kept ? kept[at]! : at);
    const rejected = Array.from(errors, ([index, error]): Rejection => ({ index, error }));

    if (this.types.some(Boolean)) setPayloadOrigins(bytes.buffer, this.originFinder());
    return {
      batch: slabBatch(slab, { ...fieldsFrom(input, kept), metadata }),
      origins: kept,
      rejected: rejected.sort((a, b) => a.index - b.index),
      unsafeRelease: () => this.release(),
    };
  }

  /** Recycles the buffer. */
  release(): void {
    setPayloadOrigins(this.out.bytes.buffer, undefined);
    this.pool.release(this.out.bytes);
  }

  /** No conversion has an empty result. */
  private isConverted(index: number): boolean {
    return this.ends[index]! > this.starts[index]!;
  }

  /** Makes the ranges ascend, as the readers of a slab expect. It copies only if a batch mixes several schemas. */
  private arrange(): void {
    const { starts, ends, out: unordered } = this;
    for (const index of this.errors.keys()) ends[index] = starts[index]!;

    let end = 0;
    let isAscending = true;
    for (let index = 0; index < starts.length; index++) {
      if (!this.isConverted(index)) starts[index] = ends[index] = end;
      isAscending &&= starts[index]! >= end;
      end = ends[index]!;
    }
    if (isAscending) return;

    const out = (this.out = new GrowingBuffer(unordered.length, this.pool));
    for (let index = 0; index < starts.length; index++) {
      const start = out.length;
      out.copy(unordered.bytes, starts[index]!, ends[index]!);
      starts[index] = start;
      ends[index] = out.length;
    }
    this.pool.release(unordered.bytes);
  }

  private originFinder(): OriginFinder {
    const { input, starts, ends, types } = this;
    let byEnd: Map<number, number> | undefined;
    return (start, end): Origin | undefined => {
      if (!byEnd) {
        byEnd = new Map();
        for (let index = 0; index < ends.length; index++) if (this.isConverted(index)) byEnd.set(ends[index]!, index);
      }
      const index = byEnd.get(end);
      if (index === undefined || starts[index] !== start) return undefined;

      const { id, fingerprint, type, avro } = types[index]!;
      const body = (): Uint8Array => readFrame(input.payload(index), input.metadata(index), "value").body;
      return { id, fingerprint, type, avro, body };
    };
  }
}
