// `pnpm check:upgrades` fails if a recorded fixture was altered, or if a name or default of the last release has changed
// without a changeset. It compares with committed files, so it needs no git history. With `--release`, a checkout that
// passes becomes the last release.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pendingChangesets } from "./upgrades/changesets.mjs";
import { alteredFixtures, unannouncedBreaks } from "./upgrades/problems.mjs";
import { surfaceOf } from "./upgrades/surface.mjs";
import { root } from "./workspace.mjs";

const folder = join(root, "tests/upgrades");
const snapshot = join(folder, "released-names.json");
const released = JSON.parse(readFileSync(snapshot, "utf8"));
const names = surfaceOf(root);

// A changeset that the release already had describes an earlier change, even if it mentions the same name.
const pending = pendingChangesets();
const announcements = pending.filter(({ name }) => !released.changesets.includes(name)).map(({ text }) => text);

const problems = [...alteredFixtures(folder), ...unannouncedBreaks(released.names, names, announcements)];
if (problems.length > 0) {
  process.stderr.write(`${problems.join("\n")}\nSee tests/upgrades/README.md.\n`);
  process.exitCode = 1;
} else if (process.argv.includes("--release")) {
  writeFileSync(snapshot, `${JSON.stringify({ changesets: pending.map(({ name }) => name), names }, undefined, 2)}\n`);
}
