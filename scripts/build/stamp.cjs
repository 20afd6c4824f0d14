// The stamp records the modification time of every source and output of the last build. ./mqb checks it at every start,
// so this module is CommonJS, which Node.js loads faster, and the check reads no directories.
const { mkdirSync, readFileSync, renameSync, statSync, writeFileSync } = require("node:fs");
const { dirname, join } = require("node:path");

/** In node_modules, so that removing the dependencies also invalidates the build. */
const STAMP = "node_modules/.cache/mqb-build.json";
const NO_THROW = { throwIfNoEntry: false };

/**
 * Whether the last build completed, and none of its files was changed or removed since.
 * @param {string} root
 */
function isBuilt(root) {
  try {
    /** @type {[file: string, modified: number][]} */
    const files = JSON.parse(readFileSync(join(root, STAMP), "utf8"));
    return files.every(([file, modified]) => modifiedAt(`${root}/${file}`) === modified);
  } catch {
    return false;
  }
}

/**
 * Invalidates the stamp. Call the returned function when the build has succeeded.
 * @param {string} root
 * @returns {(files: { sources: string[], outputs: string[] }) => void} takes paths relative to the root
 */
function startBuild(root) {
  const stamp = join(root, STAMP);
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, "");
  const start = modifiedAt(stamp);
  return ({ sources, outputs }) => {
    const end = Date.now();
    const times = new Map([...sources, ...outputs].map((file) => [file, modifiedAt(join(root, file))]));
    for (const file of sources) {
      // The build may have read this file before it was edited.
      const modified = times.get(file) ?? 0;
      if (modified >= start && modified <= end + 1) times.set(file, -1);
    }
    writeFileSync(`${stamp}.new`, JSON.stringify([...times]));
    renameSync(`${stamp}.new`, stamp);
  };
}

/** @param {string} path */
function modifiedAt(path) {
  return statSync(path, NO_THROW)?.mtimeMs ?? 0;
}

module.exports = { isBuilt, startBuild };
