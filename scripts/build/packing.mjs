import { rmSync } from "node:fs";
import { join } from "node:path";
import { bootstrap } from "../bootstrap.mjs";
import { root, workspacePackages } from "../workspace.mjs";

/**
 * Deletes every `dist` folder, then builds the JavaScript and the declaration files. An incremental build is not enough:
 * TypeScript keeps the declarations of deleted sources, and Turborepo restores its cache beside the chunks of other builds.
 *
 * With `MQB_NO_BUILD`, which tests set, it keeps the current build and only updates the declarations.
 * @returns {NodeJS.ProcessEnv} the environment in which scripts/prepack.mjs allows packing
 */
export function buildForPacking() {
  if (!process.env["MQB_NO_BUILD"]) {
    for (const { folder } of workspacePackages()) rmSync(join(root, folder, "dist"), { recursive: true, force: true });
  }

  return { ...bootstrap({ types: true }), MQB_ALLOW_PACK: "1" };
}
