// The pages of the site. Sources stay where GitHub and npm show them, and use relative links that work there.
import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../..", import.meta.url));
export const read = (file) => readFileSync(join(root, file), "utf8");
export const { homepage } = JSON.parse(read("package.json"));

/** `source` is relative to the repository, and `path` to the site. */
function page(source, path, title = /^# (.*)$/m.exec(read(source))?.[1]) {
  if (title === undefined) throw new Error(`${source} has no title`);
  return { source, path, title: title.replaceAll("`", "") };
}

const doc = (name) => page(`docs/${name}`, name.replace("README.md", "index.md"));

/**
 * The pages of a folder of `docs`: its README, then the others in the order in which the README links to them.
 * The last link to a page counts, because the introduction may mention a page before the list of all pages does.
 */
function folder(name, pagesElsewhere = []) {
  const files = readdirSync(join(root, "docs", name)).filter((file) => file.endsWith(".md"));
  const pages = [...files.sort().map((file) => doc(`${name}/${file}`)), ...pagesElsewhere];
  if (!files.includes("README.md")) return pages;

  const readme = `docs/${name}/README.md`;
  const links = Array.from(read(readme).matchAll(/\]\(([^)#\s]+)/g), ([, link]) => posix.join("docs", name, link));
  const rank = ({ source }) => {
    if (source === readme) return -1;
    return links.includes(source) ? links.lastIndexOf(source) : links.length;
  };
  return pages.sort((a, b) => rank(a) - rank(b));
}

/** The page of an entry point such as `@mqb/sdk/tables`. `only` names its public exports, if not all are public. */
function apiPage(specifier, only) {
  const [, name, ...subpath] = specifier.split("/");
  const { exports } = JSON.parse(read(`packages/${name}/package.json`));
  const source = posix.join("packages", name, exports[[".", ...subpath].join("/")]["@mqb/source"]);
  return { ...page(source, `${specifier.replace("@mqb", "api")}.md`, specifier), only };
}

/** The entry points of docs/stability.md. `@mqb/core/plugin` has no page, because the SDK exports its names. */
export const apiEntries = [
  apiPage("@mqb/bridge"),
  apiPage("@mqb/core"),
  apiPage("@mqb/config/uri", ["uris"]),
  apiPage("@mqb/host/dead-letters"),
  apiPage("@mqb/prometheus"),
  apiPage("@mqb/sdk"),
  apiPage("@mqb/sdk/tables"),
  apiPage("@mqb/sdk/commands"),
  apiPage("@mqb/net"),
  apiPage("@mqb/sql"),
  apiPage("@mqb/testkit"),
];

const apiIndex = page("docs/reference/api.md", "api/index.md");
const reference = folder("reference", [doc("compatibility.md"), doc("stability.md")]);
const isPlugin = ({ title }) => title.startsWith("@mqb/");

/** The sections of the top navigation. `groups` are listed after a section's own pages. */
export const sections = [
  { title: "Start", pages: folder("start", [page("examples/README.md", "start/examples.md")]) },
  { title: "Routes", pages: folder("routes"), groups: [{ title: "Steps", pages: folder("routes/steps") }] },
  { title: "Copy", pages: folder("copy") },
  { title: "Connectors", pages: folder("connectors") },
  { title: "Library", pages: folder("library") },
  {
    title: "Extend",
    pages: folder("extend", [
      page("packages/sdk/README.md", "extend/sdk.md"),
      page("packages/testkit/README.md", "extend/testkit.md"),
    ]),
  },
  { title: "Operate", pages: folder("operate", [page("deploy/README.md", "operate/deploy.md")]) },
  {
    title: "Reference",
    pages: reference.filter((entry) => !isPlugin(entry) && entry.source !== apiIndex.source),
    groups: [
      { title: "Plugins", pages: reference.filter(isPlugin) },
      { title: "Database types", pages: folder("types") },
    ],
  },
  { title: "API", pages: [apiIndex, ...apiEntries] },
];

export const home = [page("README.md", "index.md", "Overview"), page("docs/README.md", "contents.md")];

export const project = {
  title: "Project",
  pages: [
    page("bench/RESULTS.md", "benchmarks.md"),
    page("ARCHITECTURE.md", "architecture.md"),
    doc("principles.md"),
    doc("private-apis.md"),
    page("CONTRIBUTING.md", "contributing.md"),
    page("SECURITY.md", "security.md"),
    page("CHANGELOG.md", "changelog.md"),
  ],
};

const pagesOf = ({ pages, groups = [] }) => [...pages, ...groups.flatMap(pagesOf)];

export const allPages = [...home, ...[...sections, project].flatMap(pagesOf)];
