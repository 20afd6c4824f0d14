import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { probe } from "../services-lib/probe.mjs";

/** @typedef {import("../services-lib/server.mjs").Server} Server */
/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */

const USER = "mqb";
const PASSWORD = "test-password";
const VERSIONS = "/usr/lib/postgresql";
const PORT = 25432;

/** SIGINT is a fast shutdown; SIGTERM would wait for the clients. */
const common = /** @type {const} */ ({ stopSignal: "SIGINT", start: startSingle, ready });
const debian = {
  ...common,
  packages: ["postgresql", "openssl"],
  user: "postgres",
  isInstalled: () => newest() !== undefined,
};
const version18 = { ...common, conda: ["postgresql=18.6", "pgvector=0.8.1"], user: "nobody" };

/** @type {Server[]} */
export default [
  {
    ...debian,
    name: "postgres",
    description: "PostgreSQL with logical decoding and TLS",
    ports: { main: PORT },
    env: (runtime) => ({ MQB_TEST_POSTGRES_URL: url(runtime), MQB_TEST_CA_FILE: runtime.ca }),
  },
  {
    ...debian,
    name: "postgres-spare",
    description: "A second PostgreSQL, for tests that stop, kill and restart it",
    ports: { main: 25442 },
    env: (runtime) => ({ MQB_TEST_POSTGRES_SPARE_URL: url(runtime) }),
  },
  {
    ...version18,
    name: "postgres18",
    description: "PostgreSQL 18 with pgvector, logical decoding and TLS",
    ports: { main: 25418 },
    env: (runtime) => ({ MQB_TEST_POSTGRES18_URL: url(runtime), MQB_TEST_CA_FILE: runtime.ca }),
  },
  {
    ...version18,
    name: "postgres-standby",
    description: "A PostgreSQL 18 primary and its streaming standby; wipe it after a promotion (nightly tests)",
    ports: { main: 25452, standby: 25453 },
    start: startPair,
    env: (runtime) => ({
      MQB_TEST_POSTGRES_PRIMARY_URL: url(runtime),
      MQB_TEST_POSTGRES_STANDBY_URL: url(runtime, "standby"),
    }),
  },
  {
    name: "pgbouncer",
    description: "PgBouncer in front of the server postgres, in session and transaction mode",
    packages: ["pgbouncer"],
    user: "nobody",
    ports: { main: 26432, transaction: 26433 },
    isInstalled: () => existsSync("/usr/sbin/pgbouncer"),
    start: startPgBouncer,
    ready,
    env: (runtime) => ({
      MQB_TEST_PGBOUNCER_SESSION_URL: url(runtime),
      MQB_TEST_PGBOUNCER_TRANSACTION_URL: url(runtime, "transaction"),
    }),
  },
];

/** @param {Runtime} runtime */
function url(runtime, role = "main") {
  return `postgres://${USER}:${PASSWORD}@127.0.0.1:${runtime.ports[role]}/postgres`;
}

/** @param {Runtime} runtime */
async function startSingle(runtime) {
  await spawnServer(runtime, await createCluster(runtime), "main", await tlsSettings(runtime));
}

/** @param {Runtime} runtime */
async function startPair(runtime) {
  const primary = await createCluster(runtime);
  const standby = join(runtime.data, "standby");
  if (!existsSync(standby)) {
    // A copy of a cluster that has never run is a valid base backup.
    rmSync(`${standby}.new`, { recursive: true, force: true });
    await runtime.run(["cp", "-a", primary, `${standby}.new`]);
    await runtime.run(["touch", join(`${standby}.new`, "standby.signal")]);
    await runtime.run(["mv", `${standby}.new`, standby]);
  }
  // Requesting the certificates again would rewrite them while the primary reads them.
  const tls = await tlsSettings(runtime);
  await spawnServer(runtime, primary, "main", tls);
  await spawnServer(runtime, standby, "standby", {
    ...tls,
    primary_conninfo: url(runtime),
    hot_standby_feedback: "on",
  });
}

/** @param {Runtime} runtime */
async function tlsSettings(runtime) {
  const { ca, certificate, key } = await runtime.certificates();
  return { ssl: "on", ssl_ca_file: ca, ssl_cert_file: certificate, ssl_key_file: key };
}

