import {
  type BacklogContext,
  type Consumer,
  errors,
  once,
  type OpenContext,
  openWith,
  sessionKey,
  type Source,
  type SourceBacklog,
  storeScheme,
} from "@mqb/sdk";
import { isRoutePosition } from "@mqb/sdk/commands";
import { capabilities } from "./capabilities.ts";
import type { Client } from "./client.ts";
import { ANY_QUEUE_OFFSETS, type Config } from "./config.ts";
import { consumer, UNACKED } from "./consumer.ts";
import { limitedGet, peek } from "./get.ts";
import { stream } from "./stream.ts";
import { declareInput, QUEUE_TYPE, type QueueType, queueType, namesOf, withChannel } from "./topology.ts";

/** What works on a queue that cannot return messages unchanged. The file must be new, because `file:` appends. */
const VIA_FILE_HINT = "drain the queue into a new file, such as file:saved.jsonl, and copy the messages from there";

const READER = sessionKey<Source<Config, Client>>("reader");

/** Chooses how to read from the options and the type of the queue. */
export const source: Source<Config, Client> = {
  // Only a stream queue accepts an offset.
  readOnly: ({ stream_offset, no_declare_queue, subscribe_mode }) =>
    (typeof stream_offset === "number" && no_declare_queue && !subscribe_mode) ||
    "a received message is requeued as redelivered, which counts toward a delivery limit",
  capabilities,
  hints(config) {
    if (config.subscribe_mode)
      return { durableSetting: "subscribe_mode: false", ephemeralSetting: "subscribe_mode: true" };
    if (config.peek) return {};
    if (!isConfiguredAsStream(config)) return { scaling: "shared" };

    const { checkpoint_store: checkpointStore } = config;
    return checkpointStore == null ? {} : { scaling: "standby", checkpointStore };
  },
  checkpoint: (config, context, connect) => stream.checkpoint?.(config, context, connect),
  resume(written, id, store) {
    const { cursor_id: _id, checkpoint_store: _store, ...rest } = written;
    if (id === undefined) return rest;
    return { cursor_id: id, ...(store !== undefined && { checkpoint_store: store }), ...written };
  },
  async open(config, context, connect) {
    if (config.subscribe_mode) return await consumer.open(config, context, connect);
    const connected = once(connect);
    const known = context.session.get(READER);
    if (known) return withDeliveryLimit(await known.open(config, context, connect), context);
    const reader = await openWith(
      connected,
      context,
      async (opened) => {
        const type = await queueType(opened.client, await declareInput(opened));
        const chosen = readerOf(type, config, context, opened.target);
        context.session.set(QUEUE_TYPE, type);
        context.session.set(READER, chosen);
        return chosen;
      },
      async () => await (await connected()).release(),
    );
    return withDeliveryLimit(await reader.open(config, context, connected), context);
  },
};

/** Tells the route that it must not stop at a message of a quorum queue, because each restart would use up a delivery. */
function withDeliveryLimit(opened: Consumer, { session }: OpenContext): Consumer {
  return Object.assign(opened, { limitsDeliveries: session.get(QUEUE_TYPE) === "quorum" });
}

/** Whether the options show that the queue is a stream queue. Its real type is known only after connecting. */
function isConfiguredAsStream({ arguments: declared, stream_offset, cursor_id, checkpoint_store }: Config): boolean {
  if (declared?.["x-queue-type"] === "stream" || !ANY_QUEUE_OFFSETS.includes(stream_offset)) return true;
  if (cursor_id == null || checkpoint_store == null) return false;

  // A short route gets a checkpoint file for every type of queue, so only another checkpoint is the user's choice.
  return !isRoutePosition(cursor_id) || storeScheme(checkpoint_store) !== "file";
}

/** Counts the ready messages of the queue and those that this route holds. A stream queue has no backlog per reader. */
export async function backlog(context: BacklogContext<Config, Client>): Promise<SourceBacklog | undefined> {
  const { config, session, route } = context;
  const isStream = session.get(QUEUE_TYPE) === "stream" || !ANY_QUEUE_OFFSETS.includes(config.stream_offset);
  if (config.subscribe_mode || config.peek || isStream) return undefined;
  const { client } = await context.connect();
  const { messageCount } = await withChannel(client, (channel) => channel.checkQueue(namesOf(config, route).queue));
  return { messages: messageCount + (session.get(UNACKED)?.size ?? 0) };
}

/** @throws A `config` error if the options cannot be honored for this type of queue. */
function readerOf(type: QueueType, config: Config, context: OpenContext, target: string): Source<Config, Client> {
  const invalid = (reason: string, hint: string, copyHint = hint) =>
    errors.INVALID_CONFIG({ target, reason }, { hint, copyHint });
  if (type === "stream") {
    if (context.storesDeadLetters && config.stream_offset === "next")
      throw invalid("it is a stream queue", "add arguments: { x-queue-type: stream } to the endpoint of the dlq");
    if (config.cursor_id == null || config.checkpoint_store != null) return stream;
    const hint = "add checkpoint_store=file:///path/to/cursors.json to the source";
    throw invalid("the broker stores no position for the reader of a stream queue", hint);
  }
  if (!ANY_QUEUE_OFFSETS.includes(config.stream_offset))
    throw invalid("stream_offset requires a stream queue on RabbitMQ 3.10.8 or later", "remove stream_offset");
  if (config.selective && !config.peek) {
    if (type === "classic" && context.drain) return peek;
    if (type === "classic")
      throw invalid(
        "a copy that follows would withhold the unmatched messages from other consumers",
        "set exit_on_empty: true",
        "pass --drain",
      );
    throw invalid(
      "it is not a classic queue, so returning the unmatched messages counts toward their delivery limit",
      VIA_FILE_HINT,
    );
  }
  if (!config.peek) return context.messageLimit === undefined ? consumer : limitedGet;
  if (type !== "classic") {
    const reason =
      type === "quorum"
        ? "it is a quorum queue, which counts each peek as a failed delivery and discards or dead-letters a message at its delivery limit"
        : "a peek could discard messages at a delivery limit, because it is not known to be a classic queue on RabbitMQ 3.10.8 or later";
    throw invalid(reason, VIA_FILE_HINT);
  }
  if (context.drain) return peek;
  const hint = "to watch new messages, read their exchange with ?exchange=NAME";
  throw invalid(
    "a peek cannot follow a classic queue, because it would withhold every message from its consumers",
    hint,
  );
}
