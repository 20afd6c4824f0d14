import { batchOf, type Clock, errors, type Message, type MessageBatch, type MqbError } from "@mqb/sdk";
import { CODE, errorName } from "../classify.ts";
import { RECORD } from "../wire/names.ts";
import { type PartitionerName, partitionerOf } from "../wire/partitioner.ts";
import { type Chunk, type EncodeOptions, encodeBatch, halves, layers } from "./encode.ts";
import { Outcomes } from "./outcomes.ts";
import type { Producer, Transaction, WriteResult } from "./producer.ts";
import type { BatchWriter } from "./publisher.ts";
import type { KeyReader } from "./record-keys.ts";
import type { RecordEditor } from "./record-options.ts";

interface Mapping
  extends Pick<
    EncodeOptions,
    | "preservesTimestamp"
    | "hasEncodedTombstones"
    | "sourcePartition"
    | "partitionParts"
    | "omitsIdKey"
    | "omitsIdHeader"
  > {
  /** Default: that of the producer. */
  readonly partitioner?: PartitionerName | undefined;
  readonly readKey?: KeyReader | undefined;
  readonly edit?: RecordEditor | undefined;
  /** See `OpenContext.stopsAtFailure`. Record batches that are in transit are still stored. */
  readonly stopsAtFailure?: boolean | undefined;
}

interface Job {
  batch: MessageBatch;
  readonly outcomes: Outcomes;
  readonly transaction: Transaction | undefined;
  keys?: (string | undefined)[];
  /** The index of the invalid message that stops the route. No message after it is sent. */
  stopsAt: number;
}

/** Encodes messages as record batches and writes them through kafkajs connections. */
export class RecordBatches implements BatchWriter {
  readonly producer: Producer;
  private readonly topic: string;
  private readonly mapping: Mapping;
  /** Resolves when the next write may begin. */
  private previous: Promise<void> = Promise.resolve();
  private readonly partitioner;
  private readonly prepared = new WeakMap<MessageBatch, Promise<Chunk[] | undefined>>();

  constructor(producer: Producer, topic: string, mapping: Mapping) {
    this.producer = producer;
    this.topic = topic;
    this.mapping = mapping;
    this.partitioner = partitionerOf(mapping.partitioner ?? producer.options.partitioner);
  }

  get clock(): Clock {
    return this.producer.client.clock;
  }

  get target(): string {
    return this.producer.client.target;
  }

  get queuedBytes(): number {
    return this.producer.options.queuedBytes;
  }

  get retryCause(): string | undefined {
    return this.producer.retryCause;
  }

  /** Keeps the chunks only if every message is valid. Templates are not resolved early, because they can count or warn. */
  prepare(batch: MessageBatch): void {
    if (this.mapping.readKey || this.mapping.edit) return;
    const outcomes = new Outcomes(batch.length);
    const ifValid = (chunks: Chunk[]): Chunk[] | undefined => (outcomes.result() ? undefined : chunks);
    const encoding = this.encode({ batch, outcomes, transaction: undefined, stopsAt: Infinity });
    this.prepared.set(
      batch,
      encoding.then(ifValid, () => undefined),
    );
  }

  /** Batches reach the producer in call order, however long each takes to compress. */
  async write(batch: MessageBatch, outcomes: Outcomes, transaction?: Transaction): Promise<void> {
    const job: Job = { batch, outcomes, transaction, stopsAt: Infinity };
    const { previous } = this;
    let release = (): void => {};
    this.previous = new Promise((resolve) => {
      release = () => resolve(previous);
    });
    try {
      const partitions = this.mapping.edit ? (await this.producer.topic(this.topic)).leaders.length : 0;
      const prepared = this.prepared.get(batch);
      this.prepared.delete(batch);
      const chunks = (prepared && (await prepared)) ?? (await this.encode(job, this.applyOptions(job, partitions)));
      await previous;
      const isKeyed = chunks.some((chunk) => chunk.isKeyed);
      // Only sequence numbers keep later records from overtaking a record batch that is rejected and has to be split.
      if (transaction || (isKeyed && (!this.producer.options.idempotent || this.stopsAtFailure))) {
        for (const layer of layers(chunks)) await this.writeChunks(job, layer);
      } else {
        const written = this.writeChunks(job, chunks);
        if (!isKeyed) release();
        await written;
      }
      if (job.stopsAt < Infinity) outcomes.fail(errors.NOT_ATTEMPTED({ target: `the topic "${this.topic}"` }));
    } catch (error) {
      outcomes.fail(error as Error);
    } finally {
      release();
    }
  }

  get stopsAtFailure(): boolean {
    return this.mapping.stopsAtFailure ?? false;
  }

  /** Fails the messages whose key or other options cannot be resolved. Returns the positions of the others, or `undefined` for all. */
  private applyOptions(job: Job, partitions: number): number[] | undefined {
    const { readKey, edit } = this.mapping;
    const { batch, outcomes } = job;
    if ((!readKey && !edit) || outcomes.isComplete) return undefined;
    const positions: number[] = [];
    const keys: (string | undefined)[] = [];
    const edited: Message[] = [];
    for (let index = 0; index < Math.min(batch.length, job.stopsAt); index++) {
      try {
        keys[index] = readKey?.(batch, index);
        if (edit) edited[index] = edit(batch, index, partitions);
        positions.push(index);
      } catch (error) {
        outcomes.set([index], error as Error);
        if (this.stopsAtFailure) job.stopsAt = index;
      }
    }
    if (readKey) job.keys = keys;
    if (edit) job.batch = batchOf(Array.from({ length: batch.length }, (_, index) => edited[index] ?? batch.at(index)));
    return positions;
  }

