import { hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DESCRIBED } from "./surface.mjs";

/** @import { Surface } from "./surface.mjs" */

/**
 * Reports each name that was removed or has another default, unless a changeset has it in backticks.
 * @param {Surface} released
 * @param {Surface} current
 * @param {string[]} changesets the description of each
 * @returns {string[]}
 */
export function unannouncedBreaks(released, current, changesets) {
  const spans = changesets.flatMap((text) => text.match(/`[^`]+`/g) ?? []);
  const announced = new Set(spans.flatMap((span) => span.match(/[\w@/+-]+/g) ?? []));

  return Object.entries(released).flatMap(([path, value]) => {
    const cut = path.lastIndexOf(" ");
    const [owner, name] = [path.slice(0, cut), path.slice(cut + 1)];
    const isRemovedWithOwner = owner in released && !(owner in current);
    if (isSameDefault(value, current[path]) || isRemovedWithOwner || announced.has(name)) return [];

    const change =
      path in current ? `its default changed from ${value || "none"} to ${current[path] || "none"}` : "was removed";
    return `${path}: ${change}; add a changeset that names \`${name}\` and the upgrade step`;
  });
}

/**
 * A description that starts or stops to state its default was only reworded.
 * @param {string} released
 * @param {string | undefined} current `undefined` if the name is gone
 */
function isSameDefault(released, current) {
  const stopsStating = released.endsWith(DESCRIBED) && current === "";
  const startsStating = released === "" && current?.endsWith(DESCRIBED) === true;
  return released === current || stopsStating || startsStating;
}

/**
 * Reports each fixture that was changed or deleted since it was recorded, or that was not recorded by `record:upgrades`.
 * @param {string} folder has `fixtures` and the list of their checksums
 * @returns {string[]}
 */
export function alteredFixtures(folder) {
  const lines = readFileSync(join(folder, "fixtures.sha256"), "utf8").trim().split(/\r?\n/);
  const recorded = lines.map((line) => line.split("  "));
  const remedy = "restore it, and make the code read it";

  const altered = recorded.flatMap(([checksum, path = ""]) => {
    if (!existsSync(join(folder, path))) return `${path} was deleted; ${remedy}`;
    return hash("sha256", readFileSync(join(folder, path))) === checksum ? [] : `${path} was changed; ${remedy}`;
  });

  const listed = new Set(recorded.map(([, path]) => path));
  const unlisted = readdirSync(join(folder, "fixtures"), { recursive: true, encoding: "utf8" })
    .map((path) => `fixtures/${path.replaceAll("\\", "/")}`)
    .filter((path) => path.endsWith(".json") && !listed.has(path));
  return [...altered, ...unlisted.map((path) => `${path} has no checksum; record it with pnpm record:upgrades`)];
}
