import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { mavenLibrary } from "../services-lib/maven.mjs";

const VERSION = "3.2.0.Final";
const { folder, isInstalled, install } = mavenLibrary("debezium", [
  `io.debezium:debezium-embedded:${VERSION}`,
  `io.debezium:debezium-connector-postgres:${VERSION}`,
  "org.slf4j:slf4j-simple:1.7.36",
]);
const FRONT = fileURLToPath(new URL("DebeziumFront.java", import.meta.url));

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "debezium",
  description: "Debezium's embedded engine and PostgreSQL connector, behind the HTTP front in DebeziumFront.java",
  packages: ["default-jdk-headless", "maven"],
  ports: { main: 28083 },
  waitSeconds: 120,
  isInstalled,
  install,
  start(runtime) {
    const flags = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx384m"];
    const logging = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn";
    return runtime.spawn(["java", ...flags, logging, "-cp", join(folder, "*"), FRONT, `${runtime.ports["main"]}`]);
  },
  async ready(runtime) {
    const url = `http://127.0.0.1:${runtime.ports["main"]}/ready`;
    const response = await fetch(url, { signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error(`responded with ${response.status}`);
  },
  env: (runtime) => ({ MQB_TEST_DEBEZIUM_URL: `http://127.0.0.1:${runtime.ports["main"]}` }),
};
