import { AbortScope, type Clock, errors, type MqbError, sleep } from "@mqb/sdk";
import { BufferPool } from "@mqb/sdk/unstable";
import {
  authorizationError,
  CODE,
  errorName,
  isAmbiguous,
  isFatal,
  isFenced,
  isLeaderChange,
  isNetworkFailure,
  isSequenceError,
} from "../classify.ts";
import type { BrokerConnection } from "../client/broker.ts";
import type { KafkaClient, TopicInfo } from "../client/client.ts";
import { findTopic, findTopicWithRetry } from "../client/topic.ts";
import { kafkaErrors, unsupportedVersion } from "../errors.ts";
import type { ProducerOptions } from "../options/producer.ts";
import { CODECS, Codecs } from "../wire/codecs.ts";
import {
  PARTITION_OVERHEAD,
  type PartitionRecords,
  PRODUCE,
  PRODUCE_VERSIONS,
  parseProduced,
  partitionKey,
  produceRequest,
  requestOverhead,
} from "../wire/produce.ts";
import { batchHead, NO_PRODUCER } from "../wire/record-batch.ts";
import { type Chunk, requests } from "./encode.ts";
import { Identity } from "./identity.ts";
import { type QueuedWrite, WriteQueue } from "./write-queue.ts";

/** The result of writing one chunk. */
export type WriteResult =
  | { readonly type: "stored" }
  /** The broker rejected the batch; parts of it may be accepted. */
  | { readonly type: "rejected"; readonly code: number }
  | { readonly type: "failed"; readonly error: MqbError }
  /** It was not stored, because it would have overtaken a keyed chunk that was rejected or has failed. */
  | { readonly type: "withheld" };

const STORED: WriteResult = { type: "stored" };
/** Errors caused by the batch's content. The broker has written nothing. */
const REJECTED: ReadonlySet<number> = new Set([
  CODE.MESSAGE_TOO_LARGE,
  CODE.RECORD_LIST_TOO_LARGE,
  CODE.INVALID_RECORD,
]);

/** The cause of a retry: the broker's error code, or the connection error. */
type Cause = number | MqbError;

const MAX_SEQUENCE_ERRORS = 5;
const IDLE_BUFFERS = 8;

/** One call of `write`. */
interface Write {
  readonly topic: string;
  readonly chunks: readonly Chunk[];
  readonly settled: (chunk: Chunk, written: WriteResult) => void;
  readonly transaction?: Transaction | undefined;
  /** If chunks are keyed: for each partition, the first position that was not stored. Later chunks are withheld. */
  readonly gaps?: Map<number, number> | undefined;
  /** Orders the retries of an idempotent producer. */
  readonly queue?: WriteQueue;
  readonly entry?: QueuedWrite;
}

/** One attempt to send the chunks of a write, and its results. */
interface Round {
  readonly isRetry: boolean;
  /** The chunks to retry, with the cause. */
  readonly retries: ReadonlyMap<Chunk, Cause>;
  readonly retry: (chunk: Chunk, cause: Cause) => void;
  readonly classifyResponse: (chunk: Chunk, code: number) => void;
  readonly fail: (chunk: Chunk, error: MqbError) => void;
}

/** The producer identity of a transaction. */
export interface Transaction {
  readonly id: string;
  readonly identity: Identity;
  /** Adds partitions to the transaction before anything is written to them. */
  readonly addPartitions: (topic: string, partitions: readonly number[]) => Promise<unknown>;
}

/** Writes record batches to the leaders of their partitions. Shared by outputs with the same settings. */
export class Producer {
  readonly client: KafkaClient;
  readonly options: ProducerOptions;
  /** The memory for chunks. It is recycled when they are compressed or stored. */
  readonly buffers: BufferPool = new BufferPool(IDLE_BUFFERS);
  private readonly clock: Clock;
  private readonly codecs = new Codecs();
  private readonly topics = new Map<string, { readonly info: TopicInfo; readonly at: number }>();
  private readonly queues = new Map<string, WriteQueue>();
  private readonly closing = new AbortScope();
  private identity: Promise<Identity> | undefined;
  /** The cause of the current retries, if any. */
  retryCause: string | undefined;

