import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { init, parse } from "es-module-lexer";
import { build } from "esbuild";
import { root } from "../workspace.mjs";
import { notices } from "./notices.mjs";
import { COMMON_OPTIONS, writeOutput } from "./package.mjs";

const FOLDER = "apps/cli";
const BIN = `${FOLDER}/dist/mqb.cjs`;
const BUNDLE = `${FOLDER}/dist/main.cjs`;

/** Native codecs and jiti load files of their own; Parquet, dotenv and the admin server would slow startup. */
const EXTERNAL = ["@mqb/admin", "dotenv", "lz4-napi", "jiti", "fs-native-extensions", "proper-lockfile", "hyparquet*"];

/** Matches `name = require(…)` of built-in modules that most commands never use. Loading them takes a few milliseconds each. */
const DEFERRED_REQUIRE = /(?<==)require(?=\("node:(?:http|zlib|child_process|module|stream\/consumers)"\))/g;
const PRELUDE = '"use strict";const requireOnUse = (name) => new Proxy({}, { get: (_, key) => require(name)[key] });';

/**
 * Bundles the CLI and its built-in plugins into one script, which V8 can cache, and builds the `bin` that runs it.
 * Also writes the license notices of the third-party packages in the script.
 * @returns {Promise<import("./package.mjs").BuildFiles>}
 */
export async function bundleCli() {
  const [bin, main] = await Promise.all([
    build({ ...COMMON_OPTIONS, entryPoints: [`${FOLDER}/src/bin.ts`], format: "cjs" }),
    build({
      ...COMMON_OPTIONS,
      entryPoints: [`${FOLDER}/src/process.ts`],
      format: "cjs",
      conditions: ["@mqb/source"],
      external: EXTERNAL,
      // Identifiers are kept, so that stack traces are readable.
      minifyWhitespace: true,
      legalComments: "none",
      banner: { js: PRELUDE },
      define: { "import.meta.url": "importMetaUrl" },
      plugins: [staticPluginImports(), withoutZodLocales()],
    }),
  ]);
  const inputs = Object.keys({ ...bin.metafile.inputs, ...main.metafile.inputs });
  const code = (main.outputFiles[0]?.text ?? "").replace(DEFERRED_REQUIRE, "requireOnUse");
  writeOutput(join(root, BUNDLE), await asFunction(code));
  writeOutput(join(root, BIN), bin.outputFiles[0]?.text ?? "", 0o755);
  writeOutput(join(root, FOLDER, "dist/THIRD-PARTY-NOTICES.txt"), notices("main.cjs", inputs));
  return { sources: inputs.filter((file) => !file.includes("node_modules")), outputs: [BIN, BUNDLE] };
}

/**
 * Wraps CommonJS code in the function that apps/cli/src/bin.ts calls. `import()` fails in a script that was restored from a
 * code cache (https://github.com/nodejs/node/issues/43663), so each one becomes a call of a parameter.
 * @param {string} code
 */
async function asFunction(code) {
  await init();
  const [imports] = parse(code);
  let body = "";
  let copied = 0;
  for (const { importStart: start } of imports) {
    body += `${code.slice(copied, start)}importModule`;
    copied = start + "import".length;
  }
  return `(function (module, require, __dirname, importMetaUrl, importModule) {${body}${code.slice(copied)}})\n`;
}

/** @param {string} directory */
function readPackage(directory) {
  return JSON.parse(readFileSync(resolve(root, directory, "package.json"), "utf8"));
}

/** @returns {import("esbuild").Plugin} */
function staticPluginImports() {
  const dependencies = Object.keys(readPackage(FOLDER).dependencies);
  const plugins = dependencies.filter((name) => readPackage(join(FOLDER, "node_modules", name)).mqb !== undefined);
  const entries = plugins.map((name) => `"${name}": () => import("${name}")`);
  const contents = `const plugins = { ${entries.join(", ")} }; export const importPlugin = (name) => plugins[name]();`;
  return {
    name: "static-plugin-imports",
    setup: ({ onLoad }) => onLoad({ filter: /cli[/\\]src[/\\]import-plugin\.ts$/ }, () => ({ contents })),
  };
}

/**
 * Removes `z.locales`, a tenth of the bundle. zod imports its English messages directly.
 * @returns {import("esbuild").Plugin}
 */
function withoutZodLocales() {
  return {
    name: "without-zod-locales",
    setup: ({ onLoad }) =>
      onLoad({ filter: /zod[/\\]v4[/\\]locales[/\\]index\.js$/ }, () => ({ contents: "export {};" })),
  };
}
