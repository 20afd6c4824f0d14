import { type Address, formatAddress, tlsFailure } from "@mqb/net";
import { classifyError, errors } from "@mqb/sdk";
import type { Cluster, Redis } from "ioredis";
import {
  type Client,
  COMMON_OPTIONS,
  disconnect,
  isCluster,
  type Settings,
  tlsOfAnnounced,
  watchConnections,
} from "./connection.ts";
import { classify, isReply } from "./errors.ts";

const SLOTS_TIMEOUT_MS = 10_000;

/** Returns the nodes that serve slots, by id, or `undefined` if a proxy hides them. */
export async function announcedNodes(seed: Redis, { url }: Settings): Promise<Map<string, Address> | undefined> {
  type Range = [first: number, last: number, ...nodes: [host: string, port: number, id: string][]];
  try {
    const ranges = (await seed.call("cluster", "SLOTS")) as Range[];
    return new Map(ranges.flatMap(([, , ...nodes]) => nodes.map(([host, port, id]) => [id, { host, port }])));
  } catch (error) {
    if (isReply(error) && /^ERR unknown (?:sub)?command/i.test(error.message)) return undefined;
    if (!isReply(error) || !error.message.startsWith("NOPERM")) throw error;
    throw errors.PERMISSION_DENIED(
      {
        target: `Redis at ${url.label}`,
        reason: "the server is part of a cluster, and the user may not list its nodes",
      },
      { hint: "grant +cluster|slots and +asking on every node" },
    );
  }
}

/** Connects to the cluster of `seed`. It follows redirections, and resends no command for another reason. */
export async function connectCluster(seed: Address, settings: Settings): Promise<Cluster> {
  const { Cluster } = await import("ioredis");
  const tls = tlsOfAnnounced(settings);
  const cluster = new Cluster([{ ...seed }], {
    redisOptions: { ...COMMON_OPTIONS, ...settings.login, ...(tls && { tls }) },
    // The default replaces a name with its IP address, which a certificate does not list.
    dnsLookup: (host, callback) => callback(null, host),
    lazyConnect: true,
    enableReadyCheck: false,
    clusterRetryStrategy: null,
    retryDelayOnFailover: 0,
    retryDelayOnClusterDown: 0,
    slotsRefreshTimeout: SLOTS_TIMEOUT_MS,
  });
  let failure: unknown;
  cluster.on("error", (error: Error & { lastNodeError?: Error }) => (failure ??= error.lastNodeError ?? error));
  cluster.on("+node", (node: Redis) => observeNode(node, settings));
  cluster.once(
    "end",
    watchConnections(settings, () => cluster.nodes()),
  );

  try {
    await cluster.connect();
    return cluster;
  } catch (error) {
    disconnect(cluster);
    throw failure ?? error;
  }
}

function observeNode(node: Redis, { fail, url }: Settings): void {
  // A node connects at its first command, which fails without the cause.
  node.on("error", (error) => {
    const address = formatAddress({ host: node.options.host!, port: node.options.port! });
    const target = `the node ${address} that Redis at ${url.label} announces`;
    fail?.(tlsFailure(error, target) ?? classifyError(error, target, classify, "CONNECT_FAILED"));
  });

  // ioredis does not handle a rejection of its ASKING, which would end the process. The command after it fails too.
  const asking = node.asking.bind(node);
  node.asking = () => asking().catch(() => "OK" as const);
}

/**
 * Runs `command` for all items at once, and returns the results in their order. On a cluster, an item waits for the previous
 * one with its key, and fails with it: a command that is redirected could otherwise arrive after a later one.
 */
export function inKeyOrder<Item, Result>(
  client: Client,
  items: readonly Item[],
  keyOf: (item: Item) => string,
  command: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  if (!isCluster(client)) return Promise.all(items.map((item) => command(item)));

  const latest = new Map<string, Promise<Result>>();
  const results = items.map((item) => {
    const key = keyOf(item);
    const result = latest.get(key)?.then(() => command(item)) ?? command(item);
    latest.set(key, result);
    return result;
  });
  return Promise.all(results);
}

/** Returns a function that tells whether a cluster has redirected `key` to another node since this call. */
export async function watchOwner(client: Client, key: string): Promise<() => boolean> {
  if (!isCluster(client)) return () => false;

  const { Command } = await import("ioredis");
  const slot = new Command("type", [key]).getSlot();
  const owner = client.slots[slot]?.[0];
  return () => client.slots[slot]?.[0] !== owner;
}
