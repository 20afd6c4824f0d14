import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { transferredBytes } from "@mqb/net/unstable";
import type { Message } from "@mqb/sdk";
import type { WebSocket } from "ws";
import { toFrame } from "./convert.ts";
import type { Heartbeat, Monitored } from "./heartbeat.ts";

/** Reading from a peer pauses while more than this many bytes of its replies are unsent. */
const MAX_UNSENT_BYTES = 1024 * 1024;
/** The number of pings without a reply after which writes no longer prove that a peer is alive. */
const MAX_UNANSWERED_PINGS = 2;

/** An open connection to a client or server, with keepalive and backpressure. */
export class Peer implements Monitored {
  active = true;
  /** Each payload that this process sends is preceded by its id and metadata. */
  isLink = false;
  readonly socket: WebSocket;
  readonly stream: Duplex;
  private readonly onTimeout: (() => void) | undefined;
  private bufferIsFull = false;
  private repliesAreQueued = false;
  private unansweredPings = 0;
  private bytesRead = 0;

  constructor(socket: WebSocket, stream: Duplex, heartbeat: Heartbeat, onTimeout?: () => void) {
    this.socket = socket;
    this.stream = stream;
    this.onTimeout = onTimeout;
    for (const event of ["ping", "pong", "message"]) socket.on(event, () => (this.active = true));
    // `ws` reports a protocol error to the peer in its close code.
    socket.on("error", () => {});
    socket.on("close", () => heartbeat.remove(this));
    stream.on("drain", () => {
      this.repliesAreQueued = false;
      this.updateFlow();
    });
    heartbeat.add(this);
  }

  get paused(): boolean {
    return this.bufferIsFull || this.repliesAreQueued;
  }

  get transferred(): number {
    return transferredBytes(this.stream);
  }

  setPaused(paused: boolean): void {
    this.bufferIsFull = paused;
    this.updateFlow();
  }

  /** Sends without waiting, so that a slow peer cannot block the others. Returns `false` if it has disconnected. */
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

  /** A hung proxy accepts every write at once, whereas a slow peer, whose pongs are late, applies backpressure. */
  ping(): void {
    const { bytesRead = 0, writableLength } = this.stream as Partial<Socket> & Duplex;
    const isExcused = bytesRead > this.bytesRead || writableLength > 0 || this.paused;
    this.bytesRead = bytesRead;
    this.unansweredPings = isExcused ? 0 : this.unansweredPings + 1;
    if (this.unansweredPings === MAX_UNANSWERED_PINGS) this.timedOut();
    else this.socket.ping();
  }

  timedOut(): void {
    this.onTimeout?.();
    this.socket.terminate();
  }

  /** Starts the closing handshake. Backpressure no longer applies, so `budget` limits what the peer can still send. */
  close(code: number, reason: string, budget: { bytes: number }): void {
    const { socket } = this;
    socket.on("message", (data: Buffer) => (budget.bytes -= data.length + 1024) < 0 && socket.terminate());
    // A paused socket would not receive the peer's close frame.
    socket.resume();
    socket.close(code, reason);
  }

  private updateFlow(): void {
    if (this.socket.readyState !== this.socket.OPEN) return;
    if (this.paused) this.socket.pause();
    else this.socket.resume();
  }
}
