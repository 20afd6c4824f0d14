// `npm run new connector NAME` and `npm run new middleware NAME` copy a template to plugins/NAME and run the generators.
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { bootstrap, run } from "./bootstrap.mjs";
import { Outputs } from "./generate/outputs.mjs";
import { generateMetadata } from "./generate/package-metadata.mjs";
import { OPTIONS_BLOCK } from "./generate/plugin-readme.mjs";
import { root, workspacePackages } from "./workspace.mjs";

/** The name of each template, which occurs nowhere else in it. */
const TEMPLATE_NAMES = { connector: "pigeonhole", middleware: "postmark" };
const PARTS = { connector: "endpoints", middleware: "middlewares" };
const GUIDE_FOLDERS = { connector: "docs/connectors", middleware: "docs/routes/steps" };
const EXCLUDED = new Set(["node_modules", "dist", ".cache", ".turbo"]);

const [kind = "", name = "", ...rest] = process.argv.slice(2);
try {
  scaffold();
} catch (error) {
  process.stderr.write(`new: ${/** @type {Error} */ (error).message}\n`);
  process.exitCode = 1;
}

function scaffold() {
  if ((kind !== "connector" && kind !== "middleware") || rest.length > 0) {
    throw new Error("usage: `npm run new connector NAME` or `npm run new middleware NAME`");
  }
  if (!/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(name)) {
    throw new Error(`"${name}" is not a valid package name: use lowercase letters, digits and hyphens`);
  }
  const folder = `plugins/${name}`;
  const packages = workspacePackages();
  const existing = packages.find((found) => found.folder === folder || found.name === `@mqb/${name}`);
  if (existing || existsSync(join(root, folder))) throw new Error(`${existing?.folder ?? folder} already exists`);
  const conflicting = packages.find(({ manifest }) => manifest.mqb?.[PARTS[kind]]?.includes(keyOf(name)));
  if (conflicting) throw new Error(`${conflicting.name} already provides \`${keyOf(name)}\``);
  const page = `${GUIDE_FOLDERS[kind]}/${name}.md`;
  const takenPage = [page, `docs/reference/${name}.md`].find((path) => existsSync(join(root, path)));
  if (takenPage) throw new Error(`${takenPage} already exists`);

  const env = bootstrap({ build: false });
  const rename = renamer(TEMPLATE_NAMES[kind], name);
  const template = `templates/${kind}`;
  for (const file of filesIn(template)) {
    const text = rename(readFileSync(join(root, template, file), "utf8").replaceAll(template, folder));
    // The README of a published plugin is generated, so the template's text starts its guide.
    if (file === "README.md") write(page, guide(text, page));
    else write(`${folder}/${file}`, file === "package.json" ? published(text, page) : text);
  }
  write(`.changeset/new-${name}.md`, `---\n"@mqb/${name}": minor\n---\n\nThe ${kind} \`${keyOf(name)}\`.\n`);
  if (kind === "connector") addCopySource();

  // This makes `@mqb/all` depend on the plugin, which the installation must already see.
  const outputs = new Outputs();
  generateMetadata(outputs, workspacePackages());
  outputs.write();

  run("pnpm", ["install", "--no-frozen-lockfile", "--prefer-offline"], env);
  run(process.execPath, ["scripts/generate.mjs"], env);
  run("biome", ["check", "--write", "--log-level=error", folder, "apps/all/package.json"], env);
  const steps = [
    "src/config.ts: the options",
    kind === "connector"
      ? "src/client.ts, src/errors.ts and src/convert.ts, then src/source.ts and src/sink.ts"
      : "src/middleware.ts: the logic",
    `the tests: npx vitest run ${folder}`,
    `${page} and package.json; then run \`npm run generate\` and \`npm run check\``,
  ];
  process.stdout.write(`\nCreated ${folder}. Edit, in this order:\n`);
  for (const [i, step] of steps.entries()) process.stdout.write(`  ${i + 1}. ${step}\n`);
  process.stdout.write(`The guide: docs/extend/${kind}.md\n`);
}

/** The reference describes what a copy does to every source, and needs a sample URI for that. */
function addCopySource() {
  const file = "scripts/generate/copy-sources.mjs";
  const row = `  ["${name}", "${keyOf(name)}:inbox"],`;
  write(file, readFileSync(join(root, file), "utf8").replace(/^\];$/m, `${row}\n];`));
}

/**
 * Replaces the template's name in each of its spellings.
 * @param {string} from
 * @param {string} to
 * @returns {(text: string) => string}
 */
function renamer(from, to) {
  const words = to.split("-");
  const pascal = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
  const title = from.charAt(0).toUpperCase() + from.slice(1);
  const camelInside = new RegExp(`\\b${from}(?=[A-Z])`, "g");
  return (text) =>
    text
      .replaceAll(`mqb-plugin-${from}`, `@mqb/${to}`)
      .replaceAll(from.toUpperCase(), words.join("_").toUpperCase())
      .replaceAll(title, pascal)
      .replace(camelInside, pascal.charAt(0).toLowerCase() + pascal.slice(1))
      .replaceAll(from, keyOf(to));
}

/**
 * A key of a configuration: `my_queue` for the package `my-queue`.
 * @param {string} packageName
 */
function keyOf(packageName) {
  return packageName.replaceAll("-", "_");
}

/**
 * @param {string} readme of a template
 * @param {string} page the path of the guide
 */
function guide(readme, page) {
  const reference = posix.relative(posix.dirname(page), `docs/reference/${name}.md`);
  return readme.replace("# @mqb/", "# ").replace(OPTIONS_BLOCK, `The [reference](${reference}) lists all options.`);
}

/**
 * @param {string} text the package.json of a template, which is private
 * @param {string} page the path of the guide
 */
function published(text, page) {
  const { private: _, ...manifest } = JSON.parse(text);
  // All published packages share one version.
  const { version } = JSON.parse(readFileSync(join(root, "packages/core/package.json"), "utf8"));
  return `${JSON.stringify({ ...manifest, version, mqbDocs: { ...manifest.mqbDocs, page } }, undefined, 2)}\n`;
}

/**
 * @param {string} folder
 * @returns {string[]} paths relative to it
 */
function filesIn(folder, inner = "") {
  return readdirSync(join(root, folder, inner))
    .filter((entry) => !EXCLUDED.has(entry))
    .flatMap((entry) => {
      const path = inner === "" ? entry : `${inner}/${entry}`;
      return statSync(join(root, folder, path)).isDirectory() ? filesIn(folder, path) : [path];
    });
}

/**
 * @param {string} path
 * @param {string} text
 */
function write(path, text) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}
