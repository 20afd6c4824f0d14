import type { BacklogContext, SourceBacklog } from "@mqb/sdk";
import type { NatsClient } from "../client.ts";
import { type NatsConfig, required } from "../config.ts";
import { API_CODES, apiCode } from "../errors.ts";
import { DENIED, Streams, unlessDenied } from "../streams.ts";
import { covers, durableName } from "../subjects.ts";
import { locateStream } from "./locate.ts";

/** Counting by subject lists the matching subjects, so it is skipped for a stream with more. */
const MAX_SUBJECTS = 10_000;

/** Counts the undelivered and unacknowledged messages of the durable consumer, or those that it will start with. */
export async function backlog(probing: BacklogContext<NatsConfig, NatsClient>): Promise<SourceBacklog | undefined> {
  const { config } = probing;
  if (config.no_jetstream || config.subscriber_mode || config.peek) return undefined;
  const context = await probing.connect();
  const { stream, subject } =
    config.stream == null
      ? await locateStream(context)
      : { stream: config.stream, subject: required(config, "subject") };
  const streams = await Streams.of(context);
  // The consumer comes first, because the server logs each request that the user may not send.
  const name = config.durable ?? durableName(stream, subject);
  const consumer = await streams.findConsumer(stream, name).catch((error: unknown) => {
    if (apiCode(error) !== API_CODES.streamNotFound) throw error;
  });
  if (consumer) return { messages: consumer.num_pending + consumer.num_ack_pending };
  if (config.start_from != null || (config.deliver_policy ?? "all") !== "all") return undefined;
  const info = await unlessDenied(streams.find(stream));
  if (!info || info === DENIED) return undefined;
  if (info.config.subjects?.every((one) => covers(subject, one))) return { messages: info.state.messages };
  if ((info.state.num_subjects ?? 0) > MAX_SUBJECTS) return undefined;
  const { state } = await streams.manager.streams.info(stream, { subjects_filter: subject });
  return { messages: Object.values(state.subjects ?? {}).reduce((sum, count) => sum + count, 0) };
}
