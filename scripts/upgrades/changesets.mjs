import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../workspace.mjs";

/** The file names and descriptions of the pending changesets: breaking changes first, and then by file name. */
export function pendingChangesets() {
  const folder = join(root, ".changeset");
  const names = readdirSync(folder).filter((name) => name.endsWith(".md") && name !== "README.md");
  const changesets = names.sort().map((name) => {
    const [, bumps = "", ...text] = readFileSync(join(folder, name), "utf8").split(/^---\r?$/m);
    return { name, isBreaking: /\b(?:minor|major)\s*$/m.test(bumps), text: text.join("---").trim() };
  });
  return changesets.sort((a, b) => Number(b.isBreaking) - Number(a.isBreaking));
}

/**
 * Replaces the section "Unreleased" of the changelog with the changesets. People install `main`, so they need its upgrade
 * steps before a release.
 * @param {string} changelog
 * @param {string[]} changesets
 */
export function withUnreleased(changelog, changesets) {
  const [introduction, ...sections] = changelog.split(/^(?=## )/m);
  const items = changesets.map((text) => `- ${text.replace(/\n(?=.)/g, "\n  ")}\n`);
  const unreleased = items.length > 0 ? `## Unreleased\n\n${items.join("")}\n` : "";
  return [introduction, unreleased, ...sections.filter((section) => !section.startsWith("## Unreleased"))].join("");
}
