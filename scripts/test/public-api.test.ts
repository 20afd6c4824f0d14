import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { root, workspacePackages } from "../workspace.mjs";

it.each(["connector", "middleware"])("the %s template imports only the root of the SDK", (template) => {
  const folder = join(root, "templates", template, "src");
  const sources = readdirSync(folder).map((file) => readFileSync(join(folder, file), "utf8"));
  const imported = sources.flatMap((source) => source.match(/(?<=(?:from |import[ (])")@mqb\/[^"]+/g) ?? []);

  expect(new Set(imported)).toEqual(new Set(["@mqb/sdk"]));
});

it("a library has an API report, or says that it is internal", () => {
  const libraries = workspacePackages().filter(({ folder }) => folder.startsWith("packages/"));

  for (const { folder, manifest } of libraries) {
    const isInternal = manifest.scripts["check:api"] === undefined;
    const readme = readFileSync(join(root, folder, "README.md"), "utf8");
    expect.soft(manifest.description.startsWith("Internal"), `the description of ${folder}`).toBe(isInternal);
    expect.soft(readme.includes("**Internal"), `the README of ${folder}`).toBe(isInternal);
  }
});
