import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { loadServers } from "../services-lib/servers.mjs";
import { Results } from "../testing/results.mjs";
import { filesOfTier, nightlyFiles } from "../testing/tiers.mjs";
import { root, workspacePackages } from "../workspace.mjs";

const green = { passed: 2, skipped: 1, failures: [] };

it.each([
  ["passed", 0, green, "2 passed, 0 failed, 1 skipped"],
  ["has a failed test", 1, { ...green, failures: ["x"] }, "FAILED: x\n2 passed, 1 failed, 1 skipped"],
  ["failed outside its tests", 3, green, "FAILED: the test run exited with 3\n2 passed, 1 failed, 1 skipped"],
  ["wrote no summary", 0, undefined, "FAILED: the test run did not finish (0)\n0 passed, 1 failed, 0 skipped"],
])("reports a run that %s", (_, status, summary, expected) => {
  const results = new Results();
  results.addRun(status, summary);
  expect(results.format()).toBe(expected);
});

it("finds a definition for every server that a package declares, and no port is used twice", async () => {
  const servers = await loadServers();
  const declared = workspacePackages().flatMap(({ manifest }) => [manifest.testServices, manifest.nightlyServices]);
  expect(declared.flat().filter((name) => name !== undefined && !servers.has(name))).toEqual([]);
  const ports = [...servers.values()].flatMap((server) => Object.values(server.ports));
  expect(ports.filter((port, i) => ports.indexOf(port) !== i)).toEqual([]);
});

it("runs tests of every library and plugin in `npm test`", () => {
  const untested = workspacePackages().filter(({ manifest }) => manifest.exports && !manifest.scripts?.test);
  expect(untested.map(({ name }) => name)).toEqual([]);
});

it("locks a spare server in every integration test that names one", () => {
  const read = (file: string) => readFileSync(join(root, file), "utf8");
  const files = workspacePackages().flatMap(({ folder }) => filesOfTier(folder, "integration"));
  const users = files.filter((file) => /SPARE|[-_]spare"/.test(read(file)));

  expect(users).toContain("plugins/kafka/test/restart.integration.test.ts");
  expect(users.filter((file) => !read(file).includes("lockServer("))).toEqual([]);
});

it("selects for the nightly run only the files that add to CI", () => {
  const files = nightlyFiles("plugins/kafka");

  expect(files).toContain("plugins/kafka/test/cluster.nightly.test.ts");
  expect(files).toContain("plugins/kafka/test/join-timeouts.integration.test.ts");
  expect(files).not.toContain("plugins/kafka/test/restart.integration.test.ts");
});
