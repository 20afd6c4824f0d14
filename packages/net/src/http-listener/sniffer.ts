import type { Server } from "node:http";
import type { Http2Server } from "node:http2";
import type { Socket } from "node:net";

const PREFACE = Buffer.from("PRI");

/** Distinguishes HTTP/2 with prior knowledge from HTTP/1 on one port: no HTTP/1 request starts with `PRI`. */
export class Sniffer {
  /** Called for each HTTP/1 connection. */
  http1: (socket: Socket) => void = () => {};
  private readonly h2c: Http2Server;
  private readonly pending = new Set<Socket>();
  private readonly timeoutMs: number;
  private readonly serveHttp1: (socket: Socket) => void;

  /** Takes over the new connections of the server. */
  constructor(server: Server, h2c: Http2Server, timeoutMs: number) {
    this.h2c = h2c;
    this.timeoutMs = timeoutMs;
    const listeners = server.listeners("connection") as ((socket: Socket) => void)[];
    server.removeAllListeners("connection");
    this.serveHttp1 = (socket) => {
      for (const listener of listeners) listener.call(server, socket);
    };
    server.on("connection", (socket) => this.wait(socket, undefined));
  }

  /** Closes connections whose protocol is not yet known. */
  close(): void {
    for (const socket of this.pending) socket.destroy();
  }

  private wait(socket: Socket, previous: Buffer | undefined): void {
    this.pending.add(socket);
    const untrack = (): void => {
      this.pending.delete(socket);
    };
    const destroy = (): void => {
      socket.destroy();
    };
    socket.on("error", destroy);
    socket.once("close", untrack);
    socket.setTimeout(this.timeoutMs, destroy);
    socket.once("data", (chunk: Buffer) => {
      socket.pause();
      socket.off("error", destroy);
      socket.off("close", untrack);
      socket.off("timeout", destroy);
      socket.setTimeout(0);
      untrack();
      const received = previous ? Buffer.concat([previous, chunk]) : chunk;
      if (received.length < PREFACE.length && received.equals(PREFACE.subarray(0, received.length))) {
        this.wait(socket, received);
        socket.resume();
        return;
      }
      socket.unshift(received);
      if (received.subarray(0, PREFACE.length).equals(PREFACE)) {
        // The HTTP/1 server allows half-open sockets, which the HTTP/2 server would never close.
        socket.allowHalfOpen = false;
        this.h2c.emit("connection", socket);
      } else {
        this.http1(socket);
        this.serveHttp1(socket);
      }
      process.nextTick(() => socket.resume());
    });
  }
}
