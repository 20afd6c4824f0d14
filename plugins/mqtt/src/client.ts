import { randomUUID } from "node:crypto";
import { connect as connectTcp, isIP } from "node:net";
import { connect as connectTls } from "node:tls";
import { readTls, tlsFailure } from "@mqb/net";
import {
  ACCEPTED,
  type ConnectContext,
  errors,
  failed,
  type MqbError,
  Notifier,
  type Outcome,
  orAborted,
  withTimeout,
} from "@mqb/sdk";
import type { IClientOptions, IConnackPacket, IPublishPacket, MqttClient } from "mqtt";
import { brokerOf, type Config, clientIdOf, MAX_PACKET_BYTES, maxInflight, qosOf } from "./config.ts";
import type { Content } from "./convert.ts";
import { deferAcks } from "./deferred-ack.ts";
import { classifyPublish, DUPLICATE_ID_HINT, reasonCodeOf } from "./errors.ts";

const RESPONSE_TIMEOUT_MS = 10_000;
const CONFIRM_TIMEOUT_MS = 30_000;
/** A ping without a response is repeated after this long. */
const PING_RETRY_MS = 1500;
/** While messages keep arriving, a missing response may be queued behind them for this many intervals. */
const PING_WAIT_INTERVALS = 10;
const DEFAULT_SESSION_EXPIRY_SECONDS = 3600;

/** A message to publish. */
export interface Publication extends Content {
  readonly topic: string;
  readonly qos: 0 | 1 | 2;
  readonly retain: boolean;
  /** The topic depends on the message, so an invalid topic is the message's fault. */
  readonly dynamicTopic: boolean;
}

/**
 * One connection to a broker. It does not reconnect and does not acknowledge messages by itself. At most `window` publications
 * are unconfirmed, over all callers. While it is paused, at most one received message waits in `blocked`, and the socket is not read.
 */
export class Client {
  readonly mqtt: MqttClient;
  readonly ack: (packet: IPublishPacket) => void;
  /** The broker resumed an existing session. */
  sessionPresent = false;
  hasSubscriptionIds = false;
  /** The broker did not answer a ping but a later one. Mosquitto discards every packet that overflows its queue. */
  hasDiscardedPackets = false;
  maxPacketBytes = MAX_PACKET_BYTES;
  /** The maximum number of unconfirmed publications. */
  window: number;
  private readonly context: ConnectContext;
  private readonly confirmed: Notifier;
  private inFlight = 0;
  private onMessage: ((packet: IPublishPacket) => void) | undefined;
  private paused = false;
  private pingsSent = 0;
  private pingsAnswered = 0;
  private packetsReceived = 0;
  /** Continues reading from the socket. */
  private blocked: (() => void) | undefined;
  private readonly retainHandling: 1 | 2;

  private constructor(mqtt: MqttClient, config: Config, context: ConnectContext) {
    this.mqtt = mqtt;
    this.context = context;
    this.window = maxInflight(config);
    this.retainHandling = config.skip_retained ? 2 : 1;
    this.confirmed = new Notifier(context.clock);
    // A resumed session delivers messages immediately after CONNACK, before the source has subscribed.
    this.paused = context.side === "input";
    this.ack = deferAcks(mqtt, (packet, next) => {
      const deliver = (): void => {
        this.onMessage?.(packet);
        next();
      };
      if (this.paused) this.blocked = deliver;
      else deliver();
    });
    this.tolerateLatePings();
    mqtt.on("close", () => this.confirmed.notify());
    mqtt.on("packetsend", ({ cmd }) => cmd === "pingreq" && this.pingsSent++);
    mqtt.on("packetreceive", ({ cmd }) => {
      this.packetsReceived++;
      if (cmd !== "pingresp") return;
      this.pingsAnswered++;
      this.confirmed.notify();
    });
  }

