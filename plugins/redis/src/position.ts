import type { Config } from "./config.ts";
import type { Client } from "./connection.ts";

/** The position before every entry. */
export const START = "0-0";
const MAX_SEQUENCE = 2n ** 64n - 1n;
/** XREVRANGE has no form without the fields, so a page must fit in memory. */
const PAGE_SIZE = 128;

/** Returns the id of the stream's newest entry, or `START` if it has none. */
export async function newestId(client: Client, stream: string): Promise<string> {
  const [newest] = await client.xrevrange(stream, "+", "-", "COUNT", 1);
  return newest?.[0] ?? START;
}

/** Whether a new group or a subscriber without `start_from` starts at the oldest entry. */
export function readsFromStart({ read_from_start, subscriber_mode }: Config): boolean {
  return read_from_start ?? !subscriber_mode;
}

/** Returns the id after which a new group or a subscriber starts. */
export async function startPosition(client: Client, stream: string, config: Config, newest: string): Promise<string> {
  const start = config.start_from;
  if (start == null) return readsFromStart(config) ? START : newest;
  if (typeof start === "string") return predecessor(start);
  let from = newest;
  for (let remaining = 1 - start; ; ) {
    const count = Math.min(remaining, PAGE_SIZE);
    const page = await client.xrevrangeBuffer(stream, from, "-", "COUNT", count);
    if (page.length < count) return START;
    const oldest = page.at(-1)![0].toString();
    remaining -= count;
    if (remaining === 0) return oldest;
    from = `(${oldest}`;
  }
}

export function compareIds(a: string, b: string): number {
  const [[leftMs, leftSequence], [rightMs, rightSequence]] = [partsOf(a), partsOf(b)];
  return Number(leftMs - rightMs || leftSequence - rightSequence);
}

export function predecessor(id: string): string {
  const [ms, sequence] = partsOf(id);
  if (sequence > 0n) return `${ms}-${sequence - 1n}`;
  return ms > 0n ? `${ms - 1n}-${MAX_SEQUENCE}` : START;
}

function partsOf(id: string): [ms: bigint, sequence: bigint] {
  const [ms = "0", sequence = "0"] = id.split("-");
  return [BigInt(ms), BigInt(sequence)];
}

/** An id that a client chose is often a small counter instead of a time. */
const MIN_ID_TIME_MS = Date.UTC(2017, 0);

/** The time at which the server added an entry, in Unix milliseconds. */
export function timeOfId(id: string): number | undefined {
  const time = Number.parseInt(id, 10);
  return time >= MIN_ID_TIME_MS ? time : undefined;
}
