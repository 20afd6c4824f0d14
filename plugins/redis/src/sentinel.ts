import { type Address, formatAddress } from "@mqb/net";
import { errors } from "@mqb/sdk";
import type { Redis, RedisOptions } from "ioredis";
import {
  type Client,
  disconnect,
  modeOf,
  openConnection,
  openServer,
  type Settings,
  tlsOfAnnounced,
} from "./connection.ts";
import { ignore, isReply } from "./errors.ts";
import type { SentinelUrl } from "./url.ts";

/** After this long the next Sentinel is queried. */
const SENTINEL_TIMEOUT_MS = 2000;
/** Sentinel needs a second or two to announce a replica that it has promoted. */
const REPLICA_TIMEOUT_MS = 5000;
const RECOUNT_INTERVAL_MS = 2000;
const RECOUNT_TIMEOUT_MS = 20;

/** Connects to the primary that the Sentinels name. The connection ends when they announce another one. */
export async function connectPrimary(settings: Settings, sentinel: SentinelUrl): Promise<Client> {
  const options: RedisOptions = {
    ...settings.login,
    name: sentinel.name,
    sentinels: settings.url.servers.filter((server) => "host" in server),
    sentinelUsername: sentinel.username,
    sentinelPassword: sentinel.password,
    sentinelCommandTimeout: SENTINEL_TIMEOUT_MS,
    sentinelRetryStrategy: () => null,
    sentinelReconnectStrategy: () => 1000,
    updateSentinels: false,
    failoverDetector: true,
  };
  const tls = tlsOfAnnounced(settings);
  if (tls) Object.assign(options, { tls, sentinelTLS: tls, enableTLSForSentinelMode: true });
  const open = () => openConnection(settings, options);

  const client = await open().catch(async (error: Error) => {
    if (error.message.startsWith("All sentinels are unreachable")) await explainFailure(settings, sentinel);
    throw error;
  });
  if (settings.purpose !== "write") return client;

  try {
    return Object.assign(client, await watchReplicas(client, open, settings, sentinel));
  } catch (error) {
    disconnect(client);
    throw error;
  }
}

/**
 * During a failover, the old primary confirms writes for some seconds after its replica was promoted, and then discards them.
 * The promoted replica no longer acknowledges them, so a write counts only when all replicas have it.
 */
async function watchReplicas(
  client: Redis,
  openPrimary: () => Promise<Redis>,
  settings: Settings,
  sentinel: SentinelUrl,
): Promise<Pick<Client, "awaitReplicas">> {
  const { clock, log, url } = settings;
  const target = `Redis at ${url.label}`;
  // A connection that has written nothing gets the number of all connected replicas.
  const connected = await client.wait(0, RECOUNT_TIMEOUT_MS).catch(ignore("NOPERM", "ERR unknown command"));
  if (connected === undefined) {
    log?.warn(`${target} does not allow WAIT, so a failover can lose the latest writes; grant +wait to this user`);
    return {};
  }

  // A replica that was promoted just before the count is no longer connected, but must be waited for all the same.
  let replicas = (await isBeingReplaced(client, settings, sentinel)) ? connected + 1 : connected;
  const recount = async (): Promise<void> => {
    const count = await client.wait(replicas + 1, RECOUNT_TIMEOUT_MS).catch(() => 0);
    replicas = Math.max(replicas, count);
    if (client.status !== "end") cancel = clock.timer(RECOUNT_INTERVAL_MS, () => void recount());
  };
  let cancel = clock.timer(RECOUNT_INTERVAL_MS, () => void recount());
  client.once("end", () => cancel());

  const addressOf = ({ stream }: Redis) => `${stream.remoteAddress} ${stream.remotePort}`;
  const address = addressOf(client);
  return {
    async awaitReplicas() {
      const expected = replicas;
      const count = expected === 0 ? 0 : await client.wait(expected, REPLICA_TIMEOUT_MS);
      if (count >= expected) return;

      const primary = await openPrimary();
      const isReplaced = addressOf(primary) !== address;
      disconnect(primary);
      if (isReplaced) throw errors.CONNECTION_LOST({ target, reason: "Sentinel has promoted another server" });

      replicas = count;
      log?.warn(
        `only ${count} of the ${expected} replicas of ${target} respond; a failover can lose the latest writes`,
      );
    },
  };
}

