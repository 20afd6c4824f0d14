import { asBuffer, errors, type Message, pollSource } from "@mqb/sdk";
import type { NatsClient } from "../client.ts";
import { type NatsConfig, required } from "../config.ts";
import { HeaderCodec, toMessage } from "../convert.ts";
import { storedMsg } from "../raw-headers.ts";
import { Streams } from "../streams.ts";
import { durableName } from "../subjects.ts";
import { filtersOf, hasMultipleSubjects } from "./consumers.ts";

const NO_MESSAGE_FOUND = 10_037;
const REQUEST_TIMEOUT_MS = 5000;

/** The response of `STREAM.MSG.GET`. Headers and data are in base64. */
interface Response {
  readonly error?: { readonly err_code: number; readonly description: string };
  readonly message?: Stored;
}

interface Stored {
  readonly subject: string;
  readonly seq: number;
  readonly hdrs?: string;
  readonly data?: string;
  /** RFC 3339, in UTC, with up to nine fractional digits. */
  readonly time: string;
}

/** Reads the messages that the route's consumer would receive next, without creating or using a consumer. */
export const browser = pollSource<NatsConfig, NatsClient, Message>({
  capabilities: () => ({ redelivery: "durable", bounded: true }),
  toMessage: (message) => message,
  async open(context) {
    const { client, config, target } = context;
    const [stream, subject] = [required(config, "stream"), required(config, "subject")];
    const streams = await Streams.of(context);
    const info = await streams.find(stream);
    if (!info) throw errors.NOT_FOUND({ target, reason: `a dry run does not create the stream ${stream}` });
    const name = config.durable ?? durableName(stream, subject);
    const consumer = config.subscriber_mode ? undefined : await streams.findConsumer(stream, name);
    const filters = consumer ? (filtersOf(consumer.config) ?? [">"]) : [subject];
    const options = {
      codec: new HeaderCodec(context),
      sourceMetadata: config.source_metadata === true || context.positions,
      multipleSubjects: hasMultipleSubjects(consumer?.config ?? { filter_subject: subject }),
    };

    async function get(request: object): Promise<Stored | undefined> {
      const api = `$JS.API.STREAM.MSG.GET.${stream}`;
      const { data } = await client.connection.request(api, JSON.stringify(request), { timeout: REQUEST_TIMEOUT_MS });
      const { error, message } = JSON.parse(asBuffer(data).toString()) as Response;
      if (error && error.err_code !== NO_MESSAGE_FOUND) throw errors.UNAVAILABLE({ target, reason: error.description });
      return message;
    }

    let next = 1;
    if (consumer) next = 1 + (consumer.num_ack_pending > 0 ? consumer.ack_floor : consumer.delivered).stream_seq;
    else if (config.deliver_policy === "new") next = info.state.last_seq + 1;
    else if (config.deliver_policy === "last") next = (await get({ last_by_subj: subject }))?.seq ?? 1;
    return {
      async poll() {
        const found = await Promise.all(filters.map((filter) => get({ seq: next, next_by_subj: filter })));
        const [first] = found.filter((one) => one !== undefined).sort((a, b) => a.seq - b.seq);
        if (!first) return [];
        next = first.seq + 1;
        const msg = storedMsg(
          first.subject,
          Buffer.from(first.hdrs ?? "", "base64"),
          Buffer.from(first.data ?? "", "base64"),
        );
        return [
          toMessage(msg, options, { deliveries: 1, sequence: first.seq, storedAt: nanosOf(first.time), pending: 0 }),
        ];
      },
    };
  },
});

function nanosOf(time: string): bigint {
  const [seconds, fraction = ""] = time.replace(/Z$/, "").split(".");
  return BigInt(Date.parse(`${seconds}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, "0"));
}
