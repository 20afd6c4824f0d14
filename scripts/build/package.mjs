import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import { build } from "esbuild";
import { root } from "../workspace.mjs";
import { notices } from "./notices.mjs";

/**
 * The files that a part of the build read and wrote, relative to the root.
 * @typedef {{ sources: string[], outputs: string[] }} BuildFiles
 */

/** The esbuild options of every bundle. */
export const COMMON_OPTIONS = /** @type {const} */ ({
  absWorkingDir: root,
  bundle: true,
  platform: "node",
  target: "node26",
  // Inlines numeric constants. As variables of a bundle, they make the JSON scanner a third slower.
  minifySyntax: true,
  metafile: true,
  write: false,
  logLevel: "warning",
});

/**
 * The sources of a package's `exports`, and of `programs`: modules that it starts by path, such as a child process.
 * @param {import("../workspace.mjs").WorkspacePackage} found
 * @returns {string[]} paths relative to the root
 */
export function entryPoints({ folder, manifest }) {
  const exported = Object.values(manifest.exports ?? {}).flatMap((target) => target["@mqb/source"] ?? []);
  return [...exported, ...(manifest.programs ?? [])].map((file) => join(folder, file));
}

/**
 * Bundles a package into `dist`: one ES module per entry point, and chunks for shared and lazily imported code.
 * Other packages stay external, except for the imports that the manifest lists under `bundled`. Chunks are directly in `dist`,
 * so a URL relative to `import.meta.url` is only valid in a source file that is directly in `src`.
 * @param {import("../workspace.mjs").WorkspacePackage} found
 * @returns {Promise<BuildFiles>}
 */
export async function bundlePackage(found) {
  const dist = join(root, found.folder, "dist");
  const bundled = found.manifest.bundled ?? [];
  const { outputFiles, metafile } = await build({
    ...COMMON_OPTIONS,
    entryPoints: entryPoints(found),
    outbase: join(found.folder, "src"),
    outdir: dist,
    format: "esm",
    splitting: true,
    plugins: [externalExcept(bundled)],
    sourcemap: true,
    sourcesContent: false,
  });
  const loader = join(dist, "zod.cjs");
  if (found.manifest.dependencies?.zod) writeOutput(loader, zodLoader());
  for (const { path, text } of outputFiles) writeOutput(path, withZodLoader(text, relative(dirname(path), loader)));
  const current = new Set(outputFiles.map(({ path }) => path));
  for (const name of readdirSync(dist, { recursive: true, encoding: "utf8" })) {
    if (/\.js(?:\.map)?$/.test(name) && !current.has(resolve(dist, name))) rmSync(join(dist, name));
  }
  const outputs = Object.keys(metafile.outputs).filter((file) => file.endsWith("/dist/index.js"));
  const inputs = Object.keys(metafile.inputs);
  if (bundled.length > 0) writeOutput(join(dist, "THIRD-PARTY-NOTICES.txt"), notices(found.name, inputs));
  return { sources: inputs.filter((file) => !file.includes("node_modules")), outputs };
}

/**
 * Leaves the imports of packages in the output, except those in `bundled`.
 * @param {string[]} bundled
 * @returns {import("esbuild").Plugin}
 */
function externalExcept(bundled) {
  return {
    name: "external-packages",
    setup: ({ onResolve }) =>
      onResolve({ filter: /^[^.]/ }, ({ path, kind }) =>
        kind === "entry-point" || bundled.includes(path) ? undefined : { external: true },
      ),
  };
}

function zodLoader() {
  const { version } = createRequire(import.meta.url)("zod/package.json");
  return readFileSync(join(root, "scripts/build/zod.cjs"), "utf8").replace("@VERSION", `@${version}`);
}

/**
 * Imports zod through the package's copy of zod.cjs. Lines keep their numbers, so the source maps stay valid.
 * @param {string} code
 * @param {string} loader the path of that copy, relative to the code
 */
function withZodLoader(code, loader) {
  return code.replace(/^import \* as (\w+) from "zod";$/gm, `import $1 from "./${loader.replaceAll("\\", "/")}";`);
}

/**
 * Replaces a file atomically, and only if it differs, because other processes may be loading it.
 * @param {string} path
 * @param {string | Uint8Array} contents
 * @param {number} [mode]
 */
export function writeOutput(path, contents, mode) {
  try {
    if (readFileSync(path).equals(Buffer.from(contents))) return;
  } catch {
    mkdirSync(dirname(path), { recursive: true });
  }
  const temporary = `${path}.${process.pid}`;
  writeFileSync(temporary, contents, { mode });
  renameSync(temporary, path);
}
