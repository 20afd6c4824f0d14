import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { anchor } from "../generate/markdown.mjs";
import { type Option, pathOf } from "../generate/options.mjs";
import { componentsOf } from "../generate/reference-pages.mjs";
import { pluginPackages, root, workspacePackages } from "../workspace.mjs";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

const components = pluginPackages(workspacePackages())
  .filter(({ manifest }) => manifest.private !== true)
  .flatMap((found) => componentsOf({ ...found, schema: JSON.parse(read(`${found.folder}/schema.json`)) }));

it.each(components)("$page explains every option of $name, or links to its explanation", (component) => {
  const location = { page: component.page, hash: anchor(component.heading), prefix: "" };
  for (const option of component.options) expectExplained(option, location);
});

it.each(["ca_file", "backslash_null", "outbox_order", "roll_bytes", "delete_values"])(
  "the shared option %s is explained once",
  (name) => {
    const pages = readdirSync(join(root, "docs/reference")).map((file) => read(`docs/reference/${file}`));
    expect(pages.join("").match(new RegExp(`[\`.]${name}\`\\*\\*`, "g"))).toHaveLength(1);
  },
);

it.each([
  ["postgres.md", "postgres", "Also called `sqlx`, `postgresql`."],
  ["sqlite.md", "sqlite", "Also called `sqlx`."],
  ["redis.md", "redis", "Also called `redis_streams`."],
  ["object-store.md", "s3", "Also called `object_store`, `objectstore`."],
  ["http-bulk.md", "elasticsearch", "Also called `opensearch`."],
])("%s has a heading for the scheme %s, and lists its other names", (page, scheme, otherNames) => {
  expect(sectionAt({ page, hash: `endpoint-${scheme}`, prefix: "" }).join("\n")).toContain(otherNames);
});

interface Location {
  readonly page: string;
  readonly hash: string;
  /** The path of the parent option in that section. */
  readonly prefix: string;
}

/** Looks up an option and its fields as a reader would, following the links. */
function expectExplained(option: Option, location: Location): void {
  const lines = sectionAt(location).map((line) => line.trim());
  const path = pathOf(option, location.prefix);
  const explanation = `- **\`${path}\`** ${option.text}`;

  const entry = lines.find((line) => line.startsWith(explanation));
  if (entry !== undefined) {
    const fields = linkIn(entry.slice(explanation.length)) ?? { ...location, prefix: `${path}.` };
    for (const field of option.fields) expectExplained(field, fields);
    return;
  }

  const reference = lines.find((line) => line.startsWith("- See ") && line.includes(` \`${path}\``));
  const target = linkIn(reference ?? "");
  if (target === undefined) expect.fail(`${location.page}#${location.hash} does not explain ${path}`);
  expectExplained(option, target);
}

function sectionAt({ page, hash }: Location): string[] {
  const sections = read(`docs/reference/${page}`).split("\n## ");
  return sections.map((section) => section.split("\n")).find(([heading = ""]) => anchor(heading) === hash) ?? [];
}

function linkIn(text: string): Location | undefined {
  const [, parent, page, hash] = /See \[(?:`[\w-]+\.?(.*?)`|the shared options)\]\((.+?)#(.+?)\)/.exec(text) ?? [];
  return page && hash ? { page, hash, prefix: parent ? `${parent}.` : "" } : undefined;
}
