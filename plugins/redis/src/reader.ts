import { type ConnectorContext, onAbort } from "@mqb/sdk";
import type { Redis } from "ioredis";
import { close, connect, disconnect } from "./client.ts";
import type { Config } from "./config.ts";
import type { Entry } from "./convert.ts";
import { parseUrl } from "./url.ts";

/** An entry in a reply. Its fields are null if it was deleted while pending. */
export type RawEntry = readonly [id: Buffer, fields: Buffer[] | null];

const DEFAULT_BLOCK_MS = 5000;
const RESPONSE_GRACE_MS = 5000;
const READ_BYTES = 16 * 1024 * 1024;

/** Runs XREAD or XREADGROUP for one stream. */
export async function read(client: Redis, command: string, args: (string | number)[]): Promise<readonly RawEntry[]> {
  const reply = (await client.callBuffer(command, args)) as [Buffer, RawEntry[]][] | null;
  // Removed from the reply, which ioredis keeps reachable until the next full garbage collection.
  return reply?.[0]?.[1].splice(0) ?? [];
}

/** The connections for blocking reads, which would otherwise delay acks, and the size of each read. */
export class Readers {
  readonly clients: Redis[] = [];
  readonly blockMs: number;
  private readonly config: Config;
  /** Redis limits a read only by count, so the count follows the size of recent entries. */
  private countWithinBytes = 128;
  private removeListener: (() => void) | undefined;

  private constructor(config: Config) {
    this.config = config;
    this.blockMs = config.block_ms || DEFAULT_BLOCK_MS;
  }

  static async open(
    { config, baseDir, clock, path }: ConnectorContext<Config, Redis>,
    count: number,
  ): Promise<Readers> {
    const readers = new Readers(config);
    const options = { baseDir, clock, path, timeoutMs: readers.blockMs + RESPONSE_GRACE_MS };
    try {
      while (readers.clients.length < count) readers.clients.push(await connect(parseUrl(config.url), config, options));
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

  /** Converts a reply, omitting deleted entries. */
  toEntries(reply: readonly RawEntry[]): Entry[] {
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
