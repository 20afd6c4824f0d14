import { realpathSync } from "node:fs";
import { availableParallelism, homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { defaultServerConditions } from "vite";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { LongestFirst } from "./scripts/testing/longest-first.ts";

// The `@mqb/source` condition resolves workspace packages to `src`, so only tests that spawn the CLI need a build.
// Node does not use the bundler condition `module`, which selects builds of the AWS SDK that it cannot load.
const conditions = ["@mqb/source", ...defaultServerConditions.filter((condition) => condition !== "module")];

// Tests compare paths, so the temporary directory must not be a symbolic link. That of macOS is also too long for Unix sockets.
process.env["TMPDIR"] = realpathSync(process.platform === "darwin" ? "/tmp" : tmpdir());

/** With V8's small initial heap, a worker spends up to a fifth of its time on garbage collection. Threads reject these flags. */
const execArgv = ["--initial-old-space-size=512", "--min-semi-space-size=16"];

const BUNDLE_CLI = "./scripts/testing/bundle-cli.ts";

function files(suffix: string): string[] {
  return [`{packages,plugins,apps,templates,tests}/*/test/**/*${suffix}`, `scripts/test/**/*${suffix}`];
}

/** A project, by default for the files named `*.NAME.test.ts`. CONTRIBUTING.md describes the tiers. */
function project(name: string, options: TestProjectInlineConfiguration["test"] = {}): TestProjectInlineConfiguration {
  const globalSetup = name === "unit" ? [] : [BUNDLE_CLI];
  return { extends: true, test: { name, include: files(`.${name}.test.ts`), pool: "forks", globalSetup, ...options } };
}

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    // Vitest's default leaves one core idle, which is half of a two-core machine.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    reporters: ["default", "./scripts/testing/summary-reporter.ts"],
    // Overwrite recycled buffers, so that code that still references one fails.
    // Test servers are on loopback, which a developer's proxy cannot reach.
    // Tests that give the CLI a temporary home directory still share its code cache.
    // Files run in parallel, so their routes cannot share the default metrics port.
    env: {
      MQB__METRICS_ADDR: "127.0.0.1:0",
      MQB_BUFFER_REUSE: "poison",
      no_proxy: "localhost,127.0.0.0/8,::1",
      XDG_CACHE_HOME: process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
    },
    sequence: { sequencer: LongestFirst },
    // Bridges log warnings by default. Show them only for tests that fail.
    silent: "passed-only",
    coverage: { include: ["{packages,plugins,apps}/*/src/**/*.ts"], reporter: ["text-summary", "html", "lcov"] },
    restoreMocks: true,
    unstubEnvs: true,
    unstubGlobals: true,
    // Timeouts only detect hangs. They are generous because a loaded machine is many times slower.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 60_000 } },
    // Without isolation, a worker loads core, the test kit and the client libraries once instead of once per file.
    projects: [
      project("unit", {
        include: files(".test.ts"),
        exclude: ["**/node_modules/**", "**/*.{smoke,e2e,integration,nightly}.test.ts"],
        pool: "threads",
        isolate: false,
        server: { deps: { inline: [/mqb-plugin-/] } },
      }),
      project("smoke", { isolate: false }),
      // These two tiers are one project, because Vitest replaces a worker whenever the next file is of another project.
      project("system", {
        include: files(".{e2e,integration}.test.ts"),
        globalSetup: [BUNDLE_CLI, "./scripts/testing/pack-once.ts"],
        isolate: false,
        execArgv,
      }),
      project("nightly", { fileParallelism: false, testTimeout: 600_000 }),
    ],
  },
});
