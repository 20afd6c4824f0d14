import type { SQS, Message as SqsMessage } from "@aws-sdk/client-sqs";
import {
  type ConnectorContext,
  type Poller,
  pollSource,
  sessionKey,
  type BacklogContext,
  type SourceBacklog,
} from "@mqb/sdk";
import { Backlog } from "./backlog.ts";
import { type Client, sumAttributes, takeSnapshot } from "./client.ts";
import { type Config, MAX_ENTRIES } from "./config.ts";
import { GROUP_ID, toMessage } from "./convert.ts";
import { entryError, type FailedEntry } from "./errors.ts";
import { openPeek } from "./peek.ts";
import { SlowStart } from "./slow-start.ts";
import { unwrapSns } from "./sns-envelope.ts";

const PARALLEL_RECEIVES = 8;
/** A batch is not filled further once its bodies have this many characters. */
const MAX_BATCH_LENGTH = 8 * 1024 * 1024;
const DEFAULT_VISIBILITY_SECONDS = 30;
const MIN_VISIBILITY_SECONDS = 5;
const MAX_TRACKED_REJECTIONS = 10_000;
/** Stands in for the `maxReceiveCount` of a redrive policy that cannot be read. It is twice the default of SQS. */
const ASSUMED_MAX_RECEIVES = 20;
const WARNED_ABOUT_POLICY = sessionKey("aws redrive policy warning");
const WARNED_ABOUT_SNS = sessionKey("aws SNS envelope warning");
const SNS_HINT = "set unwrap_sns=true to read the published messages, or unwrap_sns=false to keep their envelopes";
const EXPIRED_HANDLE = /ReceiptHandleIsInvalid|MessageNotInflight|InvalidParameterValue/;

export const source = pollSource<Config, Client, SqsMessage>({
  readOnly: "receiving a message hides it and counts toward the redrive policy",
  capabilities: ({ peek, queue_url }) => ({
    system: { name: "sqs" },
    advances: !peek,
    redelivery: "durable",
    orderedCommit: false,
    // A FIFO queue withholds a group from every reader while one of its messages is in flight.
    order: queue_url?.endsWith(".fifo") ? "kept" : "none",
    // A standard queue can have groups too, but uses them only for fair delivery.
    orderKeys: queue_url?.endsWith(".fifo") ? [GROUP_ID] : undefined,
    originKeys: [
      "mqb.src.sqs_message_group_id",
      "mqb.src.sqs_message_deduplication_id",
      "mqb.src.sqs_sequence_number",
      "mqb.src.sqs_sent_timestamp",
    ],
    metadataKeys: ["*", "mqb.src.sqs_trace_header", "mqb.src.sqs_receive_count"],
    stableIds: true,
    bounded: true,
  }),
  hints: ({ peek }) => (peek ? {} : { scaling: "shared" }),
  toMessage: (received, context) => toMessage(unwrapIfEnabled(received, context), (text) => context.log.warn(text)),
  async open(context) {
    const { client, config, clock, signal } = context;
    const holds = config.peek || config.selective;
    if (client.isPolicyUnknown && !holds) warnOfUnknownPolicy(context);
    if (!holds && !context.drain?.endsAtBacklog) return new QueuePoller(context);
    const snapshot = await takeSnapshot(client.sqs!, client.queueUrl!, clock.now(), signal);
    const poller = new QueuePoller(context, new Backlog(snapshot, client.queueUrl!.endsWith(".fifo"), clock));
    return holds ? openPeek(poller, snapshot, context) : poller;
  },
});

/** Counts the visible messages and those in flight at any consumer. SQS only approximates both. */
export async function backlog(context: BacklogContext<Config, Client>): Promise<SourceBacklog | undefined> {
  const { client, signal } = await context.connect();
  const counts = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"] as const;
  const messages = await sumAttributes(client.sqs!, client.queueUrl!, [...counts], signal);
  return messages === undefined ? undefined : { messages };
}

