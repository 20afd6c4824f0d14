import { type ConnectorContext, type Message, type Poller, sessionKey } from "@mqb/sdk";
import { parseTimestamp, readBase64 } from "@mqb/sdk/tables";
import type { ConsumerInfo, StreamInfo } from "nats";
import type { NatsClient } from "../client.ts";
import { type NatsConfig, required } from "../config.ts";
import { type DeliveryInfo, HeaderCodec, type ReadOptions, toStreamMessage } from "../convert.ts";
import type { Streams } from "../streams.ts";
import { ALL_SUBJECTS, durableName } from "../subjects.ts";
import { filtersOf, hasMultipleSubjects } from "./consumers.ts";
import { type Stored, StoredMessages } from "./stored.ts";

type Context = ConnectorContext<NatsConfig, NatsClient>;

export interface StreamMessage extends DeliveryInfo {
  readonly message: Message;
}

const NEXT_KEY = sessionKey<{ sequence: number }>("nats browser");
const MAX_POLL_BYTES = 16 * 1024 * 1024;

/**
 * Reads the messages that the route's consumer would receive next, without creating or using a consumer.
 * @param end The last sequence to read.
 */
export async function openBrowser(
  context: Context,
  streams: Streams,
  stream: StreamInfo,
  end = Infinity,
): Promise<Poller<StreamMessage>> {
  const { config, session } = context;
  const [{ name }, subject] = [stream.config, required(config, "subject")];
  const durable = config.durable ?? durableName(name, subject);
  const consumer = config.subscriber_mode ? undefined : await streams.findConsumer(name, durable);
  const filters = consumer ? (filtersOf(consumer.config) ?? [ALL_SUBJECTS]) : [subject];
  const options = {
    codec: new HeaderCodec(context),
    sourceMetadata: config.source_metadata === true || context.positions,
    multipleSubjects: hasMultipleSubjects(consumer?.config ?? { filter_subject: subject }),
  };
  const stored = new StoredMessages(context, stream);
  const next = session.get(NEXT_KEY) ?? { sequence: await firstSequence(config, stored, stream, consumer) };
  session.set(NEXT_KEY, next);
  const isLatestOnly = !consumer && config.deliver_policy === "last_per_subject";

  async function isSuperseded({ subject, seq }: Stored): Promise<boolean> {
    const newer = await stored.next(subject, seq + 1);
    return newer !== undefined && newer.seq <= Math.min(end, stream.state.last_seq);
  }

  return {
    locate: ({ sequence }) => `sequence ${sequence} of stream ${name}`,
    async poll(max, signal) {
      const items: StreamMessage[] = [];
      let { sequence } = next;
      for (let bytes = 0; items.length < max && bytes < MAX_POLL_BYTES && !signal.aborted; ) {
        const found = await Promise.all(filters.map((filter) => stored.next(filter, sequence)));
        const [first] = found.filter((one) => one !== undefined).sort((a, b) => a.seq - b.seq);
        if (!first || first.seq > end) break;
        sequence = first.seq + 1;
        if (isLatestOnly && (await isSuperseded(first))) continue;
        items.push(fromStored(first, options));
        bytes += first.data?.length ?? 0;
      }
      // Only now, because a failed request discards the items.
      next.sequence = sequence;
      return items;
    },
  };
}

async function firstSequence(
  config: NatsConfig,
  stored: StoredMessages,
  { state }: StreamInfo,
  consumer: ConsumerInfo | undefined,
): Promise<number> {
  const subject = required(config, "subject");
  if (consumer) return 1 + (consumer.num_ack_pending > 0 ? consumer.ack_floor : consumer.delivered).stream_seq;
  if (config.start_from != null) return stored.startSequence(subject, config.start_from);
  if (config.deliver_policy === "new") return state.last_seq + 1;
  return config.deliver_policy === "last" ? ((await stored.last(subject))?.seq ?? 1) : 1;
}

export function fromStored({ subject, seq, hdrs = "", data = "", time }: Stored, options: ReadOptions): StreamMessage {
  const [headers, payload] = [readBase64(hdrs), readBase64(data)];
  if (!headers || !payload) throw new Error(`the server returned the message ${seq} in a form that is not Base64`);

  const raw = { bytes: Buffer.concat([headers, payload]), headerBytes: headers.length };
  const info = { deliveries: 1, sequence: seq, storedAt: parseTimestamp(time, 9), pending: 0 };
  return { ...info, message: toStreamMessage(raw, { subject }, options, info) };
}
