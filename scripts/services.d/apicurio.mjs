import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "2.3.1.Final";
const APP = `apicurio-registry-app-${VERSION}`;
const LIBRARY = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "mqb-services", APP);

/** @param {import("../services-frame/server.mjs").Means} means */
const url = (means) => `http://127.0.0.1:${means.ports["main"]}/apis/ccompat/v6`;

/** @type {import("../services-frame/server.mjs").Server} */
export default {
  name: "apicurio",
  about: "Apicurio Registry with the Confluent Schema Registry API; schemas are kept in memory",
  packages: ["default-jre-headless", "maven"],
  ports: { main: 28581 },
  waitSeconds: 120,
  isInstalled: () => existsSync(LIBRARY),
  async install(means) {
    if (existsSync(LIBRARY)) return;
    const draft = `${LIBRARY}.${process.pid}`;
    mkdirSync(draft, { recursive: true });
    const options = { env: /** @type {Record<string, string>} */ (process.env), asRoot: true };
    const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy";
    const artifact = `io.apicurio:apicurio-registry-app:${VERSION}:tar.gz:all`;
    await means.run(["mvn", "-B", "-q", copy, `-Dartifact=${artifact}`, `-DoutputDirectory=${draft}`], options);
    const archive = join(draft, `${APP}-all.tar.gz`);
    await means.run(["tar", "-xzf", archive, "-C", draft], options);
    rmSync(archive);
    renameSync(draft, LIBRARY);
  },
  start: (means) =>
    means.spawn([
      ...["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-Dquarkus.http.host=127.0.0.1"],
      ...[`-Dquarkus.http.port=${means.ports["main"]}`, "-jar", join(LIBRARY, `${APP}-runner.jar`)],
    ]),
  async ready(means) {
    const response = await fetch(`${url(means)}/subjects`, { signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error(`responded with ${response.status}`);
  },
  env: (means) => ({ MQB_TEST_SCHEMA_REGISTRY_URL: url(means) }),
};
