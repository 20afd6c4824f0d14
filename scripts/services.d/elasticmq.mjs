import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "1.6.14";
const CACHE = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
const LIBRARY = join(CACHE, "mqb-services", `elasticmq-${VERSION}`);
const POM = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>mqb.test</groupId><artifactId>elasticmq</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.elasticmq</groupId><artifactId>elasticmq-server_2.13</artifactId><version>${VERSION}</version></dependency>
  </dependencies>
</project>
`;

export default [
  elasticmq("elasticmq", 29324, false, "ElasticMQ, an SQS server; it keeps its data in memory"),
  elasticmq("elasticmq-spare", 29326, true, "A persistent ElasticMQ, for tests that stop, kill and restart it"),
];

/**
 * @param {string} name
 * @param {number} port
 * @param {boolean} persistent
 * @param {string} description
 * @returns {import("../services-lib/server.mjs").Server}
 */
function elasticmq(name, port, persistent, description) {
  return {
    name,
    description,
    packages: ["default-jre-headless", "maven"],
    ports: { main: port },
    waitSeconds: 120,
    isInstalled: () => existsSync(LIBRARY),
    install,
    start(runtime) {
      const settings = join(runtime.data, "elasticmq.conf");
      const lines = [
        'include classpath("reference.conf")',
        `node-address { protocol = http, host = "127.0.0.1", port = ${runtime.ports["main"]}, context-path = "" }`,
        `rest-sqs { bind-hostname = "127.0.0.1", bind-port = ${runtime.ports["main"]}, sqs-limits = strict }`,
        "rest-stats.enabled = false",
        "aws { region = us-east-1, accountId = 000000000000 }",
        `messages-storage { enabled = ${persistent}, uri = "jdbc:h2:${runtime.data}/messages;WRITE_DELAY=0" }`,
      ];
      writeFileSync(settings, `${lines.join("\n")}\n`);
      const flags = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m", `-Dconfig.file=${settings}`];
      return runtime.spawn(["java", ...flags, "-cp", `${LIBRARY}/*`, "org.elasticmq.server.Main"]);
    },
    // A persistent server responds shortly before it has restored its queues.
    async ready(runtime) {
      const url = `http://127.0.0.1:${runtime.ports["main"]}/?Action=ListQueues`;
      const response = await fetch(url, { signal: AbortSignal.timeout(5000) });
      if (!response.ok) throw new Error(`responded with ${response.status}`);
    },
    env: (runtime) => ({
      [`MQB_TEST_${name.toUpperCase().replace("-", "_")}_URL`]: `http://127.0.0.1:${runtime.ports["main"]}`,
    }),
  };
}

/** @param {import("../services-lib/server.mjs").Runtime} runtime */
async function install(runtime) {
  if (existsSync(LIBRARY)) return;
  const staging = `${LIBRARY}.${process.pid}`;
  mkdirSync(staging, { recursive: true });
  try {
    writeFileSync(join(staging, "pom.xml"), POM);
    const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";
    const env = /** @type {Record<string, string>} */ (process.env);
    const command = ["mvn", "-B", "-q", "-f", join(staging, "pom.xml"), copy, `-DoutputDirectory=${staging}`];
    await runtime.run(command, { env, asRoot: true });
    if (!existsSync(LIBRARY)) renameSync(staging, LIBRARY);
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}
