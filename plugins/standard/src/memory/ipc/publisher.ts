import { once } from "node:events";
import { connect, type Socket } from "node:net";
import {
  ACCEPTED,
  errors as commonErrors,
  type EndpointStatus,
  failed,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { errors } from "../../errors.ts";
import { DONE } from "../delivery.ts";
import type { IpcAddress } from "./address.ts";
import { encodeFrame, MAX_WRITTEN_BYTES } from "./frame.ts";
import { resolveConnectPath, type SocketEnvironment } from "./socket-path.ts";

/** Delay before warning that the consumer is not reading. */
const STALL_WARNING_MS = 5_000;

type Context = Pick<OpenContext, "clock" | "log" | "route" | "signal">;

/**
 * Sends each batch as a frame, in call order. A batch is accepted once the operating system has all of it, so a send
 * blocks while the consumer is not reading.
 */
export class IpcPublisher implements Publisher {
  private readonly address: IpcAddress;
  private readonly path: string;
  private readonly socket: Socket;
  private readonly context: Context;
  private readonly limit: number | undefined;
  private readonly waiting = new Set<PendingWrite>();
  /** Set when the connection is no longer usable. */
  private disconnected: { readonly cause?: unknown } | undefined;
  private closing: Promise<void> | undefined;
  private accepted = 0;
  private cancelStallWarning: (() => void) | undefined;

  constructor(address: IpcAddress, path: string, socket: Socket, context: Context, limit?: number) {
    this.address = address;
    this.path = path;
    this.socket = socket;
    this.context = context;
    this.limit = limit;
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
      throw unreachable(path, cause);
    }
    return new IpcPublisher(address, path, socket, context, limit);
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closing) return Promise.reject(commonErrors.CLOSED({ target: this.address.url }));
    if (this.disconnected) return Promise.reject(this.connectionError(this.disconnected));
    if (batch.length === 0) return DONE;
    if (signal.aborted) return Promise.reject(this.abortError());
    const { frames, outcomes } = this.framesOf(batch);
    if (frames.length === 0) return Promise.resolve(outcomes);
    return new Promise((resolve, reject) => {
      const write = new PendingWrite(frames.length, signal, () => this.abortSend(), {
        resolve: () => resolve(outcomes),
        reject,
      });
      this.waiting.add(write);
      for (const frame of frames) this.socket.write(frame, (error) => this.onWritten(write, error));
      this.scheduleStallWarning();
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
          commonErrors.MESSAGE_TOO_LARGE(
            { target: this.address.url, reason: `a frame has at most ${MAX_WRITTEN_BYTES} bytes` },
            { hint: "add a dlq middleware to keep such messages" },
          ),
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
    this.accepted += 1;
    if (write.done()) this.waiting.delete(write);
  }

  /** Fails all incomplete writes. The consumer discards a partial frame. */
  private disconnect(cause?: unknown): void {
    const state = (this.disconnected ??= cause === undefined ? {} : { cause });
    this.failAll(this.connectionError(state));
  }

  /** Closes the connection after an abort, because a partly written frame can be neither retracted nor followed. */
  private abortSend(): void {
    this.disconnected ??= {};
    for (const write of this.waiting) if (write.signal.aborted) write.fail(this.abortError());
    this.failAll(this.connectionError(this.disconnected));
    this.socket.destroy();
  }

  private failAll(error: Error): void {
    this.cancelStallWarning?.();
    this.cancelStallWarning = undefined;
    for (const write of this.waiting) write.fail(error);
    this.waiting.clear();
  }

  private async shutdown(): Promise<void> {
    const { socket } = this;
    this.cancelStallWarning?.();
    if (this.waiting.size > 0) {
      this.failAll(commonErrors.CLOSED({ target: this.address.url }));
      socket.destroy();
    }
    if (socket.closed) return;
    const closed = once(socket, "close");
    // Data in the socket buffer still reaches the consumer.
    socket.destroySoon();
    await closed.catch(() => {});
  }

  /** Schedules a warning, because a stalled consumer blocks its publishers without an error. */
  private scheduleStallWarning(): void {
    if (this.cancelStallWarning) return;
    const before = this.accepted;
    this.cancelStallWarning = this.context.clock.timer(STALL_WARNING_MS, () => {
      this.cancelStallWarning = undefined;
      if (this.waiting.size === 0) return;
      if (this.accepted === before) {
        this.context.log.warn(
          `the consumer of ${this.address.url} has read nothing for ${STALL_WARNING_MS} ms: waiting`,
          {
            route: this.context.route,
            socket: this.path,
          },
        );
      }
      this.scheduleStallWarning();
    });
  }

  private connectionError({ cause }: { readonly cause?: unknown }): Error {
    return commonErrors.CONNECTION_LOST({ target: this.address.url }, cause === undefined ? {} : { cause });
  }

  private abortError(): Error {
    return commonErrors.ABORTED({ target: this.address.url, reason: "the consumer did not read the batch" });
  }
}

function unreachable(path: string, cause: unknown): Error {
  const { code } = cause as NodeJS.ErrnoException;
  if (code === "ENOENT") return errors.IPC_UNREACHABLE({ target: path, reason: "there is no socket" }, { cause });
  if (code === "ECONNREFUSED") {
    return errors.IPC_UNREACHABLE({ target: path, reason: "no process is listening on the socket" }, { cause });
  }
  if (code === "EACCES" || code === "EPERM") {
    const hint = "only root and the user who runs the consumer can use the socket";
    return errors.IPC_UNREACHABLE({ target: path, reason: "permission denied" }, { cause, hint });
  }
  return errors.IPC_UNREACHABLE({ target: path, reason: code ?? "no connection" }, { cause });
}

/** A batch that is not completely written yet. */
class PendingWrite {
  readonly signal: AbortSignal;
  private remainingFrames: number;
  private readonly aborted: () => void;
  private readonly settle: { readonly resolve: () => void; readonly reject: (error: Error) => void };

  constructor(frames: number, signal: AbortSignal, aborted: () => void, settle: PendingWrite["settle"]) {
    this.remainingFrames = frames;
    this.signal = signal;
    this.aborted = aborted;
    this.settle = settle;
    signal.addEventListener("abort", aborted, { once: true });
  }

  /** Records a written frame. Returns true for the last one. */
  done(): boolean {
    if (--this.remainingFrames > 0) return false;
    this.signal.removeEventListener("abort", this.aborted);
    this.settle.resolve();
    return true;
  }

  fail(error: Error): void {
    this.signal.removeEventListener("abort", this.aborted);
    this.settle.reject(error);
  }
}
