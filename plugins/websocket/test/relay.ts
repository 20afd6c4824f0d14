import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer as createPlainServer, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Duplex } from "node:stream";
import { type Address, testCertificates } from "@mqb/testkit";
import { WebSocket, WebSocketServer } from "ws";

const RECONNECT_MS = 5;
const MAX_BUFFERED_BYTES = 256 * 1024;

/** A received frame. */
export interface Frame {
  readonly data: Buffer;
  readonly binary: boolean;
}

/** A client that buffers frames and sends them once an input listens. */
export class Feeder {
  private readonly url: string;
  private readonly frames: Frame[] = [];
  private socket: WebSocket | undefined;
  private stream: Duplex | undefined;
  private timer: NodeJS.Timeout | undefined;
  private stopped = false;

  constructor(url: string) {
    this.url = url;
  }

  enqueue(frame: Frame): void {
    this.frames.push(frame);
    this.flush();
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.socket?.terminate();
  }

  private flush(): void {
    if (this.stopped || this.timer) return;
    this.socket ??= this.connect();
    const { socket, stream } = this;
    if (socket.readyState !== WebSocket.OPEN || !stream) return;
    // Sends bursts in one write, also over TLS, and keeps the frames that the input does not read.
    stream.cork();
    for (let frame = this.frames[0]; frame && socket.bufferedAmount < MAX_BUFFERED_BYTES; frame = this.frames[0]) {
      this.frames.shift();
      socket.send(frame.data, { binary: frame.binary }, () => setImmediate(() => this.flush()));
    }
    stream.uncork();
  }

  private connect(): WebSocket {
    const socket = new WebSocket(this.url, { rejectUnauthorized: false });
    socket.on("error", () => {});
    socket.on("upgrade", (response) => {
      this.stream = response.socket;
    });
    socket.on("open", () => this.flush());
    socket.on("close", () => {
      this.socket = undefined;
      this.stream = undefined;
      if (this.stopped) return;
      // The input is not listening yet, or is reconnecting.
      this.timer = setTimeout(() => {
        this.timer = undefined;
        this.flush();
      }, RECONNECT_MS);
      this.timer.unref();
    });
    return socket;
  }
}

/** A server that stores frames by path and can forward them to an input. */
export class Relay {
  readonly address: Address;
  private readonly scheme: string;
  private readonly server: Server;
  private readonly sockets: WebSocketServer;
  private readonly frames = new Map<string, Frame[]>();
  private readonly feeders = new Map<string, Feeder>();

  private readonly denied = new Map<string, number>();
  private readonly paths = new WeakMap<WebSocket, string>();

  private constructor(server: Server, scheme: string) {
    this.server = server;
    this.scheme = scheme;
    this.address = { host: "127.0.0.1", port: (server.address() as { port: number }).port };
    this.sockets = new WebSocketServer({
      server,
      verifyClient: ({ req }, done) => done(!this.denied.has(req.url ?? ""), this.denied.get(req.url ?? "")),
    });
    this.sockets.on("connection", (socket, { url = "" }) => {
      this.paths.set(socket, url);
      socket.on("error", () => {});
      socket.on("message", (data: Buffer, binary) => this.store(url, { data, binary }));
    });
  }

  static async start(tls: boolean): Promise<Relay> {
    const { server: files } = testCertificates();
    const material = { cert: readFileSync(files.cert), key: readFileSync(files.key) };
    const server = tls ? createTlsServer(material) : createPlainServer();
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    return new Relay(server, tls ? "wss" : "ws");
  }

  /** Forwards the frames of a path to an input, starting with the stored ones. */
  forward(path: string, port: number): Feeder {
    const feeder = new Feeder(`${this.scheme}://127.0.0.1:${port}${path}`);
    this.feeders.set(path, feeder);
    for (const frame of this.at(path)) feeder.enqueue(frame);
    return feeder;
  }

  /** Disconnects the clients of a path and rejects new ones with `status`. Returns the function that undoes it. */
  async deny(path: string, status: number): Promise<() => void> {
    this.denied.set(path, status);
    for (const socket of this.sockets.clients) {
      if (this.paths.get(socket) !== path) continue;
      socket.close(1008);
      await once(socket, "close");
    }
    return () => void this.denied.delete(path);
  }

  at(path: string): readonly Frame[] {
    return this.frames.get(path) ?? [];
  }

  async stop(): Promise<void> {
    for (const socket of this.sockets.clients) socket.terminate();
    this.sockets.close();
    await new Promise((resolve) => this.server.close(resolve));
  }

  private store(path: string, frame: Frame): void {
    const frames = this.frames.get(path) ?? [];
    this.frames.set(path, frames);
    frames.push(frame);
    this.feeders.get(path)?.enqueue(frame);
  }
}
