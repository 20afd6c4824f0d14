import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

const MAX_ROOT_NAMES = 200;
const EXPORT_LIST = /^export (?:type )?\{([^}]*)\} from ".+";$/gm;

function read(path: string): string {
  return readFileSync(new URL(`../${path}`, import.meta.url), "utf8");
}

/** Reads the source, because types count too. */
function namesOf(entry: string): string[] {
  return [...read(entry).matchAll(EXPORT_LIST)]
    .flatMap(([, list = ""]) => list.split(","))
    .flatMap((specifier) => /\w+$/.exec(specifier.trim()) ?? []);
}

const manifest = JSON.parse(read("package.json")) as { exports: Record<string, { "@mqb/source"?: string }> };
const entries = Object.values(manifest.exports).flatMap((target) => target["@mqb/source"] ?? []);

it.each(entries)("%s lists each export by name", (entry) => {
  expect(read(entry).replace(EXPORT_LIST, "")).not.toMatch(/^export /m);
});

it(`the root has at most ${MAX_ROOT_NAMES} names`, () => {
  const names = namesOf("src/index.ts");

  expect(names).toEqual(expect.arrayContaining(["defineConnector", "Stage"]));
  expect(names.length).toBeLessThanOrEqual(MAX_ROOT_NAMES);
});

it("each name is in one entry", () => {
  const names = entries.flatMap(namesOf);

  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});
