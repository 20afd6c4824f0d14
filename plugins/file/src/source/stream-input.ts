import { constants, createReadStream } from "node:fs";
import { Socket } from "node:net";
import type { Readable } from "node:stream";
import { isatty, ReadStream } from "node:tty";
import { type Clock, Notifier } from "@mqb/sdk";
import { fileErrors, reasonOf } from "../errors.ts";
import { close, fstat, open } from "../fs-calls.ts";
import type { ByteInput, Chunk } from "./input.ts";

/** Names of the process's standard input. */
const STDIN = new Set(["/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"]);

export function isStdin(path: string): boolean {
  return STDIN.has(path);
}

/**
 * A non-seekable input: a pipe, FIFO, character device or standard input. `close` only pauses it, applying backpressure
 * to the writer, and `resume` continues after a reconnect without losing data; a pending `next` stays pending.
 * `dispose` releases it permanently.
 */
export class StreamInput implements ByteInput {
  private readonly path: string;
  private readonly changed: Notifier;
  private stream: Readable | undefined;
  private paused: Readable | undefined;
  private failure: Error | undefined;
  private ended = false;

  constructor(path: string, clock: Clock) {
    this.path = path;
    this.changed = new Notifier(clock);
  }

  /** Opens or resumes the stream, without waiting for a FIFO's writer. */
  async resume(): Promise<void> {
    if (this.stream || this.ended) return;
    const stream = this.paused ?? (isStdin(this.path) ? process.stdin : await openStream(this.path));
    this.stream = stream;
    this.paused = undefined;
    this.failure = stream.errored ?? undefined;
    if (stream.readableEnded || stream.destroyed) this.ended = true;
    stream.on("readable", this.notify);
    stream.on("end", this.onEnd);
    stream.on("close", this.onEnd);
    stream.on("error", this.onError);
    stream.off("error", ignore);
    (stream as Partial<Socket>).ref?.();
    this.notify();
  }

  async next(): Promise<Chunk | "end"> {
    for (;;) {
      const bytes = this.stream?.read() as Buffer | null | undefined;
      if (bytes) return { bytes, start: 0, end: bytes.length };
      if (this.failure)
        throw fileErrors.NOT_READABLE({ path: this.path, reason: reasonOf(this.failure) }, { cause: this.failure });
      if (this.ended) return "end";
      await this.changed.wait();
    }
  }

  async close(): Promise<void> {
    const stream = this.stream;
    if (!stream) return;
    this.stream = undefined;
    stream.off("readable", this.notify);
    stream.off("end", this.onEnd);
    stream.off("close", this.onEnd);
    stream.off("error", this.onError);
    stream.on("error", ignore);
    stream.pause();
    (stream as Partial<Socket>).unref?.();
    this.paused = stream;
  }

  /** Called after `close` when the route ends. Standard input stays open. */
  dispose(): void {
    const stream = this.paused;
    this.paused = undefined;
    if (stream && stream !== process.stdin) stream.destroy();
  }

  private readonly notify = (): void => this.changed.notify();

  private readonly onEnd = (): void => {
    this.ended = true;
    this.notify();
  };

  private readonly onError = (error: Error): void => {
    this.failure = error;
    this.notify();
  };
}

async function openStream(path: string): Promise<Readable> {
  let fd: number | undefined;
  try {
    fd = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    if ((await fstat(fd)).isFIFO()) return new Socket({ fd, readable: true, writable: false });
    return isatty(fd) ? new ReadStream(fd) : createReadStream(path, { fd });
  } catch (cause) {
    if (fd !== undefined) await close(fd);
    throw fileErrors.NOT_READABLE({ path, reason: reasonOf(cause) }, { cause });
  }
}

/** An unhandled `error` event of a paused stream would terminate the process. */
function ignore(): void {}
