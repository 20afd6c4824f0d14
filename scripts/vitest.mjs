// The test scripts of every package: runs Vitest on the package in the working directory.
// Arguments are passed to Vitest. The counts are saved to a file, which scripts/test.mjs adds up.
import { Results, resultsFile, runVitest } from "./testing/results.mjs";
import { currentPackage } from "./workspace.mjs";

const { folder } = currentPackage();
const file = resultsFile(folder, process.env["npm_lifecycle_event"] ?? "test");
const results = new Results();
runVitest([`${folder}/test/`, "--passWithNoTests", ...process.argv.slice(2)], file, process.env, results);
process.exitCode = results.failed === 0 ? 0 : 1;
