import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "2.15.3";
const OLD_BINARY = "/usr/sbin/nats-server";
const USER = "mqb";
const PASSWORD = "test-password";
const TOKEN = "test-token";
/** The public key of the seed below. */
const NKEY = "UBLIBNZ5OTPZOKVIGZR55GU5MR2UZFCC2NVZT6RU2VCPU5HAK6VFSRTY";
const NKEY_SEED = "SUAFH6IX5VOFGZDKEHB3XFIUXU4N3PXGUWSRITNT6RNICPUTZW73LG4N4Q";

/** Some tests send a 1 MiB payload plus headers. */
const LARGE = "max_payload: 2MB";

/** Outside the clone and the scratch directory, so that a fresh checkout reuses the build. */
const LIBRARY = join(
  process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
  "mqb-services",
  `nats-server-${VERSION}`,
);
const BINARY = join(LIBRARY, "nats-server");

/** Default locations of Go, if it is not on the PATH. */
const GO_FOLDERS = ["/usr/local/go/bin", "/usr/lib/go/bin"];

/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */

/** @type {import("../services-lib/server.mjs").Server} */
const open = {
  ...current(),
  name: "nats",
  description: `nats-server ${VERSION} with JetStream, open`,
  ports: { main: 24222, monitor: 24322 },
  start: (runtime) => run(runtime, BINARY, "main", "monitor", LARGE),
  ready: (runtime) => healthy(runtime, "monitor"),
  env: (runtime) => ({
    MQB_TEST_NATS_URL: address(runtime, "main"),
    MQB_TEST_NATS_SERVER: BINARY,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const spare = {
  ...open,
  name: "nats-spare",
  description: "A second nats-server, for tests that stop, kill and restart it",
  ports: { main: 24232, monitor: 24332 },
  env: (runtime) => ({ MQB_TEST_NATS_SPARE_URL: address(runtime, "main") }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const secured = {
  ...current(),
  name: "nats-auth",
  description:
    "nats-server with users (password or nkey), a token, TLS, TLS with client certificates: a process for each",
  ports: {
    main: 24242,
    token: 24243,
    tls: 24244,
    mtls: 24245,
    "main-monitor": 24342,
    "token-monitor": 24343,
    "tls-monitor": 24344,
    "mtls-monitor": 24345,
  },
  async start(runtime) {
    const { ca, certificate, key } = await runtime.certificates();
    const files = `cert_file: "${certificate}", key_file: "${key}"`;
    const users = `users: [{ user: "${USER}", password: "${PASSWORD}" }, { nkey: "${NKEY}" }]`;
    await run(runtime, BINARY, "main", "main-monitor", `authorization { timeout: 60, ${users} }`);
    await run(runtime, BINARY, "token", "token-monitor", `authorization { timeout: 60, token: "${TOKEN}" }`);
    await run(runtime, BINARY, "tls", "tls-monitor", `tls { timeout: 60, ${files} }`);
    await run(runtime, BINARY, "mtls", "mtls-monitor", `tls { timeout: 60, ${files}, ca_file: "${ca}", verify: true }`);
  },
  async ready(runtime) {
    for (const role of ["main", "token", "tls", "mtls"]) await healthy(runtime, `${role}-monitor`);
  },
  env: (runtime) => ({
    MQB_TEST_NATS_AUTH_URL: address(runtime, "main"),
    MQB_TEST_NATS_USER: USER,
    MQB_TEST_NATS_PASSWORD: PASSWORD,
    MQB_TEST_NATS_NKEY_SEED: NKEY_SEED,
    MQB_TEST_NATS_TOKEN_URL: address(runtime, "token"),
    MQB_TEST_NATS_TOKEN: TOKEN,
    MQB_TEST_NATS_TLS_URL: `tls://localhost:${runtime.ports["tls"]}`,
    MQB_TEST_NATS_MTLS_URL: `tls://localhost:${runtime.ports["mtls"]}`,
    MQB_TEST_CA_FILE: runtime.ca,
  }),
};

/** @type {import("../services-lib/server.mjs").Server} */
const old = {
  name: "nats-old",
  description: "nats-server 2.9 of Debian, open",
  packages: ["nats-server"],
  ports: { main: 24252, monitor: 24352 },
  isInstalled: () => existsSync(OLD_BINARY),
  start: (runtime) => run(runtime, OLD_BINARY, "main", "monitor", LARGE),
  ready: (runtime) => healthy(runtime, "monitor"),
  env: (runtime) => ({ MQB_TEST_NATS_OLD_URL: address(runtime, "main") }),
};

const ROUTE_PORTS = [26452, 26455, 26458];

/**
 * One server per node, so that a test can kill one of them.
 * @type {import("../services-lib/server.mjs").Server[]}
 */
const nodes = ROUTE_PORTS.map((route, index) => ({
  ...current(),
  name: `nats-node${index + 1}`,
  description: `Node ${index + 1} of a JetStream cluster of three`,
  ports: { main: route - 2, monitor: route - 1, route },
  start(runtime) {
    const routes = ROUTE_PORTS.map((port) => `"nats://127.0.0.1:${port}"`).join(", ");
    const cluster = `cluster { name: mqb, listen: "127.0.0.1:${runtime.ports["route"]}", routes: [${routes}] }`;
    return run(runtime, BINARY, "main", "monitor", cluster);
  },
  // The full check needs a quorum, and the other nodes may start later.
  ready: (runtime) => healthy(runtime, "monitor", "?js-enabled-only=true"),
  env: (runtime) => ({ [`MQB_TEST_NATS_NODE${index + 1}_URL`]: address(runtime, "main") }),
}));

export default [open, spare, secured, old, ...nodes];

function current() {
  return { packages: ["openssl"], isInstalled: () => existsSync(BINARY), install: build };
}

/**
 * Builds the server using the configured Go module proxy.
 * @param {Runtime} runtime
 */
async function build(runtime) {
  if (existsSync(BINARY)) return;
  const staging = `${LIBRARY}.${process.pid}`;
  const inherited = /** @type {Record<string, string>} */ (process.env);
  const path = [inherited["PATH"], ...GO_FOLDERS].filter(Boolean).join(":");
  const env = { ...inherited, PATH: path, GOBIN: staging, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
  try {
    await runtime.run(["go", "install", "-buildvcs=false", `github.com/nats-io/nats-server/v2@v${VERSION}`], {
      env,
      asRoot: true,
    });
    if (!existsSync(BINARY)) renameSync(staging, LIBRARY);
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

/**
 * @param {Runtime} runtime
 * @param {string} binary
 * @param {string} role
 * @param {string} monitor
 */
async function run(runtime, binary, role, monitor, more = "") {
  const store = join(runtime.data, role);
  mkdirSync(store, { recursive: true });
  const file = join(runtime.data, `${role}.conf`);
  // Acknowledged data is in the page cache, so it survives SIGKILL.
  const limits = "max_memory_store: 256MB, max_file_store: 8GB";
  const lines = [
    `server_name: "mqb-${runtime.ports[role]}"`,
    `listen: "127.0.0.1:${runtime.ports[role]}"`,
    `http: "127.0.0.1:${runtime.ports[monitor]}"`,
    `jetstream { store_dir: "${store}", ${limits} }`,
    more,
  ];
  writeFileSync(file, `${lines.join("\n")}\n`, { mode: 0o600 });
  await runtime.spawn([binary, "-c", file], { role });
}

/**
 * Succeeds once JetStream has recovered its streams.
 * @param {Runtime} runtime
 * @param {string} monitor
 */
async function healthy(runtime, monitor, query = "") {
  const response = await fetch(`http://127.0.0.1:${runtime.ports[monitor]}/healthz${query}`, {
    signal: AbortSignal.timeout(2000),
  });
  if (!response.ok) throw new Error(`the health check returned ${response.status}: ${await response.text()}`);
}

/**
 * @param {Runtime} runtime
 * @param {string} role
 */
function address(runtime, role) {
  return `nats://127.0.0.1:${runtime.ports[role]}`;
}
