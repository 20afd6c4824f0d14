import { type ConnectorContext, errors, sessionKey, sleep } from "@mqb/sdk";
import type { Redis } from "ioredis";
import type { Config } from "./config.ts";
import { type Client, isCluster } from "./connection.ts";
import { ignore } from "./errors.ts";

type Context = ConnectorContext<Config, Client>;

/** The primaries of a cluster, and the slots that they have. */
interface Layout {
  readonly primaries: readonly Redis[];
  /** Differs after any slot has moved. */
  readonly version: string;
  readonly isMoving: boolean;
}

const SCAN_COUNT = 1000;
const SETTLE_INTERVAL_MS = 1000;
/** The number of inspections without a change after which a migration counts as abandoned. */
const MAX_STALLED = 30;
const WARNED_DENIED = sessionKey("redis cluster nodes denied");
const WARNED_MOVING = sessionKey("redis slots moving");

/**
 * Yields pages of the keys that match `pattern`, from every shard. A key can move from a shard that has not been scanned to
 * one that has, so the scan is repeated until no slot has moved during it.
 */
export async function* scanKeys(context: Context, pattern: string, signal: AbortSignal): AsyncGenerator<Buffer[]> {
  const { client, clock, log, session, target } = context;
  if (!client.hasSlots) return yield* scanServer(client, pattern);

  let before = await inspect(context);
  let stalled = 0;
  for (;;) {
    if (!before.isMoving) for (const primary of before.primaries) yield* scanServer(primary, pattern);
    let after = await inspect(context);
    const isUnchanged = after.version === before.version;
    if (isUnchanged && !before.isMoving && !after.isMoving) return;

    stalled = isUnchanged ? stalled + 1 : 0;
    if (stalled >= MAX_STALLED) {
      const hint = "wait for the resharding, or finish an abandoned one with redis-cli --cluster fix";
      throw errors.UNAVAILABLE({ target, reason: "a slot is being migrated, so a scan could miss keys" }, { hint });
    }
    if (session.first(WARNED_MOVING))
      log.warn(`slots of ${target} are moving; the scan is repeated when they have settled, so that it misses no key`);

    await sleep(clock, SETTLE_INTERVAL_MS, signal);
    signal.throwIfAborted();
    const previous = after;
    after = await inspect(context);
    if (after.version !== previous.version) stalled = 0;
    before = { ...after, isMoving: after.isMoving || after.version !== previous.version };
  }
}

async function* scanServer(server: Client, pattern: string): AsyncGenerator<Buffer[]> {
  let cursor = "0";
  do {
    const [next, keys] = await server.scanBuffer(cursor, "MATCH", pattern, "COUNT", SCAN_COUNT);
    cursor = next.toString();
    yield keys;
  } while (cursor !== "0");
}

async function inspect({ client, log, session, target }: Context): Promise<Layout> {
  const primaries = await primariesOf(client);
  const ranges = (await client.call("cluster", "SLOTS")) as [first: number, last: number, primary: unknown[]][];
  const tables = await Promise.all(
    primaries.map((primary) => primary.call("cluster", "NODES").catch(ignore("NOPERM"))),
  );
  if (tables.includes(undefined)) {
    if (session.first(WARNED_DENIED))
      log.warn(`${target} may miss keys during a resharding, because the user may not see it; grant +cluster|nodes`);
    const owners = new Set(ranges.map(([, , [, , id]]) => id));
    const version = ranges.map(([first, last, [, , id]]) => `${first}-${last} ${id}`).join();
    return { primaries, version, isMoving: owners.size !== primaries.length };
  }

  // Only a node's own line shows the slots that it is migrating, as `[slot->-id]`. Its epoch rises when it gains one.
  const states = tables.map((table) => {
    const [id, , flags, , , , epoch, , ...slots] = /^\S+ \S+ myself.*/m.exec(String(table))![0].split(" ");
    return { text: [id, flags, epoch, ...slots].join(" "), slots };
  });
  const slots = states.flatMap((state) => state.slots);
  const isMigrating = slots.some((slot) => slot.startsWith("["));
  const isComplete = countSlots(slots.map((range) => range.split("-").map(Number))) === countSlots(ranges);
  const version = states.map(({ text }) => text).sort();
  return { primaries, version: version.join(), isMoving: isMigrating || !isComplete };
}

function countSlots(ranges: readonly (readonly unknown[])[]): number {
  return ranges.reduce((count, [first, last = first]) => count + Number(last) - Number(first) + 1, 0);
}

/** ioredis forgets a node whose connection has closed, so its list is refreshed first. */
async function primariesOf(client: Client): Promise<Redis[]> {
  if (!isCluster(client)) return [client];
  await new Promise<void>((resolve, reject) =>
    client.refreshSlotsCache((error) => (error ? reject(error) : resolve())),
  );
  return client.nodes("master");
}
