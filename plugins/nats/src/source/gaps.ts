import { type ConnectorContext, errors } from "@mqb/sdk";
import type { ConsumerInfo, StreamInfo } from "nats";
import type { NatsClient } from "../client.ts";
import type { NatsConfig } from "../config.ts";
import type { Streams } from "../streams.ts";
import { covers } from "../subjects.ts";
import { type Durable, filtersOf } from "./consumers.ts";

type Context = ConnectorContext<NatsConfig, NatsClient>;

/** The consumer's metadata entry with the highest sequence that was reported as lost. */
const REPORTED_UNTIL = "mqb.lost_until";

interface Gap {
  readonly from: number;
  readonly to: number;
}

/**
 * Reports the messages that a stream's limits removed before a durable consumer received them. The server skips them silently,
 * so they show only as stream sequences that are missing between two consecutive deliveries, and that precede the stream's
 * first message. A missing sequence after that one was deleted on purpose.
 */
export class Gaps {
  private readonly context: Context;
  private readonly streams: Streams;
  private readonly stream: string;
  private consumerSequence: number;
  /** The consumer's highest stream sequence, or `undefined` if another reader may have received a higher one. */
  private position: number | undefined;
  private unverified: Gap[] = [];

  private constructor(context: Context, streams: Streams, { consumer, isNew }: Durable) {
    this.context = context;
    this.streams = streams;
    this.stream = consumer.stream_name;
    this.consumerSequence = consumer.delivered.consumer_seq;
    // A new consumer starts at whatever is the oldest message by then.
    this.position = isNew ? undefined : consumer.delivered.stream_seq;
  }

  /**
   * Reports what was removed while nothing read the consumer.
   * @param reportedUntil The highest sequence that an earlier connection has reported.
   * @returns `undefined` if a missing sequence is no evidence of a loss.
   */
  static async watch(
    context: Context,
    streams: Streams,
    durable: Durable,
    reportedUntil: number,
  ): Promise<Gaps | undefined> {
    const { stream, consumer } = durable;
    if (!stream || !receivesEverySequence(consumer, stream)) return undefined;

    const gaps = new Gaps(context, streams, durable);
    if (gaps.position === undefined) return gaps;

    const known = Math.max(gaps.position, reportedUntil, Number(consumer.config.metadata?.[REPORTED_UNTIL]) || 0);
    gaps.position = Math.max(known, stream.state.first_seq - 1);
    gaps.report({ from: known + 1, to: gaps.position });
    if (gaps.position > known && stream.state.messages === 0) await gaps.saveReached(consumer);
    return gaps;
  }

  /** The highest sequence that was received or reported. */
  get reached(): number {
    return this.position ?? 0;
  }

  onDelivery(delivery: { deliveries: number; sequence: number; consumerSequence: number }): void {
    const { deliveries, sequence, consumerSequence } = delivery;
    if (consumerSequence !== this.consumerSequence + 1) this.position = undefined;
    this.consumerSequence = consumerSequence;
    if (deliveries > 1) return;

    const { position } = this;
    if (position !== undefined && sequence > position + 1)
      this.unverified.push({ from: position + 1, to: sequence - 1 });
    this.position = Math.max(sequence, position ?? 0);
  }

  /** Reports the gaps between the deliveries so far. */
  async verify(): Promise<void> {
    if (this.unverified.length === 0) return;

    const gaps = this.unverified;
    this.unverified = [];
    const { state } = await this.streams.existing(this.stream);
    for (const { from, to } of gaps) this.report({ from, to: Math.min(to, state.first_seq - 1) });
  }

  /** Only a delivery moves a consumer past a gap, so every run would report the loss again while the stream is empty. */
  private async saveReached({ name, config }: ConsumerInfo): Promise<void> {
    const metadata = { ...config.metadata, [REPORTED_UNTIL]: String(this.reached) };
    await this.streams.manager.consumers.update(this.stream, name, { metadata }).catch((error: unknown) => {
      // It needs NATS 2.10, and the permission to create the consumer.
      this.context.log.debug(`cannot record the loss in the consumer ${name}`, { error });
    });
  }

  private report({ from, to }: Gap): void {
    if (to < from) return;

    const reason = `the stream ${this.stream} removed the sequences ${from} to ${to}`;
    const hint = "raise the limits of the stream, so that it retains more than the longest backlog";
    const error = errors.MESSAGES_LOST({ target: this.context.target, reason }, { hint });
    this.context.reportDropped(String(from), error, to - from + 1);
  }
}

/** Acks, newer messages of the same subject and a consumer's filter leave gaps too. */
function receivesEverySequence(consumer: ConsumerInfo, { config }: StreamInfo): boolean {
  const isCompacted = config.max_msgs_per_subject > 0 || config.allow_rollup_hdrs;
  const readsLatest = (consumer.config.deliver_policy as string) === "last_per_subject";
  if ((config.retention as string) !== "limits" || isCompacted || readsLatest) return false;

  const filters = filtersOf(consumer.config);
  if (!filters) return true;
  if (config.mirror || config.sources?.length || config.subject_transform) return false;
  return config.subjects.every((subject) => filters.some((filter) => covers(filter, subject)));
}
