import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { root } from "../workspace.mjs";

/**
 * Returns the license texts of the third-party packages in a bundle.
 * @param {string} bundle The name of the bundle, for the first sentence.
 * @param {string[]} inputs The files in the bundle.
 */
export function notices(bundle, inputs) {
  const directories = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
  const sections = [...directories].map((relative) => {
    const directory = resolve(root, relative);
    const { name, version, license } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
    const files = readdirSync(directory).filter((file) => /^(?:licen[cs]e|notice|copying)/i.test(file));
    if (files.length === 0 && !license) throw new Error(`${name} is bundled, but has no license`);
    const texts = files.map((file) => readFileSync(join(directory, file), "utf8").trim());
    return [`${name} ${version} (${license ?? "see below"})`, ...texts].join("\n\n");
  });
  const heading = `${bundle} contains the following third-party packages.`;
  return `${[heading, ...sections.sort()].join(`\n\n${"-".repeat(80)}\n\n`)}\n`;
}
