import { existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { withLock } from "./lock.mjs";
import { isFree } from "./probe.mjs";
import { isAlive, isStopped, processTree, readRecord, removeRecord, signal, waitForExit } from "./processes.mjs";
import { createScratch } from "./scratch.mjs";
import { configuredPorts, createDataDirectory, createRuntime, EXITED, isInstalled } from "./server.mjs";

/** @typedef {import("./server.mjs").Server} Server */
/** @typedef {{ paths: import("./scratch.mjs").ScratchPaths, env: Readonly<Record<string, string | undefined>> }} Context */

/**
 * missing: not installed; down: stopped; dead: exited unexpectedly; paused: by SIGSTOP; unready: running but not
 * serving; up: serving.
 * @typedef {"missing" | "down" | "dead" | "paused" | "unready" | "up"} State
 */

/**
 * Commands that change one server. Each takes that server's lock and returns a status line.
 * @type {Record<string, (server: Server, context: Context) => Promise<string>>}
 */
export const commands = {
  up: locked(up),
  down: locked(down),
  kill: locked(kill),
  restart: locked(async (server, context) => `${await down(server, context)}, ${await up(server, context)}`),
  pause: locked((server, context) => signalAll(server, context, "SIGSTOP", "paused")),
  resume: locked((server, context) => signalAll(server, context, "SIGCONT", "resumed")),
  wipe: locked(wipe),
};

/**
 * @param {Server} server
 * @param {Context} context
 * @returns {Promise<State>}
 */
export async function getState(server, context) {
  const record = readRecord(context.paths.record(server.name));
  const runtime = createRuntime(server, context.paths, context.env);
  if (record === undefined && !isInstalled(server, runtime)) return "missing";
  if (record === undefined) return server.start ? "down" : "up";
  if (!record.processes.every(isAlive)) return "dead";
  if (record.processes.some(isStopped)) return "paused";
  return server.ready(runtime).then(
    () => "up",
    () => "unready",
  );
}

/** @type {(server: Server, context: Context) => Promise<string>} */
async function up(server, context) {
  const startedAt = Date.now();
  const { paths, env } = context;
  const state = await getState(server, context);
  if (state === "up") return "already running";
  if (state === "missing") throw new Error("not installed: run install first");
  if (state === "paused") throw new Error("paused: run resume first");
  const logOffset = existsSync(paths.log(server.name)) ? statSync(paths.log(server.name)).size : 0;
  if (state !== "unready") {
    // Some of the server's processes may still be running.
    if (state === "dead") await kill(server, context);
    for (const port of Object.values(configuredPorts(server, env))) {
      if (!(await isFree(port))) throw new Error(`port ${port} is in use by another process`);
    }
    const runtime = createRuntime(server, paths, env);
    createDataDirectory(runtime);
    await server
      .start?.(runtime)
      .catch(({ message }) => fail(message === EXITED ? EXITED : `could not start: ${message}`));
  }
  const limit = waitMilliseconds(server, env);
  let reason = "";
  for (;;) {
    const runtime = createRuntime(server, paths, env);
    const isReady = await server.ready(runtime).then(
      () => true,
      (cause) => {
        reason = cause.message;
        return false;
      },
    );
    // Checked after the probe, because another server on the same port could have responded.
    const record = readRecord(paths.record(server.name));
    if (record === undefined || !record.processes.every(isAlive)) await fail(EXITED);
    if (isReady) break;
    if (Date.now() - startedAt > limit) await fail(`not ready after ${limit / 1000} s (${reason})`);
    await delay(20);
  }
  return `started on port ${createRuntime(server, paths, env).ports["main"]} in ${Date.now() - startedAt} ms`;

  /**
   * Kills the server and throws with its startup log.
   * @param {string} message
   * @returns {Promise<never>}
   */
  async function fail(message) {
    await kill(server, context);
    const log = existsSync(paths.log(server.name)) ? readFileSync(paths.log(server.name)).subarray(logOffset) : "";
    throw new Error(`${message}\n${log.toString().trimEnd().split("\n").slice(-20).join("\n")}`);
  }
}

/** @type {(server: Server, context: Context) => Promise<string>} */
async function down(server, context) {
  const record = readRecord(context.paths.record(server.name));
  if (record === undefined) return "already stopped";
  const startedAt = Date.now();
  for (const main of record.processes.toReversed()) {
    const members = processTree(main);
    for (const member of members) signal(member, "SIGCONT");
    signal(main, server.stopSignal ?? "SIGTERM");
    if (!(await waitForExit(members, waitMilliseconds(server, context.env)))) {
      await kill(server, context);
      throw new Error("did not shut down in time and was killed");
    }
  }
  removeRecord(context.paths.record(server.name));
  return `stopped in ${Date.now() - startedAt} ms`;
}

/** @type {(server: Server, context: Context) => Promise<string>} */
async function kill(server, context) {
  const record = readRecord(context.paths.record(server.name));
  if (record === undefined) return "already stopped";
  // Also waits for child processes, because PostgreSQL's hold its shared memory.
  const members = record.processes.flatMap(processTree);
  for (const member of members) signal(member, "SIGKILL");
  if (!(await waitForExit(members, 10_000))) throw new Error("still running 10 s after SIGKILL");
  removeRecord(context.paths.record(server.name));
  return "killed";
}

/** @type {(server: Server, context: Context) => Promise<string>} */
async function wipe(server, context) {
  await down(server, context);
  rmSync(context.paths.data(server.name), { recursive: true, force: true });
  rmSync(context.paths.log(server.name), { force: true });
  return "wiped";
}

/** @type {(server: Server, context: Context, name: NodeJS.Signals, status: string) => Promise<string>} */
async function signalAll(server, context, name, status) {
  const record = readRecord(context.paths.record(server.name));
  const members = record?.processes.flatMap(processTree) ?? [];
  if (members.length === 0) throw new Error("not running");
  for (const member of members) signal(member, name);
  return status;
}

/**
 * @param {(server: Server, context: Context) => Promise<string>} command
 * @returns {(server: Server, context: Context) => Promise<string>}
 */
function locked(command) {
  return (server, context) => {
    createScratch(context.paths);
    const wait = (2 * waitMilliseconds(server, context.env)) / 1000;
    return withLock(context.paths.lock(server.name), wait, () => command(server, context));
  };
}

/**
 * @param {Server} server
 * @param {Context["env"]} env
 */
function waitMilliseconds(server, env) {
  const seconds = Number(env["MQB_SERVICES_WAIT"] || server.waitSeconds || 60);
  if (!(seconds > 0)) throw new Error(`MQB_SERVICES_WAIT=${env["MQB_SERVICES_WAIT"]}: expected a number of seconds`);
  return seconds * 1000;
}
