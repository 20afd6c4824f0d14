import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { loadServers } from "../services-lib/servers.mjs";
import { groupByServers } from "../testing/packages.mjs";
import { Results } from "../testing/results.mjs";
import { workspacePackages } from "../workspace.mjs";

const folder = mkdtempSync(join(tmpdir(), "mqb-results-"));
afterAll(() => rmSync(folder, { recursive: true }));
const files = [join(folder, "a.json"), join(folder, "b.json")];
const green = { passed: 2, skipped: 1, failures: [] };

function report(exitCode: number, ...counts: object[]): string {
  const results = new Results();
  results.collect(files, () => {
    for (const [i, count] of counts.entries()) writeFileSync(files[i]!, JSON.stringify(count));
    return exitCode;
  });
  return results.format();
}

it("adds up packages and lists each failure once, before the totals", () => {
  expect(report(1, green, { ...green, failures: ["x"] })).toBe("FAILED: x\n4 passed, 1 failed, 2 skipped");
});

it("fails when a package reports nothing, even if its previous run passed", () => {
  expect(report(0, green, green)).toBe("4 passed, 0 failed, 2 skipped");
  expect(report(0, green)).toMatch(/b\.json is missing\n2 passed, 1 failed, 1 skipped$/);
});

it("fails when the runner fails although every test passed", () => {
  expect(report(3, green, green)).toMatch(/exited with 3\n4 passed, 1 failed/);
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

it("never runs a package with serial tests together with another user of its servers", () => {
  const servers = { reader: ["a"], both: ["a", "b"], none: undefined, A: ["a"], B: ["b"], A2: ["a"] };
  const packages = Object.entries(servers).map(([name, testServices]) => ({
    name,
    folder: name,
    manifest: { testServices },
  }));
  const groups = groupByServers(packages, ({ name }) => /^[A-Z]/.test(name));
  expect(groups.map((group) => group.map(({ name }) => name))).toEqual([
    ["A", "B", "none"],
    ["A2"],
    ["reader", "both"],
  ]);
});
