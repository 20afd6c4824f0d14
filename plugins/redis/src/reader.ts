import { type ConnectorContext, errors, onAbort } from "@mqb/sdk";
import { connect, knownNodesOf } from "./client.ts";
import { watchOwner } from "./cluster.ts";
import { type Config, streamOf } from "./config.ts";
import { type Client, close, disconnect } from "./connection.ts";
import type { Entry } from "./convert.ts";
import { parseUrl } from "./url.ts";

/** An entry in a reply. Its fields are null if it was deleted while pending. */
export type RawEntry = readonly [id: Buffer, fields: Buffer[] | null];

const DEFAULT_BLOCK_MS = 5000;
const RESPONSE_GRACE_MS = 5000;
const READ_BYTES = 16 * 1024 * 1024;

/** Runs XREAD or XREADGROUP for one stream. */
export async function read(client: Client, command: string, args: (string | number)[]): Promise<readonly RawEntry[]> {
  const reply = (await client.callBuffer(command, args)) as [Buffer, RawEntry[]][] | null;
  // Removed from the reply, which ioredis keeps reachable until the next full garbage collection.
  return reply?.[0]?.[1].splice(0) ?? [];
}

/** The connections for blocking reads, which would otherwise delay acks, and the size of each read. */
export class Readers {
  readonly clients: Client[] = [];
  readonly blockMs: number;
  private readonly config: Config;
  private readonly target: string;
  private readonly hasMoved: (() => boolean)[] = [];
  /** Redis limits a read only by count, so the count follows the size of recent entries. */
  private countWithinBytes = 128;
  private removeListener: (() => void) | undefined;

  private constructor(config: Config, target: string) {
    this.target = target;
    this.config = config;
    this.blockMs = config.block_ms || DEFAULT_BLOCK_MS;
  }

  static async open(context: ConnectorContext<Config, Client>, count: number): Promise<Readers> {
    const { config, baseDir, clock, log, path } = context;
    const readers = new Readers(config, context.target);
    const url = parseUrl(config.url);
    const timeoutMs = readers.blockMs + RESPONSE_GRACE_MS;
    const options = { baseDir, clock, log, path, timeoutMs, knownNodes: knownNodesOf(url, context) };
    try {
      while (readers.clients.length < count) readers.clients.push(await connect(url, config, options));
      for (const client of [context.client, ...readers.clients])
        readers.hasMoved.push(await watchOwner(client, streamOf(config, context)));
    } catch (error) {
      await readers.close();
      throw error;
    }
    return readers;
  }

  /** The COUNT of the next read. */
  count(batchSize: number): number {
    return Math.min(this.config.internal_buffer_size ?? batchSize, this.countWithinBytes);
  }

  /**
   * Converts a reply, omitting deleted entries.
   * @throws If another node of a cluster has sent it. After a failover that node may lack the latest entries and acks, so the
   * source must find its position again.
   */
  toEntries(reply: readonly RawEntry[]): Entry[] {
    if (this.hasMoved.some((hasMoved) => hasMoved()))
      throw errors.CONNECTION_LOST({ target: this.target, reason: "the stream has moved to another node" });

    const entries: Entry[] = [];
    let bytes = 0;
    for (const [id, fields] of reply) {
      if (!fields) continue;
      entries.push({ id: id.toString("latin1"), fields });
      for (const field of fields) bytes += field.length;
    }
    if (bytes > 0) this.countWithinBytes = Math.ceil((READ_BYTES * entries.length) / bytes);
    return entries;
  }

  /** Ends a blocked read when the source closes. Every poll has the same signal, so only the first call has an effect. */
  interruptOn(signal: AbortSignal): void {
    this.removeListener ??= onAbort(signal, () => this.clients.forEach(disconnect));
  }

  async close(): Promise<void> {
    this.removeListener?.();
    await Promise.all(this.clients.map(close));
  }
}
