import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { probe } from "../services-lib/probe.mjs";

const BINARY = "/usr/sbin/mariadbd";
const USER = "mqb";
const PASSWORD = "test-password";

/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */

/** @type {import("../services-lib/server.mjs").Server} */
const main = {
  ...common(1),
  name: "mariadb",
  description: "MariaDB with a binary log of rows, GTIDs and TLS",
  ports: { main: 23306 },
  env: (runtime) => ({ MQB_TEST_MARIADB_URL: address(runtime), MQB_TEST_CA_FILE: runtime.ca }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const spare = {
  ...common(2),
  name: "mariadb-spare",
  description: "A second MariaDB, for tests that stop, kill and restart it",
  ports: { main: 23307 },
  env: (runtime) => ({ MQB_TEST_MARIADB_SPARE_URL: address(runtime) }),
};

export default [main, spare];

/** @param {number} serverId */
function common(serverId) {
  return {
    packages: ["mariadb-server", "openssl"],
    user: "mysql",
    isInstalled: () => existsSync(BINARY),
    start: (/** @type {Runtime} */ runtime) => start(runtime, serverId),
    ready,
  };
}

/**
 * @param {Runtime} runtime
 * @param {number} serverId
 */
async function start(runtime, serverId) {
  const data = join(runtime.data, "data");
  if (!existsSync(data)) {
    // Removes the leftovers of an interrupted initialization.
    rmSync(`${data}.new`, { recursive: true, force: true });
    await runtime.run([
      "mariadb-install-db",
      "--no-defaults",
      `--datadir=${data}.new`,
      // A starting server deletes the temporary tables in its `tmpdir`, including those of other servers.
      `--tmpdir=${runtime.data}`,
      "--auth-root-authentication-method=normal",
      "--skip-test-db",
      "--skip-name-resolve",
    ]);
    await runtime.run(["mv", `${data}.new`, data]);
  }
  // Runs before the port opens, so that clients can log in at once. Excluded from the binary log, which tests read.
  const users = join(runtime.data, "users.sql");
  const statements = [
    "SET SESSION sql_log_bin=0",
    `CREATE USER IF NOT EXISTS '${USER}'@'%' IDENTIFIED BY '${PASSWORD}'`,
    `GRANT ALL PRIVILEGES ON *.* TO '${USER}'@'%' WITH GRANT OPTION`,
    "CREATE DATABASE IF NOT EXISTS mqb CHARACTER SET utf8mb4",
  ];
  writeFileSync(users, `${statements.join(";\n")};\n`, { mode: 0o600 });
  runtime.chown(users);
  const { ca, certificate, key } = await runtime.certificates();
  const settings = {
    datadir: data,
    tmpdir: runtime.data,
    port: runtime.ports["main"],
    "bind-address": "127.0.0.1",
    socket: join(runtime.data, "m.sock"),
    "pid-file": join(runtime.data, "m.pid"),
    "init-file": users,
    "server-id": serverId,
    "gtid-domain-id": serverId,
    "log-bin": "binlog",
    "binlog-format": "ROW",
    "binlog-row-image": "FULL",
    "binlog-row-metadata": "FULL",
    "gtid-strict-mode": 1,
    // SIGKILL loses nothing that reached the page cache.
    "sync-binlog": 0,
    "innodb-flush-log-at-trx-commit": 2,
    "innodb-buffer-pool-size": "64M",
    "innodb-log-file-size": "64M",
    "character-set-server": "utf8mb4",
    "max-connections": 200,
    "expire-logs-days": 1,
    "ssl-ca": ca,
    "ssl-cert": certificate,
    "ssl-key": key,
  };
  const options = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  await runtime.spawn([BINARY, "--no-defaults", "--skip-name-resolve", ...options]);
}

/**
 * The first packet contains the protocol version, or an error during startup.
 * @param {Runtime} runtime
 */
async function ready(runtime) {
  const packet = await probe(runtime.ports["main"] ?? 0, "", 5);
  if (packet[4] !== 10) throw new Error("does not accept connections yet");
}

/** @param {Runtime} runtime */
function address(runtime) {
  return `mysql://${USER}:${PASSWORD}@127.0.0.1:${runtime.ports["main"]}/mqb`;
}
