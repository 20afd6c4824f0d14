import { holdPort } from "@mqb/net/unstable";
import {
  type ConnectorContext,
  decodeErrorReply,
  describeError,
  type Inbox,
  type Message,
  type Subscription,
  sessionKey,
} from "@mqb/sdk";
import { rejectionText } from "@mqb/sdk/unstable";
import { type Config, isDynamic, topicName } from "../config.ts";
import { toNack } from "../error-reply.ts";
import { loadMethod } from "../method.ts";
import { ACKED, fromMessage, toPublished } from "../protocol.ts";
import { type Listener, nacked, type Respond, resumeAll, type Topic } from "./listener.ts";
import { Subscribers } from "./subscribers.ts";

const SUBSCRIBERS = sessionKey<Subscribers>("grpc subscribers");
const LOG_INTERVAL_MS = 10_000;

export interface Published {
  readonly message: Message;
  /** The id as the client wrote it. */
  readonly id: string;
  /** Only the first call has an effect. */
  readonly respond: Respond;
}

/** Serves one topic, and in dynamic mode one unary method. A client receives its response when the route commits. */
export async function serve(
  context: ConnectorContext<Config, Listener>,
  inbox: Inbox<Published>,
): Promise<Subscription<Published>> {
  const { client: listener, config, target, clock, session } = context;
  const timeoutMs = config.request_timeout_ms ?? config.timeout_ms;
  const subscribers = session.ensure(SUBSCRIBERS, () => new Subscribers(context, target));
  const unanswered = new Set<Published>();
  let paused = false;
  let loggedAt = -Infinity;
  const topic: Topic = {
    name: topicName(config.topic ?? context.route),
    isImplicit: typeof config.topic !== "string",
    method: isDynamic(config) ? await loadMethod(context) : undefined,
    subscribers,
    waiting: new Set(),
    isHeld: false,
    isBlocked: () => paused || topic.isHeld || subscribers.blocked,
    receive(received, respond) {
      const { id } = received;
      const item: Published = {
        id,
        message: toPublished(received, config.trust_metadata),
        respond(response) {
          cancelTimer?.();
          if (unanswered.delete(item)) respond(response);
        },
      };
      const cancelTimer = timeoutMs
        ? clock.timer(timeoutMs, () => item.respond(nacked(id, "Timed out waiting for the route")))
        : undefined;
      unanswered.add(item);
      subscribers.publish(() => ({ ...fromMessage(item.message), id: id || item.message.id }));
      inbox.push(item);
    },
    onInvalidReply(error) {
      if (clock.monotonic() - loggedAt < LOG_INTERVAL_MS) return;
      loggedAt = clock.monotonic();
      context.log.error(`${target}: a call failed, because its reply is invalid: ${describeError(error)}`);
    },
  };
  const setPaused = (value: boolean): void => {
    paused = value;
    resumeAll(topic.waiting);
  };
  listener.mount(topic, target);
  subscribers.onProgress = () => setPaused(paused);
  return {
    flow: { pause: () => setPaused(true), resume: () => setPaused(false) },
    details: () => ({ mode: "server", bound_addr: listener.address }),
    backlog: async () => unanswered.size,
    reply({ id, respond }, reply) {
      const error = decodeErrorReply(reply);
      if (error) respond({ result: { case: "ack", value: toNack(id, error) } });
      else respond({ result: { case: "reply", value: { ...fromMessage(reply), id } } });
    },
    ack(items) {
      for (const { id, respond } of items) respond({ result: { case: "ack", value: { id, status: ACKED } } });
    },
    release({ id, respond }, error) {
      const text = rejectionText(error);
      if (text !== undefined) respond(nacked(id, text));
      return text !== undefined;
    },
    nack(items) {
      for (const { id, respond } of items) respond(nacked(id, "Downstream processing failed"));
    },
    handOver(successor, release) {
      topic.isHeld = true;
      void successor.then(() => listener.unmount(topic));
      holdPort(context, listener.port, successor, release);
    },
    close() {
      if (!topic.isHeld) listener.unmount(topic);
      for (const { id, respond } of unanswered) respond(nacked(id, "Internal queue closed"));
      subscribers.disconnectAll();
      setPaused(false);
    },
  };
}
