import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { root, workspacePackages } from "../workspace.mjs";
import { capture } from "./workspace-copy.ts";

const manifestIn = (...folder: string[]) => JSON.parse(readFileSync(join(...folder, "package.json"), "utf8"));
const [major, minor, patch] = manifestIn(root, "packages/core").version.split(".").map(Number);

it.each([
  ["patch", `${major}.${minor}.${patch + 1}`],
  ["minor", `${major}.${minor + 1}.0`],
])("a %s change of core gives every package the version %s", async (type, expected) => {
  const copy = mkdtempSync(join(tmpdir(), "mqb-version-"));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  const packages = workspacePackages();
  const manifests = packages.map(({ folder }) => `${folder}/package.json`);
  for (const path of ["package.json", "pnpm-workspace.yaml", ".changeset/config.json", "scripts", ...manifests]) {
    const filter = (source: string) => !/(node_modules|\.cache|\.turbo)$/.test(source);
    cpSync(join(root, path), join(copy, path), { recursive: true, filter });
  }
  writeFileSync(join(copy, "CHANGELOG.md"), "## Unreleased\n");
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  writeFileSync(join(copy, ".changeset/change.md"), `---\n"@mqb/core": ${type}\n---\n\nA change.\n`);
  const PATH = [join(root, "node_modules/.bin"), process.env["PATH"]].join(delimiter);

  const { code, output } = await capture(process.execPath, ["scripts/version.mjs"], copy, { ...process.env, PATH });

  expect(code, output).toBe(0);
  expect(readFileSync(join(copy, "CHANGELOG.md"), "utf8")).toBe(`## ${expected}\n`);
  for (const { folder, manifest } of packages) {
    expect(manifestIn(copy, folder)).toEqual(manifest.private ? manifest : { ...manifest, version: expected });
  }
});
