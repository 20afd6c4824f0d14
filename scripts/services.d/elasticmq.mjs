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
 * @param {string} about
 * @returns {import("../services-frame/server.mjs").Server}
 */
function elasticmq(name, port, persistent, about) {
  return {
    name,
    about,
    packages: ["default-jre-headless", "maven"],
    ports: { main: port },
    waitSeconds: 120,
    isInstalled: () => existsSync(LIBRARY),
    install,
    start(means) {
      const settings = join(means.data, "elasticmq.conf");
      const lines = [
        'include classpath("reference.conf")',
        `node-address { protocol = http, host = "127.0.0.1", port = ${means.ports["main"]}, context-path = "" }`,
        `rest-sqs { bind-hostname = "127.0.0.1", bind-port = ${means.ports["main"]}, sqs-limits = strict }`,
        "rest-stats.enabled = false",
        "aws { region = us-east-1, accountId = 000000000000 }",
        `messages-storage { enabled = ${persistent}, uri = "jdbc:h2:${means.data}/messages;WRITE_DELAY=0" }`,
      ];
      writeFileSync(settings, `${lines.join("\n")}\n`);
      const flags = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m", `-Dconfig.file=${settings}`];
      return means.spawn(["java", ...flags, "-cp", `${LIBRARY}/*`, "org.elasticmq.server.Main"]);
    },
    // A persistent server responds shortly before it has restored its queues.
    async ready(means) {
      const url = `http://127.0.0.1:${means.ports["main"]}/?Action=ListQueues`;
      const response = await fetch(url, { signal: AbortSignal.timeout(5000) });
      if (!response.ok) throw new Error(`responded with ${response.status}`);
    },
    env: (means) => ({
      [`MQB_TEST_${name.toUpperCase().replace("-", "_")}_URL`]: `http://127.0.0.1:${means.ports["main"]}`,
    }),
  };
}

/** @param {import("../services-frame/server.mjs").Means} means */
async function install(means) {
  if (existsSync(LIBRARY)) return;
  const draft = `${LIBRARY}.${process.pid}`;
  mkdirSync(draft, { recursive: true });
  try {
    writeFileSync(join(draft, "pom.xml"), POM);
    const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";
    const env = /** @type {Record<string, string>} */ (process.env);
    const command = ["mvn", "-B", "-q", "-f", join(draft, "pom.xml"), copy, `-DoutputDirectory=${draft}`];
    await means.run(command, { env, asRoot: true });
    if (!existsSync(LIBRARY)) renameSync(draft, LIBRARY);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}