function warnOfUnknownPolicy({ session, log, target, drain }: ConnectorContext<Config, Client>): void {
  if (!session.first(WARNED_ABOUT_POLICY)) return;

  const drop = `a dropped message reaches a dead-letter queue only if maxReceiveCount is at most ${ASSUMED_MAX_RECEIVES}`;
  const earlyEnd = drain ? ", and the drain ends at an empty response, which may leave messages in the queue" : "";
  log.warn(`the attributes of ${target} cannot be read, so ${drop}${earlyEnd}`, {
    hint: "grant sqs:GetQueueAttributes",
  });
}

function unwrapIfEnabled(received: SqsMessage, context: ConnectorContext<Config, Client>): SqsMessage {
  const { config, session, log, target } = context;
  if (config.unwrap_sns === true) return unwrapSns(received) ?? received;
  if (config.unwrap_sns === "auto") {
    const unwrapped = unwrapSns(received, true);
    if (unwrapped && session.first(WARNED_ABOUT_SNS))
      log.warn(
        `${target} contains SNS notifications, so their messages are copied; unwrap_sns=false keeps the envelopes`,
      );
    return unwrapped ?? received;
  }
  if (
    config.unwrap_sns == null &&
    !session.get(WARNED_ABOUT_SNS) &&
    unwrapSns(received) &&
    session.first(WARNED_ABOUT_SNS)
  )
    log.warn(`${target} contains SNS notifications; ${SNS_HINT}`);
  return received;
}

const clamp = (value: number, min: number, max: number): number => Math.min(Math.max(value, min), max);

const receiveCount = ({ Attributes }: SqsMessage): number => Number(Attributes?.ApproximateReceiveCount ?? 1);

/**
 * Reads an SQS queue. A received message stays hidden, because the lease renews its visibility timeout, until it is deleted or
 * made visible again. A message whose id is in `rejected` never enters the route again.
 */
class QueuePoller implements Poller<SqsMessage> {
  readonly intervalMs: number | undefined;
  readonly lease: Poller<SqsMessage>["lease"];
  private readonly context: ConnectorContext<Config, Client>;
  private readonly sqs: SQS;
  private readonly queueUrl: string;
  private readonly waitSeconds: number;
  private readonly visibilitySeconds: number;
  /** The ids of dropped messages that are on their way to the dead-letter queue. */
  private readonly rejected = new Set<string>();
  /** The redrive policy moves a message after this number of receives. It is 0 without a policy. */
  private readonly maxReceives: number;
  private readonly initial: Backlog | undefined;
  private readonly slowStart: SlowStart | undefined;
  private expiredHandles = 0;

  /** @param initial The messages that existed at the start, if the drain ends there. */
  constructor(context: ConnectorContext<Config, Client>, initial?: Backlog) {
    this.initial = initial;
    const { client, config, drain } = context;
    this.context = context;
    this.sqs = client.sqs!;
    this.queueUrl = client.queueUrl!;
    this.waitSeconds = clamp(config.wait_time_seconds, 0, drain ? 1 : 20);
    this.intervalMs = this.waitSeconds > 0 ? 0 : undefined;
    this.visibilitySeconds =
      config.visibility_timeout_seconds ??
      Math.max(client.visibilityTimeout ?? DEFAULT_VISIBILITY_SECONDS, MIN_VISIBILITY_SECONDS);
    this.lease = {
      renewEveryMs: (this.visibilitySeconds * 1000) / 3,
      renew: async (messages) => {
        const expiredBefore = this.expiredHandles;
        await this.setVisibility(messages, this.visibilitySeconds);
        // Without an order, an expired message only repeats, whereas a reconnect would cost all others a receive.
        return !context.keepsOrder || this.expiredHandles === expiredBefore;
      },
    };

    this.maxReceives = client.maxReceiveCount ?? (client.isPolicyUnknown ? ASSUMED_MAX_RECEIVES : 0);
    if (this.maxReceives > 0 && !context.acks.deferredAcks)
      this.slowStart = new SlowStart(this.maxReceives, context.clock);
  }

