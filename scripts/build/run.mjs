// Builds the JavaScript of all packages in one process, which is several times faster than a Turborepo task for each.
// scripts/bootstrap.mjs runs it for `./mqb` and the tests, which need no declaration files.
import { GROUPS, root, workspacePackages } from "../workspace.mjs";
import { buildJavaScript, filesIn, reportFailure } from "./javascript.mjs";
import { startBuild } from "./stamp.cjs";

const finishBuild = startBuild(root);
const packages = workspacePackages();
try {
  const results = (await Promise.all(packages.map(buildJavaScript))).flat();
  finishBuild({
    // The modification time of a group's directory reveals a new package.
    sources: [
      ...GROUPS,
      ...packages.map(({ folder }) => `${folder}/package.json`),
      ...filesIn("scripts/build"),
      "scripts/workspace.mjs",
      "pnpm-lock.yaml",
      "tsconfig.base.json",
      ...results.flatMap(({ sources }) => sources),
    ],
    outputs: results.flatMap(({ outputs }) => outputs),
  });
} catch (error) {
  reportFailure(error);
}
