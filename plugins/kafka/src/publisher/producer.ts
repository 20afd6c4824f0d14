import { type Clock, type MqbError, sleep } from "@mqb/core/plugin";
import {
  CODE,
  hasMoved,
  isFenced,
  isFinal,
  isNetworkFailure,
  isSequenceError,
  isAmbiguous,
  nameOf,
  authorizationError,
} from "../classify.ts";
import type { BrokerConnection } from "../client/broker.ts";
import type { KafkaClient, TopicInfo } from "../client/client.ts";
import { findTopic, findTopicAgain } from "../client/topic.ts";
import { kafkaErrors } from "../errors.ts";
import type { ProducerOptions } from "../options/producer.ts";
import { CODECS, Codecs } from "../wire/codecs.ts";
import {
  type PartitionRecords,
  PRODUCE,
  PRODUCE_VERSIONS,
  parseProduced,
  partitionKey,
  produceRequest,
} from "../wire/produce.ts";
import { batchHead, NO_PRODUCER } from "../wire/record-batch.ts";
import type { Chunk } from "./encode.ts";
import { Identity } from "./identity.ts";
import { layers } from "./layers.ts";
import { WriteQueue, type QueuedWrite } from "./write-queue.ts";
import { type Cause, RetryBudget } from "./retry-budget.ts";

/** The result of writing one chunk. */
export type Written =
  | { readonly type: "stored" }
  /** The broker rejected the batch; parts of it may be accepted. */
  | { readonly type: "rejected"; readonly code: number }
  | { readonly type: "failed"; readonly error: MqbError };

const STORED: Written = { type: "stored" };
/** Errors caused by the batch's content. The broker has written nothing. */
const REJECTED: ReadonlySet<number> = new Set([
  CODE.MESSAGE_TOO_LARGE,
  CODE.RECORD_LIST_TOO_LARGE,
  CODE.INVALID_RECORD,
]);

/** One call of `write`. */
interface Write {
  readonly topic: string;
  readonly chunks: readonly Chunk[];
  readonly settled: (chunk: Chunk, written: Written) => void;
  readonly transaction?: Transaction | undefined;
  /** Orders the retries of an idempotent producer. */
  readonly line?: WriteQueue;
  readonly entry?: QueuedWrite;
}

/** One attempt to send the chunks of a write, and its results. */
interface Round {
  readonly isAgain: boolean;
  /** The chunks to retry, with the cause. */
  readonly again: ReadonlyMap<Chunk, Cause>;
  readonly repeat: (chunk: Chunk, cause: Cause) => void;
  readonly classifyResponse: (chunk: Chunk, code: number) => void;
  readonly fail: (chunk: Chunk, error: MqbError) => void;
}

/** The producer identity of a transaction. */
export interface Transaction {
  readonly id: string;
  readonly identity: Identity;
  /** Adds partitions to the transaction before anything is written to them. */
  readonly announce: (topic: string, partitions: readonly number[]) => Promise<unknown>;
}

/** Writes record batches to the leaders of their partitions. Shared by outputs with the same settings. */
export class Producer {
  readonly client: KafkaClient;
  readonly options: ProducerOptions;
  private readonly clock: Clock;
  private readonly codecs = new Codecs();
  private readonly known = new Map<string, { readonly info: TopicInfo; readonly at: number }>();
  private readonly lines = new Map<string, WriteQueue>();
  private readonly closing = new AbortController();
  private identity: Promise<Identity> | undefined;
  /** The cause of the current retries, if any. */
  retryCause: string | undefined;

  constructor(client: KafkaClient, options: ProducerOptions) {
    this.client = client;
    this.options = options;
    this.clock = client.clock;
  }

  /** Seeds the metadata cache. */
  learn(topic: string, info: TopicInfo): void {
    this.known.set(topic, { info, at: this.clock.monotonic() });
  }

  /** Returns a topic's cached metadata, and refreshes it if it is stale or `refresh` is set. */
  async topic(topic: string, refresh = false): Promise<TopicInfo> {
    const known = this.known.get(topic);
    const isOld = !known || this.clock.monotonic() - known.at > this.options.metadataMaxAgeMs;
    if (!isOld && !refresh) return known.info;
    const { signal } = this.closing;
    const info = await (known
      ? findTopicAgain(this.client, topic, "output", signal)
      : findTopic(this.client, topic, "output"));
    this.learn(topic, info);
    return info;
  }

  /** Compresses a chunk if that is configured and makes it smaller. */
  async compress(chunk: Chunk): Promise<void> {
    const codec = CODECS[this.options.compression];
    if (codec === 0) return;
    const packed = await (this.codecs.get(codec) ?? (await this.codecs.load(codec))).compress(chunk.body);
    if (packed.length >= chunk.body.length) return;
    chunk.body = packed;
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
    settled: (chunk: Chunk, written: Written) => void,
    transaction?: Transaction,
  ): Promise<void> {
    if (transaction || !this.options.idempotent) return this.attempts({ topic, chunks, settled, transaction });
    const line = this.lines.get(topic) ?? new WriteQueue();
    this.lines.set(topic, line);
    const entry = line.join();
    try {
      await this.attempts({ topic, chunks, settled, line, entry });
    } finally {
      line.leave(entry);
      if (line.isEmpty) this.lines.delete(topic);
    }
  }

