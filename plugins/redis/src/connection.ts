import { isIP } from "node:net";
import { type ConnectionOptions, checkServerIdentity } from "node:tls";
import { type Address, watchSockets } from "@mqb/net";
import { type Clock, errors, type Logger } from "@mqb/sdk";
import type { Cluster, Redis, RedisOptions } from "ioredis";
import { ignore, isReply } from "./errors.ts";
import type { RedisUrl } from "./url.ts";

/** A connection to one server, or the connections to the nodes of a cluster. */
export type Client = (Redis | Cluster) & {
  /** The server is in cluster mode, where the keys of one command must have the same hash slot. */
  hasSlots?: boolean;
  /** Behind Sentinel: resolves when the preceding writes will survive a failover. */
  awaitReplicas?: () => Promise<void>;
};

export interface ConnectOptions {
  readonly baseDir: string;
  readonly clock: Clock;
  readonly log?: Pick<Logger, "warn"> | undefined;
  /** The config path, for errors about TLS files. */
  readonly path: string;
  /** Called when the established connection fails or closes. */
  readonly fail?: (error: unknown) => void;
  /** The connection fails if a pending command receives no data for this long. Default: 30 seconds. */
  readonly timeoutMs?: number;
  /** `write` provides `awaitReplicas`. `subscribe` uses a single node of a cluster, because each receives all messages. */
  readonly purpose?: "write" | "subscribe" | undefined;
  /** The nodes that a cluster has announced, by id. Each connect updates them, and uses them if the URL's hosts are down. */
  readonly knownNodes?: Map<string, Address> | undefined;
}

/** What every connection of a client needs. */
export interface Settings extends ConnectOptions {
  readonly url: RedisUrl;
  readonly login: { readonly db: number; readonly username: string; readonly password: string };
  readonly tls: ConnectionOptions | undefined;
}

/** The route reconnects and resends. If ioredis did, a repeated command could overtake a later one. */
export const COMMON_OPTIONS = { protocol: 2, enableReadyCheck: false, disconnectTimeout: 200 } as const;

/** Opens one connection, which never reconnects or resends a command. */
export async function openConnection(settings: Settings, options: RedisOptions): Promise<Redis> {
  const { Redis } = await import("ioredis");
  const client = new Redis({
    ...options,
    ...COMMON_OPTIONS,
    replyMapping: "legacy",
    lazyConnect: true,
    retryStrategy: null,
    enableOfflineQueue: false,
  });
  // `connect` rejects without the cause. Only this event reports it.
  let failure: unknown;
  client.on("error", (error) => {
    failure ??= error;
    // ioredis would report only that the connection is closed.
    if ((error as { readonly code?: unknown }).code === errors.TIMEOUT.code)
      for (const { command } of client.commandQueue.toArray()) command.reject(error);
  });
  client.once(
    "end",
    watchConnections(settings, () => [client]),
  );

  try {
    await client.connect();
    await client.ping().catch(ignore("NOPERM"));
  } catch (error) {
    failure ??= error;
  }
  // `connect` resolves even if SELECT fails.
  if (failure) {
    disconnect(client);
    throw failure;
  }
  return client;
}

/** Opens a connection to a server that the URL names. */
export function openServer(settings: Settings, server: Address | { path: string }, login: object): Promise<Redis> {
  const options: RedisOptions = { ...server, ...login };
  const isName = "host" in server && !isIP(server.host);
  if (settings.tls) options.tls = isName ? { ...settings.tls, servername: server.host } : settings.tls;
  return openConnection(settings, options);
}

/** Reports the end of an established connection to `fail`. */
export function reportFailure(client: Client, { fail }: ConnectOptions): void {
  let failure: unknown;
  client.on("error", (error) => (failure ??= error));
  client.on("end", () => fail?.(failure ?? new Error("Connection is closed.")));
}

/** Ends the connections that wait for a silent server. Returns the function that stops watching. */
export function watchConnections({ url, clock, timeoutMs }: Settings, connections: () => Redis[]): () => void {
  const isWaiting = (client: Redis) => client.stream && (client.status !== "ready" || client.commandQueue.length > 0);
  const sockets = () => connections().flatMap((client) => (isWaiting(client) ? [client.stream] : []));
  return watchSockets(sockets, { clock, timeoutMs, target: `Redis at ${url.label}` });
}

/**
 * The TLS options for a server that Sentinel or a cluster announces. Its address is often an IP address that no certificate
 * lists, so a certificate for one of the URL's hosts is valid too.
 */
export function tlsOfAnnounced({ tls, url }: Settings): ConnectionOptions | undefined {
  if (!tls) return undefined;
  const names = url.servers.flatMap((server) => ("host" in server ? [server.host] : []));
  return {
    ...tls,
    checkServerIdentity(host, certificate) {
      const isForUrl = names.some((name) => checkServerIdentity(name, certificate) === undefined);
      return isForUrl ? undefined : checkServerIdentity(host, certificate);
    },
  };
}

/** Returns `standalone`, `cluster` or `sentinel`. No ACL can deny HELLO; INFO is for servers before Redis 6. */
export async function modeOf(client: Redis): Promise<string> {
  const unlessRejected = (error: unknown): undefined => {
    if (!isReply(error)) throw error;
  };
  const hello = await client.call("HELLO", "2").catch(unlessRejected);
  if (Array.isArray(hello)) return hello.includes("mode") ? String(hello[hello.indexOf("mode") + 1]) : "standalone";

  const info = await client.info("server").catch(unlessRejected);
  return /^redis_mode:(\w+)/m.exec(info ?? "")?.[1] ?? "standalone";
}

export function isCluster(client: Client): client is Client & Cluster {
  return client.isCluster;
}

export function disconnect(client: Client): void {
  // On a closed connection, ioredis would start a timer that nothing clears.
  if (client.status !== "end") client.disconnect();
}

/** Disconnects, and resolves when the sockets have closed. */
export function close(client: Client): Promise<void> {
  if (client.status === "end") return Promise.resolve();
  return new Promise((resolve) => {
    client.once("end", resolve);
    client.disconnect();
  });
}
