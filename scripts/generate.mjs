// `pnpm generate` updates the files derived from the sources: TypeScript references, each plugin's manifest and schema.json,
// its README, the table of connectors, docs/reference, the code shown in guides and the changelog's unreleased changes.
// `--check` only lists stale files.
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { bootstrap, buildPackages, run } from "./bootstrap.mjs";
import { configurationPage } from "./generate/configuration-page.mjs";
import { connectorIndex } from "./generate/connector-table.mjs";
import { controlKeysModule, controlMetadataPage } from "./generate/control-metadata.mjs";
import { copyPage } from "./generate/copy-page.mjs";
import { errorPage } from "./generate/error-page.mjs";
import { errorTables, problemCodes } from "./generate/error-tables.mjs";
import { expressionSections } from "./generate/expression-page.mjs";
import { limitsPage } from "./generate/limits-page.mjs";
import { pluginManifest } from "./generate/manifest.mjs";
import { Outputs, read } from "./generate/outputs.mjs";
import { generateMetadata } from "./generate/package-metadata.mjs";
import { generateScripts } from "./generate/package-scripts.mjs";
import { pluginReadme, templateReadme } from "./generate/plugin-readme.mjs";
import { referencePages } from "./generate/reference-pages.mjs";
import { generateReferences } from "./generate/references.mjs";
import { schemaFile } from "./generate/schema-file.mjs";
import { withSnippets } from "./generate/snippets.mjs";
import { pendingChangesets, withUnreleased } from "./upgrades/changesets.mjs";
import { pluginPackages, root, workspacePackages } from "./workspace.mjs";

const { values: options } = parseArgs({ options: { check: { type: "boolean", default: false } } });
const env = bootstrap({ build: false });
const packages = workspacePackages();
try {
  await main();
} catch (error) {
  process.stderr.write(`generate: ${/** @type {Error} */ (error).message}\n`);
  process.exitCode = 1;
}

async function main() {
  const first = finish(references());
  // The build depends on the references, so its result is meaningless if they are stale.
  const stale = options.check && first.length > 0 ? first : [...first, ...finish(await documents())];
  if (stale.length === 0) return;
  process.stdout.write(`${stale.join("\n")}\n`);
  if (!options.check) return;
  process.stderr.write("These are not up to date: run `pnpm generate` and commit what it changes.\n");
  process.exitCode = 1;
}

/** Runs first, because the build depends on the references. */
function references() {
  const outputs = new Outputs();
  generateReferences(outputs, packages);
  generateScripts(outputs, packages);
  generateMetadata(outputs, packages);
  // A chart can only read files in its own folder.
  const alerts = "deploy/monitoring/alerts.yaml";
  outputs.file("deploy/helm/mqb/files/alerts.yaml", `# Generated from ${alerts}.\n${read(alerts)}`);
  return outputs;
}

async function documents() {
  buildPackages(env);
  // Error tables and reference texts are not exported by their packages, so they are imported from the sources.
  (await import("tsx/esm/api")).register();
  const outputs = new Outputs();
  const plugins = await loadPlugins();
  for (const found of plugins) {
    const { folder, manifest, schema, plugin } = found;
    outputs.json(`${folder}/package.json`, pluginManifest(manifest, plugin));
    outputs.file(`${folder}/schema.json`, `${JSON.stringify(schema, undefined, 2)}\n`);
    outputs.file(`${folder}/README.md`, isPublic(found) ? pluginReadme(found) : templateReadme(found));
  }
  outputs.file("packages/testkit/src/connector/control-keys.ts", controlKeysModule(plugins.filter(isPublic)));
  const configuration = await configurationSchemaOf(plugins);
  await reference(outputs, plugins.filter(isPublic), configuration);
  outputs.file("docs/reference/mqb.schema.json", `${JSON.stringify(configuration, undefined, 2)}\n`);
  for (const page of ["deploy", "docs"].flatMap(markdownFiles)) {
    if (!page.startsWith("docs/reference/")) outputs.file(page, withSnippets(page));
  }
  const changes = pendingChangesets().map(({ text }) => text);
  outputs.file("CHANGELOG.md", withUnreleased(read("CHANGELOG.md") ?? "", changes));
  outputs.file("README.md", withSnippets("README.md"));
  outputs.file("docs/connectors/README.md", connectorIndex(plugins.filter(isPublic)));
  return outputs;
}

/**
 * @param {Outputs} outputs
 * @param {(import("./generate/reference-pages.mjs").PluginPackage & { plugin: any })[]} plugins
 * @param {any} configuration the JSON Schema of a configuration
 */
async function reference(outputs, plugins, configuration) {
  const errors = await errorTables(packages.filter(isPublic));
  const { languageReference } = await import(pathToFileURL(join(root, "plugins/expression/src/reference.ts")).href);
  const packagesWithErrors = errors.map(({ name }) => name);
  const pages = new Map([
    ["errors.md", errorPage(errors, await problemCodes(packages.filter(isPublic)))],
    ["control-metadata.md", controlMetadataPage(plugins)],
    ["limits.md", limitsPage()],
    ["copy-sources.md", await copyPage(plugins)],
    ["cli.md", await commandPage()],
    ["configuration.md", configurationPage(configuration)],
    ...referencePages(plugins, packagesWithErrors, expressionSections(languageReference())),
  ]);
  for (const [page, text] of pages) outputs.file(`docs/reference/${page}`, text);
  for (const file of markdownFiles("docs/reference")) {
    const isGenerated = read(file)?.startsWith("<!-- Generated");
    if (isGenerated && !pages.has(basename(file))) outputs.remove(file);
  }
}

/**
 * The JSON Schema of a whole configuration for the plugins that the CLI includes.
 * @param {{ name: string, plugin: unknown }[]} plugins
 */
async function configurationSchemaOf(plugins) {
  const load = (/** @type {string} */ file) => import(pathToFileURL(join(root, file)).href);
  const { configurationSchema } = await load("packages/config/dist/index.js");
  const { createRegistry } = await load("packages/core/dist/index.js");
  const cli = packages.find(({ name }) => name === "@mqb/cli");
  const bundled = plugins.filter(({ name }) => cli?.manifest.dependencies?.[name] !== undefined);
  return configurationSchema(createRegistry(bundled.map(({ plugin }) => plugin)));
}

/** docs/reference/cli.md, from the declarations of the commands. */
async function commandPage() {
  const { commandReference } = await import(pathToFileURL(join(root, "apps/cli/src/reference.ts")).href);
  return commandReference();
}

/** @param {string} folder */
function markdownFiles(folder) {
  const entries = readdirSync(join(root, folder), { recursive: true, encoding: "utf8" });
  return entries.filter((entry) => entry.endsWith(".md")).map((entry) => `${folder}/${entry}`);
}

async function loadPlugins() {
  const loaded = [];
  for (const found of pluginPackages(packages)) {
    const { default: plugin } = await import(pathToFileURL(join(root, found.folder, "dist/index.js")).href);
    loaded.push({ ...found, plugin, schema: schemaFile(found.name, plugin) });
  }
  return loaded;
}

/** @param {Outputs} outputs */
function finish(outputs) {
  const { stale: files } = outputs;
  if (options.check) return files;
  outputs.write();
  const json = files.filter((file) => /(package|tsconfig)\.json$/.test(file));
  if (json.length > 0) run("biome", ["format", "--write", "--log-level=error", ...json], env);
  return files;
}

/** @param {{ manifest: any }} found */
function isPublic({ manifest }) {
  return manifest.private !== true;
}