  /** Makes later writes use a new producer id. */
  forgetIdentity(identity: Identity): void {
    if (identity.isSpent) return;
    identity.isSpent = true;
    this.identity = undefined;
  }

  close(): void {
    this.closing.abort();
    this.client.close();
  }

  private get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  private async attempts(write: Write): Promise<void> {
    const { topic, line, entry } = write;
    const { options } = this;
    const { isCluster } = this.client;
    // In a cluster another broker takes over, which is worth waiting for.
    const repeatTimeoutMs = isCluster ? options.deliveryTimeoutMs : options.repeatTimeoutMs;
    const budget = new RetryBudget({ ...options, repeatTimeoutMs }, this.clock);
    let left = write.chunks;
    for (let isAgain = false; left.length > 0; isAgain = true) {
      // Wait before fetching metadata too: during an outage a new write would fail at once and take the retries with
      // it.
      const turn = isAgain ? line?.awaitRetryTurn(entry!) : line?.turn(entry!);
      if (turn) await turn;
      const again = new Map<Chunk, Cause>();
      const repeat = (chunk: Chunk, cause: Cause): void => {
        again.set(chunk, cause);
        // Mark it now, because other leaders may take long to respond.
        if (entry) entry.isAmbiguous = true;
      };
      const fail = (chunk: Chunk, error: MqbError): void => {
        // A chunk held back behind a first batch has no sequence number yet, but keeps its position.
        const canRetry = isCluster ? options.idempotent : line && (chunk.numbers || isAgain);
        if (canRetry && isNetworkFailure(error) && !this.isClosed) repeat(chunk, error);
        else this.settle(write, chunk, { type: "failed", error });
      };
      const classifyResponse = (chunk: Chunk, code: number): void => {
        const written = this.classifyResponse(write, chunk, code);
        if (written) this.settle(write, chunk, written);
        else repeat(chunk, code);
      };
      try {
        await this.round(write, left, { isAgain, again, repeat, classifyResponse, fail });
      } catch (error) {
        for (const chunk of left) fail(chunk, error as MqbError);
      }
      if (again.size === 0) return;
      left = left.filter((chunk) => again.has(chunk));
      const pauseMs = budget.pauseBefore([...again.values()]);
      const reason = again.get(left[0]!)!;
      this.retryCause = (typeof reason === "number" ? notStored(topic, left[0]!, reason) : reason).message;
      if (pauseMs !== undefined && (await sleep(this.clock, pauseMs, this.closing.signal))) continue;
      this.retryCause = undefined;
      for (const [chunk, cause] of again) {
        const error = typeof cause === "number" ? notStored(topic, chunk, cause) : cause;
        this.settle(write, chunk, { type: "failed", error });
      }
      return;
    }
  }

  private settle({ topic, settled, transaction }: Write, chunk: Chunk, written: Written): void {
    if (written.type === "stored") this.retryCause = undefined;
    // Its sequence numbers leave a gap, so later batches need a new producer id.
    else if (chunk.numbers && !transaction) this.forgetIdentity(chunk.numbers.identity);
    else if (written.type === "rejected")
      chunk.numbers?.identity.release(topic, chunk.partition, chunk.numbers.sequence);
    settled(chunk, written);
  }

  /** Sends every chunk once, without waiting for responses in between. */
  private async round(write: Write, chunks: readonly Chunk[], round: Round): Promise<void> {
    const { topic, transaction, line, entry } = write;
    const info = await this.topic(topic, round.isAgain);
    const identity = transaction?.identity ?? (this.options.idempotent ? await this.currentIdentity() : undefined);
    if (transaction) await transaction.announce(topic, [...new Set(chunks.map(({ partition }) => partition))]);
    const byLeader = new Map<number, Chunk[]>();
    for (const chunk of chunks) {
      const leader = info.leaders[chunk.partition] ?? -1;
      const known = byLeader.get(leader);
      if (known) known.push(chunk);
      else byLeader.set(leader, [chunk]);
    }
    let unbegun = byLeader.size;
    const begun = (): void => {
      unbegun -= 1;
      if (unbegun === 0) line?.begin(entry!);
    };
    await Promise.all(
      Array.from(byLeader, async ([leader, those]) => {
        if (leader < 0) {
          begun();
          for (const chunk of those) round.classifyResponse(chunk, CODE.LEADER_NOT_AVAILABLE);
          return;
        }
        let broker: BrokerConnection;
        try {
          broker = await this.client.broker(leader, "produce", this.options.maxInFlight);
          await broker.ready();
          // Check last, because an earlier write may have failed in the meantime.
          const turn = round.isAgain ? undefined : line?.turn(entry!);
          if (turn) await turn;
        } catch (error) {
          begun();
          for (const chunk of those) round.fail(chunk, error as MqbError);
          return;
        }
        await this.sendLayers(write, broker, those, identity, round, begun);
      }),
    );
  }

