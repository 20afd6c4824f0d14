import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ask } from "../services-frame/probe.mjs";

/** @typedef {import("../services-frame/server.mjs").Server} Server */
/** @typedef {import("../services-frame/server.mjs").Means} Means */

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
    about: "PostgreSQL with logical decoding and TLS",
    ports: { main: PORT },
    env: (means) => ({ MQB_TEST_POSTGRES_URL: url(means), MQB_TEST_CA_FILE: means.ca }),
  },
  {
    ...debian,
    name: "postgres-spare",
    about: "A second PostgreSQL, for tests that stop, kill and restart it",
    ports: { main: 25442 },
    env: (means) => ({ MQB_TEST_POSTGRES_SPARE_URL: url(means) }),
  },
  {
    ...version18,
    name: "postgres18",
    about: "PostgreSQL 18 with pgvector, logical decoding and TLS",
    ports: { main: 25418 },
    env: (means) => ({ MQB_TEST_POSTGRES18_URL: url(means), MQB_TEST_CA_FILE: means.ca }),
  },
  {
    ...version18,
    name: "postgres-standby",
    about: "A PostgreSQL 18 primary and its streaming standby; wipe it after a promotion (nightly tests)",
    ports: { main: 25452, standby: 25453 },
    start: startPair,
    env: (means) => ({
      MQB_TEST_POSTGRES_PRIMARY_URL: url(means),
      MQB_TEST_POSTGRES_STANDBY_URL: url(means, "standby"),
    }),
  },
  {
    name: "pgbouncer",
    about: "PgBouncer in front of the server postgres, in session and transaction mode",
    packages: ["pgbouncer"],
    user: "nobody",
    ports: { main: 26432, transaction: 26433 },
    isInstalled: () => existsSync("/usr/sbin/pgbouncer"),
    start: startPgBouncer,
    ready,
    env: (means) => ({
      MQB_TEST_PGBOUNCER_SESSION_URL: url(means),
      MQB_TEST_PGBOUNCER_TRANSACTION_URL: url(means, "transaction"),
    }),
  },
];

/** @param {Means} means */
function url(means, role = "main") {
  return `postgres://${USER}:${PASSWORD}@127.0.0.1:${means.ports[role]}/postgres`;
}

/** @param {Means} means */
async function startSingle(means) {
  await spawnServer(means, await createCluster(means), "main", await tlsSettings(means));
}

/** @param {Means} means */
async function startPair(means) {
  const primary = await createCluster(means);
  const standby = join(means.data, "standby");
  if (!existsSync(standby)) {
    // A copy of a cluster that has never run is a valid base backup.
    rmSync(`${standby}.new`, { recursive: true, force: true });
    await means.run(["cp", "-a", primary, `${standby}.new`]);
    await means.run(["touch", join(`${standby}.new`, "standby.signal")]);
    await means.run(["mv", `${standby}.new`, standby]);
  }
  // Requesting the certificates again would rewrite them while the primary reads them.
  const tls = await tlsSettings(means);
  await spawnServer(means, primary, "main", tls);
  await spawnServer(means, standby, "standby", { ...tls, primary_conninfo: url(means), hot_standby_feedback: "on" });
}

/** @param {Means} means */
async function tlsSettings(means) {
  const { ca, certificate, key } = await means.certificates();
  return { ssl: "on", ssl_ca_file: ca, ssl_cert_file: certificate, ssl_key_file: key };
}

/** @param {Means} means */
async function createCluster(means) {
  const cluster = join(means.data, "cluster");
  if (existsSync(join(cluster, "PG_VERSION"))) return cluster;
  // An interrupted initialization must not be mistaken for a cluster.
  for (const left of [cluster, `${cluster}.new`]) rmSync(left, { recursive: true, force: true });
  const access = ["--username", USER, "--pwfile", writeFile(means, "password", PASSWORD), "--auth", "scram-sha-256"];
  const locale = ["-E", "UTF8", "--locale=C.UTF-8"];
  await means.run([binary(means, "initdb"), "-D", `${cluster}.new`, ...access, ...locale, "--no-sync"]);
  await means.run(["mv", `${cluster}.new`, cluster]);
  return cluster;
}

/**
 * @param {Means} means
 * @param {string} cluster
 * @param {string} role
 * @param {Record<string, string>} more
 */
async function spawnServer(means, cluster, role, more) {
  // After a SIGKILL, the pid in this file may belong to another process.
  rmSync(join(cluster, "postmaster.pid"), { force: true });
  const settings = {
    port: means.ports[role],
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
  await means.spawn([binary(means, "postgres"), "-D", cluster, ...options], { role });
}

/** @param {Means} means */
async function startPgBouncer(means) {
  const users = writeFile(means, "users.txt", `"${USER}" "${PASSWORD}"`);
  const modes = {
    main: { pool_mode: "session" },
    // Round robin exposes any dependence on the state of one server connection.
    transaction: { pool_mode: "transaction", server_round_robin: 1, ignore_startup_parameters: "options" },
  };
  for (const [role, mode] of Object.entries(modes)) {
    const settings = {
      listen_addr: "127.0.0.1",
      listen_port: means.ports[role],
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
    await means.spawn(["/usr/sbin/pgbouncer", writeFile(means, `${role}.ini`, lines.join("\n"))], { role });
  }
}

/** @param {Means} means */
async function ready(means) {
  for (const port of Object.values(means.ports)) {
    // A server that accepts connections requests the password; before that it responds with an error.
    const [kind] = await ask(port, startup({ user: USER, database: "postgres" }));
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
 * @param {Means} means
 * @param {string} name
 * @param {string} content
 */
function writeFile(means, name, content) {
  const path = join(means.data, name);
  writeFileSync(path, `${content}\n`, { mode: 0o600 });
  means.give(path);
  return path;
}

/**
 * @param {Means} means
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