  async poll(max: number, signal: AbortSignal): Promise<SqsMessage[]> {
    const { slowStart } = this;
    const messages = await (slowStart?.isActive ? this.receiveOne(slowStart, signal) : this.receiveBatch(max, signal));
    this.initial?.onPoll(messages);
    const dropped = new Set(messages.filter(({ MessageId }) => this.rejected.has(MessageId!)));
    if (dropped.size === 0) return messages;

    await this.reject([...dropped]);
    const others = messages.filter((message) => !dropped.has(message));
    // Poll again instead of returning nothing, which could end a drain before SQS counts the returned messages.
    return others.length > 0 || signal.aborted ? others : this.poll(max, signal);
  }

  private async receiveOne(slowStart: SlowStart, signal: AbortSignal): Promise<SqsMessage[]> {
    await slowStart.waitForPrevious(signal);
    if (signal.aborted) return [];
    const messages = await this.receiveBatch(1, signal);
    slowStart.onReceive(messages[0] ? receiveCount(messages[0]) : 0);
    return messages;
  }

  /** Waits for the first response, then fills the batch with parallel requests until one returns fewer messages. */
  private async receiveBatch(max: number, signal: AbortSignal): Promise<SqsMessage[]> {
    const size = Math.min(max, clamp(this.context.config.max_messages, 1, MAX_ENTRIES));
    // The server may still hand messages to an aborted request, so only a long poll is worth aborting.
    const messages = await this.receive(size, this.waitSeconds, this.waitSeconds > 0 ? signal : undefined);
    // The lease covers the messages only after this method returns.
    const { clock } = this.context;
    const deadline = clock.monotonic() + this.lease!.renewEveryMs / 2;
    let hasMore = messages.length === size;
    while (hasMore && messages.length < max && !signal.aborted && clock.monotonic() < deadline) {
      if (messages.reduce((sum, { Body = "" }) => sum + Body.length, 0) >= MAX_BATCH_LENGTH) break;
      const requests: Promise<void>[] = [];
      for (let wanted = max - messages.length; wanted > 0 && requests.length < PARALLEL_RECEIVES; wanted -= size) {
        const count = Math.min(size, wanted);
        // A lasting error also fails the first request of the next poll. Until then, keep the messages received.
        const receiving = this.receive(count, 0).catch(() => []);
        requests.push(
          receiving.then((more) => {
            messages.push(...more);
            hasMore &&= more.length === count;
          }),
        );
      }
      await Promise.all(requests);
    }
    return messages;
  }

  readonly backlogEnd = (): boolean => this.initial?.isReceived === true;

  locate({ MessageId }: SqsMessage): string {
    return `SQS message ${MessageId}`;
  }

  ack(messages: readonly SqsMessage[]): Promise<void> {
    this.initial?.onSettled(messages);
    this.slowStart?.onSettled();
    return this.inBatches(messages, (Entries) => this.sqs.deleteMessageBatch({ QueueUrl: this.queueUrl, Entries }));
  }

  /**
   * SQS cannot dead-letter a message on request. With a redrive policy, a dropped message is returned to the queue, without
   * entering the route again, until the policy moves it. It is deleted if there is no policy or the policy has no effect.
   */
  async reject(messages: readonly SqsMessage[]): Promise<void> {
    const { rejected, maxReceives: limit } = this;
    const returned = messages.filter((message) => receiveCount(message) <= limit);
    this.initial?.onSettled(returned);
    for (const { MessageId } of returned) rejected.add(MessageId!);
    for (const id of rejected) if (rejected.size > MAX_TRACKED_REJECTIONS) rejected.delete(id);
    await Promise.all([this.setVisibility(returned, 0), this.ack(messages.filter((one) => receiveCount(one) > limit))]);
  }

