import { DecodeError } from "@mqb/cdc";
import type { Clock } from "@mqb/sdk";
import { bestEffort } from "@mqb/sdk/unstable";
import type pg from "pg";
import { destroyConnection, socketOf } from "../../client/connect.ts";
import { disconnect } from "../server/connection.ts";
import { Frames } from "./frames.ts";

const COPY_DATA = 100; // d
const COPY_DONE = 99; // c
const COPY_BOTH = 87; // W
const ERROR = 69; // E
const NOTICE = 78; // N
const QUERY = 81; // Q
const READY = 90; // Z
const COMPLETE = 67; // C
/** Notice, ParameterStatus and Notification messages can arrive at any time. */
const ASYNCHRONOUS = new Set([78, 83, 65]);

/** PostgreSQL's epoch, 2000-01-01. */
const EPOCH_MS = 946_684_800_000;
/** The server confirms the start before it reads the log. */
const START_MS = 30_000;
const CLOSE_MS = 1000;

/** An ErrorResponse or NoticeResponse. */
export class ServerError extends Error {
  readonly code: string;
  readonly routine: string | undefined;

  constructor(code: string, message: string, routine?: string) {
    super(message);
    this.code = code;
    this.routine = routine;
  }
}

interface ReplicationHost {
  /** Data was received. */
  onData(): void;
  /** The stream has failed. */
  onError(error: unknown): void;
}

/**
 * A CopyBoth replication stream. pg has no public API for it, so this class takes over the socket of an idle client.
 */
export class Replication {
  /** Holds the message that `next` has found. */
  readonly frames: Frames = new Frames();
  /** The monotonic time of the last received data. */
  lastReceivedAt: number;
  readonly processId: number;
  private readonly client: pg.Client;
  private readonly socket: import("node:net").Socket;
  private readonly clock: Clock;
  private readonly host: ReplicationHost;
  private readonly update: Buffer = Buffer.alloc(39);
  private state: "starting" | "streaming" | "ending" | "over" = "starting";
  private started: { resolve(): void; reject(error: unknown): void } | undefined;
  private ended: (() => void) | undefined;
  private isPaused = false;
  /** The last command has completed. */
  private isComplete = false;

  private constructor(client: pg.Client, clock: Clock, host: ReplicationHost) {
    this.client = client;
    this.clock = clock;
    this.host = host;
    this.lastReceivedAt = clock.monotonic();
    this.processId = (client as unknown as { readonly processID?: number }).processID ?? 0;
    this.socket = socketOf(client);
    this.update[0] = COPY_DATA;
    this.update.writeUInt32BE(38, 1);
    this.update[5] = 114; // r
  }

  /** Starts the stream and takes ownership of the client. On failure, destroys the connection. */
  static async start(client: pg.Client, command: string, clock: Clock, host: ReplicationHost): Promise<Replication> {
    const stream = new Replication(client, clock, host);
    const { socket } = stream;
    socket.removeAllListeners("data");
    socket.on("data", (chunk: Buffer) => stream.data(chunk));
    socket.on("close", () => stream.fail(new Error("the connection has ended")));
    socket.on("error", (error) => stream.fail(error));
    const starting = new Promise<void>((resolve, reject) => {
      stream.started = { resolve, reject };
    });
    if (socket.destroyed) stream.fail(new Error("the connection has ended"));
    socket.write(queryMessage(command));
    const timer = setTimeout(() => stream.fail(new Error("the stream did not start in time")), START_MS);
    try {
      await starting;
    } catch (error) {
      destroyConnection(client);
      throw error;
    } finally {
      clearTimeout(timer);
    }
    return stream;
  }

  /** Advances to the next data message, if there is one. Throws server errors and `DecodeError`. */
  next(): boolean {
    const { frames } = this;
    while (frames.next()) {
      if (frames.kind === COPY_DATA) {
        if (frames.end - frames.start < 18) throw new DecodeError("truncated data message");
        return true;
      }
      if (frames.kind === NOTICE) {
        // PostgreSQL 18 only warns about a missing publication, and then skips its changes.
        const notice = this.errorOf(frames);
        if (notice.routine === "LoadPublications") throw notice;
      }
      if (ASYNCHRONOUS.has(frames.kind)) continue;
      if (frames.kind === ERROR) throw this.errorOf(frames);
      if (frames.kind === COPY_DONE || frames.kind === COMPLETE || frames.kind === READY)
        throw new Error("the server has ended the stream");
      throw new DecodeError(`a message of unknown type ${frames.kind}`);
    }
    return false;
  }

  pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.socket.pause();
  }

  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    // The idle timeout does not count the time that reading was paused.
    this.lastReceivedAt = this.clock.monotonic();
    this.socket.resume();
  }

  get isReading(): boolean {
    return !this.isPaused;
  }

  /**
   * Confirms all changes before `lsn`. `wantsReply` requests an immediate keepalive message.
   * @param flushed The slot advances to this position. 0 leaves it where it is.
   */
  confirm(lsn: bigint, wantsReply = false, flushed = lsn): void {
    if (this.state !== "streaming") return;
    const { update } = this;
    for (const at of [6, 22]) update.writeBigUInt64BE(lsn, at);
    update.writeBigUInt64BE(flushed, 14);
    update.writeBigInt64BE(BigInt(Math.max(0, this.clock.now() - EPOCH_MS)) * 1000n, 30);
    update[38] = wantsReply ? 1 : 0;
    // Copy the buffer, because the socket may still hold it during the next call.
    this.socket.write(Buffer.from(update));
  }

  /**
   * Ends the stream gracefully, so that the server receives the last confirmation, and then runs the command `then`.
   * Returns whether that command completed before the timeout.
   */
  async close(then?: string): Promise<boolean> {
    if (this.state !== "streaming") return this.destroy();
    this.state = "ending";
    const done = new Promise<void>((resolve) => {
      this.ended = resolve;
    });
    this.socket.resume();
    this.socket.write(Buffer.from([COPY_DONE, 0, 0, 0, 4]));
    this.discardUntilReady();
    const inTime = await bestEffort(this.clock, CLOSE_MS, () => done);
    if (!inTime || this.isStopped) return this.destroy();
    const isDone = then !== undefined && (await this.run(then));
    await disconnect(this.client);
    this.state = "over";
    return isDone;
  }

  private get isStopped(): boolean {
    return this.state === "over";
  }

  private destroy(): false {
    this.state = "over";
    destroyConnection(this.client);
    return false;
  }

  private async run(command: string): Promise<boolean> {
    const done = new Promise<void>((resolve) => {
      this.ended = resolve;
    });
    this.isComplete = false;
    this.socket.write(queryMessage(command));
    await bestEffort(this.clock, CLOSE_MS, () => done);
    return this.isComplete;
  }

  private data(chunk: Buffer): void {
    this.lastReceivedAt = this.clock.monotonic();
    if (this.state === "over") return;
    this.frames.push(chunk);
    if (this.state === "streaming") return void this.host.onData();
    if (this.state === "ending") return void this.discardUntilReady();
    this.begin();
  }

  private begin(): void {
    const { frames } = this;
    try {
      while (frames.next()) {
        if (frames.kind === COPY_BOTH) {
          this.state = "streaming";
          // Messages that arrived in the same chunk stay in `frames`.
          this.started?.resolve();
          return;
        }
        if (frames.kind === ERROR) throw this.errorOf(frames);
        if (!ASYNCHRONOUS.has(frames.kind)) throw new DecodeError(`a message of unknown type ${frames.kind}`);
      }
    } catch (error) {
      this.fail(error);
    }
  }

  /** Discards messages until the connection is ready for a command. */
  private discardUntilReady(): void {
    try {
      while (this.frames.next()) {
        if (this.frames.kind === COMPLETE) this.isComplete = true;
        if (this.frames.kind !== READY) continue;
        this.ended?.();
        this.ended = undefined;
      }
    } catch {
      this.ended?.();
      this.destroy();
    }
  }

  private fail(error: unknown): void {
    const { state } = this;
    if (state === "over") return;
    this.state = "over";
    this.started?.reject(error);
    this.ended?.();
    destroyConnection(this.client);
    if (state === "streaming") this.host.onError(error);
  }

  private errorOf({ bytes, start, end }: Frames): ServerError {
    const fields = new Map<string, string>();
    for (let at = start; at < end && bytes[at] !== 0; ) {
      const zero = bytes.indexOf(0, at + 1);
      if (zero < 0 || zero >= end) break;
      fields.set(String.fromCharCode(bytes[at]!), bytes.toString("utf8", at + 1, zero));
      at = zero + 1;
    }
    return new ServerError(fields.get("C") ?? "XX000", fields.get("M") ?? "no reason given", fields.get("R"));
  }
}

function queryMessage(command: string): Buffer {
  const text = Buffer.from(`${command}\0`);
  const head = Buffer.from([QUERY, 0, 0, 0, 0]);
  head.writeUInt32BE(4 + text.length, 1);
  return Buffer.concat([head, text]);
}