  static async connect(config: Config, context: ConnectContext): Promise<Client> {
    const { target, baseDir, path } = context;
    const broker = brokerOf(config);
    if (!broker) throw errors.INVALID_URL({ target });
    const { host, port, secure, username, password } = broker;
    const tls = await readTls({ ...config.tls, required: secure }, { baseDir, path: `${path}.tls`, role: "client" });
    const { MqttClient, ReasonCodes } = await import("mqtt");
    const openSocket = () => {
      const socket = tls
        ? connectTls({ ...tls, host, port, ...(!isIP(host) && { servername: host }) })
        : connectTcp({ host, port });
      return socket.setNoDelay(true);
    };
    const mqtt = new MqttClient(openSocket, {
      ...sessionOptions(config, context),
      ...(username !== undefined && { username }),
      ...(password !== undefined && { password }),
    });
    const client = new Client(mqtt, config, context);
    const connecting = new Promise<IConnackPacket>((resolve, reject) => {
      const fail = (error: Error): void => {
        const classified = tlsFailure(error, target, config.tls) ?? error;
        reject(classified);
        context.fail(classified);
      };
      mqtt.on("connect", resolve).on("error", fail);
      mqtt.on("disconnect", ({ reasonCode: code = 0 }) => {
        const reason = (ReasonCodes as Record<number, string>)[code] || `reason code ${code}`;
        fail(Object.assign(new Error(`the broker disconnected: ${reason}`), { code }));
      });
      mqtt.on("close", () => fail(errors.CONNECTION_LOST({ target }, { hint: DUPLICATE_ID_HINT })));
    });
    try {
      // MQTT.js adds one drain listener per buffered packet.
      mqtt.connect().stream.setMaxListeners(0);
      client.accept(await orAborted(connecting, context.signal), config);
      return client;
    } catch (cause) {
      client.destroy();
      throw reasonCodeOf(cause) === 0x87 ? errors.AUTH_FAILED({ target }, { cause }) : cause;
    }
  }

  /** Subscribes and starts passing messages, including those of a resumed session, to `onMessage`. */
  async subscribe(
    filter: string,
    qos: 0 | 1 | 2,
    onMessage: (packet: IPublishPacket) => void,
    probesOverflow = false,
  ): Promise<void> {
    const { clock, target } = this.context;
    this.onMessage = onMessage;
    this.resume();
    const granted = new Promise<number>((resolve, reject) => {
      // Keep the publisher's retain flag, and do not resend retained messages for an existing subscription.
      this.mqtt.subscribe(filter, { qos, rap: true, rh: this.retainHandling }, (error, _grants, suback) => {
        const code = suback?.granted[0] as number | undefined;
        // MQTT 3.1.1 has only the code 0x80, which brokers use for a missing permission.
        if (error) reject(Object.assign(error, { code: code === 0x80 ? 0x87 : code }));
        else resolve(code ?? qos);
      });
      // The response follows the retained messages, so it is missing if they overflow the broker's queue.
      if (probesOverflow) this.mqtt.sendPing();
    });
    const timeout = () => errors.TIMEOUT({ target, reason: "the subscription was not confirmed" });
    if ((await withTimeout(clock, RESPONSE_TIMEOUT_MS, granted, timeout)) === 0 && qos > 0) {
      const reason = "the broker granted only QoS 0, which can lose messages";
      throw errors.INVALID_CONFIG({ target, reason }, { hint: "allow QoS 1 at the broker, or set qos: 0" });
    }
  }

  /** Adds an identifier to the subscription, and so to the messages that the broker matches from now on. */
  mark(filter: string, qos: 0 | 1 | 2, subscriptionIdentifier: number): void {
    const options = { qos, rap: true, rh: 2, properties: { subscriptionIdentifier } };
    this.mqtt.subscribe(filter, options, (error) => error && this.context.fail(error));
  }

  /** Resolves when everything that the broker sent before this call was received, or with `false` on disconnect. */
  async roundTrip(): Promise<boolean> {
    const earlier = this.pingsSent;
    const isDone = (): boolean => this.pingsAnswered > earlier || !this.mqtt.connected;
    if (!isDone()) this.mqtt.sendPing();
    while (!isDone()) {
      await this.confirmed.until(isDone, undefined, PING_RETRY_MS);
      if (!isDone() && !this.blocked) await this.repeatPing();
    }
    return this.pingsAnswered > earlier;
  }

  /** A link that was only stalled delivers both responses. */
  private async repeatPing(): Promise<void> {
    const { pingsAnswered } = this;
    this.mqtt.sendPing();
    const { pingsSent } = this;
    const isAnswered = (): boolean => this.pingsAnswered >= pingsSent || !this.mqtt.connected;
    await this.confirmed.until(() => this.pingsAnswered > pingsAnswered || isAnswered(), undefined, PING_RETRY_MS);
    if (this.pingsAnswered === pingsAnswered) return;
    for (let waited = 0; !isAnswered() && waited < PING_WAIT_INTERVALS; ) {
      const { packetsReceived } = this;
      await this.confirmed.until(isAnswered, undefined, 2 * PING_RETRY_MS);
      if (this.blocked) continue;
      if (packetsReceived === this.packetsReceived) break;
      waited++;
    }
    if (isAnswered()) return;
    this.hasDiscardedPackets = true;
    this.pingsAnswered = pingsSent;
  }

  /** Ignores further messages without acknowledging them, so that a persistent session keeps them. */
  ignoreMessages(): void {
    this.onMessage = undefined;
  }

  /** Stops reading from the socket at the next message. */
  pause(): void {
    this.paused = true;
  }

  resume(): void {
    const { blocked } = this;
    this.paused = false;
    this.blocked = undefined;
    blocked?.();
  }