  /** Makes failed messages visible, so that the redrive policy of the queue applies. */
  nack(messages: readonly SqsMessage[]): Promise<void> {
    const { client, log, target } = this.context;
    const limit = client.maxReceiveCount ?? Infinity;
    for (const message of messages) {
      if (receiveCount(message) < limit) continue;
      log.warn(
        `${this.locate(message)} has reached the maxReceiveCount of ${target}, and moves to its dead-letter queue`,
      );
    }

    this.initial?.onSettled(messages);
    this.slowStart?.end();
    return this.setVisibility(messages, 0);
  }

  close(unsettled: readonly SqsMessage[]): Promise<void> {
    const { client, log, target } = this.context;
    const limit = client.maxReceiveCount ?? Infinity;
    const exhausted = unsettled.filter((message) => receiveCount(message) >= limit).length;
    if (exhausted > 0)
      log.warn(
        `${exhausted} undelivered messages of ${target} have reached maxReceiveCount; the next run will not read them unless you redrive them from the dead-letter queue`,
      );
    return this.setVisibility(unsettled, 0);
  }

  timeOf({ Attributes }: SqsMessage): number | undefined {
    return Number(Attributes?.SentTimestamp) || undefined;
  }

  private countVisible(): Promise<number | undefined> {
    return sumAttributes(this.sqs, this.queueUrl, ["ApproximateNumberOfMessages"]);
  }

  /** A FIFO queue withholds the messages of a group that has some in flight, and every queue limits those in flight. */
  async isBlocked(_unacked: number, idleMs: number): Promise<boolean> {
    return idleMs > 0 && ((await this.countVisible()) ?? Number(this.queueUrl.endsWith(".fifo"))) > 0;
  }

  /** An empty response does not prove that the queue is empty. */
  async isDrained(): Promise<boolean> {
    return !(await this.countVisible());
  }

  details(): Record<string, unknown> {
    return { visibility_timeout_seconds: this.visibilitySeconds, expired_receipt_handles: this.expiredHandles };
  }

  private async receive(count: number, waitSeconds: number, abortSignal?: AbortSignal): Promise<SqsMessage[]> {
    const { Messages = [] } = await this.sqs.receiveMessage(
      {
        QueueUrl: this.queueUrl,
        MaxNumberOfMessages: count,
        WaitTimeSeconds: waitSeconds,
        VisibilityTimeout: this.visibilitySeconds,
        MessageAttributeNames: ["All"],
        MessageSystemAttributeNames: ["All"],
      },
      { ...(abortSignal && { abortSignal }) },
    );
    return Messages;
  }

  private setVisibility(messages: readonly SqsMessage[], VisibilityTimeout: number): Promise<void> {
    return this.inBatches(messages, (entries) => {
      const Entries = entries.map((entry) => ({ ...entry, VisibilityTimeout }));
      return this.sqs.changeMessageVisibilityBatch({ QueueUrl: this.queueUrl, Entries });
    });
  }

  private async inBatches(
    messages: readonly SqsMessage[],
    request: (entries: { Id: string; ReceiptHandle: string }[]) => Promise<{ Failed: FailedEntry[] | undefined }>,
  ): Promise<void> {
    const { log, target } = this.context;
    const entries = messages.map(({ ReceiptHandle }, i) => ({ Id: `${i}`, ReceiptHandle: ReceiptHandle! }));
    const requests = [];
    for (let i = 0; i < entries.length; i += MAX_ENTRIES) requests.push(request(entries.slice(i, i + MAX_ENTRIES)));
    const failures = (await Promise.all(requests)).flatMap(({ Failed = [] }) => Failed);
    const unexpected = failures.find(({ Code = "" }) => !EXPIRED_HANDLE.test(Code));
    // A permanent error would stop the route, although the queue will redeliver the message.
    if (unexpected) throw entryError({ ...unexpected, SenderFault: false }, target);
    if (failures.length === 0) return;
    this.expiredHandles += failures.length;
    log.warn(`the receipt handles of ${failures.length} messages from ${target} expired; they may be delivered twice`);
  }
}
