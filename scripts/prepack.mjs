// Runs in a package's directory before it is packed. Fails if the tarball could contain an outdated build, or would lack a
// bundle or its declarations.
import { existsSync, readFileSync } from "node:fs";

const { name, exports, bin, files = [] } = JSON.parse(readFileSync("package.json", "utf8"));

if (!process.env["MQB_ALLOW_PACK"]) {
  const remedy = `Run \`npm run pack -- DIRECTORY ${name}\` in the repository's root, which builds from scratch.`;
  process.stderr.write(`${name} was not packed, because its dist folder may contain outdated code. ${remedy}\n`);
  process.exit(1);
}

/** @type {(value: unknown) => string[]} */
const targets = (value) => (typeof value === "string" ? [value] : Object.values(value ?? {}).flatMap(targets));

const assets = files.includes("console") ? ["console/index.html"] : [];
const missing = [...targets([exports, bin, files]), ...assets].filter(
  (file) => !/[*!]/.test(file) && !existsSync(file),
);
if (missing.length > 0) {
  process.stderr.write(`${name} is not built: ${missing[0]} is missing. Run \`pnpm build\` in the repository first.\n`);
  process.exitCode = 1;
}