  /** Bisects rejected chunks to find the records at fault. Throws any other failure, so that no later record is written. */
  private async writeChunks(job: Job, candidates: readonly Chunk[]): Promise<void> {
    const { batch, outcomes, transaction } = job;
    const chunks = this.withoutOversized(job, candidates).filter(({ positions }) => positions[0]! < job.stopsAt);
    if (outcomes.isComplete || chunks.length === 0) return;
    const remaining = new Map<Chunk, (readonly number[])[]>();
    let failure: MqbError | undefined;
    const settled = (chunk: Chunk, written: WriteResult): void => {
      if (written.type === "failed") failure ??= written.error;
      if (written.type === "withheld") return void remaining.set(chunk, [chunk.positions]);
      if (written.type === "rejected" && chunk.positions.length > 1)
        return void remaining.set(chunk, halves(chunk.positions));
      if (written.type === "rejected" && this.stopsAtFailure) job.stopsAt = Math.min(job.stopsAt, chunk.positions[0]!);
      outcomes.set(chunk.positions, this.errorOf(batch, chunk, written));
    };
    await this.producer.write(this.topic, chunks, settled, transaction);
    if (failure) throw failure;
    for (const part of chunks.flatMap((chunk) => remaining.get(chunk) ?? [])) {
      for (const layer of layers(await this.encode(job, part))) await this.writeChunks(job, layer);
    }
  }

  /** Fails the records that exceed a configured request size. Each is a chunk of its own. */
  private withoutOversized(job: Job, chunks: readonly Chunk[]): readonly Chunk[] {
    const { rejectsLargeRecords, maxRequestBytes } = this.producer.options;
    if (!rejectsLargeRecords || job.outcomes.isComplete) return chunks;
    const capacity = this.producer.capacity(this.topic, job.transaction);
    for (const { body, positions } of chunks) {
      if (body.length <= capacity || positions[0]! >= job.stopsAt) continue;
      const reason = `its record of ${body.length} bytes does not fit into a request of ${maxRequestBytes} bytes`;
      const hint = "raise max.request.size or message.max.bytes in the producer's options";
      job.outcomes.set(positions, errors.MESSAGE_TOO_LARGE({ target: `the topic "${this.topic}"`, reason }, { hint }));
      if (this.stopsAtFailure) job.stopsAt = positions[0]!;
    }
    return chunks.filter(({ body }) => body.length <= capacity);
  }

  private async encode(job: Job, positions?: readonly number[]): Promise<Chunk[]> {
    const { batch, outcomes, keys, transaction } = job;
    const { producer, partitioner } = this;
    const { leaders } = await producer.topic(this.topic);
    // After `send` was aborted, the source may have reused the batch's buffer.
    if (outcomes.isComplete) return [];
    const { maxBatchRecords: maxRecords, maxBatchBytes } = producer.options;
    const maxBytes = Math.min(maxBatchBytes, producer.capacity(this.topic, transaction));
    const options = { ...this.mapping, partitions: leaders.length, partitioner, keys, maxRecords, maxBytes };
    const onInvalidKey = (position: number): void => this.rejectKey(job, position);
    const chunks = encodeBatch(batch, { ...options, pool: producer.buffers, onInvalidKey }, positions);
    for (const chunk of chunks) await producer.compress(chunk);
    return chunks;
  }

  private rejectKey(job: Job, position: number): void {
    const reason = `the metadata ${RECORD.keyBase64} is not Base64`;
    const hint = `put a key that is text into ${RECORD.key}`;
    job.outcomes.set([position], errors.REJECTED({ target: `the topic "${this.topic}"`, reason }, { hint }));
    if (this.stopsAtFailure) job.stopsAt = Math.min(job.stopsAt, position);
  }

  private errorOf(
    batch: MessageBatch,
    chunk: Chunk,
    written: Exclude<WriteResult, { type: "withheld" }>,
  ): MqbError | undefined {
    const target = `the topic "${this.topic}"`;
    if (written.type === "stored") return undefined;
    if (written.type === "failed") return written.error;
    const tooLarge: readonly number[] = [CODE.MESSAGE_TOO_LARGE, CODE.RECORD_LIST_TOO_LARGE];
    if (tooLarge.includes(written.code)) {
      const reason = `its payload has ${batch.payload(chunk.positions[0]!).length} bytes`;
      return errors.MESSAGE_TOO_LARGE({ target, reason }, { hint: "raise max.message.bytes of the topic" });
    }
    if (written.code === CODE.INVALID_TIMESTAMP)
      return errors.REJECTED(
        { target, reason: `the timestamp ${chunk.timestamps!.first} is out of range` },
        {
          hint: "set `preserve_timestamp: false`, or raise message.timestamp.before.max.ms or message.timestamp.after.max.ms of the topic",
        },
      );
    return errors.REJECTED(
      { target: `partition ${chunk.partition} of ${target}`, reason: errorName(written.code) },
      { hint: "a compacted topic requires a key: set `partition_key` if the source has records without one" },
    );
  }
}
