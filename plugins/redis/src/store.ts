import { randomBytes } from "node:crypto";
import type { Address } from "@mqb/net";
import {
  classifyError,
  errors,
  once,
  type StateEntry,
  type StateStore,
  type StateWrite,
  type StoreContext,
  type StoreDefinition,
  StoredFormat,
  type StoreOptions,
  type WriteResult,
} from "@mqb/sdk";
import { failedProbe } from "@mqb/sdk/commands";
import { connect } from "./client.ts";
import { inKeyOrder } from "./cluster.ts";
import { type Client, type ConnectOptions, close, disconnect } from "./connection.ts";
import { classify } from "./errors.ts";
import { probeWritable } from "./probe.ts";
import { parseUrl, type RedisUrl } from "./url.ts";

/** The number after `mqb` in a stored value. */
const FORMAT = new StoredFormat(1);

const TLS_PARAMS = ["ca_file", "cert_file", "key_file"];
/** Limits how long one command blocks the server. */
const KEYS_PER_COMMAND = 1000;
/** A stored value is `mqb1:<version>:<expiresAt or nothing>:<bytes>`. */
const HEADER = /^mqb1:([\w-]+):(\d*):/;
const MAX_HEADER_BYTES = 64;
const ANY_VERSION = "*";
const ABSENT = "";

/**
 * ARGV is the caller's time, then the expected version, value and TTL of each key. Expiry follows the caller's clock; the TTL
 * only frees the memory.
 */
const FUNCTIONS = `
local function read(i)
  local current = redis.call('GET', KEYS[i])
  if not current then return false, '${ABSENT}' end
  local version, expiresAt = string.match(current, '^mqb1:([^:]+):(%d*):')
  if version and expiresAt ~= '' and tonumber(expiresAt) <= tonumber(ARGV[1]) then return false, '${ABSENT}' end
  return current, version
end
local function matches(i)
  local expected = ARGV[3 * i - 1]
  return expected == '${ANY_VERSION}' or expected == select(2, read(i))
end
local function write(i)
  local value, ttl = ARGV[3 * i], ARGV[3 * i + 1]
  if ttl == '' then redis.call('SET', KEYS[i], value) else redis.call('SET', KEYS[i], value, 'PX', ttl) end
  return 1
end`;

/** Returns per key 1 if it was written, otherwise its current value or nil. */
const COMPARE_AND_SET = `${FUNCTIONS}
local results = {}
for i, key in ipairs(KEYS) do
  if matches(i) then results[i] = write(i) else results[i] = read(i) end
end
return results`;

/** The same, but if one version differs it writes nothing and returns all current values. */
const COMPARE_AND_SET_ALL = `${FUNCTIONS}
local action, results = write, {}
for i, key in ipairs(KEYS) do
  if not matches(i) then action = read break end
end
for i, key in ipairs(KEYS) do results[i] = action(i) end
return results`;

export const store: StoreDefinition = {
  description: "Keys in Redis that several processes can share: redis://host[:port][/db][?prefix=…]",
  durable: true,
  readOnly: true,
  async open(url, context, options) {
    const opened = new RedisStore(parseStoreUrl(url), context, options);
    opened.hasAtomicWrites = await opened.run(async (client) => !client.hasSlots);
    const eviction = await opened.run(evictionRisk);
    if (eviction) context.log.warn(`${eviction}; ${EVICTION_HINT}`);
    return opened;
  },
  commands: {
    async probe(url, context) {
      let client: Client | undefined;
      let target = "Redis";
      try {
        const parsed = parseStoreUrl(url);
        target = targetOf(parsed);
        client = await connectStore(parsed, context);
        const eviction = await evictionRisk(client);
        return [
          { check: "reachable", ok: true, detail: `connected to ${target}` },
          ...(await probeWritable(client)),
          ...(eviction ? [{ check: "eviction", ok: false, detail: eviction, hint: EVICTION_HINT }] : []),
        ];
      } catch (cause) {
        return [failedProbe("reachable", classifyError(cause, target, classify, "CONNECT_FAILED"))];
      } finally {
        if (client) await close(client);
      }
    },
  },
};

const EVICTION_HINT = "set maxmemory-policy to noeviction";
const parseStoreUrl = (url: string): RedisUrl => parseUrl(url, ["prefix", ...TLS_PARAMS]);
const targetOf = (url: RedisUrl): string => `the Redis store at ${url.label}`;

function connectStore(
  url: RedisUrl,
  { baseDir, clock, log }: Pick<StoreContext, "baseDir" | "clock"> & Partial<Pick<StoreContext, "log">>,
  options?: Pick<ConnectOptions, "knownNodes" | "purpose">,
): Promise<Client> {
  const files = [...url.params].filter(([name]) => TLS_PARAMS.includes(name));
  return connect(url, { tls: Object.fromEntries(files) }, { ...options, baseDir, clock, log, path: "store" });
}

async function evictionRisk(client: Client): Promise<string | undefined> {
  const info = (await client.info("memory").catch(() => undefined)) ?? "";
  const policy = /^maxmemory_policy:(\S+)/m.exec(info)?.[1] ?? "noeviction";
  if (policy === "noeviction" || /^maxmemory:0\b/m.test(info)) return undefined;
  return `Redis may evict stored state when it is full, because its maxmemory-policy is ${policy}`;
}

/**
 * Stores each entry as one string that begins with its version and expiry, and writes with a compare-and-set script. Versions
 * are unique, because each instance has a random prefix and counts its writes.
 */
