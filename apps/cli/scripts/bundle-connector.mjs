// bundle-connector.mjs FOLDER: bundles a connector into the file that its export condition `@mqb/bundle` names, which the command
// loads in the place of its modules: with those of core and zod they are up to 480, and Node takes most of a second for them.
// Whoever imports the package gets the modules.
import { mkdirSync, readFileSync, realpathSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { root } from "../../../scripts/workspace.mjs";

/** Does nothing for a package without the condition. Throws when the bundle would hold code of others than the workspace and zod. */
export async function bundleConnector(folder) {
  const { name, exports, dependencies } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const { "@mqb/source": entry, "@mqb/bundle": bundle } = exports?.["."] ?? {};
  if (bundle === undefined) return;
  const { outputFiles, metafile } = await build({
    absWorkingDir: folder,
    entryPoints: [entry],
    bundle: true,
    write: false,
    metafile: true,
    format: "esm",
    platform: "node",
    target: "node20.19",
    conditions: ["@mqb/source"],
    // Drivers stay what is installed, and are loaded when an endpoint opens.
    external: Object.keys(dependencies).filter((one) => one !== "zod" && !one.startsWith("@mqb/")),
    minifyWhitespace: true,
    minifySyntax: true,
    banner: { js: `/*! Holds zod:\n${zodLicense()}*/` },
    logLevel: "warning",
  });
  const foreign = Object.keys(metafile.inputs).find((path) => /node_modules/.test(path) && !/\/zod\//.test(path));
  if (foreign) throw new Error(`the bundle of ${name} would hold ${foreign}: name its package among the dependencies`);
  // A command may be starting.
  const path = join(folder, bundle);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, outputFiles[0].contents);
  renameSync(`${path}.${process.pid}`, path);
}

function zodLicense() {
  return readFileSync(join(root, "plugins/standard/node_modules/zod/LICENSE"), "utf8");
}

if (realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) await bundleConnector(resolve(process.argv[2]));
