import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { batchOf, type Message } from "@mqb/core/plugin";
import { encodeFrame, FrameStream } from "../../src/memory/ipc/frame.ts";

const RECONNECT_MS = 5;

/** An external publisher that queues messages until a consumer listens. */
export class Feeder {
  private readonly path: string;
  private readonly frames: Buffer[] = [];
  private socket: Socket | undefined;
  private timer: NodeJS.Timeout | undefined;
  private stopped = false;

  constructor(path: string) {
    this.path = path;
  }

  enqueue(messages: readonly Message[]): void {
    for (let at = 0; at < messages.length; at += 500) {
      const part = messages.slice(at, at + 500);
      this.frames.push(encodeFrame(batchOf(part), 0, part.length)!);
    }
    this.flush();
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.socket?.destroy();
  }

  private flush(): void {
    if (this.stopped || this.timer) return;
    if (!this.socket) this.connect();
    if (!this.socket || this.socket.connecting) return;
    while (this.socket.writable && !this.socket.writableNeedDrain) {
      const frame = this.frames.shift();
      if (!frame) return;
      this.socket.write(frame);
    }
  }

  private connect(): void {
    const socket = connect(this.path);
    this.socket = socket;
    socket.resume();
    socket.on("error", () => {});
    socket.on("connect", () => this.flush());
    socket.on("drain", () => this.flush());
    socket.on("close", () => {
      this.socket = undefined;
      if (this.stopped) return;
      // The consumer is starting or reconnecting, which can only be detected by polling.
      this.timer = setTimeout(() => {
        this.timer = undefined;
        this.flush();
      }, RECONNECT_MS);
      this.timer.unref();
    });
  }
}

/** A relay that listens for the tested output, stores its messages, and forwards them to the tested input. */
export class Relay {
  readonly feeder: Feeder;
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();

  private constructor(server: Server, feeder: Feeder) {
    this.server = server;
    this.feeder = feeder;
    server.on("connection", (socket: Socket) => this.read(socket));
  }

  static async between(output: string, input: string): Promise<Relay> {
    const server = createServer();
    const relay = new Relay(server, new Feeder(input));
    server.listen(output);
    await once(server, "listening");
    return relay;
  }

  /** Stops listening, waits until the publishers have disconnected, and returns the function that listens again. */
  async interrupt(): Promise<() => Promise<unknown>> {
    const path = this.server.address() as string;
    const closed = once(this.server.close(), "close");
    for (const socket of this.sockets) socket.end();
    await closed;
    return () => once(this.server.listen(path), "listening");
  }

  stop(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
    this.feeder.stop();
  }

  private read(socket: Socket): void {
    const frames = new FrameStream();
    this.sockets.add(socket);
    socket.on("error", () => {});
    socket.on("data", (chunk: Buffer) => frames.push(chunk, (batch) => this.feeder.enqueue([...batch])));
    socket.on("close", () => this.sockets.delete(socket));
  }
}
