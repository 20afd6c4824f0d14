import { createHash } from "node:crypto";
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const COPY_DEPENDENCIES = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";

/**
 * The jars of some Maven artifacts and their dependencies. They are stored outside the clone and the scratch directory,
 * so that a fresh checkout reuses them.
 * @param {string} name
 * @param {readonly string[]} artifacts each as `group:artifact:version`
 */
export function mavenLibrary(name, artifacts) {
  const dependencies = artifacts.map((coordinates) => {
    const [group, artifact, version] = coordinates.split(":");
    return `    <dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version></dependency>\n`;
  });
  const pom = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>mqb.test</groupId><artifactId>${name}</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
${dependencies.join("")}  </dependencies>
</project>
`;
  const folder = join(
    process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
    "mqb-services",
    `${name}-${createHash("sha256").update(pom).digest("hex").slice(0, 12)}`,
  );
  const isInstalled = () => existsSync(folder);

  /**
   * Downloads the jars from the configured Maven repository.
   * @param {import("./server.mjs").Runtime} runtime
   */
  async function install(runtime) {
    if (isInstalled()) return;
    const staging = `${folder}.${process.pid}`;
    mkdirSync(staging, { recursive: true });
    try {
      writeFileSync(join(staging, "pom.xml"), pom);
      const env = /** @type {Record<string, string>} */ (process.env);
      const options = ["-B", "-q", "-f", join(staging, "pom.xml"), `-DoutputDirectory=${staging}`];
      await runtime.run(["mvn", ...options, COPY_DEPENDENCIES], { env, asRoot: true });
      if (!isInstalled()) renameSync(staging, folder);
    } finally {
      rmSync(staging, { recursive: true, force: true });
    }
  }

  return { folder, isInstalled, install };
}
