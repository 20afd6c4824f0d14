import { once } from "node:events";
import { connect, type Socket } from "node:net";
import {
  ACCEPTED,
  type EndpointStatus,
  errors,
  failed,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import type { IpcAddress } from "../address.ts";
import { DONE } from "../topic.ts";
import { STALL_CHECK_MS, type WaitingSend, WaitingSends } from "../waiting-sends.ts";
import { encodeFrame, MAX_WRITTEN_BYTES } from "./frame.ts";
import { noConsumer, resolveConnectPath, type SocketEnvironment } from "./socket-path.ts";

type Context = Pick<OpenContext, "clock" | "log" | "signal">;

/** A batch that is not completely written yet. */
interface PendingWrite extends WaitingSend {
  remainingFrames: number;
  readonly resolve: () => void;
}

/**
 * Sends each batch as a frame, in call order. A batch is accepted once the operating system has all of it, so a send
 * blocks while the consumer is not reading. A disconnect or an aborted send is final: every later send fails.
 */
export class IpcPublisher implements Publisher {
  private readonly address: IpcAddress;
  private readonly path: string;
  private readonly socket: Socket;
  private readonly context: Context;
  private readonly limit: number | undefined;
  private readonly waiting: WaitingSends<PendingWrite>;
  /** Set when the connection is no longer usable. */
  private disconnected: { readonly cause?: unknown } | undefined;
  private closing: Promise<void> | undefined;

  constructor(address: IpcAddress, path: string, socket: Socket, context: Context, limit?: number) {
    this.address = address;
    this.path = path;
    this.socket = socket;
    this.context = context;
    this.limit = limit;
    this.waiting = new WaitingSends(context.clock, {
      aborted: (writes) => this.abortWrites(writes),
      checkStall: () => {
        this.warnIfStalled();
        return true;
      },
    });
    // The consumer sends no data, but reading detects when it closes.
    socket.resume();
    socket.on("end", () => {
      this.disconnected ??= {};
    });
    socket.on("error", (cause) => this.disconnect(cause));
    socket.on("close", () => this.disconnect());
  }

  /** @throws A `connection` error if no consumer is listening. */
  static async connect(
    address: IpcAddress,
    context: Context,
    { environment, limit }: { readonly environment?: SocketEnvironment; readonly limit?: number } = {},
  ): Promise<IpcPublisher> {
    const path = await resolveConnectPath(address, environment);
    const socket = connect(path);
    try {
      await once(socket, "connect", { signal: context.signal });
    } catch (cause) {
      socket.destroy();
      context.signal.throwIfAborted();
      throw connectError(path, cause);
    }
    return new IpcPublisher(address, path, socket, context, limit);
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) return Promise.reject(errors.CLOSED({ target: this.address.url }));
    if (this.disconnected) return Promise.reject(this.connectionError(this.disconnected));
    if (batch.length === 0) return DONE;
    if (signal.aborted) return Promise.reject(this.abortError());
    const { frames, outcomes } = this.framesOf(batch);
    if (frames.length === 0) return Promise.resolve(outcomes);
    return new Promise((resolve, reject) => {
      const write = { remainingFrames: frames.length, signal, resolve: () => resolve(outcomes), reject };
      this.waiting.add(write);
      for (const frame of frames) this.socket.write(frame, (error) => this.onWritten(write, error));
    });
  }

  close(): Promise<void> {
    return (this.closing ??= this.shutdown());
  }

  status(): EndpointStatus {
    return {
      healthy: !this.disconnected && !this.closing,
      target: this.address.url,
      details: { mode: "transport", socket: this.path, waiting: this.waiting.size },
    };
  }

  /**
   * Encodes the batch as one frame, or several if it exceeds the frame limit. Returns per-message outcomes if a message
   * is too large for any frame.
   */
  private framesOf(batch: MessageBatch): { frames: Buffer[]; outcomes: Outcome[] | undefined } {
    const frames: Buffer[] = [];
    let outcomes: Outcome[] | undefined;
    const add = (from: number, to: number): void => {
      const frame = encodeFrame(batch, from, to, this.limit);
      if (frame) {
        frames.push(frame);
      } else if (to - from > 1) {
        const middle = (from + to) >>> 1;
        add(from, middle);
        add(middle, to);
      } else {
        outcomes ??= new Array<Outcome>(batch.length).fill(ACCEPTED);
        outcomes[from] = failed(
          errors.MESSAGE_TOO_LARGE({
            target: this.address.url,
            reason: `a frame has at most ${MAX_WRITTEN_BYTES} bytes`,
          }),
        );
      }
    };
    add(0, batch.length);
    return { frames, outcomes };
  }

  private onWritten(write: PendingWrite, error: Error | null | undefined): void {
    // A write that is interrupted by a destroyed socket reports no error.
    if (error || this.socket.destroyed) {
      this.disconnect(error ?? undefined);
      return;
    }
    this.waiting.hasProgressed = true;
    write.remainingFrames -= 1;
    if (write.remainingFrames > 0) return;
    this.waiting.delete(write);
    write.resolve();
  }

  /** Fails all incomplete writes. The consumer discards a partial frame. */
  private disconnect(cause?: unknown): void {
    const state = (this.disconnected ??= cause === undefined ? {} : { cause });
    this.failAll(this.connectionError(state));
  }

  /** Closes the connection after an abort, because a partly written frame can be neither retracted nor followed. */
  private abortWrites(aborted: readonly PendingWrite[]): void {
    this.disconnected ??= {};
    for (const write of aborted) write.reject(this.abortError());
    this.failAll(this.connectionError(this.disconnected));
    this.socket.destroy();
  }

  private failAll(error: Error): void {
    for (const write of this.waiting.clear()) write.reject(error);
  }

  private async shutdown(): Promise<void> {
    const { socket } = this;
    const isWriting = this.waiting.size > 0;
    this.failAll(errors.CLOSED({ target: this.address.url }));
    if (isWriting) socket.destroy();
    if (socket.closed) return;
    const closed = once(socket, "close");
    // Data in the socket buffer still reaches the consumer.
    socket.destroySoon();
    await closed.catch(() => {});
  }

  private warnIfStalled(): void {
    if (this.waiting.hasProgressed) return;
    const { log } = this.context;
    const text = `the consumer of ${this.address.url} has read nothing for ${STALL_CHECK_MS} ms: waiting`;
    log.warn(text, { socket: this.path });
  }

  private connectionError({ cause }: { readonly cause?: unknown }): Error {
    return errors.CONNECTION_LOST({ target: this.address.url }, cause === undefined ? {} : { cause });
  }

  private abortError(): Error {
    return errors.ABORTED({ target: this.address.url, reason: "the consumer did not read the batch" });
  }
}

function connectError(path: string, cause: unknown): Error {
  const { code } = cause as NodeJS.ErrnoException;
  if (code === "ENOENT") return noConsumer(path, "there is no socket", cause);
  if (code === "ECONNREFUSED") return noConsumer(path, "no process is listening on the socket", cause);
  if (code !== "EACCES" && code !== "EPERM") return noConsumer(path, code ?? "no connection", cause);
  const hint = "only root and the user who runs the consumer can use the socket";
  return errors.PERMISSION_DENIED({ target: path }, { cause, hint });
}
