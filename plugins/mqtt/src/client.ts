import { connect as connectTcp, isIP, isIPv6 } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import { formatAddress, readTls, type TlsMaterial, tlsFailure } from "@mqb/net";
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
import { type Config, MAX_PACKET_BYTES, maxInflight, qosOf } from "./config.ts";
import type { Content } from "./convert.ts";
import { deferAcks } from "./deferred-ack.ts";
import { classify, classifyPublish, DUPLICATE_ID_HINT, isRejection, reasonCodeOf, upgradeFailure } from "./errors.ts";
import { openSession, type Session } from "./session.ts";
import { brokerOf, type Server } from "./url.ts";

const RESPONSE_TIMEOUT_MS = 10_000;
/** The connect timeout while there is another server to try. */
const FAILOVER_TIMEOUT_MS = 2000;
const CONFIRM_TIMEOUT_MS = 30_000;
/** How long `close` waits for open QoS 2 exchanges. The SDK destroys a client that takes about a second to close. */
const RELEASE_TIMEOUT_MS = 700;
/** A ping without a response is repeated after this long. */
const PING_RETRY_MS = 1500;
/** While messages keep arriving, a missing response may be queued behind them for this many intervals. */
const PING_WAIT_INTERVALS = 10;
/** The largest packet with its fixed header. */
const MAX_FRAME_BYTES = MAX_PACKET_BYTES + 5;
const NOT_AUTHORIZED = 0x87;
const NO_MATCHING_SUBSCRIBERS = 0x10;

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
  /** The number of messages that have arrived, and of those that `ignoreMessages` left unacknowledged. */
  readonly counts = { received: 0, ignored: 0 };
  private readonly session: Session;
  private readonly context: ConnectContext;
  private readonly confirmed: Notifier;
  private inFlight = 0;
  /** The ids of the QoS 2 messages for which PUBREC was sent, but not yet PUBCOMP. */
  private readonly unreleased = new Set<number | undefined>();
  /** The ids of publications that matched no subscription. MQTT.js does not pass that reason code to their callbacks. */
  private readonly unmatched = new Set<number | undefined>();
  private onMessage: ((packet: IPublishPacket) => void) | undefined;
  private paused = false;
  private pingsSent = 0;
  private pingsAnswered = 0;
  private packetsReceived = 0;
  /** Continues reading from the socket. */
  private blocked: (() => void) | undefined;
  private readonly retainHandling: 1 | 2;

  private constructor(mqtt: MqttClient, session: Session, config: Config, context: ConnectContext) {
    this.session = session;
    this.mqtt = mqtt;
    this.context = context;
    this.window = maxInflight(config);
    this.retainHandling = config.skip_retained ? 2 : 1;
    this.confirmed = new Notifier(context.clock);
    // A resumed session delivers messages immediately after CONNACK, before the source has subscribed.
    this.paused = context.side === "input";
    this.ack = deferAcks(mqtt, (packet, next) => {
      const deliver = (): void => {
        this.counts.received++;
        if (this.onMessage) this.onMessage(packet);
        else this.counts.ignored++;
        next();
      };
      if (!this.paused) return deliver();

      this.blocked = deliver;
      this.confirmed.notify();
    });
    this.tolerateLatePings();
    mqtt.on("close", () => this.confirmed.notify());
    mqtt.on("packetsend", ({ cmd, messageId }) => {
      if (cmd === "pingreq") this.pingsSent++;
      if (cmd === "pubrec") this.unreleased.add(messageId);
      if (cmd === "pubcomp" && this.unreleased.delete(messageId)) this.confirmed.notify();
    });
    mqtt.on("packetreceive", ({ cmd }) => {
      this.packetsReceived++;
      if (cmd !== "pingresp") return;
      this.pingsAnswered++;
      this.confirmed.notify();
    });
  }

  /** Connects to the first server that accepts the client. */
  static async connect(config: Config, context: ConnectContext): Promise<Client> {
    const { target, baseDir, path, log } = context;
    const broker = brokerOf(config);
    if (!broker) throw errors.INVALID_URL({ target });
    const { servers, secure, username, password } = broker;
    const tls = await readTls({ ...config.tls, required: secure }, { baseDir, path: `${path}.tls`, role: "client" });

    // Starts with the server that worked last. After a failure it starts with the next, because the route's timeout may end
    // an attempt before all servers were tried.
    const preferred = context.local?.(`mqtt server ${context.route} ${path} ${target}`, () => ({ index: 0 })) ?? {
      index: 0,
    };
    const order = [...servers.slice(preferred.index), ...servers.slice(0, preferred.index)];
    preferred.index = (preferred.index + 1) % servers.length;

    const session = await openSession(config, context);
    const failures: { readonly server: Server; readonly error: unknown }[] = [];
    for (const server of order) {
      const options = clientOptions(
        config,
        session,
        server === order.at(-1) ? RESPONSE_TIMEOUT_MS : FAILOVER_TIMEOUT_MS,
      );
      if (username !== undefined) options.username = username;
      if (password !== undefined) options.password = password;

      try {
        const client = new Client(await createClient(server, tls, options), session, config, context);
        await client.handshake(config);
        preferred.index = servers.indexOf(server);
        for (const failure of failures) {
          const message = `cannot connect to ${formatAddress(failure.server)}; using ${formatAddress(server)}`;
          log.warn(message, { error: failure.error });
        }
        return client;
      } catch (error) {
        failures.push({ server, error });
        if (context.signal.aborted) break;
      }
    }

    session.release();
    // A rejected password or certificate explains more than a server that is down.
    const causes = failures.map(({ error }) => error);
    throw causes.find(isRejection) ?? causes[0];
  }

  private async handshake(config: Config): Promise<void> {
    const { mqtt, context } = this;
    const { target } = context;
    const { ReasonCodes } = await import("mqtt");
    let isAccepted = false;

    const connecting = new Promise<IConnackPacket>((resolve, reject) => {
      const fail = (error: Error): void => {
        const classified = tlsFailure(error, target, config.tls) ?? upgradeFailure(error, target) ?? error;
        reject(classified);
        if (isAccepted) context.fail(classified);
      };
      mqtt.on("connect", (packet) => {
        isAccepted = true;
        resolve(packet);
      });
      mqtt.on("error", fail);
      mqtt.on("packetreceive", (packet) => {
        const isAck = packet.cmd === "puback" || packet.cmd === "pubrec";
        if (isAck && packet.reasonCode === NO_MATCHING_SUBSCRIBERS) this.unmatched.add(packet.messageId);
      });
      mqtt.on("disconnect", ({ reasonCode: code = 0 }) => {
        const reason = (ReasonCodes as Record<number, string>)[code] || `reason code ${code}`;
        fail(Object.assign(new Error(`the broker disconnected: ${reason}`), { code }));
      });
      mqtt.on("close", () => fail(errors.CONNECTION_LOST({ target }, { hint: DUPLICATE_ID_HINT })));
      // MQTT.js adds one drain listener per buffered packet, and ignores errors without a code, such as a failed upgrade.
      mqtt.connect().stream.setMaxListeners(0).on("error", fail);
    });

    try {
      this.accept(await orAborted(connecting, context.signal), config);
    } catch (cause) {
      isAccepted = false;
      mqtt.stream?.destroy();
      throw reasonCodeOf(cause) === NOT_AUTHORIZED ? errors.AUTH_FAILED({ target }, { cause }) : cause;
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
        if (error) reject(Object.assign(error, { code: code === 0x80 ? NOT_AUTHORIZED : code }));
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

  /** Resolves when the broker assigns no further messages to the subscription. It may still send those that it has queued. */
  async unsubscribe(filter: string): Promise<void> {
    const { target } = this.context;
    if (!this.mqtt.connected) throw errors.CONNECTION_LOST({ target });

    const response = await this.mqtt.unsubscribeAsync(filter);
    // MQTT 3.1.1 has no reason code.
    const [code = 0] = (response?.cmd === "unsuback" && response.granted) || [];
    if (code < 0x80) return;
    throw (
      classify(Object.assign(new Error("the broker rejected the unsubscription"), { code }), target) ??
      errors.UNAVAILABLE({ target, reason: `reason code ${code}` })
    );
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

  /**
   * Publishes in order and returns the broker's response to each. Stops at the first failure of the environment.
   * @param unreceived Returns the outcome of a message that the broker has neither retained nor given to a subscriber.
   */
  async publish(
    publications: readonly Publication[],
    signal?: AbortSignal,
    unreceived = (): Outcome => ACCEPTED,
  ): Promise<Outcome[]> {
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
      this.mqtt.publish(topic, payload, properties ? { qos, retain, properties } : { qos, retain }, (cause, packet) => {
        const error = cause ? classifyPublish(cause, this.context.target, dynamicTopic) : undefined;
        if (error?.kind !== "permanent") failure ??= error;
        const isDiscarded = this.unmatched.delete(packet?.messageId) && !retain;
        if (error) outcomes[index] = failed(error);
        else outcomes[index] = isDiscarded ? unreceived() : ACCEPTED;
        this.inFlight--;
        unconfirmed--;
        this.confirmed.notify();
      });
    }
    while (unconfirmed > 0) await this.nextConfirmation(signal);
    return outcomes;
  }

  /** Waits until the broker has answered the QoS 2 acks so far. It does not wait behind a blocked message. */
  async released(timeoutMs = RESPONSE_TIMEOUT_MS): Promise<void> {
    const ids = [...this.unreleased];
    const last = ids.at(-1);
    const isDone = (): boolean => !this.unreleased.has(last) || !this.mqtt.connected || this.blocked !== undefined;
    await this.confirmed.until(isDone, undefined, timeoutMs);
    if (isDone()) return;

    const count = ids.filter((id) => this.unreleased.delete(id)).length;
    this.context.log.warn(`the broker has not confirmed ${count} ack(s), so it may deliver their messages again`);
  }

  async close(): Promise<void> {
    this.ignoreMessages();
    this.resume();
    try {
      // Answering a PUBREL after DISCONNECT resets the connection, and the broker then discards the acks that it has not read.
      await this.released(RELEASE_TIMEOUT_MS);
      await this.mqtt.endAsync(!this.mqtt.connected || this.inFlight > 0);
    } finally {
      this.session.release();
    }
  }

  destroy(): void {
    this.mqtt.stream.destroy();
    this.session.release();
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

/** Creates a client that is not connected yet. */
async function createClient(
  server: Server,
  tls: TlsMaterial | undefined,
  options: IClientOptions,
): Promise<MqttClient> {
  const { connect, MqttClient } = await import("mqtt");
  const { host, port, webSocketPath } = server;
  if (webSocketPath !== undefined) {
    // `ws` also passes these options to the stream that it creates.
    const wsOptions = { ...tls, maxPayload: MAX_FRAME_BYTES, perMessageDeflate: false, writev: writeOneFrame };
    return connect({
      ...options,
      protocol: tls ? "wss" : "ws",
      hostname: isIPv6(host) ? `[${host}]` : host,
      port,
      path: webSocketPath,
      wsOptions,
    });
  }

  const openSocket = () => {
    const socket = tls
      ? connectTls({ ...tls, host, port, ...(!isIP(host) && { servername: host }) })
      : connectTcp({ host, port });
    return socket.setNoDelay(true);
  };
  return new MqttClient(openSocket, options);
}

/** MQTT.js writes each field of a packet separately, and `ws` would send a frame for each. */
function writeOneFrame(this: Duplex, chunks: readonly { chunk: Buffer }[], done: (error?: Error | null) => void): void {
  this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), "binary", done);
}

function clientOptions(config: Config, session: Session, connectTimeout: number): IClientOptions {
  const { clientId, clean, expirySeconds: sessionExpiryInterval } = session;
  return {
    clientId,
    clean,
    keepalive: config.keep_alive_seconds,
    protocolVersion: config.protocol === "v5" ? 5 : 4,
    // No maximum packet size is announced, because a broker silently discards messages that exceed it.
    ...(config.protocol === "v5" && { properties: { sessionExpiryInterval, receiveMaximum: maxInflight(config) } }),
    connectTimeout,
    manualConnect: true,
    reconnectPeriod: 0,
    queueQoSZero: false,
    // The cache holds a Buffer for each of the 65,536 packet ids.
    writeCache: false,
  };
}
