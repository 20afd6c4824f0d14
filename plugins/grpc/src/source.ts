import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import {
  type ConnectorContext,
  describeError,
  errors,
  type Inbox,
  idFromBytes,
  Message,
  type MessageId,
  orAborted,
  type Subscription,
  sessionKey,
  withTimeout,
} from "@mqb/sdk";
import { settleBuffered } from "@mqb/sdk/unstable";
import { type Channel, callMetadata, inParallel, onEnd } from "./client.ts";
import { type Config, DEFAULT_TOPIC, requestTimeoutMs, topicName } from "./config.ts";
import { grpcErrors, rejection, statusOf } from "./errors.ts";
import { loadMethod, type Method } from "./method.ts";
import { ACKED, bridgePath, CONSUMER_KEY, toMessage, wire } from "./protocol.ts";

const CONSUMER_ID = sessionKey<string>("grpc consumer id");

type Context = ConnectorContext<Config, Channel>;

const MAX_BUFFERED_BYTES = 2 * 1024 * 1024;

export interface Received {
  readonly message: Message;
  /** The id as the server wrote it. */
  readonly id: string;
}

/** Subscribes to a topic of a Bridge server. */
export async function subscribe(context: Context, inbox: Inbox<Received>): Promise<Subscription<Received>> {
  const { topic } = context.config;
  if (typeof topic === "string") return subscribeTo(topicName(topic), context, inbox);
  return subscribeTo(context.route, context, inbox).catch((error: unknown) => {
    if (statusOf(error) !== "NOT_FOUND") throw error;
    return subscribeTo(DEFAULT_TOPIC, context, inbox);
  });
}

async function subscribeTo(topic: string, context: Context, inbox: Inbox<Received>): Promise<Subscription<Received>> {
  const { client, config, target, session } = context;
  const consumerId = config.consumer_id ?? session.ensure(CONSUMER_ID, randomUUID);
  const timeoutMs = requestTimeoutMs(config);
  await client.connect(context.signal);
  const call = client.serverStream(bridgePath("Subscribe"), wire.subscribe.encode({ topic, consumerId }), {});
  let subscribed = false;
  // Set in the event itself, because the stream can end before the promise below resolves.
  call.once("metadata", () => (subscribed = true));
  onEnd(
    call,
    (error) =>
      subscribed && inbox.fail(error ?? errors.CONNECTION_LOST({ target, reason: "the server closed the stream" })),
  );
  call.on("data", (bytes: Buffer) => {
    try {
      const received = wire.message.decode(bytes);
      inbox.push({ id: received.id, message: toMessage(received, true) });
    } catch (error) {
      inbox.fail(error);
    }
  });
  try {
    const confirmed = withTimeout(context.clock, timeoutMs, once(call, "metadata"), () => errors.TIMEOUT({ target }));
    await orAborted(confirmed, context.signal);
  } catch (error) {
    call.cancel();
    throw error;
  }
  const metadata = [{ key: CONSUMER_KEY, value: consumerId }];
  return {
    flow: { maxBytes: MAX_BUFFERED_BYTES, pause: () => call.pause(), resume: () => call.resume() },
    details: () => ({ mode: "client" }),
    async ack(items) {
      let rejected: string | undefined;
      await inParallel(items, async ({ id }) => {
        const request = wire.ack.encode({ id, status: ACKED, metadata });
        const response = wire.ackResponse.decode(await client.unary(bridgePath("Acknowledge"), request, { timeoutMs }));
        if (!response.success) rejected = response.error;
      });
      if (rejected !== undefined) context.log.warn(`${target} rejected an ack: ${rejected}`);
    },
    close: () => call.cancel(),
  };
}

