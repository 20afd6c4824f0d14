// `pnpm check:upgrades` fails if a recorded fixture was altered, or if a name or default of the last release has changed
// without a changeset. It compares with committed files, so it needs no git history. `--release` stores the current names.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pendingChangesets } from "./upgrades/changesets.mjs";
import { alteredFixtures, unannouncedBreaks } from "./upgrades/problems.mjs";
import { surfaceOf } from "./upgrades/surface.mjs";
import { root } from "./workspace.mjs";

const folder = join(root, "tests/upgrades");
const snapshot = join(folder, "released-names.json");
const current = surfaceOf(root);
if (process.argv.includes("--release")) writeFileSync(snapshot, `${JSON.stringify(current, undefined, 2)}\n`);

const released = JSON.parse(readFileSync(snapshot, "utf8"));
const problems = [...alteredFixtures(folder), ...unannouncedBreaks(released, current, pendingChangesets())];
if (problems.length > 0) {
  process.stderr.write(`${problems.join("\n")}\nSee tests/upgrades/README.md.\n`);
  process.exitCode = 1;
}