/** Whether a failover away from `primary` has begun. Until it is announced, only the Sentinel that leads it knows. */
async function isBeingReplaced(primary: Redis, settings: Settings, sentinel: SentinelUrl): Promise<boolean> {
  const { log, url } = settings;
  const { remoteAddress, remotePort } = primary.stream;
  const isLeading = async (server: Address): Promise<boolean> => {
    const client = await openSentinel(settings, sentinel, server);
    const reply = client.call("sentinel", "master", sentinel.name).finally(() => disconnect(client));
    const fields = (await reply) as string[];
    const field = (name: string) => fields[fields.indexOf(name) + 1];
    if (!field("flags")?.includes("failover_in_progress")) return false;

    // In this state the new primary has been announced, while `ip` and `port` still name the old one.
    const isAnnounced = field("failover-state") === "reconf_slaves";
    return !isAnnounced || (field("ip") === remoteAddress && Number(field("port")) === remotePort);
  };

  const results = await Promise.allSettled(url.servers.map((server) => isLeading(server as Address)));
  const failures = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
  if (failures.some((error) => isReply(error) && error.message.startsWith("NOPERM")))
    log?.warn(
      `writes to Redis at ${url.label} can be lost if it connects during a failover; grant +sentinel|master on the Sentinels`,
    );
  return results.some((result) => result.status === "fulfilled" && result.value);
}

function openSentinel(settings: Settings, { username, password }: SentinelUrl, server: Address): Promise<Redis> {
  return openServer({ ...settings, timeoutMs: SENTINEL_TIMEOUT_MS }, server, { username, password });
}

/** Throws the reason why the Sentinels named no primary, which ioredis does not report. */
async function explainFailure(settings: Settings, sentinel: SentinelUrl): Promise<void> {
  const results = await Promise.allSettled(
    settings.url.servers.map((server) => checkSentinel(settings, sentinel, server as Address)),
  );
  const failures = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
  // The response of one Sentinel explains more than another one that is down.
  if (failures.length > 0) throw failures.find((failure) => !("syscall" in failure)) ?? failures[0];
}

async function checkSentinel(settings: Settings, sentinel: SentinelUrl, server: Address) {
  const { name } = sentinel;
  const target = `the Redis Sentinel at ${formatAddress(server)}`;
  let client: Redis | undefined;
  try {
    client = await openSentinel(settings, sentinel, server);
    if ((await modeOf(client)) !== "sentinel") {
      const hint = "list the Sentinels, whose usual port is 26379, or use a redis:// URL";
      throw errors.UNAVAILABLE({ target, reason: "the server is not a Sentinel" }, { hint });
    }
    if (await client.call("sentinel", "get-master-addr-by-name", name)) return;

    const names = (await monitoredNames(client)).join(", ");
    const hint = `write the name from its \`sentinel monitor\` setting in the URL's path${names && `: ${names}`}`;
    throw errors.UNAVAILABLE({ target, reason: `it monitors no primary named "${name}"` }, { hint });
  } catch (error) {
    if (!isReply(error) || !/^(?:NOAUTH|WRONGPASS)/.test(error.message)) throw error;
    const hint =
      "a Sentinel has its own login; set the URL parameter sentinel_password, and sentinel_username for an ACL user";
    throw errors.AUTH_FAILED({ target, reason: error.message }, { hint });
  } finally {
    if (client) disconnect(client);
  }
}

/** The error for a `redis://` URL that names a Sentinel. */
export async function sentinelUrlError(client: Redis, { url, tls }: Settings): Promise<Error> {
  const names = await monitoredNames(client);
  const path = `${names.length === 1 ? encodeURIComponent(names[0]!) : "NAME"}${url.db === 0 ? "" : `/${url.db}`}`;
  const choices = names.length > 1 ? `, where NAME is one of ${names.join(", ")}` : "";
  return errors.INVALID_URL(
    { target: `Redis at ${url.label}`, reason: "the server is a Sentinel, which stores no data" },
    { hint: `use ${tls ? "rediss" : "redis"}+sentinel://${url.hosts}/${path}${choices}` },
  );
}

async function monitoredNames(client: Redis): Promise<string[]> {
  const primaries = (await client.call("sentinel", "masters").catch(() => [])) as string[][];
  return primaries.map((fields) => fields[fields.indexOf("name") + 1]!);
}