/** Calls a unary or server-streaming method, and delivers its responses as JSON. */
export async function callMethod(context: Context, inbox: Inbox<Received>): Promise<Subscription<Received>> {
  const { client, config, target, clock, accounting, drain } = context;
  const metadata = callMetadata(config, target);
  const method = await loadMethod(context);
  const request = encodeRequest(method, context);
  await client.connect(context.signal);
  const timeoutMs = config.overall_timeout_ms ?? (method.streams ? undefined : requestTimeoutMs(config));
  const startedAt = clock.monotonic();
  // On the wire, a unary call is a stream with one response.
  const call = client.serverStream(method.path, request, { metadata, timeoutMs });
  let index = 0;
  let unsettled = 0;
  let ended: { readonly error?: unknown } | undefined;
  let cancelIdleTimer: (() => void) | undefined;

  // The server cannot redeliver, so the end is reported only after all received messages were delivered.
  const reportEnd = (): void => {
    if (!ended || unsettled > 0) return;
    if (ended.error || !drain) inbox.fail(ended.error ?? errors.FINISHED({ target }));
  };
  const end = (error?: unknown): void => {
    ended ??= { error };
    cancelIdleTimer?.();
    call.cancel();
    reportEnd();
  };
  const restartIdleTimer = (): void => {
    const idleMs = config.idle_stream_timeout_ms;
    cancelIdleTimer?.();
    if (!idleMs || !method.streams || ended || call.isPaused()) return;
    const reason = `the stream was idle for ${idleMs} ms`;
    cancelIdleTimer = clock.timer(idleMs, () => end(drain ? undefined : errors.TIMEOUT({ target, reason })));
  };
  /** The stream does not end before the dead letter of an undecodable response is written. */
  const rejectResponse = async (message: Message, error: Error): Promise<void> => {
    accounting.receive(1);
    unsettled += 1;
    const failure = { message, error, attempts: 1, location: `response ${index}` };
    const verdict = accounting.decide(message.id, error, undefined, context.hasDeadLetter);
    const letters = verdict.message === "dead_letter" || verdict.isSaved ? context.deadLetters : undefined;
    const [letter] = (await letters?.write("input", [failure], context.signal)) ?? [];

    if (letter?.type === "dead_lettered" && verdict.route === "continue") accounting.settle("deadLettered", 1);
    else accounting.reject(1, message.id, letter?.type === "failed" ? letter.error : error);
    unsettled -= 1;
    reportEnd();
  };

  call.on("data", (bytes: Buffer) => {
    if (ended && index === 0) return;
    const id = responseId(method, index, bytes);
    const pairs = new Map([
      ["grpc.service", method.service],
      ["grpc.method", method.name],
      ["grpc.response_index", String(index)],
      ["grpc.ack_guarantee", "none"],
    ]);
    try {
      const message = new Message(method.response.toJson(bytes), pairs, id);
      unsettled += 1;
      inbox.push({ id, message });
    } catch (cause) {
      const reason = `response ${index} is not a valid ${method.response.type.typeName}: ${describeError(cause)}`;
      const error = grpcErrors.CALL_FAILED({ target, reason }, { hint: "check the descriptors" });
      // With the wrong descriptors, every response would be dropped.
      if (index === 0) return end(error);
      void rejectResponse(new Message(bytes, pairs, id), error);
    }
    index += 1;
    restartIdleTimer();
  });
  onEnd(call, (error) => {
    const overall = config.overall_timeout_ms;
    // The server may report the deadline slightly early, or as a cancellation.
    const isLate = overall && (statusOf(error) === "DEADLINE_EXCEEDED" || clock.monotonic() - startedAt >= overall);
    if (error && isLate) end(grpcErrors.CALL_FAILED({ target, reason: `it exceeded overall_timeout_ms (${overall})` }));
    else end(rejection(error, target) ?? error);
  });
  restartIdleTimer();

  return {
    flow: {
      maxBytes: MAX_BUFFERED_BYTES,
      pause() {
        call.pause();
        restartIdleTimer();
      },
      resume() {
        call.resume();
        restartIdleTimer();
      },
    },
    details: () => ({ mode: "dynamic-client", acknowledgement_guarantee: "none" }),
    isDrained: () => ended !== undefined && !ended.error,
    ack(items) {
      unsettled -= items.length;
      reportEnd();
    },
    async close(buffered) {
      end();
      const messages = buffered.map(({ message }) => message);
      await settleBuffered(messages, target, context);
    },
  };
}

function encodeRequest({ request }: Method, { config, target }: Context): Uint8Array {
  try {
    return request.fromValue(config.request ?? {});
  } catch (error) {
    const reason = `grpc.request is not a valid ${request.type.typeName}: ${describeError(error)}`;
    throw errors.INVALID_CONFIG({ target, reason });
  }
}

/** The same id that mq-bridge derives. */
function responseId({ service, name }: Method, index: number, bytes: Buffer): MessageId {
  const position = Buffer.alloc(8);
  position.writeBigUInt64BE(BigInt(index));
  const hash = createHash("sha256").update(`mqbridge.dynamic-response.v1\0${service}\0${name}\0`);
  return idFromBytes(hash.update(position).update(bytes).digest().subarray(0, 16));
}
