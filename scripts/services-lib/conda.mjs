import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { withLock } from "./lock.mjs";

// An environment embeds its own path, so it cannot be installed elsewhere and renamed when complete.
const MARKER = ".mqb-installed";

/**
 * The directory of the environment for these packages. It is outside the home directory, which the unprivileged user
 * that runs a server may be unable to enter.
 * @param {readonly string[]} specs such as `redis-server=8.8.0`
 */
export function condaPrefix(specs) {
  const base = process.env["MQB_SERVICES_CONDA_DIR"] || `/var/tmp/mqb-conda-${process.getuid?.()}`;
  return resolve(base, specs.join("_").replaceAll(/[^\w.]/g, "-"));
}

/** @param {readonly string[]} specs */
export function isCondaInstalled(specs) {
  const prefix = condaPrefix(specs);
  return existsSync(join(prefix, MARKER)) && isOwnDirectory(dirname(prefix));
}

/**
 * Installs conda-forge packages into their own environment, unless it exists. Does not need root.
 * @param {readonly string[]} specs
 * @param {(line: string) => void} log
 */
export async function installConda(specs, log) {
  const prefix = condaPrefix(specs);
  const base = dirname(prefix);
  // The server's user must be able to read the files.
  process.umask(0o022);
  mkdirSync(base, { recursive: true });
  if (!isOwnDirectory(base)) throw new Error(`${base} belongs to another user: set MQB_SERVICES_CONDA_DIR`);
  await withLock(`${prefix}.lock`, 3600, async () => {
    if (isCondaInstalled(specs)) return;
    const list = specs.join(" ");
    log(`installing ${list} from conda-forge`);
    rmSync(prefix, { recursive: true, force: true });
    const args = ["create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", ...specs];
    const { error, status, stdout, stderr } = spawnSync("micromamba", args, { encoding: "utf8", maxBuffer: 64 << 20 });
    if (error) throw new Error(`installing ${list} requires micromamba on the PATH (${error.message})`);
    if (status !== 0) throw new Error(`micromamba could not install ${list}:\n${`${stdout}${stderr}`.slice(-2000)}`);
    writeFileSync(join(prefix, MARKER), "");
  });
}

/**
 * The default location is world-writable, so another user could have planted binaries there.
 * @param {string} path
 */
function isOwnDirectory(path) {
  const stats = lstatSync(path);
  return stats.isDirectory() && stats.uid === process.getuid?.();
}