/** @param {Runtime} runtime */
async function createCluster(runtime) {
  const cluster = join(runtime.data, "cluster");
  if (existsSync(join(cluster, "PG_VERSION"))) return cluster;
  // An interrupted initialization must not be mistaken for a cluster.
  for (const leftover of [cluster, `${cluster}.new`]) rmSync(leftover, { recursive: true, force: true });
  const access = ["--username", USER, "--pwfile", writeFile(runtime, "password", PASSWORD), "--auth", "scram-sha-256"];
  const locale = ["-E", "UTF8", "--locale=C.UTF-8"];
  await runtime.run([binary(runtime, "initdb"), "-D", `${cluster}.new`, ...access, ...locale, "--no-sync"]);
  await runtime.run(["mv", `${cluster}.new`, cluster]);
  return cluster;
}

/**
 * @param {Runtime} runtime
 * @param {string} cluster
 * @param {string} role
 * @param {Record<string, string>} more
 */
async function spawnServer(runtime, cluster, role, more) {
  // After a SIGKILL, the pid in this file may belong to another process.
  rmSync(join(cluster, "postmaster.pid"), { force: true });
  const settings = {
    port: runtime.ports[role],
    listen_addresses: "127.0.0.1",
    unix_socket_directories: "",
    wal_level: "logical",
    max_replication_slots: 40,
    max_wal_senders: 40,
    max_connections: 200,
    max_prepared_transactions: 10,
    // SIGKILL loses nothing that reached the page cache. synchronous_commit=off would lose commits.
    fsync: "off",
    full_page_writes: "off",
    shared_buffers: "64MB",
    max_wal_size: "256MB",
    wal_sender_timeout: "10s",
    timezone: "UTC",
    ...more,
  };
  const options = Object.entries(settings).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
  await runtime.spawn([binary(runtime, "postgres"), "-D", cluster, ...options], { role });
}

/** @param {Runtime} runtime */
async function startPgBouncer(runtime) {
  const users = writeFile(runtime, "users.txt", `"${USER}" "${PASSWORD}"`);
  const modes = {
    main: { pool_mode: "session" },
    // Round robin exposes any dependence on the state of one server connection.
    transaction: { pool_mode: "transaction", server_round_robin: 1, ignore_startup_parameters: "options" },
  };
  for (const [role, mode] of Object.entries(modes)) {
    const settings = {
      listen_addr: "127.0.0.1",
      listen_port: runtime.ports[role],
      unix_socket_dir: "",
      auth_type: "scram-sha-256",
      auth_file: users,
      ...mode,
    };
    const lines = [
      "[databases]",
      `* = host=127.0.0.1 port=${process.env["MQB_SERVICES_POSTGRES_PORT"] || PORT}`,
      "[pgbouncer]",
      ...Object.entries(settings).map(([name, value]) => `${name} = ${value}`),
    ];
    await runtime.spawn(["/usr/sbin/pgbouncer", writeFile(runtime, `${role}.ini`, lines.join("\n"))], { role });
  }
}

/** @param {Runtime} runtime */
async function ready(runtime) {
  for (const port of Object.values(runtime.ports)) {
    // A server that accepts connections requests the password; before that it responds with an error.
    const [kind] = await probe(port, startup({ user: USER, database: "postgres" }));
    if (kind !== "R".charCodeAt(0)) throw new Error("does not accept connections yet");
  }
}

/** @param {Record<string, string>} parameters */
function startup(parameters) {
  const body = Buffer.from(`${Object.entries(parameters).flat().join("\0")}\0\0`);
  const head = Buffer.alloc(8);
  head.writeInt32BE(8 + body.length, 0);
  head.writeInt32BE(3 << 16, 4);
  return Buffer.concat([head, body]);
}

/**
 * @param {Runtime} runtime
 * @param {string} name
 * @param {string} content
 */
function writeFile(runtime, name, content) {
  const path = join(runtime.data, name);
  writeFileSync(path, `${content}\n`, { mode: 0o600 });
  runtime.chown(path);
  return path;
}

/**
 * @param {Runtime} runtime
 * @param {string} name
 */
function binary({ prefix }, name) {
  return join(prefix === "/usr" ? join(VERSIONS, `${newest()}`) : prefix, "bin", name);
}

function newest() {
  if (!existsSync(VERSIONS)) return undefined;
  const versions = readdirSync(VERSIONS).filter((version) => existsSync(join(VERSIONS, version, "bin", "postgres")));
  return versions.sort((a, b) => Number(a) - Number(b)).at(-1);
}
