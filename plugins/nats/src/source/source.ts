import {
  type ConnectorContext,
  codeOf,
  errors,
  findMqbError,
  type Message,
  type Poller,
  pollSource,
  type Source,
  sessionKey,
} from "@mqb/sdk";
import type { StreamInfo } from "nats";
import type { NatsClient } from "../client.ts";
import type { NatsConfig } from "../config.ts";
import { natsErrors } from "../errors.ts";
import { DENIED, Streams, unlessDenied } from "../streams.ts";
import { ALL_SUBJECTS } from "../subjects.ts";
import { openBrowser } from "./browser.ts";
import { coreSource } from "./core.ts";
import { openConsumer } from "./jetstream.ts";
import { type Location, locateStream } from "./locate.ts";
import { StoredMessages } from "./stored.ts";

type Context = ConnectorContext<NatsConfig, NatsClient>;

const LOCATION_KEY = sessionKey<Location>("nats location");
/** With `endsAtBacklog`: the stream's last sequence at the start. */
const END_KEY = sessionKey<number | undefined>("nats backlog end");
const DRAIN_HINT = { hint: "set exit_on_empty: true and drain_end: backlog", copyHint: "omit --follow and --wait" };
const IS_CORE_KEY = sessionKey<true>("nats subject without a stream");

const streamSource = pollSource<NatsConfig, NatsClient, { readonly message: Message }>({
  capabilities(config) {
    const isDurable = !config.subscriber_mode && !config.peek;
    return {
      redelivery: config.peek || mayUseCore(config) ? "in-process" : "durable",
      orderedCommit: false,
      order: isDurable ? "single-reader" : "kept",
      tracksPositions: isDurable,
      originKeys: ["mqb.src.nats_subject", "mqb.src.nats_stream_sequence"],
      metadataKeys: ["*"],
      system: { name: "nats", stream: config.stream ?? undefined },
      replies: !config.peek,
      stableIds: true,
      bounded: true,
      advances: isDurable,
    };
  },
  toMessage: ({ message }) => message,
  async open(context) {
    checkMaxDeliveries(context);
    const { stream } = context.config;
    if (stream != null) return openStream(context, stream);
    const location = context.session.get(LOCATION_KEY) ?? (await locateStream(context));
    context.session.set(LOCATION_KEY, location);
    return openStream({ ...context, config: { ...context.config, ...location } }, location.stream);
  },
});

export const source: Source<NatsConfig, NatsClient> = {
  capabilities: (config, context) => (config.no_jetstream ? coreSource : streamSource).capabilities(config, context),
  hints: (config) => (config.subscriber_mode || config.peek ? {} : { scaling: "shared" }),
  readOnly: ({ no_jetstream }) => !no_jetstream || "a core NATS message is never delivered again",
  async open(config, context, connect) {
    const { session, log } = context;
    if (config.no_jetstream || session.has(IS_CORE_KEY)) return coreSource.open(config, context, connect);
    let reason = `no stream captures ${config.subject}`;
    try {
      return await streamSource.open(config, context, connect);
    } catch (error) {
      const isMissing = findMqbError(error, ({ code }) => code === natsErrors.NO_STREAM.code);
      const isUnknown = codeOf(error) === errors.PERMISSION_DENIED.code && !session.has(LOCATION_KEY);
      if (!(isMissing || isUnknown) || !mayUseCore(config) || context.drain || context.readOnly) throw error;
      if (isUnknown) reason = `the user may not look up the stream of ${config.subject}`;
    }
    session.set(IS_CORE_KEY, true);
    const consumer = await coreSource.open(config, context, connect);
    log.warn(`${reason}, so only new messages are received, at most once`);
    return consumer;
  },
  resume(written, id) {
    if (id === undefined || written["durable"] != null) return written;
    if (written["subscriber_mode"] !== true && written["no_jetstream"] !== true) return { ...written, durable: id };
    throw errors.INVALID_CONFIG(
      { target: "the nats input", reason: "only a durable consumer stores a position to resume from" },
      { hint: "remove subscriber_mode and no_jetstream" },
    );
  },
};

