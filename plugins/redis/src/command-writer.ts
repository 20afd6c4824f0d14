// Sends commands that are encoded here. ioredis builds a string or a list of buffers for each command, and a promise for each
// reply, which costs several times what the server does. This replaces a command's `toWritable`, and extends `commandQueue`.
import { BufferPool, GrowingBuffer } from "@mqb/sdk/unstable";
import type { Command, Redis } from "ioredis";
import type { Client } from "./connection.ts";
import { isError } from "./errors.ts";
import { type Argument, writeCommand } from "./resp.ts";

/** A pipeline sends this much at a time, so that the server works while the following commands are encoded. */
const SLICE_BYTES = 64 * 1024;
const MAX_IDLE_BUFFERS = 16;

/** Commands for one server, which it executes in order. Add all of them in one tick, so that no others get in between. */
export interface Pipeline {
  /** Copies a command, whose name is the first of `head`. It may be sent at once. */
  add(head: readonly Argument[], rest?: readonly Argument[]): void;
  /** Sends the remaining commands, and resolves with the reply or the error of each one. */
  end(): Promise<unknown[]>;
}

/** Sends the commands of one sink from recycled buffers. */
export class CommandWriter {
  private readonly Command: typeof Command;
  private readonly pool = new BufferPool(MAX_IDLE_BUFFERS);

  private constructor(commandClass: typeof Command) {
    this.Command = commandClass;
  }

  static async load(): Promise<CommandWriter> {
    return new CommandWriter((await import("ioredis")).Command);
  }

  /**
   * Sends one command, and resolves with its reply.
   * @param head The name, and the arguments up to the last key, by which a cluster routes the command.
   */
  async call(client: Client, head: readonly [string, ...string[]], rest: readonly Argument[]): Promise<unknown> {
    const out = new GrowingBuffer(SLICE_BYTES, this.pool);
    writeCommand(out, head, rest);

    const command = new this.Command(head[0], head.slice(1));
    command.toWritable = () => out.written();
    const reply = await client.sendCommand(command);
    this.pool.release(out.bytes);
    return reply;
  }

  /** @param name Describes the commands in the diagnostics of ioredis. */
  pipeline(server: Redis, name: string): Pipeline {
    const slices: Promise<unknown[]>[] = [];
    let out: GrowingBuffer | undefined;
    let count = 0;

    const flush = (): void => {
      if (out) slices.push(this.sendSlice(server, name, out.written(), count));
      out = undefined;
      count = 0;
    };
    return {
      add: (head, rest = []) => {
        out ??= new GrowingBuffer(2 * SLICE_BYTES, this.pool);
        writeCommand(out, head, rest);
        count += 1;
        if (out.length >= SLICE_BYTES) flush();
      },
      async end() {
        flush();
        return ([] as unknown[]).concat(...(await Promise.all(slices)));
      },
    };
  }

  /** Sends `count` encoded commands as one `Command`, which gets a place in the queue for each reply. */
  private sendSlice(server: Redis, name: string, bytes: Buffer, count: number): Promise<unknown[]> {
    const command = new this.Command(name);
    const { resolve } = command;
    const replies: unknown[] = [];
    let isWritten = false;

    command.toWritable = () => {
      isWritten = true;
      // ioredis adds the last place itself.
      const place = { command, stream: server.stream, select: server.condition!.select };
      for (let i = 1; i < count; i++) server.commandQueue.push(place);
      return bytes;
    };
    command.resolve = command.reject = (reply: unknown): void => {
      // A timeout fails the waiting commands, and the close that follows fails them again.
      if (replies.length === count) return;

      do replies.push(reply);
      while (!isWritten && replies.length < count);
      if (replies.length < count) return;

      // After an error, the socket may not have taken all of the bytes.
      if (!isError(reply)) this.pool.release(bytes);
      resolve(replies);
    };
    server.sendCommand(command);
    return command.promise;
  }
}
