import { execFile } from "node:child_process";
import { copyFileSync, existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { withLock } from "../services-frame/lock.mjs";

const CHDB_VERSION = "26.9.0";
const LOGIN = "mqb:test-password";

/** @type {import("../services-frame/server.mjs").Server} */
const main = {
  name: "clickhouse",
  about: "The embedded ClickHouse engine (chdb) behind a test HTTP front, with a password and TLS",
  ports: { main: 28123, tls: 28443 },
  conda: ["python=3.12", "pip"],
  isInstalled: (means) => existsSync(engine(means)),
  install: (means) =>
    withLock(`${engine(means)}.lock`, 3600, async () => {
      if (existsSync(engine(means))) return;
      const partial = `${engine(means)}.partial`;
      rmSync(partial, { recursive: true, force: true });
      const pip = ["-m", "pip", "install", "--quiet", "--no-deps", "--no-compile", "--target", partial];
      // Unlike `means.run`, this keeps the caller's pip configuration.
      await promisify(execFile)(join(means.prefix, "bin", "python"), [...pip, `chdb-core==${CHDB_VERSION}`]);
      renameSync(partial, engine(means));
    }),
  async start(means) {
    const { certificate, key } = await means.certificates();
    // The server's user may be unable to read the repository.
    const front = join(means.data, "front.py");
    copyFileSync(new URL("clickhouse-front.py", import.meta.url), front);
    means.give(front);
    const ports = [`${means.ports["main"]}`, `${means.ports["tls"]}`];
    await means.spawn(["python", front, LOGIN, ...ports, certificate, key], { env: { PYTHONPATH: engine(means) } });
  },
  async ready(means) {
    const response = await fetch(`http://127.0.0.1:${means.ports["main"]}/ping`, { signal: AbortSignal.timeout(2000) });
    if ((await response.text()) !== "Ok.\n") throw new Error(`responded with status ${response.status}`);
  },
  env: (means) => ({
    MQB_TEST_CLICKHOUSE_URL: `http://${LOGIN}@127.0.0.1:${means.ports["main"]}`,
    MQB_TEST_CLICKHOUSE_TLS_URL: `https://${LOGIN}@localhost:${means.ports["tls"]}`,
    MQB_TEST_CA_FILE: means.ca,
  }),
};

/** @type {import("../services-frame/server.mjs").Server} */
const spare = {
  ...main,
  name: "clickhouse-spare",
  about: "A second ClickHouse engine, for tests that stop, kill and restart it",
  ports: { main: 28124, tls: 28444 },
  env: (means) => ({ MQB_TEST_CLICKHOUSE_SPARE_URL: `http://${LOGIN}@127.0.0.1:${means.ports["main"]}` }),
};

export default [main, spare];

/** @param {import("../services-frame/server.mjs").Means} means */
function engine(means) {
  return join(means.prefix, `chdb-core-${CHDB_VERSION}`);
}