  constructor(client: KafkaClient, options: ProducerOptions) {
    this.client = client;
    this.options = options;
    this.clock = client.clock;
  }

  /** Seeds the metadata cache. */
  cacheTopic(topic: string, info: TopicInfo): void {
    this.topics.set(topic, { info, at: this.clock.monotonic() });
  }

  /** Returns a topic's cached metadata, and refreshes it if it is stale or `refresh` is set. */
  async topic(topic: string, refresh = false): Promise<TopicInfo> {
    const known = this.topics.get(topic);
    const isStale = !known || this.clock.monotonic() - known.at > this.options.metadataMaxAgeMs;
    if (!isStale && !refresh) return known.info;
    const { signal } = this.closing;
    const info = await (known
      ? findTopicWithRetry(this.client, topic, "output", signal)
      : findTopic(this.client, topic, "output"));
    this.cacheTopic(topic, info);
    return info;
  }

  /** The bytes of records that fit into a request for one partition. */
  capacity(topic: string, transaction: Transaction | undefined): number {
    const { maxRequestBytes, clientId } = this.options;
    return maxRequestBytes - requestOverhead(clientId, transaction?.id, topic) - PARTITION_OVERHEAD;
  }

  /** Compresses a chunk if that is configured and makes it smaller. */
  async compress(chunk: Chunk): Promise<void> {
    const codec = CODECS[this.options.compression];
    if (codec === 0) return;
    const compressed = await (this.codecs.get(codec) ?? (await this.codecs.load(codec))).compress(chunk.body);
    if (compressed.length >= chunk.body.length) return;
    this.buffers.release(chunk.body);
    chunk.body = compressed;
    chunk.codec = codec;
  }

  /**
   * Writes chunks of one topic, in order within each partition, and calls `settled` once for each. An idempotent
   * producer retries unacknowledged chunks with the same sequence numbers, so the brokers store them once. Resolves
   * when all are settled; never rejects.
   */
  async write(
    topic: string,
    chunks: readonly Chunk[],
    settled: (chunk: Chunk, written: WriteResult) => void,
    transaction?: Transaction,
  ): Promise<void> {
    if (transaction || !this.options.idempotent) return this.writeWithRetries({ topic, chunks, settled, transaction });
    const queue = this.queues.get(topic) ?? new WriteQueue(this.clock);
    this.queues.set(topic, queue);
    const entry = queue.join();
    try {
      const gaps = chunks.some(({ isKeyed }) => isKeyed) ? new Map<number, number>() : undefined;
      await this.writeWithRetries({ topic, chunks, settled, gaps, queue, entry });
    } finally {
      queue.leave(entry);
      if (queue.isEmpty) this.queues.delete(topic);
    }
  }

  /** Makes later writes use a new producer id. */
  retireIdentity(identity: Identity): void {
    if (identity.isRetired) return;
    identity.isRetired = true;
    this.identity = undefined;
  }

  close(): void {
    this.closing.abort();
    this.client.close();
  }

