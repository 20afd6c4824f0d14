import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

const VERSION = "9.5.3";
const NAME = `elasticsearch-${VERSION}`;
/**
 * The only distribution that Elastic publishes on Maven. It is the real server without the optional modules, so it has no
 * delete by query, join fields or scripts. OpenSearch covers the first two.
 */
const ARTIFACT = `org.elasticsearch.distribution.integ-test-zip:elasticsearch:${VERSION}:zip`;

/** @typedef {import("../services-lib/server.mjs").Runtime} Runtime */

/**
 * The distribution is stored with its JDK, where the server's user can read it.
 * @param {Runtime} runtime
 */
const home = (runtime) => join(runtime.prefix, NAME);

/** @param {Runtime} runtime */
const url = (runtime) => `http://127.0.0.1:${runtime.ports["main"]}`;

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "elasticsearch",
  description: "Elasticsearch 9.5, one node without authentication or optional modules (nightly tests)",
  packages: ["maven"],
  conda: ["openjdk=25.0.2"],
  user: "nobody",
  ports: { main: 29210, transport: 29310 },
  waitSeconds: 300,
  isInstalled: (runtime) => existsSync(home(runtime)),
  async install(runtime) {
    if (existsSync(home(runtime))) return;
    const staging = `${home(runtime)}.${process.pid}`;
    mkdirSync(staging, { recursive: true });
    try {
      const options = { env: /** @type {Record<string, string>} */ (process.env), asRoot: true };
      const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:unpack";
      const folders = [`-DoutputDirectory=${staging}`, `-DmarkersDirectory=${staging}`];
      await runtime.run(["mvn", "-B", "-q", copy, `-Dartifact=${ARTIFACT}`, ...folders], options);
      await runtime.run(["chmod", "-R", "a+rX", staging], options);
      if (!existsSync(home(runtime))) renameSync(join(staging, NAME), home(runtime));
    } finally {
      rmSync(staging, { recursive: true, force: true });
    }
  },
  async start(runtime) {
    // The server writes its keystore into the configuration folder.
    const config = join(runtime.data, "config");
    if (!existsSync(config)) await runtime.run(["cp", "-R", join(home(runtime), "config"), config]);

    const settings = {
      "path.data": join(runtime.data, "data"),
      "path.logs": join(runtime.data, "logs"),
      "discovery.type": "single-node",
      "network.host": "127.0.0.1",
      "http.port": runtime.ports["main"],
      "transport.port": runtime.ports["transport"],
      "cluster.routing.allocation.disk.threshold_enabled": false,
      // This distribution cannot configure its security itself, and does not start if it tries.
      "xpack.security.enabled": true,
      "xpack.security.autoconfiguration.enabled": false,
      "xpack.security.authc.anonymous.roles": "superuser",
    };
    const flags = Object.entries(settings).map(([name, value]) => `-E${name}=${value}`);
    const env = {
      ES_JAVA_HOME: join(runtime.prefix, "lib/jvm"),
      ES_JAVA_OPTS: "-Xms512m -Xmx512m -XX:TieredStopAtLevel=1",
      ES_PATH_CONF: config,
    };
    // The script becomes a launcher, whose child is the server. The server exits when the launcher does.
    await runtime.spawn(["bash", join(home(runtime), "bin/elasticsearch"), ...flags], { env });
  },
  async ready(runtime) {
    const health = `${url(runtime)}/_cluster/health?wait_for_status=yellow`;
    const response = await fetch(health, { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(await response.text());
  },
  env: (runtime) => ({ MQB_TEST_ELASTICSEARCH_URL: url(runtime) }),
};
