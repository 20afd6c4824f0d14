import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { setImmediate as nextEventLoopTurn } from "node:timers/promises";
import { type Clock, describeError, type Logger, type MessageBatch } from "@mqb/sdk";
import { errors } from "../../errors.ts";
import { type Claim, claim } from "./claim.ts";
import { FrameStream, InvalidFrameError } from "./frame.ts";
import type { ReceiveBuffer } from "./receive-buffer.ts";

/** Grace period on close for publishers to finish their current frame. */
const CLOSE_GRACE_MS = 500;
/**
 * Bytes accepted per connection during the grace period. This exceeds the socket buffer, so no complete frame is lost.
 */
const CLOSE_GRACE_BYTES = 8 * 1024 * 1024;

export interface ServerSettings {
  readonly path: string;
  readonly receiveBuffer: ReceiveBuffer;
  readonly log: Logger;
  readonly clock: Clock;
}

/** Accepts publisher connections and writes their messages to the receive buffer. */
export class FrameServer {
  /** Number of invalid frames; each one closed its connection. */
  invalidFrames = 0;
  private readonly settings: ServerSettings;
  private readonly server: Server;
  private readonly connections = new Set<Connection>();
  private readonly stopListening: () => void;
  private claim: Claim | undefined;
  /** Whether the socket file is published. */
  private published = false;

  private constructor(settings: ServerSettings) {
    this.settings = settings;
    this.server = createServer({ allowHalfOpen: true }, (socket) => this.accept(socket));
    this.stopListening = settings.receiveBuffer.onCapacity(() => {
      for (const connection of this.connections) connection.resume();
    });
  }

  /** @throws A `config` error if the socket is in use or cannot be created, otherwise a `connection` error. */
  static async listen(settings: ServerSettings): Promise<FrameServer> {
    const server = new FrameServer(settings);
    try {
      server.claim = await claim(server.server, settings.path, () => {
        server.published = true;
      });
    } catch (error) {
      server.stopListening();
      server.server.close();
      throw error;
    }
    server.server.on("error", (error) => server.warn(`failed to accept a connection: ${describeError(error)}`));
    return server;
  }

  get connected(): number {
    return this.connections.size;
  }

  /** Removes the socket file, lets publishers finish their current frame, and closes their connections. */
  async close(): Promise<void> {
    this.stopListening();
    await this.claim?.release();
    // Accept pending connections too, because they may have sent data already.
    await nextEventLoopTurn();
    await nextEventLoopTurn();
    const closed = once(this.server, "close");
    this.server.close();
    for (const connection of this.connections) connection.halfClose(CLOSE_GRACE_BYTES);
    const cancel = this.settings.clock.timer(CLOSE_GRACE_MS, () => {
      for (const connection of this.connections) connection.destroy();
    });
    await closed;
    cancel();
  }

  private accept(socket: Socket): void {
    // Reject connections made before the socket file had its permissions.
    if (!this.published) {
      socket.destroy();
      return;
    }
    const connection = new Connection(socket, this.settings.receiveBuffer, (error) => this.reportInvalidFrame(error));
    this.connections.add(connection);
    socket.once("close", () => this.connections.delete(connection));
  }

  private reportInvalidFrame(error: InvalidFrameError): void {
    this.invalidFrames += 1;
    const { message, code } = errors.IPC_FRAME({ path: this.settings.path, reason: error.message });
    this.warn(message, { code });
  }

  private warn(text: string, fields: Readonly<Record<string, unknown>> = {}): void {
    const { log, path } = this.settings;
    log.warn(text, { socket: path, ...fields });
  }
}

/** The connection of one publisher. */
class Connection {
  private readonly socket: Socket;
  private readonly receiveBuffer: ReceiveBuffer;
  private readonly frames = new FrameStream();
  private readonly onInvalidFrame: (error: InvalidFrameError) => void;
  /** Remaining byte allowance; finite only while closing. */
  private remainingBytes = Number.POSITIVE_INFINITY;

  constructor(socket: Socket, receiveBuffer: ReceiveBuffer, onInvalidFrame: (error: InvalidFrameError) => void) {
    this.socket = socket;
    this.receiveBuffer = receiveBuffer;
    this.onInvalidFrame = onInvalidFrame;
    socket.on("data", (chunk: Buffer) => this.onData(chunk));
    socket.on("end", () => this.onEnd());
    // A publisher that disconnects mid-frame has not had that frame accepted.
    socket.on("error", () => socket.destroy());
    this.pauseIfFull();
  }

  resume(): void {
    if (this.socket.isPaused()) this.socket.resume();
  }

  /** Half-closes the connection and continues to read the data in flight. */
  halfClose(bytes: number): void {
    this.remainingBytes = bytes;
    this.socket.end();
    this.resume();
  }

  destroy(): void {
    this.socket.destroy();
  }

  private onData(chunk: Buffer): void {
    this.remainingBytes -= chunk.length;
    try {
      this.frames.push(chunk, this.enqueue);
    } catch (error) {
      if (!(error instanceof InvalidFrameError)) throw error;
      this.socket.destroy();
      this.onInvalidFrame(error);
      return;
    }
    if (this.remainingBytes < 0) this.socket.destroy();
    else if (this.remainingBytes === Number.POSITIVE_INFINITY) this.pauseIfFull();
  }

  private readonly enqueue = (batch: MessageBatch): void => {
    this.receiveBuffer.append({ batch, from: 0, nackCount: 0 });
  };

  private onEnd(): void {
    if (this.frames.pending > 0) this.onInvalidFrame(new InvalidFrameError("the connection ended in the middle of it"));
    this.socket.end();
  }

  private pauseIfFull(): void {
    if (this.receiveBuffer.full) this.socket.pause();
  }
}
