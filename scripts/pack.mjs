// `npm run pack -- DIRECTORY [PACKAGE…]` builds the CLI, the SDK, the test kit and the named packages, and writes their
// tarballs and those of their workspace dependencies to DIRECTORY. `npm install DIRECTORY/*.tgz` needs no published release.
import { resolve } from "node:path";
import { runQuietly } from "./bootstrap.mjs";
import { buildForPacking } from "./build/packing.mjs";

const [directory, ...names] = process.argv.slice(2);
try {
  if (directory === undefined) throw new Error("usage: npm run pack -- DIRECTORY [PACKAGE…]");
  const destination = resolve(process.env["INIT_CWD"] ?? ".", directory);
  const filters = ["@mqb/cli", "@mqb/sdk", "@mqb/testkit", ...names].map((name) => `--filter-prod=${name}...`);
  process.stderr.write(`mqb: building and packing into ${destination}; this takes a minute or two\n`);
  runQuietly("pnpm", [...filters, "pack", "--pack-destination", destination], buildForPacking());
} catch (error) {
  process.stderr.write(`pack: ${/** @type {Error} */ (error).message}\n`);
  process.exitCode = 1;
}
