import { type Address, readTls, type TlsConfig, tlsFailure } from "@mqb/net";
import { type ConnectContext, errors } from "@mqb/sdk";
import type { Redis } from "ioredis";
import { announcedNodes, connectCluster } from "./cluster.ts";
import { type Config, kindOf } from "./config.ts";
import {
  type Client,
  type ConnectOptions,
  disconnect,
  modeOf,
  openServer,
  reportFailure,
  type Settings,
} from "./connection.ts";
import { ignore } from "./errors.ts";
import { connectPrimary, sentinelUrlError } from "./sentinel.ts";
import { parseUrl, type RedisUrl } from "./url.ts";

/** The settings that a configuration adds to its URL. */
export interface Login {
  readonly username?: string | null | undefined;
  readonly password?: string | null | undefined;
  readonly tls?: TlsConfig | null | undefined;
}

/** The first server that has responded. */
interface Seed {
  readonly client: Redis;
  readonly server: RedisUrl["servers"][number];
  /** The nodes of its cluster, by id. */
  readonly nodes: Map<string, Address> | undefined;
}

/** Connects to a server, to its cluster, or to the primary that Sentinel names. The client never reconnects. */
export async function connect(url: RedisUrl, login: Login, options: ConnectOptions): Promise<Client> {
  const tls = await readTls(url.secure ? { ...login.tls, required: true } : login.tls, {
    baseDir: options.baseDir,
    path: `${options.path}.tls`,
    role: "client",
  });
  const username = url.username ?? login.username ?? "";
  const password = url.password ?? login.password ?? "";
  const settings: Settings = { ...options, url, tls, login: { db: url.db, username, password } };

  try {
    const client = await (url.sentinel ? connectPrimary(settings, url.sentinel) : connectServers(settings));
    reportFailure(client, options);
    return client;
  } catch (error) {
    throw tlsFailure(error, url.label, login.tls) ?? error;
  }
}

/** Connects the client of an endpoint. */
export function connectEndpoint(config: Config, context: ConnectContext): Promise<Client> {
  const { baseDir, clock, fail, log, path, side } = context;
  const url = parseUrl(config.url);
  const isChannel = kindOf(config) === "channel";
  let purpose: ConnectOptions["purpose"];
  if (side === "output" && !isChannel && !config.lookup) purpose = "write";
  if (side === "input" && isChannel) purpose = "subscribe";
  return connect(url, config, { baseDir, clock, fail, log, path, purpose, knownNodes: knownNodesOf(url, context) });
}

/** Outlives a connection, so that a route can reconnect after the only node in its URL has failed. */
export function knownNodesOf(url: RedisUrl, context: Pick<ConnectContext, "local">): ConnectOptions["knownNodes"] {
  return context.local?.(`redis nodes of ${url.hosts}`, () => new Map<string, Address>());
}

async function connectServers(settings: Settings): Promise<Client> {
  const { url, knownNodes = new Map<string, Address>() } = settings;
  const { client, server, nodes } = await firstSeed(url.servers.map((server) => openSeed(settings, server))).catch(
    (error: unknown) => openKnownNode(settings, knownNodes).catch(() => Promise.reject(error)),
  );
  if (!nodes) return client;

  knownNodes.clear();
  for (const [id, address] of nodes) knownNodes.set(id, address);
  // A cluster of one node redirects nothing, and often does not know its own address.
  if (nodes.size === 1 || settings.purpose === "subscribe") return Object.assign(client, { hasSlots: true });

  disconnect(client);
  const cluster = await connectCluster("host" in server ? server : [...nodes.values()][0]!, settings);
  return Object.assign(cluster, { hasSlots: true });
}

async function openSeed(settings: Settings, server: Seed["server"]): Promise<Seed> {
  const { url, login } = settings;
  const target = `Redis at ${url.label}`;
  // A Sentinel has no SELECT, and its error would hide what the server is.
  const client = await openServer(settings, server, { ...login, db: 0 });
  try {
    const mode = await modeOf(client);
    if (mode === "sentinel") throw await sentinelUrlError(client, settings);
    if (mode !== "cluster" && url.servers.length > 1) {
      const hint = "name one server, or list the Sentinels as in redis+sentinel://host1,host2/NAME";
      throw errors.INVALID_URL({ target, reason: "it has several hosts, but they are not a cluster" }, { hint });
    }
    if (login.db !== 0) await client.select(login.db);

    const nodes = mode === "cluster" ? await announcedNodes(client, settings) : undefined;
    if (nodes?.size === 0) {
      const hint = "name a node that has joined the cluster, or create it with redis-cli --cluster create";
      throw errors.UNAVAILABLE({ target, reason: "the cluster has no slots" }, { hint });
    }
    return { client, server, nodes };
  } catch (error) {
    disconnect(client);
    throw error;
  }
}

/** The address of a node may belong to another cluster by now, so it must know one of the same nodes. */
function openKnownNode(settings: Settings, knownNodes: ReadonlyMap<string, Address>): Promise<Seed> {
  const ids = new Set(knownNodes.keys());
  const attempts = [...knownNodes.values()].map(async (address) => {
    const seed = await openSeed(settings, address);
    if ([...(seed.nodes?.keys() ?? [])].some((id) => ids.has(id))) return seed;
    disconnect(seed.client);
    throw new Error("the node has left the cluster");
  });
  return firstSeed(attempts);
}

/** Resolves with the first attempt that succeeds, and closes the others. */
async function firstSeed(attempts: readonly Promise<Seed>[]): Promise<Seed> {
  const first = await Promise.any(attempts).catch(({ errors: failures }: AggregateError) => {
    // The response of one server explains more than another one that is down.
    throw failures.find((failure) => !("syscall" in failure)) ?? failures[0];
  });
  for (const attempt of attempts) attempt.then((seed) => seed === first || disconnect(seed.client)).catch(() => {});
  return first;
}

/** Returns the XINFO GROUPS fields of a group, or `undefined` if the group or the stream does not exist. */
export async function groupInfo(client: Client, stream: string, group: string): Promise<GroupInfo | undefined> {
  const groups = (await client.xinfo("GROUPS", stream).catch(ignore("ERR no such key"))) as unknown[][] | undefined;
  const fields = groups?.find((one) => one[1] === group);
  if (!fields) return undefined;
  const value = (name: string) => fields[fields.indexOf(name, 2) + 1];
  const lag = value("lag");
  const startsLate = value("entries-read") === null && value("last-delivered-id") !== "0-0";
  const lastDelivered = String(value("last-delivered-id"));
  return {
    lastDelivered,
    pending: Number(value("pending")),
    lag: typeof lag === "number" ? lag : undefined,
    startsLate,
  };
}

interface GroupInfo {
  /** The id after which the group continues. */
  readonly lastDelivered: string;
  readonly pending: number;
  /** Unknown before Redis 7, and after entries were deleted ahead of the group. */
  readonly lag: number | undefined;
  /** The group was positioned after the start of the stream and has read nothing since. Unknown before Redis 7. */
  readonly startsLate: boolean;
}