/** The option counts nacks, and a route that retries a message in place sends none. */
function checkMaxDeliveries({ config, keepsOrder, hasDeadLetter, target }: Context): void {
  if (config.max_deliveries == null || (!keepsOrder && !hasDeadLetter)) return;
  const reason = `max_deliveries does not apply to a route that ${hasDeadLetter ? "has a dead_letter" : "keeps an order"}`;
  throw errors.INVALID_CONFIG(
    { target, reason },
    { hint: "remove it, and use the route's max_attempts and dead_letter" },
  );
}

/** Whether the input subscribes to its subject if no stream captures it. */
function mayUseCore({ subscriber_mode, stream, start_from, deliver_policy }: NatsConfig): boolean {
  return subscriber_mode === true && stream == null && start_from == null && (deliver_policy ?? "new") === "new";
}

/** The sequence at which the backlog ends. */
async function lastSequence(context: Context, stream: StreamInfo): Promise<number> {
  const { until } = context.config;
  if (until == null) return stream.state.last_seq;
  return (await new StoredMessages(context, stream).startSequence(ALL_SUBJECTS, until)) - 1;
}

/** Consumes a stream that the user may not inspect, unless that could delete messages that the route must leave in it. */
function openUninspected(
  context: Context,
  streams: Streams,
  name: string,
): Promise<Poller<{ readonly message: Message }>> {
  const { config, session, log, target } = context;
  const missing = `permission for ${streams.infoSubject(name)}`;
  if (context.readOnly || config.peek || config.allow_work_queue === false) {
    const remedy =
      config.allow_work_queue === false ? "set allow_work_queue=true" : "consume the messages with durable=NAME";
    throw errors.PERMISSION_DENIED(
      { target, reason: `without ${missing}, it is unknown whether reading deletes the messages` },
      { hint: `grant the permission, or ${remedy}` },
    );
  }
  if (config.until != null) throw errors.PERMISSION_DENIED({ target, reason: `until needs ${missing}` });

  if (!session.has(END_KEY)) log.warn(`without ${missing}, the drain also reads messages that arrive after its start`);
  return openConsumer(
    context,
    streams,
    session.ensure(END_KEY, () => undefined),
  );
}

async function openStream(context: Context, name: string): Promise<Poller<{ readonly message: Message }>> {
  const { config, session, log, target } = context;
  const streams = await Streams.of(context);
  const isPassive = context.readOnly || config.peek;
  if (config.until != null && !context.drain?.endsAtBacklog)
    throw errors.INVALID_CONFIG({ target, reason: "until requires a drain that ends at the backlog" }, DRAIN_HINT);
  if (!isPassive && !context.drain?.endsAtBacklog && config.allow_work_queue !== false)
    return openConsumer(context, streams, undefined);
  const isFirstOpen = !session.has(END_KEY);
  // Nothing will create the stream, so waiting for it would only delay the error.
  const code = isFirstOpen && !context.drain && config.peek ? "INVALID_CONFIG" : "NOT_FOUND";
  const stream = await unlessDenied(streams.existing(name, code));
  if (stream === DENIED) return openUninspected(context, streams, name);
  const retention: string = stream.config.retention;
  if (!isPassive && config.allow_work_queue === false && retention === "workqueue") {
    const reason = `the stream ${name} is a work queue, so it would also delete the messages that the filter omits`;
    const hint = "select the messages by their subject instead, or set allow_work_queue=true to delete the others";
    throw errors.INVALID_CONFIG({ target, reason }, { hint, copyHint: "add --peek to delete nothing" });
  }
  const last = isFirstOpen && context.drain?.endsAtBacklog ? await lastSequence(context, stream) : undefined;
  const end = session.ensure(END_KEY, () => last);
  if (!isPassive) return openConsumer(context, streams, end, stream);
  if (context.readOnly || !config.subscriber_mode) return openBrowser(context, streams, stream, end);
  if (retention === "limits") return openConsumer(context, streams, end, stream);
  // An ack, or the deletion of a consumer, can remove a message from such a stream.
  streams.requireOverlap(stream);
  if (isFirstOpen) {
    const effect = "the messages stay in it, and those that its consumers take first are not read";
    log.warn(`the stream ${name} has ${retention} retention: ${effect}; set durable=NAME to consume them`);
  }
  return openBrowser(context, streams, stream, end);
}
