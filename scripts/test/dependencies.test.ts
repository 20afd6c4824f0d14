import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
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

/** Collects the packages that are installed with the one in `folder`, by their folders. */
function collectInstalled(folder: string, installed = new Map<string, { name: string; scripts?: object }>()) {
  if (installed.has(folder)) return installed;

  const path = join(folder, "package.json");
  const manifest = JSON.parse(readFileSync(path, "utf8"));
  installed.set(folder, manifest);
  for (const name of Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies })) {
    const candidates = createRequire(path).resolve.paths(`${name}/`)!;
    const found = candidates.map((parent) => join(parent, name)).find(existsSync);
    // The binaries of other platforms are absent.
    if (found) collectInstalled(realpathSync(found), installed);
  }
  return installed;
}

// pnpm fails an installation until the user has approved or denied each script.
it.each(["packages/bridge", "plugins/kafka"])("%s installs no package with an install script", (folder) => {
  const withScript = [...collectInstalled(join(root, folder))].filter(([directory, { scripts = {} }]) => {
    const hasScript = ["preinstall", "install", "postinstall"].some((name) => name in scripts);
    return hasScript || existsSync(join(directory, "binding.gyp"));
  });
  expect(withScript.map(([, { name }]) => name)).toEqual([]);
});

// npm installs both, and cannot read `catalog:`. In a clone, the example runs with the dependencies of examples/package.json.
it.each(["package.json", "examples/order-service/package.json"])("%s pins the versions of the workspace", (file) => {
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  const [, catalog = ""] = read("pnpm-workspace.yaml").replaceAll('"', "").split("\ncatalog:\n");
  const entries = Array.from(catalog.matchAll(/^ {2}(\S+): [\^~]?(\S+)/gm), ([, name, version]) => [name, version]);
  const versions = { ...JSON.parse(read("package.json")).devDependencies, ...Object.fromEntries(entries) };
  const { dependencies, devDependencies } = JSON.parse(read(file));

  const outdated = Object.entries<string>({ ...dependencies, ...devDependencies }).filter(
    ([name, version]) => !manifests.has(name) && (version !== versions[name] || version === "catalog:"),
  );
  expect(outdated).toEqual([]);
});

// With an exact version, npm gives each package its own copy as soon as the application has a newer one.
it.each(["zod", "undici", "yaml", "prom-client"])("the packages accept a range of %s", (name) => {
  expect(readFileSync(join(root, "pnpm-workspace.yaml"), "utf8")).toContain(`\n  ${name}: ^`);
});
