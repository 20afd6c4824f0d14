import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { formatAddress, messageLimits } from "@mqb/net";
import {
  BASIC_CHALLENGE,
  basicAuth,
  FOREIGN_ORIGIN,
  isForeignOrigin,
  type Listener,
  openListener,
  rejectUpgrade,
  reserveMount,
  respondEarly,
} from "@mqb/net/http-listener";
import {
  bestEffort,
  type ClientDefinition,
  type ConnectorContext,
  errors,
  type Inbox,
  Message,
  type OpenContext,
  rejectionText,
  sessionKey,
  type Shared,
  type Subscription,
} from "@mqb/sdk";
import type { WebSocket } from "ws";
import { isClientSource, listenAddress, listenPath, listenTarget } from "./address.ts";
import type { WebSocketSettings } from "./config.ts";
import { MAX_BUFFERED_BYTES, type Received } from "./convert.ts";
import { Handshake } from "./handshake.ts";
import { Heartbeat } from "./heartbeat.ts";
import { isLink, LINK_HEADER, LINK_VERSION, LinkReader } from "./link.ts";
import { meter } from "./meter.ts";
import { Peer } from "./peer.ts";

/** Grace period for clients to complete the closing handshake. */
const CLOSE_TIMEOUT_MS = 700;
const GOING_AWAY = 1001;
const PROTOCOL_ERROR = 1002;
const RESERVATION_KEY = sessionKey<AsyncDisposable>("websocket mount");

/** Makes a shared listener respond to the route's path with 503 instead of 404 while its output is connecting. */
export function reservePath(config: WebSocketSettings, context: OpenContext): void {
  if (isClientSource(config) || context.session.has(RESERVATION_KEY)) return;
  const mount = { route: context.route, path: listenPath(config), method: undefined };
  const cancel = reserveMount(formatAddress(listenAddress(config.url)), mount, context);
  context.session.set(RESERVATION_KEY, { [Symbol.asyncDispose]: async () => cancel() });
}

/** The HTTP listener of a source, which it shares with the HTTP and WebSocket inputs on the same address. */
export function listenerClient(context: OpenContext): ClientDefinition<WebSocketSettings, Shared<Listener>> {
  return {
    name: "websocket",
    target: listenTarget,
    client: {
      connect({ url, tls, backlog, header_read_timeout_ms: headTimeoutMs }, { target }) {
        const address = listenAddress(url);
        if (address.scheme === "ws" && tls?.required)
          throw errors.INVALID_URL(
            { target, reason: "tls.required is set, and ws:// is not TLS" },
            { hint: "use wss://" },
          );
        return openListener(
          {
            url: formatAddress(address),
            path: `${context.path}.websocket`,
            tls: address.scheme === "wss" ? { ...tls, required: true } : tls,
            protocol: "auto",
            backlog,
            headTimeoutMs,
          },
          context,
        );
      },
      close: (listener) => listener.release(),
    },
  };
}

