// Redis Cluster and Sentinel. Both need a password, and have plain and TLS ports.
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const PASSWORD = "test-password";
const SENTINEL_PASSWORD = "sentinel-password";
const SLOTS = 16384;
const COMMON = { conda: ["redis-server=8.8.0"], user: "nobody" };
const THREE = [0, 1, 2];
const SIX = [0, 1, 2, 3, 4, 5];

/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */

/** @type {import("../services-lib/server.mjs").Server} */
const cluster = {
  ...COMMON,
  name: "redis-cluster",
  description: "A Redis Cluster of three primaries with one replica each",
  ports: { ...portRange("node", 26400, 6), ...portRange("tls", 26406, 6), ...portRange("bus", 26412, 6) },
  async start(runtime) {
    const spawnRedis = await spawnerFor(runtime);
    for (const n of SIX) {
      const ports = [`port ${portOf(runtime, "node", n)}`, `tls-port ${portOf(runtime, "tls", n)}`];
      const settings = [
        "cluster-enabled yes",
        `cluster-port ${portOf(runtime, "bus", n)}`,
        "cluster-node-timeout 4000",
      ];
      await spawnRedis(`node${n}`, [...ports, ...settings, ...dataSettings()]);
    }
  },
  async ready(runtime) {
    const ports = SIX.map((n) => portOf(runtime, "node", n));
    const states = await Promise.all(ports.map((port) => cli(runtime, port, "CLUSTER", "INFO")));
    if (states.every((state) => /^cluster_known_nodes:1\b/m.test(state))) {
      const addresses = ports.map((port) => `127.0.0.1:${port}`);
      await cli(
        runtime,
        ports[0] ?? 0,
        "--cluster",
        "create",
        ...addresses,
        "--cluster-replicas",
        "1",
        "--cluster-yes",
      );
    }
    if (!states.every((state) => state.includes("cluster_state:ok") && state.includes(`cluster_slots_ok:${SLOTS}`)))
      throw new Error("the cluster has not formed yet");
  },
  env: (runtime) => ({
    MQB_TEST_REDIS_CLUSTER_URL: `redis://:${PASSWORD}@${hosts(runtime, "127.0.0.1", "node", SIX)}`,
    MQB_TEST_REDIS_CLUSTER_TLS_URL: `rediss://:${PASSWORD}@${hosts(runtime, "localhost", "tls", [0])}`,
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const sentinel = {
  ...COMMON,
  name: "redis-sentinel",
  description: "Three Sentinels for a Redis primary with two replicas, and one with TLS for another primary",
  ports: { ...portRange("node", 26420, 3), ...portRange("sentinel", 26423, 3), tls0: 26426, tls1: 26427 },
  async start(runtime) {
    const spawnRedis = await spawnerFor(runtime);
    const primary = `127.0.0.1 ${portOf(runtime, "node", 0)}`;
    for (const n of THREE) {
      const role = n === 0 ? [] : [`replicaof ${primary}`];
      await spawnRedis(`node${n}`, [`port ${portOf(runtime, "node", n)}`, ...role, ...dataSettings()]);
    }
    for (const n of THREE) {
      const settings = [`port ${portOf(runtime, "sentinel", n)}`, ...sentinelSettings(primary, 2)];
      await spawnRedis(`sentinel${n}`, settings, "--sentinel");
    }

    // A Sentinel announces only one port of a server, so TLS needs servers of its own.
    const [securePrimary, secureSentinel] = [portOf(runtime, "tls", 0), portOf(runtime, "tls", 1)];
    await spawnRedis("tls0", ["port 0", `tls-port ${securePrimary}`, ...dataSettings()]);
    const ports = ["port 0", `tls-port ${secureSentinel}`, "tls-replication yes"];
    await spawnRedis("tls1", [...ports, ...sentinelSettings(`127.0.0.1 ${securePrimary}`, 1)], "--sentinel");
  },
  async ready(runtime) {
    for (const n of THREE) {
      const info = await cli(runtime, portOf(runtime, "sentinel", n), "-a", SENTINEL_PASSWORD, "INFO", "sentinel");
      if (!/status=ok.*slaves=2,sentinels=3/.test(info))
        throw new Error("the Sentinels have not found all servers yet");
    }
  },
  env(runtime) {
    const path = `/orders?sentinel_password=${SENTINEL_PASSWORD}`;
    return {
      MQB_TEST_REDIS_SENTINEL_URL: `redis+sentinel://:${PASSWORD}@${hosts(runtime, "127.0.0.1", "sentinel", THREE)}${path}`,
      MQB_TEST_REDIS_SENTINEL_TLS_URL: `rediss+sentinel://:${PASSWORD}@${hosts(runtime, "localhost", "tls", [1])}${path}`,
      MQB_TEST_CA_FILE: runtime.ca,
    };
  },
};

export default [cluster, sentinel];

/**
 * @param {string} role
 * @param {number} first
 * @param {number} count
 */
function portRange(role, first, count) {
  return Object.fromEntries(Array.from({ length: count }, (_, n) => [roleOf(role, n), first + n]));
}

/**
 * @param {string} role
 * @param {number} n
 */
function roleOf(role, n) {
  return role === "node" && n === 0 ? "main" : `${role}${n}`;
}

/**
 * @param {Runtime} runtime
 * @param {string} role
 * @param {number} n
 */
function portOf(runtime, role, n) {
  return runtime.ports[roleOf(role, n)] ?? 0;
}

/**
 * @param {Runtime} runtime
 * @param {string} host
 * @param {string} role
 * @param {readonly number[]} numbers
 */
function hosts(runtime, host, role, numbers) {
  return numbers.map((n) => `${host}:${portOf(runtime, role, n)}`).join(",");
}

function dataSettings() {
  const files = ['save ""', "appendonly yes", "appendfsync no", "repl-diskless-sync-delay 0"];
  return [...files, `requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`, "enable-debug-command local"];
}

/**
 * @param {string} primary its host and port
 * @param {number} quorum
 */
function sentinelSettings(primary, quorum) {
  return [
    `requirepass ${SENTINEL_PASSWORD}`,
    `sentinel monitor orders ${primary} ${quorum}`,
    `sentinel auth-pass orders ${PASSWORD}`,
    "sentinel down-after-milliseconds orders 3000",
    "sentinel failover-timeout orders 10000",
  ];
}

/**
 * Returns the function that starts one process. It keeps an existing configuration file, because a failover writes the new
 * roles to it. The certificates are copied once, because a starting process may be reading them.
 * @param {Runtime} runtime
 * @returns {Promise<(role: string, settings: readonly string[], ...flags: string[]) => Promise<void>>}
 */
async function spawnerFor(runtime) {
  const { ca, certificate, key } = await runtime.certificates();
  const tls = [`tls-ca-cert-file ${ca}`, `tls-cert-file ${certificate}`, `tls-key-file ${key}`, "tls-auth-clients no"];
  return (role, settings, ...flags) => {
    const folder = join(runtime.data, role);
    const file = join(folder, "redis.conf");
    if (!existsSync(file)) {
      mkdirSync(folder, { recursive: true });
      writeFileSync(file, ["bind 127.0.0.1", `dir ${folder}`, ...tls, ...settings, ""].join("\n"));
      runtime.chown(folder);
      runtime.chown(file);
    }
    return runtime.spawn(["redis-server", file, ...flags], { role });
  };
}

/**
 * @param {Runtime} runtime
 * @param {number} port
 * @param {string[]} args
 */
function cli(runtime, port, ...args) {
  return runtime.run(["redis-cli", "-p", `${port}`, ...args], { env: { REDISCLI_AUTH: PASSWORD } });
}
