import { realpathSync } from "node:fs";
import { availableParallelism, homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { defaultServerConditions } from "vite";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";

// The `@mqb/source` condition resolves workspace packages to `src`, so only tests that spawn the CLI need a build.
// Node does not use the bundler condition `module`, which selects builds of the AWS SDK that it cannot load.
const conditions = ["@mqb/source", ...defaultServerConditions.filter((condition) => condition !== "module")];

// Set by scripts/test.mjs to a directory that lives as long as one run, so its entries are never stale.
const moduleCache = process.env["MQB_VITEST_CACHE"];

// Tests compare paths, so the temporary directory must not be a symbolic link. That of macOS is also too long for Unix sockets.
process.env["TMPDIR"] = realpathSync(process.platform === "darwin" ? "/tmp" : tmpdir());

/** With V8's small initial heap, a worker spends up to a fifth of its time on garbage collection. Threads reject these flags. */
const execArgv = ["--initial-old-space-size=512", "--min-semi-space-size=16"];

function files(suffix: string): string[] {
  return [`{packages,plugins,apps,templates,tests}/*/test/**/*${suffix}`, `scripts/test/**/*${suffix}`];
}

/** A project for the files named `*.NAME.test.ts`. CONTRIBUTING.md describes the tiers. */
function tier(name: string, options: TestProjectInlineConfiguration["test"] = {}): TestProjectInlineConfiguration {
  const globalSetup = name === "unit" ? [] : ["./scripts/testing/bundle-cli.ts"];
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
    env: {
      MQB_BUFFER_REUSE: "poison",
      no_proxy: "localhost,127.0.0.0/8,::1",
      XDG_CACHE_HOME: process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"),
    },
    experimental: moduleCache ? { fsModuleCache: true, fsModuleCachePath: moduleCache } : {},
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
      tier("unit", {
        include: files(".test.ts"),
        exclude: ["**/node_modules/**", "**/*.{smoke,e2e,integration,serial,nightly}.test.ts"],
        pool: "threads",
        isolate: false,
        server: { deps: { inline: [/mqb-plugin-/] } },
      }),
      tier("smoke", { isolate: false }),
      tier("e2e", { isolate: false, execArgv }),
      tier("integration", { isolate: false, execArgv }),
      tier("serial", { isolate: false, execArgv, fileParallelism: false, sequence: { groupOrder: 1 } }),
      tier("nightly", { fileParallelism: false, testTimeout: 600_000 }),
    ],
  },
});