  /** Publishes in order and returns the broker's response to each. Stops at the first failure of the environment. */
  async publish(publications: readonly Publication[], signal?: AbortSignal): Promise<Outcome[]> {
    const outcomes = new Array<Outcome>(publications.length);
    let failure: MqbError | undefined;
    let unconfirmed = 0;
    for (const [index, { topic, payload, dynamicTopic, qos, retain, properties }] of publications.entries()) {
      while (this.inFlight >= this.window) await this.nextConfirmation(signal);
      if (failure) {
        outcomes[index] = failed(failure);
        continue;
      }
      this.inFlight++;
      unconfirmed++;
      this.mqtt.publish(topic, payload, properties ? { qos, retain, properties } : { qos, retain }, (cause) => {
        const error = cause ? classifyPublish(cause, this.context.target, dynamicTopic) : undefined;
        if (error?.kind !== "permanent") failure ??= error;
        outcomes[index] = error ? failed(error) : ACCEPTED;
        this.inFlight--;
        unconfirmed--;
        this.confirmed.notify();
      });
    }
    while (unconfirmed > 0) await this.nextConfirmation(signal);
    return outcomes;
  }

  async close(): Promise<void> {
    this.ignoreMessages();
    this.resume();
    await this.mqtt.endAsync(!this.mqtt.connected || this.inFlight > 0);
  }

  destroy(): void {
    this.mqtt.stream.destroy();
  }

  private async nextConfirmation(signal: AbortSignal | undefined): Promise<void> {
    const { clock, target } = this.context;
    signal?.throwIfAborted();
    if (!this.mqtt.connected) throw errors.CONNECTION_LOST({ target }, { hint: DUPLICATE_ID_HINT });
    const timeout = () => errors.TIMEOUT({ target, reason: "a published message was not confirmed" });
    await withTimeout(clock, CONFIRM_TIMEOUT_MS, this.confirmed.wait(signal), timeout);
  }

  /** Applies the limits that the broker announced. */
  private accept({ sessionPresent, properties = {} }: IConnackPacket, config: Config): void {
    const { maximumQoS = 2, receiveMaximum = Infinity, maximumPacketSize = MAX_PACKET_BYTES } = properties;
    const { side, target } = this.context;
    if (side === "output" && qosOf(config) > maximumQoS) {
      const reason = `the broker supports at most QoS ${maximumQoS}`;
      throw errors.INVALID_CONFIG({ target, reason }, { hint: `set qos: ${maximumQoS}` });
    }
    this.sessionPresent = sessionPresent;
    this.hasSubscriptionIds = config.protocol === "v5" && properties.subscriptionIdentifiersAvailable !== false;
    this.window = Math.min(this.window, receiveMaximum);
    this.maxPacketBytes = Math.min(maximumPacketSize, config.max_packet_size ?? MAX_PACKET_BYTES);
  }

  /** Under backpressure, PINGRESP is queued behind unread messages. That does not mean that the broker is gone. */
  private tolerateLatePings(): void {
    const { mqtt } = this;
    const timeOut = mqtt.onKeepaliveTimeout.bind(mqtt);
    let receivedSincePing = false;
    mqtt.on("packetreceive", () => (receivedSincePing = true));
    mqtt.on("packetsend", ({ cmd }) => (receivedSincePing &&= cmd !== "pingreq"));
    mqtt.onKeepaliveTimeout = () => {
      if (!this.blocked && !receivedSincePing) return timeOut();
      mqtt.sendPing();
      mqtt.reschedulePing(true);
    };
  }
}

function sessionOptions(config: Config, context: ConnectContext): IClientOptions {
  const clientId = clientIdOf(config, context);
  // A resumed session remembers unfinished QoS 2 packet ids, and the broker would discard a new message that reuses one.
  const clean = !clientId || config.clean_session || (context.side === "output" && qosOf(config) === 2);
  const sessionExpiryInterval = config.session_expiry_interval ?? (clean ? 0 : DEFAULT_SESSION_EXPIRY_SECONDS);
  return {
    clientId: clientId ?? `mq-bridge-${randomUUID()}`,
    clean,
    keepalive: config.keep_alive_seconds,
    protocolVersion: config.protocol === "v5" ? 5 : 4,
    // No maximum packet size is announced, because a broker silently discards messages that exceed it.
    ...(config.protocol === "v5" && { properties: { sessionExpiryInterval, receiveMaximum: maxInflight(config) } }),
    connectTimeout: RESPONSE_TIMEOUT_MS,
    manualConnect: true,
    reconnectPeriod: 0,
    queueQoSZero: false,
    // The cache holds a Buffer for each of the 65,536 packet ids.
    writeCache: false,
  };
}
