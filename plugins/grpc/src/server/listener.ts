import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import * as grpc from "@grpc/grpc-js";
import { formatAddress } from "@mqb/net";
import { MAX_WAITING_REQUESTS, messageLimits, releasePort } from "@mqb/net/unstable";
import { type Clock, type ConnectContext, describeError, ERROR_REPLIES, errors } from "@mqb/sdk";
import { REJECTION_PREFIX } from "@mqb/sdk/unstable";
import { transportOptions } from "../client.ts";
import { type Config, DEFAULT_TOPIC, parseUrl, TOPIC_KEY, topicName } from "../config.ts";
import { fromNack, toNack } from "../error-reply.ts";
import type { Method } from "../method.ts";
import {
  type Ack,
  BRIDGE_FILES,
  type BridgeMessage,
  bridgePath,
  CONSUMER_KEY,
  type Codec,
  entryValue,
  NACKED,
  type PublishResponse,
  REFLECTION_PATHS,
  type ReflectionRequest,
  type ReflectionResponse,
  wire,
} from "../protocol.ts";
import { reflect } from "../reflection.ts";
import { readTraceContext } from "../trace-context.ts";
import { credentialsOf } from "./credentials.ts";
import { CallMeter } from "./metered-call.ts";
import type { SubscribeCall, Subscribers } from "./subscribers.ts";

/** A stream is not read while its client leaves this many responses unread. */
const MAX_UNREAD_RESPONSES = 65_536;
const BUSY = { code: grpc.status.RESOURCE_EXHAUSTED, details: "the route's queue is full" };

export type Respond = (response: PublishResponse) => void;

/** The route that receives the messages of one topic. */
export interface Topic {
  readonly name: string;
  /** The name is that of the route. If only one topic is implicit, it also serves the default topic. */
  readonly isImplicit: boolean;
  readonly method: Method | undefined;
  readonly subscribers: Subscribers;
  /** A reload is replacing the route, so calls wait for the next one. */
  isHeld: boolean;
  /** Calls that wait for `isBlocked` to become false. */
  readonly waiting: Set<() => void>;
  isBlocked(): boolean;
  receive(message: BridgeMessage, respond: Respond): void;
  /** Called if a reply does not match the response type of `method`. */
  onInvalidReply(error: unknown): void;
}

export function nacked(id: string, reason: string): PublishResponse {
  return { result: { case: "ack", value: { id, status: NACKED, reason } } };
}

export function resumeAll(waiting: Topic["waiting"]): void {
  const calls = [...waiting];
  waiting.clear();
  for (const resume of calls) resume();
}

function topicOf({ metadata }: BridgeMessage): string {
  return topicName(entryValue(metadata, TOPIC_KEY));
}

function unrouted(message: BridgeMessage): PublishResponse {
  return nacked(message.id, `No route for topic '${topicOf(message)}'`);
}

/** A gRPC server that the routes on one address share. */
export class Listener {
  private readonly server: grpc.Server;
  private readonly meter: CallMeter;
  private readonly tcp = createServer({ noDelay: true });
  private readonly sockets = new Set<Socket>();
  private readonly topics = new Map<string, Topic>();
  private readonly streams = new Set<grpc.ServerDuplexStream<BridgeMessage, PublishResponse>>();
  private readonly handlers = new Map<string, grpc.handleUnaryCall<never, never>>();
  private unwatch: (() => void) | undefined;

  static async create(config: Config, context: ConnectContext): Promise<Listener> {
    const { host, port } = parseUrl(config);
    const credentials = await credentialsOf(config, context);
    await releasePort(context, port);
    const listener = new Listener(config, credentials.value, context.clock);
    try {
      await once(listener.tcp.listen(port, host), "listening");
    } catch (error) {
      listener.destroy();
      const hint = "use a free address of this machine; routes that share an address need the same server settings";
      throw errors.INVALID_CONFIG({ target: context.target, reason: describeError(error) }, { hint });
    }
    listener.tcp.on("error", context.fail);
    listener.unwatch = credentials.watch?.();
    return listener;
  }

