import { cpSync, existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Must match otlp-receiver/go.mod. */
const VERSION = "0.165.0";
const CACHE = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "mqb-services");
const BINARY = join(CACHE, `otlp-receiver-${VERSION}`);

/** @type {import("../services-lib/server.mjs").Server} */
const otlp = {
  name: "otlp",
  description: `The OTLP/HTTP receiver of the OpenTelemetry Collector ${VERSION}; writes spans to a file`,
  ports: { main: 24318 },
  isInstalled: () => existsSync(BINARY),
  async install(runtime) {
    if (existsSync(BINARY)) return;
    const build = `${BINARY}.${process.pid}`;
    mkdirSync(CACHE, { recursive: true });
    cpSync(fileURLToPath(new URL("otlp-receiver", import.meta.url)), build, { recursive: true });
    const inherited = /** @type {Record<string, string>} */ (process.env);
    const PATH = `${inherited["PATH"]}:/usr/local/go/bin:/usr/lib/go/bin`;
    const env = { ...inherited, PATH, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
    try {
      await runtime.run(["go", "build", "-C", build, "-mod=mod", "-buildvcs=false", "-o", "out"], {
        env,
        asRoot: true,
      });
      renameSync(join(build, "out"), BINARY);
    } finally {
      rmSync(build, { recursive: true, force: true });
    }
  },
  start: (runtime) => runtime.spawn([BINARY, `127.0.0.1:${runtime.ports["main"]}`, join(runtime.data, "spans.jsonl")]),
  async ready(runtime) {
    const response = await fetch(`http://127.0.0.1:${runtime.ports["main"]}/v1/traces`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: "{}",
      signal: AbortSignal.timeout(2000),
    });
    if (!response.ok) throw new Error(`an empty export failed with HTTP ${response.status}`);
  },
  env: (runtime) => ({
    MQB_TEST_OTLP_URL: `http://127.0.0.1:${runtime.ports["main"]}`,
    MQB_TEST_OTLP_FILE: join(runtime.data, "spans.jsonl"),
  }),
};

export default otlp;
