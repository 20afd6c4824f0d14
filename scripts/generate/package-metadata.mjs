import { posix } from "node:path";
import { read } from "./outputs.mjs";

/** @import { WorkspacePackage } from "../workspace.mjs" */

/**
 * Gives every published package the root's license file and repository links, and a `prepack` check, and makes
 * `@mqb/all` depend on every plugin. The root gets their version.
 * Also updates `manifest` for the generators that run later.
 * @param {import("./outputs.mjs").Outputs} outputs
 * @param {WorkspacePackage[]} packages
 * @throws If the published packages have different versions.
 */
export function generateMetadata(outputs, packages) {
  const workspace = JSON.parse(read("package.json") ?? "");
  const { homepage } = workspace;
  const published = packages.filter(({ manifest }) => manifest.private !== true);
  const versions = new Set(published.map(({ manifest }) => manifest.version));
  if (versions.size > 1)
    throw new Error(`published packages must share one version; found ${[...versions].join(", ")}`);

  outputs.json("package.json", { ...workspace, version: [...versions][0] });

  // A pattern would also match the private packages, and Changesets fails on their missing versions.
  const changesets = JSON.parse(read(".changeset/config.json") ?? "");
  outputs.json(".changeset/config.json", { ...changesets, fixed: [published.map(({ name }) => name).sort()] });

  for (const { folder, manifest } of published) {
    Object.assign(manifest, {
      homepage: `${homepage}/tree/main/${folder}#readme`,
      bugs: `${homepage}/issues`,
      repository: { type: "git", url: `git+${homepage}.git`, directory: folder },
    });
    if (manifest.name === "@mqb/all") {
      const plugins = published.filter((found) => found.folder.startsWith("plugins/")).map(({ name }) => name);
      const names = [...new Set([...Object.keys(manifest.dependencies), ...plugins])].sort();
      manifest.dependencies = Object.fromEntries(names.map((name) => [name, "workspace:*"]));
    }
    manifest.scripts = { ...manifest.scripts, prepack: `node ${posix.relative(folder, "scripts/prepack.mjs")}` };
    outputs.json(`${folder}/package.json`, manifest);
    outputs.file(`${folder}/LICENSE`, read("LICENSE") ?? "");
    if (read(`${folder}/README.md`) === undefined) {
      outputs.file(
        `${folder}/README.md`,
        `# ${manifest.name}\n\n${manifest.description}.\n\nPart of [mqb](${homepage}).\n`,
      );
    }
  }
}