/** Accepts the clients of one path and passes their messages to `inbox`. */
export async function serveClients(
  { client: { value: listener }, config, clock, log, route }: ConnectorContext<WebSocketSettings, Shared<Listener>>,
  inbox: Inbox<Received>,
): Promise<Subscription<Received>> {
  const { WebSocketServer } = await import("ws");
  const { budgetBytes, messageBytes: maxPayload } = messageLimits(config.max_buffered_bytes, config.max_message_bytes);
  const server = new WebSocketServer({ noServer: true, clientTracking: false, perMessageDeflate: false, maxPayload });
  const authenticate = config.basic_auth && basicAuth(config.basic_auth);
  const heartbeat = new Heartbeat(clock, config.ping_interval_ms);
  const peers = new Set<Peer>();
  let paused = false;
  let rejected = 0;
  let evicted = 0;
  let undeliveredReplies = 0;

  const acceptsLink = (request: IncomingMessage): boolean => config.trust_metadata && isLink(request);
  server.on("headers", (headers, request) => {
    if (acceptsLink(request)) headers.push(`${LINK_HEADER}: ${LINK_VERSION}`);
  });

  function countEviction(): void {
    evicted += 1;
    if (evicted > 1) return;
    log.warn("disconnected a client during a message, because max_buffered_bytes is exhausted", { route });
  }

  function accept(socket: WebSocket, stream: Duplex, request: IncomingMessage): void {
    const handshake = new Handshake(request, config.message_id_header);
    const peer = new Peer(socket, stream, heartbeat);
    meter(peer, listener.budget, budgetBytes, countEviction);
    const link = acceptsLink(request) ? new LinkReader() : undefined;
    const receive = (data: Buffer, binary: boolean): void => {
      const metadata = handshake.metadata(binary);
      try {
        const message = link ? link.read(data, metadata) : new Message(data, metadata, handshake.nextId());
        if (message) inbox.push({ peer, message });
      } catch {
        socket.off("message", receive);
        peer.close(PROTOCOL_ERROR, "invalid link preamble", { bytes: MAX_BUFFERED_BYTES });
      }
    };
    socket.on("message", receive);
    socket.on("close", () => peers.delete(peer));
    peers.add(peer);
    peer.setPaused(paused);
  }

  function upgrade(request: IncomingMessage, stream: Duplex, head: Buffer): void {
    if (isForeignOrigin(request, config.allowed_origins ?? [])) {
      rejected += 1;
      rejectUpgrade(stream, 403, `${FOREIGN_ORIGIN}\n`);
      return;
    }
    const credentials = authenticate?.(request.headers.authorization) ?? "valid";
    if (credentials === "valid" && peers.size < (config.max_connections ?? Infinity)) {
      server.handleUpgrade(request, stream, head, (socket) => accept(socket, stream, request));
      return;
    }
    rejected += 1;
    if (credentials === "invalid")
      rejectUpgrade(stream, 401, "authentication required\n", [`WWW-Authenticate: ${BASIC_CHALLENGE}`]);
    else if (credentials === "malformed") rejectUpgrade(stream, 400, "malformed authorization header\n");
    else rejectUpgrade(stream, 503, "too many connections\n", ["Retry-After: 5"]);
  }

  function setPaused(value: boolean): void {
    paused = value;
    for (const peer of peers) peer.setPaused(value);
  }

  const mount = listener.mount(
    {
      route,
      path: listenPath(config),
      method: undefined,
      upgrade,
      request(request, response) {
        // HTTP/2 forbids the Upgrade header.
        const headers = request.httpVersionMajor === 1 ? { upgrade: "websocket" } : {};
        respondEarly(request, response, 426, "this path requires a WebSocket client\n", headers);
      },
    },
    // A failed accept, such as EMFILE, must not disconnect the existing clients.
    () => {},
  );
  return {
    capacity: config.routed_queue_capacity,
    flow: {
      maxMessages: config.routed_queue_capacity,
      maxBytes: MAX_BUFFERED_BYTES,
      pause: () => setPaused(true),
      resume: () => setPaused(false),
    },
    reply({ peer }, message) {
      if (!peer.reply(message)) undeliveredReplies += 1;
    },
    release({ peer, message }, error) {
      const text = rejectionText(error);
      if (text === undefined) return false;
      if (!peer.reply(new Message(JSON.stringify({ error: text, message_id: message.id })))) undeliveredReplies += 1;
      return true;
    },
    details: () => ({
      mode: config.execution_mode,
      bound_addr: listener.address,
      connections: peers.size,
      ...(rejected > 0 && { rejected }),
      ...(evicted > 0 && { evicted }),
      ...(undeliveredReplies > 0 && { undelivered_replies: undeliveredReplies }),
    }),
    async close() {
      mount.remove();
      const closed = Array.from(peers, ({ socket }) => once(socket, "close").catch(() => {}));
      const budget = { bytes: MAX_BUFFERED_BYTES };
      for (const peer of peers) peer.close(GOING_AWAY, "the route is closed", budget);
      await bestEffort(clock, CLOSE_TIMEOUT_MS, () => Promise.all(closed));
      for (const { socket } of peers) socket.terminate();
    },
  };
}
