import { probe } from "../services-lib/probe.mjs";

const PASSWORD = "test-password";

/** @type {import("../services-lib/server.mjs").Server} */
const open = {
  ...common(),
  name: "redis",
  description: "Redis 8, without a password",
  ports: { main: 26379 },
  start: (runtime) => runtime.spawn([...command(runtime), "--port", `${runtime.ports["main"]}`]),
  ready: (runtime) => ping(runtime.ports["main"] ?? 0, "PING\r\n"),
  env: (runtime) => ({ MQB_TEST_REDIS_URL: `redis://127.0.0.1:${runtime.ports["main"]}` }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const secured = {
  ...common(),
  name: "redis-auth",
  description: "Redis with a password, and with TLS on a second port",
  ports: { main: 26380, tls: 26381 },
  async start(runtime) {
    const { ca, certificate, key } = await runtime.certificates();
    const ports = ["--port", `${runtime.ports["main"]}`, "--tls-port", `${runtime.ports["tls"]}`];
    const tls = ["--tls-ca-cert-file", ca, "--tls-cert-file", certificate, "--tls-key-file", key];
    await runtime.spawn([...command(runtime), ...ports, ...tls, "--tls-auth-clients", "no", "--requirepass", PASSWORD]);
  },
  ready: (runtime) => ping(runtime.ports["main"] ?? 0, `AUTH ${PASSWORD}\r\nPING\r\n`, "+OK\r\n"),
  env: (runtime) => ({
    MQB_TEST_REDIS_AUTH_URL: `redis://:${PASSWORD}@127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_REDIS_TLS_URL: `rediss://:${PASSWORD}@localhost:${runtime.ports["tls"]}`,
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const spare = {
  ...open,
  name: "redis-spare",
  description: "A second Redis, for tests that stop, kill and restart it",
  ports: { main: 26382 },
  env: (runtime) => ({ MQB_TEST_REDIS_SPARE_URL: `redis://127.0.0.1:${runtime.ports["main"]}` }),
};

export default [open, secured, spare];

function common() {
  return { conda: ["redis-server=8.8.0"], user: "nobody" };
}

/**
 * The append-only file survives a SIGKILL. With `everysec`, a slow fsync would postpone writes that were already confirmed.
 * Snapshots are off, because Redis rejects writes after one has failed.
 * @param {import("../services-lib/server.mjs").Runtime} runtime
 */
function command(runtime) {
  const files = ["--dir", runtime.data, "--save", "", "--appendonly", "yes", "--appendfsync", "no", "--logfile", ""];
  return ["redis-server", "--bind", "127.0.0.1", "--daemonize", "no", "--enable-debug-command", "local", ...files];
}

/**
 * Redis responds with -LOADING while it loads its data.
 * @param {number} port
 * @param {string} request
 */
async function ping(port, request, before = "") {
  const expected = `${before}+PONG\r\n`;
  const response = (await probe(port, request, expected.length)).toString("latin1");
  if (response !== expected) throw new Error(`unexpected response ${JSON.stringify(response)}`);
}