  private get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  private async writeWithRetries(write: Write): Promise<void> {
    const { topic, queue, entry } = write;
    const { options } = this;
    const { isCluster } = this.client;
    // In a cluster another broker takes over, which is worth waiting for.
    const retryTimeoutMs = isCluster ? options.deliveryTimeoutMs : options.retryTimeoutMs;
    const budget = new RetryBudget({ ...options, retryTimeoutMs }, this.clock);
    let remaining = write.chunks;
    for (let isRetry = false; remaining.length > 0; isRetry = true) {
      // Wait before fetching metadata too: during an outage a new write would fail at once and take the retries with
      // it.
      const ready = isRetry ? queue?.waitToRetry(entry!) : queue?.waitToSend(entry!);
      if (ready) await ready;
      const retries = new Map<Chunk, Cause>();
      const retry = (chunk: Chunk, cause: Cause): void => {
        retries.set(chunk, cause);
        // Mark it now, because other leaders may take long to respond.
        if (entry) entry.isAmbiguous = true;
      };
      const fail = (chunk: Chunk, error: MqbError): void => {
        // A chunk held back behind a first batch has no sequence number yet, but keeps its position.
        const canRetry = isCluster ? options.idempotent : queue && (chunk.sequencing || isRetry);
        if (canRetry && isNetworkFailure(error) && !this.isClosed) retry(chunk, error);
        else this.settle(write, chunk, { type: "failed", error });
      };
      const classifyResponse = (chunk: Chunk, code: number): void => {
        const written = this.classifyResponse(write, chunk, code);
        if (written) this.settle(write, chunk, written);
        else retry(chunk, code);
      };
      try {
        await this.round(write, remaining, { isRetry, retries, retry, classifyResponse, fail });
      } catch (error) {
        for (const chunk of remaining) fail(chunk, error as MqbError);
      }
      if (retries.size === 0) return;
      remaining = remaining.filter((chunk) => retries.has(chunk));
      const backoffMs = budget.nextBackoff([...retries.values()]);
      const reason = retries.get(remaining[0]!)!;
      this.retryCause = (typeof reason === "number" ? notStored(topic, remaining[0]!, reason) : reason).message;
      if (backoffMs !== undefined && (await sleep(this.clock, backoffMs, this.closing.signal))) continue;
      this.retryCause = undefined;
      for (const [chunk, cause] of retries) {
        const error = typeof cause === "number" ? notStored(topic, chunk, cause) : cause;
        this.settle(write, chunk, { type: "failed", error });
      }
      return;
    }
  }

  private settle({ topic, settled, transaction, gaps }: Write, chunk: Chunk, written: WriteResult): void {
    if (written.type === "stored") {
      this.retryCause = undefined;
      this.buffers.release(chunk.body);
      settled(chunk, written);
      return;
    }

    gaps?.set(chunk.partition, Math.min(chunk.positions[0]!, gaps.get(chunk.partition) ?? Infinity));
    // Its sequence numbers leave a gap, so later batches need a new producer id.
    if (chunk.sequencing && !transaction) this.retireIdentity(chunk.sequencing.identity);
    else if (written.type === "rejected")
      chunk.sequencing?.identity.release(topic, chunk.partition, chunk.sequencing.sequence);
    settled(chunk, written);
  }

  /** Sends every chunk once, without waiting for responses in between. */
  private async round(write: Write, chunks: readonly Chunk[], round: Round): Promise<void> {
    const { topic, transaction, queue, entry } = write;
    const info = await this.topic(topic, round.isRetry);
    const identity = transaction?.identity ?? (this.options.idempotent ? await this.currentIdentity() : undefined);
    if (transaction) await transaction.addPartitions(topic, [...new Set(chunks.map(({ partition }) => partition))]);
    const byLeader = Map.groupBy(chunks, ({ partition }) => info.leaders[partition] ?? -1);
    let unsentLeaders = byLeader.size;
    const onSent = (): void => {
      unsentLeaders -= 1;
      if (unsentLeaders === 0) queue?.markSent(entry!);
    };
    await Promise.all(
      Array.from(byLeader, async ([leader, leaderChunks]) => {
        if (leader < 0) {
          onSent();
          for (const chunk of leaderChunks) round.classifyResponse(chunk, CODE.LEADER_NOT_AVAILABLE);
          return;
        }
        let broker: BrokerConnection;
        try {
          broker = await this.client.broker(leader, "produce", this.options.maxInFlight);
          await broker.ready();
          // Check last, because an earlier write may have failed in the meantime.
          const ready = round.isRetry ? undefined : queue?.waitToSend(entry!);
          if (ready) await ready;
        } catch (error) {
          onSent();
          for (const chunk of leaderChunks) round.fail(chunk, error as MqbError);
          return;
        }
        await this.sendLayers(write, broker, leaderChunks, identity, round, onSent);
      }),
    );
  }

