// Checks the inputs in the turbo.json files: a missing one would hide tests from `--affected`, or restore a stale build.
import { execFileSync } from "node:child_process";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { bootstrap } from "../bootstrap.mjs";
import { workspacePackages } from "../workspace.mjs";
import { WorkspaceCopy } from "./workspace-copy.ts";

let copy: WorkspaceCopy;

function run(command: string, ...args: string[]): string {
  const env = { ...bootstrap({ build: false }), TURBO_SCM_BASE: "HEAD" };
  return execFileSync(command, args, { cwd: copy.folder, env, encoding: "utf8", stdio: "pipe", maxBuffer: 2 ** 28 });
}

beforeAll(() => {
  copy = new WorkspaceCopy();
  run("git", "init");
  run("git", "add", "--all");
  const settings = ["user.name=test", "user.email=test@example.com", "commit.gpgSign=false", "gc.auto=0"];
  run("git", ...settings.flatMap((setting) => ["-c", setting]), "commit", "--quiet", "--message=base");
});
afterEach(() => run("git", "checkout", "."));
afterAll(() => copy[Symbol.dispose]());

const edit = (file: string) => appendFileSync(join(copy.folder, file), "\n");

/** The packages for which Turborepo would run a task, and the cache key of each. */
function plan(name: string, ...options: string[]): Map<string, string> {
  const { tasks } = JSON.parse(run("turbo", "run", name, "--dry=json", ...options)) as {
    tasks: { task: string; package: string; hash: string }[];
  };
  return new Map(tasks.filter(({ task }) => task === name).map((task) => [task.package, task.hash]));
}

const affectedTests = () => [...plan("test:integration", "--affected").keys()];

it("an edit in the Redis plugin affects its tests, but not those of PostgreSQL", () => {
  edit("plugins/redis/src/index.ts");
  const affected = affectedTests();
  expect(affected).toEqual(expect.arrayContaining(["@mqb/redis", "@mqb/broker-tests"]));
  expect(affected).not.toContain("@mqb/postgres");
});

it("an edit in the CLI affects every package whose tests run it", () => {
  const startsCli = String.raw`dist/mqb\.cjs|\.\./mqb"`;
  const files = run("git", "grep", "-lE", startsCli, "--", "*/test/*.ts", "tests/*.ts").split("\n");
  const users = workspacePackages().filter(({ folder }) => files.some((file) => file.startsWith(`${folder}/`)));
  const names = users.map(({ name }) => name);
  expect(names).toContain("@mqb/postgres");

  edit("apps/cli/src/bin.ts");
  const affected = affectedTests();
  const missed = names.filter((name) => !affected.includes(name));
  expect(missed, "these need a turbo.json like that of plugins/postgres").toEqual([]);
  expect(affected).not.toContain("@mqb/redis");
});

it("an edit in a shared test helper affects the packages that import it", () => {
  edit("packages/sql/test/fixtures.ts");
  expect(affectedTests()).toEqual(expect.arrayContaining(["@mqb/postgres", "@mqb/mysql", "@mqb/sqlite"]));
});

it.each([
  { file: "plugins/file/src/index.ts", name: "@mqb/cli", rebuilds: true },
  { file: "apps/ui/index.html", name: "@mqb/ui", rebuilds: true },
  { file: "packages/net/src/index.ts", name: "@mqb/admin", rebuilds: true },
  { file: "scripts/build/package.mjs", name: "@mqb/core", rebuilds: true },
  { file: "plugins/kafka/src/index.ts", name: "@mqb/cli", rebuilds: false },
  { file: "packages/sql/test/fixtures.ts", name: "@mqb/sql", rebuilds: false },
])("an edit in $file rebuilds $name: $rebuilds", ({ file, name, rebuilds }) => {
  const before = plan("build").get(name);
  edit(file);
  expect(plan("build").get(name) !== before).toBe(rebuilds);
});
