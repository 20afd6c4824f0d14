import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import {
  acquireClient,
  bestEffort,
  type ConnectorContext,
  type Consumer,
  type FlowControl,
  type Inbox,
  Message,
  type OpenContext,
  pushSource,
  type Shared,
  type Subscription,
  wrapConsumer,
} from "@mqb/sdk";
import type { WebSocket, WebSocketServer } from "ws";
import { listenPath, listenTarget } from "../address.ts";
import type { WebSocketSettings } from "../config.ts";
import { Heartbeat } from "../heartbeat.ts";
import { BasicAuth } from "../listener/basic-auth.ts";
import type { Listener, Site } from "../listener/listener.ts";
import { refuse } from "../listener/refusal.ts";
import { shareListener } from "../listener/share.ts";
import { Handshake } from "./handshake.ts";
import { ClientPeer } from "./peer.ts";

const MAX_BUFFERED_BYTES = 4 * 1024 * 1024;
/** Grace period for clients to complete the closing handshake. */
const CLOSE_TIMEOUT_MS = 700;
const GOING_AWAY = 1001;

interface Received {
  readonly message: Message;
  readonly peer: ClientPeer;
}

type Context = ConnectorContext<WebSocketSettings, Shared<Listener>>;

/** Receives the messages of clients. They get no acks, so a message is redelivered only while the process runs. */
export const source = pushSource<WebSocketSettings, Shared<Listener>, Received>({
  capabilities: () => ({ redelivery: "in-process", orderedCommit: false, replies: true }),
  toMessage: ({ message }) => message,
  async subscribe(context, inbox) {
    const { WebSocketServer } = await import("ws");
    const maxPayload = context.config.max_message_bytes;
    const server = new WebSocketServer({ noServer: true, clientTracking: false, perMessageDeflate: false, maxPayload });
    const site = new WebSocketSite(server, context, inbox);
    context.client.value.add(listenPath(context.config), site);
    return site;
  },
});

export async function openSource(config: WebSocketSettings, context: OpenContext): Promise<Consumer> {
  const client = { connect: () => shareListener(config, context), close: (held: Shared<Listener>) => held.release() };
  const connect = () =>
    acquireClient<WebSocketSettings, Shared<Listener>>(
      { name: "websocket", target: listenTarget, client },
      config,
      context,
    );
  const consumer = await source.open(config, context, connect);
  return config.execution_mode === "direct_only" ? warnWithoutReplies(consumer, context) : consumer;
}

function warnWithoutReplies(inner: Consumer, { log, route }: OpenContext): Consumer {
  let warned = false;
  return wrapConsumer(inner, {
    async receive(max, signal) {
      const { batch, commit } = await inner.receive(max, signal);
      return {
        batch,
        commit(dispositions) {
          if (!warned && batch.length > 0 && (dispositions?.some(({ type }) => type === "ack") ?? true)) {
            warned = true;
            log.warn("with `execution_mode: direct_only` clients expect replies, but the output gives none", { route });
          }
          return commit(dispositions);
        },
      };
    },
  });
}

/** The clients of one path. */
class WebSocketSite implements Site, Subscription<Received> {
  readonly capacity: number;
  readonly flow: FlowControl;
  private readonly server: WebSocketServer;
  private readonly context: Context;
  private readonly inbox: Inbox<Received>;
  private readonly auth: BasicAuth;
  private readonly heartbeat: Heartbeat;
  private readonly peers = new Set<ClientPeer>();
  private paused = false;
  private refused = 0;
  /** Replies to clients that had disconnected. */
  private unanswered = 0;

  constructor(server: WebSocketServer, context: Context, inbox: Inbox<Received>) {
    const { config, clock } = context;
    this.server = server;
    this.context = context;
    this.inbox = inbox;
    this.auth = new BasicAuth(config.basic_auth);
    this.heartbeat = new Heartbeat(clock, config.ping_interval_ms);
    this.capacity = config.routed_queue_capacity;
    this.flow = {
      maxMessages: this.capacity,
      maxBytes: MAX_BUFFERED_BYTES,
      pause: () => this.setPaused(true),
      resume: () => this.setPaused(false),
    };
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const credentials = this.auth.check(request.headers.authorization);
    if (credentials === "valid" && this.peers.size < (this.context.config.max_connections ?? Infinity)) {
      this.server.handleUpgrade(request, socket, head, (accepted) => this.accept(accepted, socket, request));
      return;
    }
    this.refused += 1;
    if (credentials === "invalid")
      refuse(socket, 401, "authentication required\n", ['WWW-Authenticate: Basic realm="mqb", charset="UTF-8"']);
    else if (credentials === "malformed") refuse(socket, 400, "malformed authorization header\n");
    else refuse(socket, 503, "too many connections\n", ["Retry-After: 5"]);
  }

  reply({ peer }: Received, message: Message): void {
    if (!peer.reply(message)) this.unanswered += 1;
  }

  details(): Readonly<Record<string, unknown>> {
    const { refused, unanswered, context } = this;
    return {
      mode: context.config.execution_mode,
      bound_addr: context.client.value.address,
      connections: this.peers.size,
      ...(refused > 0 && { refused }),
      ...(unanswered > 0 && { unanswered }),
    };
  }

  async close(): Promise<void> {
    const { client, config, clock } = this.context;
    client.value.remove(listenPath(config));
    const closed = Array.from(this.peers, ({ socket }) => once(socket, "close").catch(() => {}));
    let bytesLeft = MAX_BUFFERED_BYTES;
    for (const peer of this.peers) {
      // Backpressure no longer applies, so limit what clients can still send.
      peer.socket.on("message", (data: Buffer) => (bytesLeft -= data.length + 1024) < 0 && peer.lost());
      peer.close(GOING_AWAY, "the route is closed");
    }
    await bestEffort(clock, CLOSE_TIMEOUT_MS, () => Promise.all(closed));
    for (const peer of this.peers) peer.lost();
  }

  private accept(socket: WebSocket, stream: Duplex, request: IncomingMessage): void {
    const { config } = this.context;
    const handshake = new Handshake(request, config.message_id_header);
    const correlates = config.execution_mode === "direct_only";
    const peer = new ClientPeer(socket, stream);
    socket.on("message", (data: Buffer, binary) => {
      const message = new Message(data, binary ? handshake.binary : handshake.text, handshake.nextId());
      this.inbox.push({
        peer,
        message: correlates ? message.with({ metadata: { correlation_id: message.id } }) : message,
      });
    });
    socket.on("close", () => {
      this.peers.delete(peer);
      this.heartbeat.remove(peer);
    });
    this.peers.add(peer);
    this.heartbeat.add(peer);
    peer.setPaused(this.paused);
  }

  private setPaused(paused: boolean): void {
    this.paused = paused;
    for (const peer of this.peers) peer.setPaused(paused);
  }
}
