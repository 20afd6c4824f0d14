// Processes are identified by pid, start time and boot id, so a reused pid is never signaled.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

/** @typedef {{ role: string, pid: number, start: string, boot: string }} Process */
/** @typedef {{ processes: Process[], ports: Record<string, number> }} RunRecord */

/**
 * The running process with this pid, or undefined. Zombies do not count as running.
 * @param {number} pid
 * @param {string} role
 * @returns {Process | undefined}
 */
export function identify(pid, role = "main") {
  const stat = readStat(pid);
  // The main thread becomes a zombie first; the process keeps its ports until the last thread has exited.
  if (stat === undefined || (stat.state === "Z" && stat.threads <= 1) || stat.state === "X") return undefined;
  return { role, pid, start: stat.start, boot: bootId() };
}

/** @param {Process} target */
export function isAlive(target) {
  const now = identify(target.pid);
  return now !== undefined && now.start === target.start && now.boot === target.boot;
}

/** @param {Process} target */
export function isStopped(target) {
  return isAlive(target) && readStat(target.pid)?.state === "T";
}

/**
 * Sends the signal if the process is still running, and returns whether it was sent.
 * @param {Process} target
 * @param {NodeJS.Signals} signal
 */
export function signal(target, signal) {
  if (!isAlive(target)) return false;
  try {
    return process.kill(target.pid, signal);
  } catch (cause) {
    if (/** @type {NodeJS.ErrnoException} */ (cause).code === "ESRCH") return false;
    throw cause;
  }
}

/**
 * The process and its descendants, parents before their children.
 * @param {Process} target
 * @returns {Process[]}
 */
export function processTree(target) {
  if (!isAlive(target)) return [];
  /** @type {Map<number, number[]>} */
  const childrenOf = new Map();
  for (const entry of readdirSync("/proc")) {
    const pid = Number(entry);
    const stat = Number.isInteger(pid) ? readStat(pid) : undefined;
    if (stat !== undefined) childrenOf.set(stat.parent, [...(childrenOf.get(stat.parent) ?? []), pid]);
  }
  const members = [target];
  for (let i = 0; i < members.length; i += 1) {
    for (const pid of childrenOf.get(/** @type {Process} */ (members[i]).pid) ?? []) {
      const child = identify(pid, target.role);
      if (child !== undefined) members.push(child);
    }
  }
  return members;
}

/**
 * Resolves with true when all have exited, or false on timeout.
 * @param {readonly Process[]} processes
 * @param {number} milliseconds
 */
export async function waitForExit(processes, milliseconds) {
  const deadline = Date.now() + milliseconds;
  while (processes.some(isAlive)) {
    if (Date.now() >= deadline) return false;
    await delay(10);
  }
  return true;
}

/**
 * @param {string} file
 * @returns {RunRecord | undefined} undefined: never started, or stopped by us
 */
export function readRecord(file) {
  let text;
  try {
    text = readFileSync(file, "utf8");
  } catch (cause) {
    if (/** @type {NodeJS.ErrnoException} */ (cause).code === "ENOENT") return undefined;
    throw cause;
  }
  return JSON.parse(text);
}

/**
 * Replaces the record atomically.
 * @param {string} file
 * @param {RunRecord} record
 */
export function writeRecord(file, record) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, JSON.stringify(record));
  renameSync(`${file}.new`, file);
}

/** @param {string} file */
export function removeRecord(file) {
  rmSync(file, { force: true });
}

/** @param {number} pid */
function readStat(pid) {
  let text;
  try {
    text = readFileSync(`/proc/${pid}/stat`, "utf8");
  } catch {
    return undefined;
  }
  // The second field is the command in parentheses, which can contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return { state: fields[0] ?? "", parent: Number(fields[1]), threads: Number(fields[17]), start: fields[19] ?? "" };
}

function bootId() {
  return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
}
