import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";

// invoke-rc.d runs this program before it starts a daemon; 101 means "not allowed".
const POLICY = "/usr/sbin/policy-rc.d";
const OUR_POLICY = "#!/bin/sh\n# made by scripts/services while it installs packages\nexit 101\n";

/**
 * Installs missing Debian packages without starting their daemons. Requires root only if a package is missing.
 * @param {readonly string[]} packages
 * @param {(line: string) => void} log
 */
export function installPackages(packages, log) {
  const missing = [...new Set(packages)].filter((name) => !isInstalled(name));
  if (missing.length === 0) return;
  const list = missing.join(" ");
  if (!isDebian()) throw new Error(`only Debian is supported; manually install the equivalent of ${list}`);
  if (process.getuid?.() !== 0) throw new Error(`installing ${list} needs root`);
  const restore = forbidDaemons();
  try {
    let updated = false;
    if (missing.some((name) => !isKnown(name))) {
      update(log);
      updated = true;
    }
    log(`installing ${list}`);
    let failure = tryInstall(missing);
    if (failure !== undefined && !updated) {
      // Outdated package lists refer to files that the mirrors have removed.
      update(log);
      failure = tryInstall(missing);
    }
    if (failure !== undefined) throw new Error(`apt-get could not install ${list}:\n${failure}`);
  } finally {
    restore();
  }
}

/** @param {string} name */
function isInstalled(name) {
  const result = spawnSync("dpkg-query", ["-W", "-f", "${db:Status-Status}", name], { encoding: "utf8" });
  return result.status === 0 && result.stdout === "installed";
}

function isDebian() {
  if (!existsSync("/etc/os-release")) return false;
  return /^ID(_LIKE)?=.*\bdebian\b/m.test(readFileSync("/etc/os-release", "utf8"));
}

/** @param {string} name */
function isKnown(name) {
  const policy = execFileSync("apt-cache", ["policy", name], { encoding: "utf8", env: environment() });
  return /Candidate: (?!\(none\))/.test(policy);
}

/** @param {(line: string) => void} log */
function update(log) {
  log("apt-get update");
  const failure = run(["update", "-qq"]);
  if (failure !== undefined) throw new Error(`apt-get update failed:\n${failure}`);
}

/** @param {readonly string[]} packages */
function tryInstall(packages) {
  return run(["install", "-y", "-qq", "--no-install-recommends", "-o", "Dpkg::Options::=--force-confold", ...packages]);
}

/**
 * @param {readonly string[]} args
 * @returns {string | undefined} undefined on success, otherwise the end of apt-get's output
 */
function run(args) {
  const result = spawnSync("apt-get", ["-o", "DPkg::Lock::Timeout=300", ...args], {
    encoding: "utf8",
    env: environment(),
    maxBuffer: 64 << 20,
  });
  if (result.status === 0) return undefined;
  return `${result.error?.message ?? ""}${result.stdout}${result.stderr}`.trim().split("\n").slice(-20).join("\n");
}

function environment() {
  return { ...process.env, DEBIAN_FRONTEND: "noninteractive", UCF_FORCE_CONFFOLD: "1", LC_ALL: "C" };
}

/** @returns {() => void} restores the previous policy */
function forbidDaemons() {
  // Preserve an administrator's policy. Our own is a leftover from a killed run.
  if (existsSync(POLICY) && readFileSync(POLICY, "utf8") !== OUR_POLICY) return () => {};
  writeFileSync(POLICY, OUR_POLICY, { mode: 0o755 });
  return () => rmSync(POLICY, { force: true });
}
