import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { CACHE, here } from "../paths.mjs";

/** The commit whose speed the targets of the routes multiply. */
export const BASELINE = "35b413f8";

/** Returns the folder of a built clone of the baseline, which is kept with the peers. */
export function baselineCheckout() {
  const folder = join(CACHE, BASELINE);
  const run = (...argv) => execFileSync(argv[0], argv.slice(1), { stdio: ["ignore", 2, 2] });
  if (!existsSync(folder)) {
    run("git", "clone", "--quiet", "--no-checkout", here(".."), folder);
    run("git", "-C", folder, "checkout", "--quiet", BASELINE);
  }
  run(process.execPath, join(folder, "mqb"), "--version");
  return folder;
}
