import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { probe } from "../services-lib/probe.mjs";

const USER = "mqb";
const PASSWORD = "test-password";

export default [server("mysql9", "9.6.0", 23309), server("mysql8", "8.4.2", 23308)];

/**
 * @param {string} name
 * @param {string} version
 * @param {number} port
 * @returns {import("../services-lib/server.mjs").Server}
 */
function server(name, version, port) {
  return {
    name,
    description: `MySQL ${version} with a row-based binary log, GTIDs and TLS (nightly tests)`,
    conda: [`mysql-server=${version}`],
    user: "nobody",
    ports: { main: port },
    start,
    async ready(runtime) {
      const greeting = await probe(runtime.ports["main"] ?? 0, "", 5);
      if (greeting[4] !== 10) throw new Error("does not accept connections yet");
    },
    env: (runtime) => ({
      [`MQB_TEST_${name.toUpperCase()}_URL`]: `mysql://${USER}:${PASSWORD}@127.0.0.1:${runtime.ports["main"]}/mqb`,
      MQB_TEST_CA_FILE: runtime.ca,
    }),
  };
}

/** @param {import("../services-lib/server.mjs").Runtime} runtime */
async function start(runtime) {
  const data = join(runtime.data, "data");
  if (!existsSync(data)) {
    // An interrupted initialization must not be mistaken for a data directory.
    rmSync(`${data}.new`, { recursive: true, force: true });
    await runtime.run(["mysqld", "--no-defaults", "--initialize-insecure", `--datadir=${data}.new`]);
    await runtime.run(["mv", `${data}.new`, data]);
  }
  const init = join(runtime.data, "init.sql");
  const statements = [
    "SET SESSION sql_log_bin=0",
    `CREATE USER IF NOT EXISTS '${USER}'@'%' IDENTIFIED BY '${PASSWORD}'`,
    `GRANT ALL PRIVILEGES ON *.* TO '${USER}'@'%' WITH GRANT OPTION`,
    "CREATE DATABASE IF NOT EXISTS mqb CHARACTER SET utf8mb4",
  ];
  writeFileSync(init, `${statements.join(";\n")};\n`, { mode: 0o600 });
  runtime.chown(init);
  const { ca, certificate, key } = await runtime.certificates();
  const settings = {
    datadir: data,
    port: runtime.ports["main"],
    "bind-address": "127.0.0.1",
    socket: join(runtime.data, "m.sock"),
    mysqlx: "OFF",
    "init-file": init,
    "character-set-server": "utf8mb4",
    "collation-server": "utf8mb4_0900_ai_ci",
    "binlog-row-metadata": "FULL",
    "gtid-mode": "ON",
    "enforce-gtid-consistency": "ON",
    "sync-binlog": 0,
    "innodb-flush-log-at-trx-commit": 2,
    "ssl-ca": ca,
    "ssl-cert": certificate,
    "ssl-key": key,
  };
  const options = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
  await runtime.spawn(["mysqld", "--no-defaults", "--skip-name-resolve", ...options]);
}
