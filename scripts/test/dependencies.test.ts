import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { root, workspacePackages } from "../workspace.mjs";

const manifests = new Map(workspacePackages().map(({ name, manifest }) => [name, manifest]));

/** The workspace packages that npm installs with a package, and their direct third-party dependencies. */
function installedWith(packageName: string): string[] {
  const installed = new Set([packageName]);
  for (const name of installed) {
    const {
      dependencies,
      optionalDependencies,
      peerDependencies = {},
      peerDependenciesMeta,
    } = manifests.get(name) ?? {};
    const peers = Object.keys(peerDependencies).filter((peer) => !peerDependenciesMeta?.[peer]?.optional);
    for (const dependency of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]) {
      installed.add(dependency);
    }
  }
  return [...installed];
}

it.each([
  ["@mqb/cli", "@mqb/sql", "@mqb/verify"],
  ["@mqb/cli", "@modelcontextprotocol/sdk", "@mqb/mcp"],
  ["@mqb/http", "@mqb/parquet", "@mqb/download"],
  ["@mqb/http", "hyparquet", "@mqb/download"],
])("%s does not install %s, which comes with %s", (base, dependency, optional) => {
  expect(installedWith(base)).not.toContain(dependency);
  expect(installedWith(optional)).toContain(dependency);
  expect(installedWith("@mqb/all")).toContain(optional);
});

// It is outside the workspace, so that it can be copied. In a clone it runs with the dependencies of examples/package.json.
it("the order service pins the versions of the catalog", () => {
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  const catalog = read("pnpm-workspace.yaml")
    .replace(/"| #.*/g, "")
    .split("\n");
  const { dependencies, devDependencies } = JSON.parse(read("examples/order-service/package.json"));

  const outdated = Object.entries<string>({ ...dependencies, ...devDependencies }).filter(
    ([name, version]) => !manifests.has(name) && !catalog.includes(`  ${name}: ${version}`),
  );
  expect(outdated).toEqual([]);
});
