import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { root, workspacePackages } from "../workspace.mjs";

const read = (path: string) => readFileSync(join(root, path), "utf8");
const { version } = JSON.parse(read("packages/core/package.json"));

/** The ranges with which a package requires mqb's packages when it is installed. */
function rangesOf(manifest: Record<string, Record<string, string> | undefined>): string[] {
  const required = { ...manifest["dependencies"], ...manifest["peerDependencies"] };
  return Object.entries(required).flatMap(([name, range]) => (name.startsWith("@mqb/") ? [range] : []));
}

// They use each other's unstable entries. pnpm publishes `workspace:*` as the exact version.
it("mqb's packages require each other's exact version", () => {
  const ranges = workspacePackages().flatMap(({ manifest }) => rangesOf(manifest));
  expect(new Set(ranges)).toEqual(new Set(["workspace:*"]));
});

it.each(["acme-connector", "duckdb-driver", "order-service"])(
  "the example %s accepts only compatible versions",
  (example) => {
    const ranges = rangesOf(JSON.parse(read(`examples/${example}/package.json`)));
    expect(new Set(ranges)).toEqual(new Set([`^${version.replace(/\d+$/, "0")}`]));
  },
);

it("the latest release in the changelog is the current version", () => {
  expect(/^## (\d.*)$/m.exec(read("CHANGELOG.md"))?.[1]).toBe(version);
});
