// `pnpm release:version` applies the pending changesets to the versions and changelogs of the packages, and gives the
// changelog's unreleased changes that version.
//
// Changesets 2 makes a major release of every package whose peer leaves its range. Our packages require the exact version of
// core, so any release would become 1.0.0. The range is therefore open while the new version is computed.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./bootstrap.mjs";
import { root, workspacePackages } from "./workspace.mjs";

const dependents = workspacePackages().filter(({ manifest }) => manifest.peerDependencies?.["@mqb/core"]);

setPeerRange(">=0.0.0");
try {
  run("changeset", ["version"], process.env);
} finally {
  setPeerRange("workspace:*");
}

const changelog = join(root, "CHANGELOG.md");
const { version } = JSON.parse(readFileSync(join(root, "packages/core/package.json"), "utf8"));
writeFileSync(changelog, readFileSync(changelog, "utf8").replace(/^## Unreleased$/m, `## ${version}`));

/** @param {string} range */
function setPeerRange(range) {
  for (const { folder } of dependents) {
    const file = join(root, folder, "package.json");
    const manifest = JSON.parse(readFileSync(file, "utf8"));
    manifest.peerDependencies["@mqb/core"] = range;
    writeFileSync(file, `${JSON.stringify(manifest, undefined, 2)}\n`);
  }
}
