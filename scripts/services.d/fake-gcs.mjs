import { existsSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "1.44.0";
const LIBRARY = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "mqb-services", `fake-gcs-${VERSION}`);
const BINARY = join(LIBRARY, "fake-gcs-server");

/** @type {import("../services-frame/server.mjs").Server} */
export default {
  name: "fake-gcs",
  about: "fake-gcs-server, a Google Cloud Storage emulator; it keeps its data in memory",
  ports: { main: 29020 },
  isInstalled: () => existsSync(BINARY),
  async install(means) {
    if (existsSync(BINARY)) return;
    const draft = `${LIBRARY}.${process.pid}`;
    const inherited = /** @type {Record<string, string>} */ (process.env);
    const PATH = `${inherited["PATH"]}:/usr/local/go/bin`;
    const env = { ...inherited, PATH, GOBIN: draft, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
    try {
      const module = `github.com/fsouza/fake-gcs-server@v${VERSION}`;
      await means.run(["go", "install", "-buildvcs=false", module], { env, asRoot: true });
      if (!existsSync(BINARY)) renameSync(draft, LIBRARY);
    } finally {
      rmSync(draft, { recursive: true, force: true });
    }
  },
  start(means) {
    const port = `${means.ports["main"]}`;
    const address = ["-host", "127.0.0.1", "-port", port, "-public-host", `127.0.0.1:${port}`];
    const flags = ["-scheme", "http", "-external-url", `http://127.0.0.1:${port}`, "-backend", "memory"];
    return means.spawn([BINARY, ...address, ...flags]);
  },
  async ready(means) {
    const url = `http://127.0.0.1:${means.ports["main"]}/storage/v1/b`;
    const response = await fetch(url, { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(`responded with ${response.status}`);
  },
  env: (means) => ({ MQB_TEST_GCS_URL: `http://127.0.0.1:${means.ports["main"]}` }),
};
