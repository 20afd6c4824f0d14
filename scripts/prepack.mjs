// Runs in a package's directory before it is packed, and fails if the tarball would lack a bundle or its declarations.
import { existsSync, readFileSync } from "node:fs";

const { name, exports, bin, files = [] } = JSON.parse(readFileSync("package.json", "utf8"));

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