  private constructor(config: Config, credentials: grpc.ServerCredentials, clock: Clock) {
    const limit = config.concurrency_limit_per_connection;
    const limits = messageLimits(config.max_buffered_bytes, config.max_decoding_message_size);
    this.meter = new CallMeter(limits, clock);
    this.server = new grpc.Server({
      ...transportOptions(config),
      "grpc.max_receive_message_length": limits.messageBytes,
      interceptors: [this.meter.interceptor],
      ...(limit && { "grpc.max_concurrent_streams": limit }),
    });
    // The library does not close connections that never complete the handshake, so the sockets are tracked here.
    const injector = this.server.createConnectionInjector(credentials);
    this.tcp.on("connection", (socket) => {
      this.sockets.add(socket.on("close", () => this.sockets.delete(socket)));
      injector.injectConnection(socket);
    });
    this.register(bridgePath("Publish"), "unary", wire.message, wire.response, this.publish, (message) =>
      this.find(topicOf(message)),
    );
    this.register(bridgePath("PublishBatch"), "bidi", wire.message, wire.response, this.publishBatch);
    this.register(bridgePath("Subscribe"), "serverStream", wire.subscribe, wire.raw, this.subscribe, ({ topic }) =>
      this.find(topicName(topic)),
    );
    this.register(bridgePath("Acknowledge"), "unary", wire.ack, wire.ackResponse, this.acknowledge);
    for (const path of REFLECTION_PATHS) {
      this.register(path, "bidi", wire.reflectionRequest, wire.reflectionResponse, this.reflect);
    }
  }

  get address(): string {
    const bound = this.tcp.address() as AddressInfo | null;
    return bound ? formatAddress({ host: bound.address, port: bound.port }) : "";
  }

  get port(): number {
    return (this.tcp.address() as AddressInfo | null)?.port ?? 0;
  }

  /** Serves a topic, in place of a held one with its name or method. */
  mount(topic: Topic, target: string): void {
    const { name, method } = topic;
    const conflict = (what: string) =>
      errors.INVALID_CONFIG(
        { target, reason: `another route on this address serves ${what}` },
        { hint: "give each route its own topic and method" },
      );
    for (const other of this.topics.values())
      if (other.isHeld && (other.name === name || (method && other.method?.path === method.path))) this.unmount(other);
    if (this.topics.has(name)) throw conflict(`the topic "${name}"`);
    if (method && !this.register(method.path, "unary", wire.raw, wire.raw, unaryHandler(topic, method), () => topic)) {
      throw conflict("this method");
    }
    this.topics.set(name, topic);
  }

  /** Removes a topic if it is still mounted, and resumes the calls that waited for its successor. */
  unmount(topic: Topic): void {
    const { name, method, waiting } = topic;
    if (this.topics.get(name) !== topic) return;
    this.topics.delete(name);
    if (method && this.handlers.delete(method.path)) this.server.unregister(method.path);
    topic.isHeld = false;
    queueMicrotask(() => resumeAll(waiting));
  }

  /** Sends the responses that are already written, then disconnects. */
  async close(): Promise<void> {
    for (const topic of this.topics.values()) if (topic.isHeld) this.unmount(topic);
    this.tcp.close();
    for (const call of this.streams)
      call.emit("error", { code: grpc.status.UNAVAILABLE, details: "the route has stopped" });
    await new Promise((resolve) => this.server.tryShutdown(resolve));
    this.destroy();
  }

  destroy(): void {
    this.unwatch?.();
    this.tcp.close();
    this.server.forceShutdown();
    for (const socket of this.sockets) socket.destroy();
  }

  private register<In, Out>(
    path: string,
    type: string,
    input: Codec<In>,
    output: Codec<Out>,
    handler: unknown,
    topicFor?: (request: In) => Topic | undefined,
  ): boolean {
    const metered: grpc.handleUnaryCall<In, Out> = (call, done) => {
      const topic = topicFor?.(call.request);
      if (topic?.isHeld && topic.waiting.size < MAX_WAITING_REQUESTS) {
        topic.waiting.add(() => {
          const next = this.handlers.get(path) as typeof metered | undefined;
          // The next route may be connecting or have another listener, so the client should retry.
          if (!next) done({ code: grpc.status.UNAVAILABLE, details: "the route has stopped" });
          else if (!call.cancelled) next(call, done);
        });
        return;
      }
      if (type !== "bidi") this.meter.consumed(call);
      (handler as grpc.handleUnaryCall<In, Out>)(call, done);
    };
    if (!this.server.register(path, metered, output.encode, input.decode, type)) return false;
    this.handlers.set(path, metered as never);
    return true;
  }

  private find(name: string): Topic | undefined {
    const topic = this.topics.get(name);
    if (topic || name !== DEFAULT_TOPIC) return topic;
    const candidates = [...this.topics.values()].filter(({ isImplicit }) => isImplicit);
    return candidates.length === 1 ? candidates[0] : undefined;
  }

