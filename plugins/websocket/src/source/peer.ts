import type { Duplex } from "node:stream";
import type { Message } from "@mqb/sdk";
import type { WebSocket } from "ws";
import { toFrame } from "../convert.ts";
import { movedBytes, type Peer } from "../heartbeat.ts";

/** Reading from a client pauses while more than this many bytes of its replies are unsent. */
const MAX_UNSENT_BYTES = 1024 * 1024;

/** A client that is connected to a source. */
export class ClientPeer implements Peer {
  heard = true;
  readonly socket: WebSocket;
  private readonly stream: Duplex;
  private bufferIsFull = false;
  private repliesAreQueued = false;

  constructor(socket: WebSocket, stream: Duplex) {
    this.socket = socket;
    this.stream = stream;
    for (const event of ["ping", "pong", "message"]) socket.on(event, () => (this.heard = true));
    // `ws` reports a protocol error to the client in its close code.
    socket.on("error", () => {});
    stream.on("drain", () => {
      this.repliesAreQueued = false;
      this.updateFlow();
    });
  }

  get unread(): boolean {
    return this.bufferIsFull || this.repliesAreQueued;
  }

  get moved(): number {
    return movedBytes(this.stream);
  }

  setPaused(paused: boolean): void {
    this.bufferIsFull = paused;
    this.updateFlow();
  }

  /** Sends without waiting, so that a slow client cannot block the others. Returns `false` if it has disconnected. */
  reply({ payload, metadata }: Message): boolean {
    const { socket, stream } = this;
    if (socket.readyState !== socket.OPEN) return false;
    if (stream.writableCorked === 0) {
      // The replies to one batch share a write.
      stream.cork();
      queueMicrotask(() => {
        stream.uncork();
        this.repliesAreQueued = stream.writableLength > MAX_UNSENT_BYTES;
        this.updateFlow();
      });
    }
    socket.send(...toFrame(payload, metadata));
    return true;
  }

  ping(): void {
    this.socket.ping();
  }

  lost(): void {
    this.socket.terminate();
  }

  close(code: number, reason: string): void {
    // A paused socket would not receive the client's close frame.
    this.socket.resume();
    this.socket.close(code, reason);
  }

  private updateFlow(): void {
    if (this.socket.readyState !== this.socket.OPEN) return;
    if (this.unread) this.socket.pause();
    else this.socket.resume();
  }
}
