import { existsSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "1.44.0";
const LIBRARY = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "mqb-services", `fake-gcs-${VERSION}`);
const BINARY = join(LIBRARY, "fake-gcs-server");

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "fake-gcs",
  description: "fake-gcs-server, a Google Cloud Storage emulator; it keeps its data in memory",
  ports: { main: 29020 },
  isInstalled: () => existsSync(BINARY),
  async install(runtime) {
    if (existsSync(BINARY)) return;
    const staging = `${LIBRARY}.${process.pid}`;
    const inherited = /** @type {Record<string, string>} */ (process.env);
    const PATH = `${inherited["PATH"]}:/usr/local/go/bin`;
    const env = { ...inherited, PATH, GOBIN: staging, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
    try {
      const module = `github.com/fsouza/fake-gcs-server@v${VERSION}`;
      await runtime.run(["go", "install", "-buildvcs=false", module], { env, asRoot: true });
      if (!existsSync(BINARY)) renameSync(staging, LIBRARY);
    } finally {
      rmSync(staging, { recursive: true, force: true });
    }
  },
  start(runtime) {
    const port = `${runtime.ports["main"]}`;
    const address = ["-host", "127.0.0.1", "-port", port, "-public-host", `127.0.0.1:${port}`];
    const flags = ["-scheme", "http", "-external-url", `http://127.0.0.1:${port}`, "-backend", "memory"];
    return runtime.spawn([BINARY, ...address, ...flags]);
  },
  async ready(runtime) {
    const url = `http://127.0.0.1:${runtime.ports["main"]}/storage/v1/b`;
    const response = await fetch(url, { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(`responded with ${response.status}`);
  },
  env: (runtime) => ({ MQB_TEST_GCS_URL: `http://127.0.0.1:${runtime.ports["main"]}` }),
};
