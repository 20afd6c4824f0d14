import { codeOf, type Message, type Metadata, type OpenContext } from "@mqb/sdk";
import { ERROR_REPLY_KEY } from "@mqb/sdk/unstable";
import { errorName } from "../classify.ts";
import type { KafkaClient } from "../client/client.ts";
import { TOPIC } from "../config.ts";
import { kafkaErrors } from "../errors.ts";
import { producerOptions } from "../options/producer.ts";
import { type Chunk, halves, OVERHEAD } from "../sink/encode.ts";
import { Producer } from "../sink/producer.ts";
import { CORRELATION_ID, REPLY_TO } from "../wire/names.ts";
import { partitionerOf } from "../wire/partitioner.ts";
import { RecordWriter } from "../wire/record-writer.ts";

export interface Reply {
  readonly request: Metadata;
  readonly message: Message;
}

const MAX_LOGGED_LENGTH = 100;

export function hasReplyTopic(request: Metadata): boolean {
  return TOPIC.test(request.get(REPLY_TO) ?? "");
}

export type ReplyContext = Pick<OpenContext, "log" | "reportDropped">;

/** Sends replies to the topics named by `reply_to`. */
export class Replier {
  private readonly producer: Producer;
  private readonly context: ReplyContext;
  private readonly partitioner = partitionerOf("random");

  constructor(client: KafkaClient, context: ReplyContext) {
    // Every requester can read uncompressed records, whereas kafkajs needs a plugin for lz4.
    this.producer = new Producer(client, { ...producerOptions(null).options, compression: "none" });
    this.context = context;
  }

  /** Resolves when the brokers have confirmed every deliverable reply. */
  async send(replies: readonly Reply[]): Promise<void> {
    const byTopic = Map.groupBy(replies, ({ request }) => request.get(REPLY_TO));
    for (const [topic, group] of byTopic) {
      if (topic === undefined || topic === "") {
        this.context.log.debug(`${group.length} replies have no ${REPLY_TO}`);
      } else if (TOPIC.test(topic)) await this.sendTo(topic, group);
      else this.drop(truncate(topic), group, "the topic name is invalid");
    }
  }

  private async sendTo(topic: string, replies: readonly Reply[]): Promise<void> {
    let failure: Error | undefined;
    try {
      const { leaders } = await this.producer.topic(topic);
      const partition = this.partitioner(null, 0, 0, leaders.length);
      let parts: (readonly number[])[] = [[...replies.keys()]];
      while (parts.length > 0 && !failure) {
        const rejected: (readonly number[])[] = [];
        const chunks = parts.flatMap((part) => this.encode(replies, part, partition));
        await this.producer.write(topic, chunks, ({ positions }, written) => {
          if (written.type === "failed") failure ??= written.error;
          else if (written.type === "rejected" && positions.length > 1) rejected.push(positions);
          else if (written.type === "rejected")
            this.drop(
              topic,
              positions.map((position) => replies[position]!),
              errorName(written.code),
            );
        });
        parts = rejected.flatMap(halves);
      }
    } catch (error) {
      failure = error as Error;
    }
    if (!failure) return;
    // The topic comes from a message, so retrying cannot help and must not block the route.
    const { NO_TOPIC, INVALID_TOPIC, NOT_AUTHORIZED, WRITE_REJECTED } = kafkaErrors;
    if ([NO_TOPIC, INVALID_TOPIC, NOT_AUTHORIZED, WRITE_REJECTED].some(({ code }) => code === codeOf(failure)))
      this.drop(topic, replies, failure.message);
    else throw failure;
  }

  private encode(replies: readonly Reply[], part: readonly number[], partition: number): Chunk[] {
    const { maxBatchRecords, maxBatchBytes } = this.producer.options;
    const chunks: Chunk[] = [];
    let writer = new RecordWriter();
    let positions: number[] = [];
    const finishChunk = (): void => {
      if (positions.length > 0) chunks.push({ partition, body: writer.written(), codec: 0, positions });
      positions = [];
      writer = new RecordWriter();
    };
    for (const position of part) {
      const { request, message } = replies[position]!;
      const size = message.payload.length + OVERHEAD;
      if (writer.count >= maxBatchRecords || writer.length + size > maxBatchBytes) finishChunk();
      const id = message.metadata.get(CORRELATION_ID) ?? request.get(CORRELATION_ID);
      const errorCode = message.metadata.get(ERROR_REPLY_KEY);
      const headers: [string, string][] = [];
      if (id !== undefined) headers.push([CORRELATION_ID, id]);
      if (errorCode !== undefined) headers.push([ERROR_REPLY_KEY, errorCode]);
      writer.plain(null, message.payload, headers);
      positions.push(position);
    }
    finishChunk();
    return chunks;
  }

  private drop(topic: string, replies: readonly Reply[], reason: string): void {
    const error = kafkaErrors.REPLY_LOST({ topic, reason });
    for (const { message } of replies) this.context.reportDropped(message.id, error);
  }
}

function truncate(name: string): string {
  return name.length > MAX_LOGGED_LENGTH ? `${name.slice(0, MAX_LOGGED_LENGTH)}…` : name;
}
