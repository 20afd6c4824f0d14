import { ACCEPTED, type ConnectorContext, DEDUPLICATED, errors, failed, type Outcome } from "@mqb/sdk";
import type { Redis } from "ioredis";
import { type Addition, addWithScript } from "./add-script.ts";
import type { CommandWriter } from "./command-writer.ts";
import type { Config } from "./config.ts";
import { type Client, isCluster } from "./connection.ts";
import { isError, isTooLarge } from "./errors.ts";
import { bytesOf } from "./resp.ts";

const ID_TOO_SMALL = "ERR The ID specified in XADD is equal or smaller";

/** Adds entries to their streams in order. */
export class EntryWriter {
  private readonly context: ConnectorContext<Config, Client>;
  private readonly commands: CommandWriter;
  /** The arguments of XADD between the key and the id. */
  private readonly options: readonly string[];
  private readonly addLeading: (additions: readonly Addition[]) => Promise<number>;

  constructor(context: ConnectorContext<Config, Client>, commands: CommandWriter) {
    const { maxlen, approx_trim } = context.config;
    this.context = context;
    this.commands = commands;
    this.options = maxlen ? ["MAXLEN", approx_trim ? "~" : "=", String(maxlen)] : [];
    this.addLeading = addWithScript(commands, this.options, context);
  }

  /** Returns the outcome of each addition. It iterates them before it returns, and sends the first ones meanwhile. */
  add(additions: Iterable<Addition>, signal: AbortSignal): Promise<Outcome[]> {
    const { client } = this.context;
    return isCluster(client)
      ? this.addInCluster([...additions], signal)
      : this.addPipelined(client as Redis, additions);
  }

  private async addPipelined(server: Redis, additions: Iterable<Addition>): Promise<Outcome[]> {
    const { config } = this.context;
    // An entry that overtook a failed one would make its id unusable.
    const isTransaction = config.keep_entry_ids || config.id != null;
    const pipeline = this.commands.pipeline(server, "xadd");
    const streams: string[] = [];
    // Only a chosen id needs the fields again. Keeping them all would make the garbage collector copy them.
    const sent: Addition[] = [];

    if (isTransaction) pipeline.add(["multi"]);
    for (const addition of additions) {
      pipeline.add(this.headOf(addition), addition.fields);
      streams.push(addition.stream);
      if (isTransaction) sent.push(addition);
    }
    if (isTransaction) pipeline.add(["exec"]);

    const all = await pipeline.end();
    const replies = isTransaction ? (all.at(-1) as unknown[] | Error) : all;
    if (isError(replies)) throw replies;
    if (replies.every((reply) => Buffer.isBuffer(reply))) return streams.map(() => ACCEPTED);

    // Entries that overtook a failed one are sent again, so that each stream ends in the original order.
    const failures = new Map<string, Error>();
    const outcomes = replies.map(async (reply, i) => {
      const stream = streams[i]!;
      const ownError = isError(reply) ? reply : undefined;
      if (isTransaction && ownError?.message.startsWith(ID_TOO_SMALL)) return this.compareWithStored(sent[i]!);
      const error = ownError ?? failures.get(stream);
      if (error && !isTooLarge(error)) failures.set(stream, error);
      return error ? failed(error) : ACCEPTED;
    });
    return Promise.all(outcomes);
  }

  /** Each stream has one command in flight, because a command that is redirected could arrive after a later one. */
  private async addInCluster(all: readonly Addition[], signal: AbortSignal): Promise<Outcome[]> {
    const outcomes = new Array<Outcome>(all.length).fill(ACCEPTED);
    const writeStream = async (indices: readonly number[]): Promise<void> => {
      const additions = indices.map((index) => all[index]!);
      let next = 0;
      try {
        while (next < additions.length) {
          // After an abort the payloads may have been recycled.
          signal.throwIfAborted();
          next += await this.addLeading(additions.slice(next));
          if (next === additions.length) return;
          signal.throwIfAborted();
          outcomes[indices[next]!] = await this.addOne(additions[next]!);
          next += 1;
        }
      } catch (error) {
        for (const index of indices.slice(next)) outcomes[index] = failed(error as Error);
      }
    };
    const streams = Map.groupBy(all.keys(), (index) => all[index]!.stream);
    await Promise.all([...streams.values()].map(writeStream));
    return outcomes;
  }

  private addOne(addition: Addition): Promise<Outcome> {
    return this.commands.call(this.context.client, this.headOf(addition), addition.fields).then(
      () => ACCEPTED,
      (error: Error) => {
        if (error.message.startsWith(ID_TOO_SMALL)) return this.compareWithStored(addition);
        if (isTooLarge(error)) return failed(error);
        throw error;
      },
    );
  }

  private headOf({ stream, id }: Addition): [string, ...string[]] {
    return ["xadd", stream, ...this.options, id];
  }

  /** Redis accepts only increasing ids, so an older entry is either there already or cannot be added. */
  private async compareWithStored({ stream, id, fields }: Addition): Promise<Outcome> {
    const { client, config, target } = this.context;
    const time = id.replace("-*", "");
    const entries = await client.xrangeBuffer(stream, time, time);
    const isSame = (stored: Buffer[]): boolean =>
      stored.length === fields.length && fields.every((field, i) => stored[i]!.equals(bytesOf(field)));
    if (entries.some(([, stored]) => isSame(stored))) return DEDUPLICATED;

    const reason =
      entries.length > 0 ? `it has another entry with the id ${id}` : `it has entries that are newer than ${id}`;
    const hint =
      config.id == null
        ? "write to a new stream, or remove keep_entry_ids"
        : "sort the source by id, and end id with -* if times repeat; or remove id";
    return failed(errors.REJECTED({ target, reason }, { hint }));
  }
}
