// The pages of the site. Sources stay where GitHub and npm show them, and use relative links that work there.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../..", import.meta.url));
export const read = (file) => readFileSync(join(root, file), "utf8");
export const { homepage } = JSON.parse(read("package.json"));

const list = (directory) => (existsSync(join(root, directory)) ? readdirSync(join(root, directory)).sort() : []);

/** `source` is relative to the repository, and `path` to the site. */
function page(source, path, title = /^# (.*)$/m.exec(read(source))?.[1]) {
  if (title === undefined) throw new Error(`${source} has no title`);
  return { source, path, title: title.replaceAll("`", "") };
}

const doc = (name, title) => page(`docs/${name}`, name.replace("README.md", "index.md"), title);

const docsIn = (directory) =>
  list(`docs/${directory}`)
    .filter((file) => file.endsWith(".md"))
    .map((file) => doc(`${directory}/${file}`));

const plugins = list("plugins")
  .filter((name) => existsSync(join(root, "plugins", name, "package.json")))
  .map((name) => {
    const { mqb, mqbDocs } = JSON.parse(read(`plugins/${name}/package.json`));
    const isConnector = mqb.endpoints.length > 0 && name !== "standard";
    const title = (isConnector && mqbDocs?.system) || name;
    return { ...page(`plugins/${name}/README.md`, `plugins/${name}.md`, title), isConnector };
  })
  .sort((a, b) => a.title.localeCompare(b.title, "en"));

const isAuthoring = ({ path }) => path.startsWith("guides/writing-");

export const sections = [
  {
    title: "Introduction",
    pages: [
      page("README.md", "index.md", "Overview"),
      doc("getting-started.md"),
      doc("concepts.md"),
      doc("migration.md"),
      page("examples/README.md", "examples.md"),
    ],
  },
  { title: "Recipes", pages: docsIn("recipes") },
  {
    title: "Guides",
    pages: [...docsIn("guides").filter((one) => !isAuthoring(one)), page("deploy/README.md", "deploy.md")],
  },
  { title: "Connectors", pages: plugins.filter(({ isConnector }) => isConnector) },
  { title: "Middlewares", pages: plugins.filter(({ isConnector }) => !isConnector) },
  {
    title: "Writing plugins",
    pages: [
      ...docsIn("guides").filter(isAuthoring),
      page("packages/sdk/README.md", "sdk.md"),
      page("packages/testkit/README.md", "testkit.md"),
    ],
  },
  {
    title: "Reference",
    pages: [...docsIn("reference"), ...docsIn("types"), doc("compatibility.md"), doc("stability.md")],
  },
  {
    title: "Project",
    pages: [
      page("bench/RESULTS.md", "benchmarks.md"),
      doc("nightly.md"),
      page("ARCHITECTURE.md", "architecture.md"),
      doc("principles.md"),
      page("CONTRIBUTING.md", "contributing.md"),
      page("SECURITY.md", "security.md"),
    ],
  },
];
