import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../workspace.mjs";

const LOCK = join(root, ".cache/mqb-build.pid");
const POLL_MS = 100;
/** After this time a lock is abandoned, because another process may have been given its owner's id. */
const MAX_AGE_MS = 10 * 60_000;

/**
 * Runs `work` while no other process installs or builds: the commands of a pipeline start concurrently.
 * No locking library can be used, because this runs before the dependencies are installed.
 * @param {() => void} work
 */
export function withBuildLock(work) {
  mkdirSync(dirname(LOCK), { recursive: true });
  while (!tryLock()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  try {
    work();
  } finally {
    rmSync(LOCK, { force: true });
  }
}

function tryLock() {
  try {
    writeFileSync(LOCK, String(process.pid), { flag: "wx" });
    return true;
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== "EEXIST") throw error;
    if (isAbandoned()) rmSync(LOCK, { force: true });
    return false;
  }
}

function isAbandoned() {
  try {
    if (Date.now() - statSync(LOCK).mtimeMs > MAX_AGE_MS) return true;
    const owner = readFileSync(LOCK, "utf8");
    if (owner !== "") process.kill(Number(owner), 0);
    return false;
  } catch (error) {
    return /** @type {NodeJS.ErrnoException} */ (error).code === "ESRCH";
  }
}
