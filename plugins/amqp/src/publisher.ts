import { ACCEPTED, classifyError, errors, failed, type MqbError, type Outcome } from "@mqb/sdk";
import type { ConfirmChannel, Options, Message as Returned } from "amqplib";
import type { Client } from "./client.ts";
import type { Publication } from "./convert.ts";
import { classify, isTooLarge } from "./errors.ts";
import { publishBinary } from "./raw-headers.ts";

interface PooledChannel {
  readonly channel: ConfirmChannel;
  /** The unroutable messages of the current write, by message id. */
  readonly returned: Map<unknown, Returned[]>;
  error?: Error;
  closed?: true;
}

/** Publishes with confirms. Each write has a channel to itself, so that a channel error affects no other write. */
export class Publisher {
  private readonly client: Client;
  private readonly exchange: string;
  private readonly target: string;
  private readonly unroutable: (routingKey: string) => Outcome;
  private readonly idle: PooledChannel[] = [];
  /** The largest payload that the broker has confirmed. */
  private confirmedBytes = 0;

  /** @param unroutable Returns the outcome of a mandatory message that reached no queue. */
  constructor(client: Client, exchange: string, target: string, unroutable: (routingKey: string) => Outcome) {
    this.client = client;
    this.exchange = exchange;
    this.target = target;
    this.unroutable = unroutable;
  }

  /**
   * Publishes in order and resolves with one outcome per record. The broker does not announce its size limit and closes
   * the channel when it is exceeded, so a message that is larger than all previous ones is published alone.
   * @param stopsAtFailure See `OpenContext.stopsAtFailure`. Messages that are already in transit are still delivered.
   */
  async publish(records: readonly Publication[], signal?: AbortSignal, stopsAtFailure = false): Promise<Outcome[]> {
    let outcomes: Outcome[] = [];
    while (outcomes.length < records.length) {
      const rest = records.slice(outcomes.length);
      const larger = rest.findIndex(({ content }) => content.length > this.confirmedBytes);
      const part = await this.publishPart(larger < 0 ? rest : rest.slice(0, Math.max(larger, 1)), signal).catch(
        (error: unknown) => [failed(classifyError(error, this.target, classify))],
      );
      outcomes = outcomes.concat(part);
      const transient = part.find((one) => one.type === "failed" && (one.error as MqbError).kind !== "permanent");
      if (transient) return records.map((_, i) => outcomes[i] ?? transient);
      if (stopsAtFailure && part.some(({ type }) => type === "failed")) {
        const skipped = failed(errors.NOT_ATTEMPTED({ target: this.target }));
        return records.map((_, i) => outcomes[i] ?? skipped);
      }
    }
    return outcomes;
  }

  private async publishPart(records: readonly Publication[], signal: AbortSignal | undefined): Promise<Outcome[]> {
    const pooled = this.idle.pop() ?? (await this.open());
    try {
      // After an abort the payloads may have been recycled.
      signal?.throwIfAborted();
      return await new Promise((resolve) => {
        const outcomes = new Array<Outcome>(records.length);
        let unconfirmed = records.length;
        const settle = (index: number, outcome: Outcome): void => {
          outcomes[index] = outcome;
          if (--unconfirmed === 0) resolve(outcomes);
        };
        for (const [index, record] of records.entries()) {
          const publish = (options: Options.Publish): void =>
            void pooled.channel.publish(this.exchange, record.routingKey, record.content, options, (error) =>
              settle(index, error ? this.failure(pooled, error, records.length) : this.confirmed(pooled, record)),
            );
          try {
            if (record.binary?.size) publishBinary(pooled.channel, record.options, record.binary, publish);
            else publish(record.options);
          } catch (cause) {
            settle(index, failed(this.encodingError(cause)));
          }
        }
      });
    } finally {
      pooled.returned.clear();
      if (!pooled.closed) this.idle.push(pooled);
    }
  }

  /** A return precedes its confirm but has no sequence number, so it is matched by content. */
  private confirmed({ returned }: PooledChannel, { routingKey, content, options }: Publication): Outcome {
    this.confirmedBytes = Math.max(this.confirmedBytes, content.length);
    const candidates = returned.get(options.messageId);
    const wasReturned = candidates?.some((one) => one.fields.routingKey === routingKey && one.content.equals(content));
    return wasReturned ? this.unroutable(routingKey) : ACCEPTED;
  }

  private failure({ error, closed }: PooledChannel, cause: unknown, published: number): Outcome {
    const { target } = this;
    if (published === 1 && isTooLarge(error)) return failed(errors.MESSAGE_TOO_LARGE({ target }, { cause: error }));
    if (closed)
      return failed(classifyError(error ?? cause, target, classify, error ? "UNAVAILABLE" : "CONNECTION_LOST"));
    return failed(
      errors.THROTTLED({ target, reason: "the broker nacked the message; a queue may be at its length limit" }),
    );
  }

  private encodingError(cause: unknown): MqbError {
    const { target } = this;
    if (!(cause instanceof RangeError)) return classifyError(cause, target, classify);
    const hint = "remove metadata from the message";
    return errors.MESSAGE_TOO_LARGE({ target, reason: "its headers exceed 64 KiB" }, { cause, hint });
  }

  private async open(): Promise<PooledChannel> {
    const channel = await this.client.connection.createConfirmChannel();
    const pooled: PooledChannel = { channel, returned: new Map() };
    channel.on("error", (error) => (pooled.error = error));
    // Prepended, because amqplib's own listener calls the callbacks of unconfirmed messages.
    channel.prependListener("close", () => (pooled.closed = true));
    channel.on("return", (message) => {
      const { messageId } = message.properties;
      pooled.returned.set(messageId, [...(pooled.returned.get(messageId) ?? []), message]);
    });
    return pooled;
  }
}