  /**
   * Pipelines the chunks of one leader, except a producer id's first batch in a partition: if that one needed a retry,
   * the broker would store later ones before it. Once that batch is stored, the broker refuses any that follows a gap
   * in the sequence numbers. Calls `onSent` when all are sent.
   */
  private async sendLayers(
    write: Write,
    broker: BrokerConnection,
    chunks: readonly Chunk[],
    identity: Identity | undefined,
    round: Round,
    onSent: () => void,
  ): Promise<void> {
    const { topic, transaction } = write;
    const responses: Promise<void>[] = [];
    const blocked = new Map<number, Cause>();
    const isFirst = ({ partition, sequencing }: Chunk): boolean =>
      (sequencing?.identity ?? identity)?.isConfirmed(topic, partition, this.clock.monotonic()) === false;
    for (const request of requests(chunks, this.capacity(topic, transaction))) {
      const layer = this.withholdAfterGaps(write, request);
      for (const chunk of layer) if (blocked.has(chunk.partition)) round.retry(chunk, blocked.get(chunk.partition)!);
      const due = blocked.size === 0 ? layer : layer.filter(({ partition }) => !blocked.has(partition));
      if (due.length === 0) continue;
      const mustWait = !transaction && due.some(isFirst);
      const responded = this.sendLayer(write, broker, due, identity, round);
      responses.push(responded);
      if (!mustWait) continue;
      await responded;
      for (const chunk of due) if (round.retries.has(chunk)) blocked.set(chunk.partition, round.retries.get(chunk)!);
    }
    onSent();
    await Promise.all(responses);
  }

  /** Settles the chunks that follow one that was not stored, and returns the others. */
  private withholdAfterGaps(write: Write, chunks: readonly Chunk[]): readonly Chunk[] {
    const followsGap = ({ partition, positions }: Chunk): boolean =>
      positions[0]! > (write.gaps?.get(partition) ?? Infinity);
    for (const chunk of chunks.filter(followsGap)) this.settle(write, chunk, { type: "withheld" });
    return chunks.filter((chunk) => !followsGap(chunk));
  }

  private async sendLayer(
    { topic, transaction }: Write,
    broker: BrokerConnection,
    layer: readonly Chunk[],
    identity: Identity | undefined,
    { classifyResponse, fail }: Round,
  ): Promise<void> {
    try {
      const codes = await this.send(broker, topic, layer, identity, transaction);
      for (const chunk of layer)
        classifyResponse(chunk, codes === undefined ? 0 : (codes.get(partitionKey(topic, chunk.partition)) ?? -1));
    } catch (error) {
      for (const chunk of layer) fail(chunk, error as MqbError);
    }
  }

  private send(
    broker: BrokerConnection,
    topic: string,
    layer: readonly Chunk[],
    identity: Identity | undefined,
    transaction: Transaction | undefined,
  ): Promise<Map<string, number> | undefined> {
    const { acks, ackTimeoutMs } = this.options;
    const timestamp = this.clock.now();
    const records = layer.map((chunk): PartitionRecords => {
      const { partition, body, codec, positions } = chunk;
      const count = positions.length;
      if (identity && !chunk.sequencing)
        chunk.sequencing = { identity, sequence: identity.take(topic, partition, count) };
      const head = batchHead(
        {
          codec,
          count,
          timestamp: chunk.timestamps?.first ?? timestamp,
          maxTimestamp: chunk.timestamps?.max,
          producer: chunk.sequencing?.identity.producer ?? NO_PRODUCER,
          sequence: chunk.sequencing?.sequence ?? -1,
          transactional: transaction !== undefined,
        },
        body,
      );
      return { topic, partition, head, body };
    });
    const version = PRODUCE_VERSIONS.find((candidate) => broker.supports(PRODUCE, candidate));
    if (version === undefined) throw unsupportedVersion(broker, "Produce", PRODUCE_VERSIONS[1]);
    const body = produceRequest(records, { acks, timeoutMs: ackTimeoutMs, transactionalId: transaction?.id });
    const responses = acks !== 0;
    const responded = broker.raw({ apiKey: PRODUCE, name: "Produce", version, body, responses });
    return responded.then((bytes) => (responses ? parseProduced(bytes, version) : undefined));
  }

