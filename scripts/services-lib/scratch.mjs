// The scratch directory, which holds everything that the servers write.
import { chmodSync, lstatSync, mkdirSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";

/**
 * @typedef {object} ScratchPaths
 * @property {string} root
 * @property {(name: string) => string} data    the server's own folder; `wipe` removes it
 * @property {(name: string) => string} log
 * @property {(name: string) => string} record  the running processes; see processes.mjs
 * @property {(name: string) => string} lock
 * @property {string} certificates
 */

/**
 * Returns the paths without creating them.
 * @param {Readonly<Record<string, string | undefined>>} env
 * @returns {ScratchPaths}
 */
export function scratch(env) {
  const root = resolve(env["MQB_SERVICES_DIR"] || join(tmpdir(), "mqb-services"));
  return {
    root,
    data: (name) => join(root, "data", name),
    log: (name) => join(root, "log", `${name}.log`),
    record: (name) => join(root, "run", `${name}.json`),
    lock: (name) => join(root, "lock", `${name}.lock`),
    certificates: join(root, "certificates"),
  };
}

/**
 * Creates the directories. Rejects a root that another user owns, who could otherwise redirect our writes.
 * @param {ScratchPaths} paths
 */
export function createScratch(paths) {
  mkdirSync(paths.root, { recursive: true });
  const found = lstatSync(paths.root);
  if (!found.isDirectory() || found.uid !== process.getuid?.()) {
    throw new Error(`${paths.root} is not a folder of the current user: remove it or set MQB_SERVICES_DIR`);
  }
  // Servers run as other users and need access regardless of the umask.
  chmodSync(paths.root, 0o755);
  for (const name of ["data", "log", "run", "lock", "certificates"]) {
    mkdirSync(join(paths.root, name), { recursive: true });
    chmodSync(join(paths.root, name), 0o755);
  }
}

/**
 * Throws when `user` cannot enter the scratch folder.
 * @param {ScratchPaths} paths
 * @param {string} user
 */
export function checkReachable(paths, user) {
  for (let folder = dirname(paths.root); ; folder = dirname(folder)) {
    if ((statSync(folder).mode & 0o001) === 0) {
      throw new Error(
        `the server runs as the user ${user}, who cannot enter ${folder}: chmod o+x it or set MQB_SERVICES_DIR to another directory`,
      );
    }
    if (folder === dirname(folder)) return;
  }
}