  /**
   * Pipelines the chunks of one leader, except a producer id's first batch in a partition: if that one needed a retry,
   * the broker would store later ones before it. Calls `begun` when all are sent.
   */
  private async sendLayers(
    write: Write,
    broker: BrokerConnection,
    chunks: readonly Chunk[],
    identity: Identity | undefined,
    round: Round,
    begun: () => void,
  ): Promise<void> {
    const { topic, transaction } = write;
    const responses: Promise<void>[] = [];
    const stuck = new Map<number, Cause>();
    const isFirst = ({ partition, numbers }: Chunk): boolean =>
      (numbers?.identity ?? identity)?.isConfirmed(topic, partition) === false;
    for (const layer of layers(chunks)) {
      for (const chunk of layer) if (stuck.has(chunk.partition)) round.repeat(chunk, stuck.get(chunk.partition)!);
      const due = stuck.size === 0 ? layer : layer.filter(({ partition }) => !stuck.has(partition));
      if (due.length === 0) continue;
      const isWaitedFor = !transaction && due.some(isFirst);
      const responded = this.sendLayer(write, broker, due, identity, round);
      responses.push(responded);
      if (!isWaitedFor) continue;
      await responded;
      for (const chunk of due) if (round.again.has(chunk)) stuck.set(chunk.partition, round.again.get(chunk)!);
    }
    begun();
    await Promise.all(responses);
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
      if (identity && !chunk.numbers) chunk.numbers = { identity, sequence: identity.take(topic, partition, count) };
      const head = batchHead(
        {
          codec,
          count,
          timestamp: chunk.timestamps?.first ?? timestamp,
          maxTimestamp: chunk.timestamps?.max,
          producer: chunk.numbers?.identity.producer ?? NO_PRODUCER,
          sequence: chunk.numbers?.sequence ?? -1,
          transactional: transaction !== undefined,
        },
        body,
      );
      return { topic, partition, head, body };
    });
    const version = PRODUCE_VERSIONS.find((one) => broker.supports(PRODUCE, one));
    if (version === undefined) throw tooOld(broker, "Produce", PRODUCE_VERSIONS[1]);
    const body = produceRequest(records, { acks, timeoutMs: ackTimeoutMs, transactionalId: transaction?.id });
    const responses = acks !== 0;
    const responded = broker.raw({ apiKey: PRODUCE, name: "Produce", version, body, responses });
    return responded.then((bytes) => (responses ? parseProduced(bytes, version) : undefined));
  }

  /** Returns undefined if the chunk should be retried. */
  private classifyResponse({ topic, transaction }: Write, chunk: Chunk, code: number): Written | undefined {
    if (code === 0 || code === CODE.DUPLICATE_SEQUENCE) {
      chunk.numbers?.identity.confirm(topic, chunk.partition);
      return STORED;
    }
    if (transaction === undefined && isSequenceError(code)) {
      if (chunk.numbers) this.forgetIdentity(chunk.numbers.identity);
      chunk.numbers = undefined;
      return undefined;
    }
    if (hasMoved(code)) return undefined;
    if (chunk.numbers && isAmbiguous(code)) return undefined;
    if (REJECTED.has(code) || (code === CODE.INVALID_TIMESTAMP && chunk.timestamps)) return { type: "rejected", code };
    // The timestamp came from this machine's clock, so the messages are not at fault.
    if (code === CODE.INVALID_TIMESTAMP) return { type: "failed", error: kafkaErrors.CLOCK({ topic }) };
    if (transaction && isFenced(code)) return { type: "failed", error: kafkaErrors.FENCED({ id: transaction.id }) };
    const { partition } = chunk;
    const error =
      authorizationError(code, `to write to the topic "${topic}"`) ??
      (isFinal(code)
        ? kafkaErrors.WRITE_REJECTED({ topic, partition, reason: nameOf(code) })
        : notStored(topic, chunk, code));
    return { type: "failed", error };
  }

  private currentIdentity(): Promise<Identity> {
    const making = (this.identity ??= this.makeIdentity());
    making.catch(() => {
      if (this.identity === making) this.identity = undefined;
    });
    return making;
  }

  private async makeIdentity(): Promise<Identity> {
    const broker = await this.client.anyBroker();
    const pause = this.options.retryPauseMs;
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
        reason: nameOf(response.errorCode),
      });
      if (attempt >= 50 || !(await sleep(this.clock, pause, this.closing.signal))) throw error;
    }
  }
}

function notStored(topic: string, { partition }: Chunk, code: number): MqbError {
  return kafkaErrors.NOT_STORED({ topic, partition, reason: nameOf(code) });
}

export function tooOld(broker: BrokerConnection, request: string, needed: number): MqbError {
  return kafkaErrors.TOO_OLD({ target: broker.target, request, needed });
}