  /** Returns undefined if the chunk should be retried. */
  private classifyResponse({ topic, transaction }: Write, chunk: Chunk, code: number): WriteResult | undefined {
    if (code === 0 || code === CODE.DUPLICATE_SEQUENCE) {
      chunk.sequencing?.identity.confirm(topic, chunk.partition, this.clock.monotonic());
      return STORED;
    }
    if (transaction === undefined && isSequenceError(code)) {
      if (chunk.sequencing) this.retireIdentity(chunk.sequencing.identity);
      chunk.sequencing = undefined;
      return undefined;
    }
    if (isLeaderChange(code)) return undefined;
    if (chunk.sequencing && isAmbiguous(code)) return undefined;
    if (REJECTED.has(code) || (code === CODE.INVALID_TIMESTAMP && chunk.timestamps)) return { type: "rejected", code };
    if (transaction && isFenced(code)) return { type: "failed", error: kafkaErrors.FENCED({ id: transaction.id }) };
    return { type: "failed", error: writeError(topic, chunk, code) };
  }

  private currentIdentity(): Promise<Identity> {
    const pending = (this.identity ??= this.initIdentity());
    pending.catch(() => {
      if (this.identity === pending) this.identity = undefined;
    });
    return pending;
  }

  private async initIdentity(): Promise<Identity> {
    const broker = await this.client.anyBroker();
    const backoffMs = this.options.retryBackoffMs;
    for (let attempt = 0; ; attempt++) {
      const response = await broker.request<{
        readonly errorCode: number;
        readonly producerId: string;
        readonly producerEpoch: number;
      }>("InitProducerId", { transactionalId: null, transactionTimeout: this.options.transactionTimeoutMs });
      if (response.errorCode === 0) return new Identity(response.producerId, response.producerEpoch);
      const rejected = authorizationError(response.errorCode, "idempotent producers");
      if (rejected) throw rejected;
      const error = kafkaErrors.REQUEST_FAILED({
        target: broker.target,
        request: "InitProducerId",
        reason: errorName(response.errorCode),
      });
      if (attempt >= 50 || !(await sleep(this.clock, backoffMs, this.closing.signal))) throw error;
    }
  }
}

/** Limits the retries of one write. */
class RetryBudget {
  private readonly options: ProducerOptions;
  private readonly clock: Clock;
  private readonly startedAt: number;
  /** When the brokers stopped responding. */
  private unreachableSince: number | undefined;
  private sequenceErrors = 0;

  constructor(options: ProducerOptions, clock: Clock) {
    this.options = options;
    this.clock = clock;
    this.startedAt = clock.monotonic();
  }

  /** Returns the backoff in milliseconds, or undefined if the budget is exhausted. */
  nextBackoff(causes: readonly Cause[]): number | undefined {
    const { deliveryTimeoutMs, retryTimeoutMs, retryBackoffMs } = this.options;
    const now = this.clock.monotonic();
    if (causes.some((cause) => typeof cause !== "number")) {
      this.unreachableSince ??= now;
      return now - this.unreachableSince > retryTimeoutMs ? undefined : retryBackoffMs;
    }
    this.unreachableSince = undefined;
    if (now - this.startedAt > deliveryTimeoutMs) return undefined;
    const hasSequenceError = causes.some((cause) => typeof cause === "number" && isSequenceError(cause));
    if (!hasSequenceError) return retryBackoffMs;
    this.sequenceErrors += 1;
    return this.sequenceErrors > MAX_SEQUENCE_ERRORS ? undefined : 0;
  }
}

/** The error for a response that no retry follows and that does not blame the messages. */
function writeError(topic: string, chunk: Chunk, code: number): MqbError {
  // The timestamp came from this machine's clock, so the messages are not at fault.
  if (code === CODE.INVALID_TIMESTAMP) {
    return errors.UNAVAILABLE(
      { target: `the topic "${topic}"`, reason: "it rejects records with this machine's current time" },
      {
        hint: "synchronize the clocks of this machine and the broker; the topic's message.timestamp.after.max.ms and message.timestamp.before.max.ms limit the difference",
      },
    );
  }
  if (isFatal(code)) return kafkaErrors.WRITE_REJECTED({ topic, partition: chunk.partition, reason: errorName(code) });
  return authorizationError(code, `to write to the topic "${topic}"`) ?? notStored(topic, chunk, code);
}

function notStored(topic: string, { partition }: Chunk, code: number): MqbError {
  const reason = `it did not confirm the records: ${errorName(code)}`;
  return errors.UNAVAILABLE({ target: `partition ${partition} of "${topic}"`, reason });
}
