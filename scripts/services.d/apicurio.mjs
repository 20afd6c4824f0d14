import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "2.3.1.Final";
const APP = `apicurio-registry-app-${VERSION}`;
const LIBRARY = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "mqb-services", APP);

/** @param {import("../services-lib/server.mjs").Runtime} runtime */
const url = (runtime) => `http://127.0.0.1:${runtime.ports["main"]}/apis/ccompat/v6`;

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "apicurio",
  description: "Apicurio Registry with the Confluent Schema Registry API; schemas are kept in memory",
  packages: ["default-jre-headless", "maven"],
  ports: { main: 28581 },
  waitSeconds: 120,
  isInstalled: () => existsSync(LIBRARY),
  async install(runtime) {
    if (existsSync(LIBRARY)) return;
    const staging = `${LIBRARY}.${process.pid}`;
    mkdirSync(staging, { recursive: true });
    const options = { env: /** @type {Record<string, string>} */ (process.env), asRoot: true };
    const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy";
    const artifact = `io.apicurio:apicurio-registry-app:${VERSION}:tar.gz:all`;
    await runtime.run(["mvn", "-B", "-q", copy, `-Dartifact=${artifact}`, `-DoutputDirectory=${staging}`], options);
    const archive = join(staging, `${APP}-all.tar.gz`);
    await runtime.run(["tar", "-xzf", archive, "-C", staging], options);
    rmSync(archive);
    renameSync(staging, LIBRARY);
  },
  start: (runtime) =>
    runtime.spawn([
      ...["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-Dquarkus.http.host=127.0.0.1"],
      ...[`-Dquarkus.http.port=${runtime.ports["main"]}`, "-jar", join(LIBRARY, `${APP}-runner.jar`)],
    ]),
  async ready(runtime) {
    const response = await fetch(`${url(runtime)}/subjects`, { signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error(`responded with ${response.status}`);
  },
  env: (runtime) => ({ MQB_TEST_SCHEMA_REGISTRY_URL: url(runtime) }),
};