class RedisStore implements StateStore {
  /** In a cluster, a script cannot write the keys of several slots. */
  hasAtomicWrites = false;
  private readonly url: RedisUrl;
  private readonly context: StoreContext;
  private readonly prefix: string;
  private readonly versionPrefix = randomBytes(9).toString("base64url");
  private readonly knownNodes = new Map<string, Address>();
  private writes = 0;
  private connection: Promise<Client> | undefined;
  private closed = false;

  constructor(url: RedisUrl, context: StoreContext, options: StoreOptions | undefined) {
    this.url = url;
    this.context = context;
    const scope = options ? `${options.purpose}:${options.namespace.replace(/[%:]/g, encodeURIComponent)}` : "state";
    this.prefix = url.params.get("prefix") ?? `mqb:${scope}:`;
  }

  getMany(keys: readonly string[]): Promise<(StateEntry | undefined)[]> {
    return this.inChunks(keys, "read", async (client, chunk) => {
      const values = await client.mgetBuffer(chunk.map((key) => this.prefix + key));
      const now = this.context.clock.now();
      const entries = values.map((value, i) => (value ? this.decode(chunk[i]!, value) : undefined));
      return entries.map((entry) => ((entry?.expiresAt ?? Infinity) > now ? entry : undefined));
    });
  }

  putMany(writes: readonly StateWrite[], options?: { readonly atomic?: boolean }): Promise<WriteResult[]> {
    const script = options?.atomic ? COMPARE_AND_SET_ALL : COMPARE_AND_SET;
    return this.inChunks(writes, options?.atomic ? "atomic write" : "write", async (client, chunk) => {
      const now = Math.floor(this.context.clock.now());
      const versions = chunk.map(() => this.versionPrefix + (this.writes++).toString(36));
      const args = chunk.flatMap(({ value, expectedVersion, expiresAt }, i) => {
        const expiry = Number.isFinite(expiresAt) ? Math.min(Math.max(0, Math.ceil(expiresAt!)), 2 ** 53) : undefined;
        return [
          expectedVersion === undefined ? ANY_VERSION : (expectedVersion ?? ABSENT),
          Buffer.concat([Buffer.from(`mqb1:${versions[i]}:${expiry ?? ""}:`), value]),
          expiry === undefined ? "" : Math.max(1, expiry - now),
        ];
      });
      const keys = chunk.map(({ key }) => this.prefix + key);
      const reply = await client.callBuffer("eval", [script, keys.length, ...keys, now, ...args]);
      return (reply as (1 | Buffer | null)[]).map((result, i): WriteResult => {
        if (result === 1) return { type: "written", version: versions[i]! };
        return result ? { type: "conflict", current: this.decode(chunk[i]!.key, result) } : { type: "conflict" };
      });
    });
  }

  async deleteMany(keys: readonly string[]): Promise<void> {
    await this.inChunks(keys, "write", async (client, chunk) => [
      await client.del(chunk.map((key) => this.prefix + key)),
    ]);
  }

  readonly close = once(async () => {
    this.closed = true;
    await this.connection?.then(close, () => {});
  });

  /** Runs commands on the connection. After a failure the next call reconnects, which also follows a failover. */
  async run<T>(commands: (client: Client) => Promise<T>): Promise<T> {
    const target = targetOf(this.url);
    if (this.closed) throw errors.CLOSED({ target });
    const connection = (this.connection ??= connectStore(this.url, this.context, {
      purpose: "write",
      knownNodes: this.knownNodes,
    }));
    let client: Client | undefined;
    try {
      client = await connection;
      if (client.status !== "end") return await commands(client);
    } catch (error) {
      if (this.connection === connection) this.connection = undefined;
      if (client) disconnect(client);
      throw classifyError(error, target, classify, client ? "UNAVAILABLE" : "CONNECT_FAILED");
    }
    // The server closed the idle connection.
    if (this.connection === connection) this.connection = undefined;
    return this.run(commands);
  }

  private inChunks<T extends string | StateWrite, R>(
    items: readonly T[],
    access: "read" | "write" | "atomic write",
    command: (client: Client, chunk: T[]) => Promise<R[]>,
  ): Promise<R[]> {
    return this.run(async (client) => {
      // A hash tag would allow longer commands, but put all keys on one shard, and block them while their slot migrates.
      const limit = client.hasSlots ? 1 : KEYS_PER_COMMAND;
      const size = access === "atomic write" ? items.length : limit;
      const chunks: T[][] = [];
      for (let i = 0; i < items.length; i += size) chunks.push(items.slice(i, i + size));

      const keyOf = ([item]: readonly (string | StateWrite)[]) => (typeof item === "string" ? item : item!.key);
      const replies = await inKeyOrder(client, chunks, keyOf, (chunk) => command(client, chunk));
      if (access !== "read") await client.awaitReplicas?.();
      return replies.flat();
    });
  }

  private decode(key: string, stored: Buffer): StateEntry {
    const head = stored.toString("latin1", 0, MAX_HEADER_BYTES);
    const header = HEADER.exec(head);
    if (!header) {
      FORMAT.check(`a key with the prefix "${this.prefix}" in ${targetOf(this.url)}`, /^mqb(\d+):/.exec(head)?.[1]);
      const reason = `a key with the prefix "${this.prefix}" was not written by mqb`;
      throw errors.UNAVAILABLE({ target: targetOf(this.url), reason }, { hint: "set another ?prefix= in the URL" });
    }
    const [{ length }, version = "", expiresAt] = header;
    return { key, version, value: stored.subarray(length), ...(expiresAt && { expiresAt: Number(expiresAt) }) };
  }
}
