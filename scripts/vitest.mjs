// usage: node scripts/vitest.mjs TIER [VITEST_OPTION…]
// The test scripts of every package: runs one tier of the package in the working directory.
import { tryRun } from "./bootstrap.mjs";
import { filesOfTier } from "./testing/tiers.mjs";
import { currentPackage } from "./workspace.mjs";

const [tier = "unit", ...options] = process.argv.slice(2);
const files = filesOfTier(currentPackage().folder, tier);

// Without a file, Vitest would run the tests of all packages.
if (files.length > 0 && tryRun("vitest", ["run", ...files, ...options], process.env) !== 0) process.exitCode = 1;
