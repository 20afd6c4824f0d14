// Bundles the CLI and its built-in plugins into dist/mqb.cjs, because Node takes several times longer to load them as
// separate modules. Also writes the license notices of the third-party packages in the bundle.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

// Set while tests run: they execute the bundle in parallel, so packing or launching the CLI must not rewrite it.
if (process.env["MQB_NO_BUILD"]) process.exit(0);

const folder = fileURLToPath(new URL("..", import.meta.url));
const dist = join(folder, "dist");
/** @param {string} directory */
const readPackage = (directory) => JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
const dependencies = Object.keys(readPackage(folder).dependencies);
const plugins = dependencies.filter((name) => readPackage(join(folder, "node_modules", name)).mqb !== undefined);

const { outputFiles, metafile } = await build({
  absWorkingDir: folder,
  entryPoints: ["src/bin.ts"],
  bundle: true,
  platform: "node",
  target: "node20.19",
  format: "cjs",
  conditions: ["@mqb/source"],
  // Native and WebAssembly codecs and jiti load files of their own; Parquet and the servers would slow startup.
  external: [
    "@mqb/mcp",
    "@mqb/admin",
    "lz4-napi",
    "@foxglove/wasm-zstd",
    "jiti",
    "fs-native-extensions",
    "proper-lockfile",
    "hyparquet*",
  ],
  // Identifiers are kept, so that stack traces are readable.
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: "none",
  define: { "import.meta.url": "importMetaUrl" },
  banner: { js: '"use strict";const importMetaUrl = require("node:url").pathToFileURL(__filename).href;' },
  plugins: [staticPluginImports()],
  metafile: true,
  write: false,
  logLevel: "warning",
});

mkdirSync(dist, { recursive: true });
for (const stale of readdirSync(dist).filter((name) => name.startsWith("mqb-"))) rmSync(join(dist, stale));
writeFileSync(join(dist, "mqb.cjs.new"), outputFiles[0].text, { mode: 0o755 });
renameSync(join(dist, "mqb.cjs.new"), join(dist, "mqb.cjs"));
writeFileSync(join(dist, "THIRD-PARTY-NOTICES.txt"), notices(Object.keys(metafile.inputs)));

/** @returns {import("esbuild").Plugin} */
function staticPluginImports() {
  const entries = plugins.map((name) => `"${name}": () => import("${name}")`);
  const contents = `const plugins = { ${entries.join(", ")} }; export const importPlugin = (name) => plugins[name]();`;
  return {
    name: "static-plugin-imports",
    setup: ({ onLoad }) => onLoad({ filter: /cli[/\\]src[/\\]import-plugin\.ts$/ }, () => ({ contents })),
  };
}

/** @param {string[]} inputs The files in the bundle. */
function notices(inputs) {
  const directories = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
  const sections = [...directories].map((relative) => {
    const directory = resolve(folder, relative);
    const { name, version, license } = readPackage(directory);
    const files = readdirSync(directory).filter((file) => /^(?:licen[cs]e|notice|copying)/i.test(file));
    if (files.length === 0 && !license) throw new Error(`${name} is bundled, but has no license`);
    const texts = files.map((file) => readFileSync(join(directory, file), "utf8").trim());
    return [`${name} ${version} (${license ?? "see below"})`, ...texts].join("\n\n");
  });
  return `${["mqb.cjs contains the following third-party packages.", ...sections.sort()].join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
}
