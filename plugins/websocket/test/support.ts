import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { batchOf, type Clock, type Consumer, Message, type Publisher } from "@mqb/core/plugin";
import { eventually, type FakeContext, fakeContext, within } from "@mqb/testkit";
import { type ClientOptions, WebSocket, WebSocketServer } from "ws";
import { type WebSocketConfig, websocketSchema } from "../src/config.ts";
import plugin from "../src/index.ts";

const definition = plugin.endpoints!["websocket"]!;

export async function openInput(config: WebSocketConfig, context: FakeContext<Clock>): Promise<Consumer> {
  return definition.input!.open(websocketSchema.parse(config), context);
}

export async function openOutput(config: WebSocketConfig, context: FakeContext<Clock>): Promise<Publisher> {
  return definition.output!.open(websocketSchema.parse(config), context);
}

/** An input on a free port, with the URL that clients connect to. */
export async function listening(
  config: Partial<WebSocketConfig> = {},
  context: FakeContext<Clock> = fakeContext<Clock>({}),
): Promise<{ readonly consumer: Consumer; readonly url: string; readonly context: FakeContext<Clock> }> {
  const consumer = await openInput({ url: "127.0.0.1:0", ...config }, context);
  return { consumer, url: `ws://${String(consumer.status!().details!["bound_addr"])}`, context };
}

/** Receives at least `count` messages without committing. */
export async function receive(consumer: Consumer, count: number, max = 1024): Promise<Message[]> {
  const messages: Message[] = [];
  while (messages.length < count) {
    const { batch } = await within(consumer.receive(max, never()), `message ${messages.length + 1} of ${count}`);
    messages.push(...batch);
  }
  return messages;
}

/** Sends a batch and returns the error of its last message. */
export async function sendError(publisher: Publisher, batch = batchOf([new Message("x")])): Promise<unknown> {
  const outcome = (await publisher.send(batch, never()))?.at(-1);
  return outcome?.type === "failed" ? outcome.error : undefined;
}

export function never(): AbortSignal {
  return new AbortController().signal;
}

/** How a connection ended. */
export interface CloseInfo {
  readonly code: number;
  readonly reason: string;
}

/** Either end of a connection. Records the messages that it receives. */
export class TestPeer {
  readonly socket: WebSocket;
  readonly received: { readonly data: Buffer; readonly binary: boolean }[] = [];
  readonly closed: Promise<CloseInfo>;

  constructor(socket: WebSocket) {
    this.socket = socket;
    socket.on("error", () => {});
    socket.on("message", (data: Buffer, binary) => this.received.push({ data, binary }));
    this.closed = new Promise((resolve) => {
      socket.on("close", (code, reason) => resolve({ code, reason: reason.toString() }));
    });
  }

  static async connect(url: string, options: ClientOptions = {}): Promise<TestPeer> {
    const peer = new TestPeer(new WebSocket(url, options));
    await within(once(peer.socket, "open"), `connecting to ${url}`);
    return peer;
  }

  /** Waits for `count` messages and returns their text. */
  async texts(count: number): Promise<string[]> {
    await eventually(() => this.received.length >= count, `${count} messages`);
    return this.received.map(({ data }) => data.toString());
  }
}

/** The HTTP response that rejects a handshake. */
export async function rejection(
  url: string,
  options: ClientOptions = {},
): Promise<{ status: number; headers: object }> {
  const socket = new WebSocket(url, options);
  socket.on("error", () => {});
  const [request, response] = await within(once(socket, "unexpected-response"), "a rejection");
  request.destroy();
  return { status: response.statusCode, headers: response.headers };
}

/** A plain `ws` server on a free port. */
export class TestServer implements AsyncDisposable {
  readonly url: string;
  readonly port: number;
  readonly peers: TestPeer[] = [];
  readonly server: WebSocketServer;

  private constructor(server: WebSocketServer, port: number) {
    this.server = server;
    this.port = port;
    this.url = `ws://127.0.0.1:${port}`;
    server.on("connection", (socket) => this.peers.push(new TestPeer(socket)));
  }

  static async start(options: ConstructorParameters<typeof WebSocketServer>[0] = {}): Promise<TestServer> {
    const server = new WebSocketServer({ host: "127.0.0.1", port: 0, ...options });
    await once(server, "listening");
    return new TestServer(server, (server.address() as AddressInfo).port);
  }

  async first(): Promise<TestPeer> {
    return eventually(() => this.peers[0], "a client");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { socket } of this.peers) socket.terminate();
    await new Promise((resolve) => this.server.close(resolve));
  }
}
