import { ask } from "../services-frame/probe.mjs";

const PASSWORD = "test-password";

/** @type {import("../services-frame/server.mjs").Server} */
const open = {
  ...common(),
  name: "redis",
  about: "Redis 8, without a password",
  ports: { main: 26379 },
  start: (means) => means.spawn([...command(means), "--port", `${means.ports["main"]}`]),
  ready: (means) => ping(means.ports["main"] ?? 0, "PING\r\n"),
  env: (means) => ({ MQB_TEST_REDIS_URL: `redis://127.0.0.1:${means.ports["main"]}` }),
};

/** @type {import("../services-frame/server.mjs").Server} */
const guarded = {
  ...common(),
  name: "redis-auth",
  about: "Redis with a password, and with TLS on a second port",
  ports: { main: 26380, tls: 26381 },
  async start(means) {
    const { ca, certificate, key } = await means.certificates();
    const ports = ["--port", `${means.ports["main"]}`, "--tls-port", `${means.ports["tls"]}`];
    const tls = ["--tls-ca-cert-file", ca, "--tls-cert-file", certificate, "--tls-key-file", key];
    await means.spawn([...command(means), ...ports, ...tls, "--tls-auth-clients", "no", "--requirepass", PASSWORD]);
  },
  ready: (means) => ping(means.ports["main"] ?? 0, `AUTH ${PASSWORD}\r\nPING\r\n`, "+OK\r\n"),
  env: (means) => ({
    MQB_TEST_REDIS_AUTH_URL: `redis://:${PASSWORD}@127.0.0.1:${means.ports["main"]}`,
    MQB_TEST_REDIS_TLS_URL: `rediss://:${PASSWORD}@localhost:${means.ports["tls"]}`,
    MQB_TEST_CA_FILE: means.ca,
  }),
};

/** @type {import("../services-frame/server.mjs").Server} */
const spare = {
  ...open,
  name: "redis-spare",
  about: "A second Redis, for tests that stop, kill and restart it",
  ports: { main: 26382 },
  env: (means) => ({ MQB_TEST_REDIS_SPARE_URL: `redis://127.0.0.1:${means.ports["main"]}` }),
};

export default [open, guarded, spare];

function common() {
  return { conda: ["redis-server=8.8.0"], user: "nobody" };
}

/**
 * The append-only file survives a SIGKILL. With `everysec`, a slow fsync would postpone writes that were already confirmed.
 * Snapshots are off, because Redis rejects writes after one has failed.
 * @param {import("../services-frame/server.mjs").Means} means
 */
function command(means) {
  const files = ["--dir", means.data, "--save", "", "--appendonly", "yes", "--appendfsync", "no", "--logfile", ""];
  return ["redis-server", "--bind", "127.0.0.1", "--daemonize", "no", "--enable-debug-command", "local", ...files];
}

/**
 * Redis responds with -LOADING while it loads its data.
 * @param {number} port
 * @param {string} question
 */
async function ping(port, question, before = "") {
  const expected = `${before}+PONG\r\n`;
  const answer = (await ask(port, question, expected.length)).toString("latin1");
  if (answer !== expected) throw new Error(`answered ${JSON.stringify(answer)}`);
}
