import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, it } from "vitest";
import { root, workspacePackages } from "../workspace.mjs";

const CORE_PLUGIN = "packages/core/src/plugin.ts";
const packages = workspacePackages();

function sourcesOf(folder: string): { file: string; text: string }[] {
  if (!existsSync(join(root, folder, "src"))) return [];
  return readdirSync(join(root, folder, "src"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts"))
    .map((name) => posix.join(folder, "src", name.replaceAll("\\", "/")))
    .map((file) => ({ file, text: readFileSync(join(root, file), "utf8") }));
}

function resolveModule(specifier: string, importer: string): string {
  if (specifier.startsWith(".")) return posix.join(posix.dirname(importer), specifier);
  const owner = packages.find(({ name }) => `${specifier}/`.startsWith(`${name}/`));
  if (!owner) return specifier;
  return posix.join(owner.folder, owner.manifest.exports[specifier.replace(owner.name, ".")]["@mqb/source"]);
}

function namesIn(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, name = ""]) => name);
}

// TypeScript copies an interface for each module through which it is augmented, and the order of the imports decides
// which copy a program sees. The members of the other copies disappear without an error.
it("each interface is augmented through one module, and those of core through @mqb/core/plugin", () => {
  const contract = sourcesOf("packages/core").filter(({ file }) => /\/(contract|message|errors|util)\//.test(file));
  const coreInterfaces = contract.flatMap(({ text }) => namesIn(text, /^export interface (\w+)/gm));
  const moduleOf = new Map(coreInterfaces.map((name) => [name, CORE_PLUGIN]));
  const augmented = new Set<string>();

  for (const { file, text } of packages.flatMap(({ folder }) => sourcesOf(folder))) {
    for (const [, specifier = "", body = ""] of text.matchAll(/^declare module "(.+?)" \{(.*?)^\}/gms)) {
      const module = resolveModule(specifier, file);
      for (const name of namesIn(body, /^ {2}interface (\w+)/gm)) {
        if (!moduleOf.has(name)) moduleOf.set(name, module);
        augmented.add(name);
        expect.soft(module, `${name} in ${file}`).toBe(moduleOf.get(name));
      }
    }
  }

  expect(augmented).toContain("EndpointConfigs");
});
