import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const VERSION = "2.19.6";
const CACHE = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
/** The name changes with the plugins, so that an earlier installation is not reused. */
const LIBRARY = join(CACHE, `mqb-services/opensearch-${VERSION}-reindex-join`);

const DEPENDENCIES = [
  ["org.opensearch", "opensearch", VERSION],
  ["org.opensearch.plugin", "transport-netty4-client", VERSION],
  ["org.opensearch.plugin", "reindex-client", VERSION],
  ["org.opensearch.plugin", "parent-join-client", VERSION],
  ["org.apache.logging.log4j", "log4j-core", "2.25.4"],
].map(
  ([group, artifact, version]) =>
    `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>`,
);

const POM = `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>mqb.test</groupId><artifactId>opensearch</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>${DEPENDENCIES.join("")}</dependencies>
</project>`;

/** Maven has the server's jars but not its distribution, so this class starts the node. */
const LAUNCHER = `import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.opensearch.common.settings.Settings;
import org.opensearch.index.reindex.ReindexPlugin;
import org.opensearch.join.ParentJoinPlugin;
import org.opensearch.node.InternalSettingsPreparer;
import org.opensearch.node.Node;
import org.opensearch.transport.Netty4Plugin;

public class Launcher extends Node {
  Launcher(Settings settings) {
    super(
        InternalSettingsPreparer.prepareEnvironment(settings, Map.of(), Path.of("config"), () -> "test"),
        List.of(Netty4Plugin.class, ReindexPlugin.class, ParentJoinPlugin.class),
        false);
  }

  public static void main(String[] args) throws Exception {
    Settings.Builder settings = Settings.builder();
    for (String arg : args) settings.put(arg.split("=", 2)[0], arg.split("=", 2)[1]);
    new Launcher(settings.build()).start();
    Thread.currentThread().join();
  }
}`;

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "opensearch",
  description: "OpenSearch 2.19, one node without authentication (nightly tests)",
  packages: ["default-jdk-headless", "maven"],
  ports: { main: 29200, transport: 29300 },
  waitSeconds: 120,
  isInstalled: () => existsSync(LIBRARY),
  async install(runtime) {
    if (existsSync(LIBRARY)) return;
    const staging = `${LIBRARY}.${process.pid}`;
    mkdirSync(staging, { recursive: true });
    writeFileSync(join(staging, "pom.xml"), POM);
    writeFileSync(join(staging, "Launcher.java"), LAUNCHER);
    const options = { env: /** @type {Record<string, string>} */ (process.env), asRoot: true };
    const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";
    await runtime.run(
      ["mvn", "-B", "-q", "-f", join(staging, "pom.xml"), copy, `-DoutputDirectory=${staging}`],
      options,
    );
    await runtime.run(["javac", "-proc:none", "-cp", join(staging, "*"), join(staging, "Launcher.java")], options);
    if (existsSync(LIBRARY)) rmSync(staging, { recursive: true });
    else renameSync(staging, LIBRARY);
  },
  async start(runtime) {
    mkdirSync(join(runtime.data, "config"), { recursive: true });
    await runtime.spawn([
      ...["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-cp", `${join(LIBRARY, "*")}:${LIBRARY}`, "Launcher"],
      ...[`path.home=${runtime.data}`, "discovery.type=single-node", "network.host=127.0.0.1"],
      ...[`http.port=${runtime.ports["main"]}`, `transport.port=${runtime.ports["transport"]}`],
      ...["http.type=netty4", "transport.type=netty4", "cluster.routing.allocation.disk.threshold_enabled=false"],
    ]);
  },
  async ready(runtime) {
    const url = `http://127.0.0.1:${runtime.ports["main"]}/_cluster/health?wait_for_status=yellow`;
    const response = await fetch(url, { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(await response.text());
  },
  env: (runtime) => ({ MQB_TEST_OPENSEARCH_URL: `http://127.0.0.1:${runtime.ports["main"]}` }),
};