  private readonly publish: grpc.handleUnaryCall<BridgeMessage, PublishResponse> = ({ request }, done) => {
    const respond: Respond = (response) => done(null, response);
    const topic = this.find(topicOf(request));
    if (!topic) respond(unrouted(request));
    else if (topic.isBlocked()) done(BUSY);
    else topic.receive(request, respond);
  };

  private readonly publishBatch: grpc.handleBidiStreamingCall<BridgeMessage, PublishResponse> = (call) => {
    let unanswered = 0;
    let topic: Topic | undefined;
    const updateFlow = (): void => {
      const blocked = topic?.isBlocked();
      if (blocked) topic!.waiting.add(updateFlow);
      if (blocked || call.writableLength >= MAX_UNREAD_RESPONSES) call.pause();
      else call.resume();
    };
    const endIfDone = (): void => {
      if (unanswered === 0 && call.readableEnded && call.writable) call.end();
    };
    const respond: Respond = (response) => {
      if (call.writable) call.write(response);
      unanswered -= 1;
      endIfDone();
    };
    this.streams.add(call);
    call.on("data", (message: BridgeMessage) => {
      topic = this.find(topicOf(message));
      if (topic?.isBlocked()) {
        // Otherwise each of many streams would add a message to the full queue.
        updateFlow();
        call.unshift(message);
        return;
      }
      this.meter.consumed(call);
      unanswered += 1;
      if (topic) topic.receive(message, respond);
      else respond(unrouted(message));
      updateFlow();
    });
    call.on("drain", updateFlow).on("end", endIfDone);
    call.on("close", () => {
      this.streams.delete(call);
      topic?.waiting.delete(updateFlow);
    });
  };

  private readonly subscribe = (call: SubscribeCall): void => {
    const name = topicName(call.request.topic);
    const topic = this.find(name);
    if (topic) topic.subscribers.add(call, name);
    else call.emit("error", { code: grpc.status.NOT_FOUND, details: `No active gRPC topic '${name}'` });
  };

  private readonly acknowledge: grpc.handleUnaryCall<Ack, { success: boolean; error?: string }> = (
    { request },
    done,
  ) => {
    const consumerId = entryValue(request.metadata, CONSUMER_KEY) ?? "";
    const success = [...this.topics.values()].some(({ subscribers }) => subscribers.acknowledge(consumerId, request));
    done(null, success ? { success } : { success, error: "Unknown consumer or message" });
  };

  private readonly reflect: grpc.handleBidiStreamingCall<ReflectionRequest, ReflectionResponse> = (call) => {
    const services = new Map([["mqbridge.Bridge", BRIDGE_FILES]]);
    for (const { method } of this.topics.values()) if (method) services.set(method.service, method.registry);
    call.on("data", (request: ReflectionRequest) => {
      this.meter.consumed(call);
      if (!call.write(reflect(request, services))) call.pause();
    });
    call.on("drain", () => call.resume()).on("end", () => call.end());
  };
}

function statusFor(nack: Ack): grpc.status {
  const error = fromNack(nack);
  if (error?.code === ERROR_REPLIES.timeout.code) return grpc.status.DEADLINE_EXCEEDED;

  const isPermanent = error ? !error.retryable : nack.reason?.startsWith(REJECTION_PREFIX);
  return isPermanent ? grpc.status.INVALID_ARGUMENT : grpc.status.INTERNAL;
}

function toStatus(nack: Ack): grpc.StatusObject {
  const metadata = new grpc.Metadata();
  for (const { key, value } of nack.metadata ?? []) metadata.set(key, value);
  return { code: statusFor(nack), details: nack.reason ?? "", metadata };
}

/** Serves the method of a server in dynamic mode. */
function unaryHandler(topic: Topic, method: Method): grpc.handleUnaryCall<Buffer, Uint8Array> {
  return ({ request, metadata: callMetadata }, done) => {
    if (topic.isBlocked()) return done(BUSY);
    let payload: Buffer;
    try {
      payload = method.request.toJson(request);
    } catch (error) {
      return done({ code: grpc.status.INVALID_ARGUMENT, details: describeError(error) });
    }

    const trace = readTraceContext((key) => callMetadata.get(key).join(","));
    const metadata = [{ key: TOPIC_KEY, value: method.path }, ...(trace?.entries ?? [])];
    topic.receive({ payload, id: "", metadata }, ({ result }) => {
      if (result.case === "ack" && result.value.status === NACKED) return done(toStatus(result.value));
      try {
        done(null, result.case === "reply" ? method.response.fromJson(result.value.payload) : Buffer.alloc(0));
      } catch (error) {
        topic.onInvalidReply(error);
        done(toStatus(toNack("", ERROR_REPLIES.internal)));
      }
    });
  };
}
