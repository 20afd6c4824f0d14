// The interface of a server definition in services.d, and the helpers that it receives.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { certificates, copyCertificates } from "./certificates.mjs";
import { condaPrefix, isCondaInstalled } from "./conda.mjs";
import { identify, readRecord, writeRecord } from "./processes.mjs";
import { checkReachable } from "./scratch.mjs";

/** The reason for a process that is gone before its server is ready, however soon it exits. */
export const EXITED = "exited during startup";

/**
 * The default export of a file in services.d.
 * @typedef {object} Server
 * @property {string} name
 * @property {string} description       one line for the list of servers
 * @property {Record<string, number>} ports  by role, the first one is `main`; all below 32768, outside the
 *   ephemeral range. MQB_SERVICES_<NAME>_PORT overrides `main`, MQB_SERVICES_<NAME>_<ROLE>_PORT another.
 * @property {readonly string[]} [packages]  Debian packages
 * @property {readonly string[]} [conda]     conda-forge packages with versions, such as `redis-server=8.8.0`. Their
 *   `bin` and `sbin` directories are first on the PATH of `spawn` and `run`.
 * @property {string} [user]            the user that runs the server when the caller is root; `nobody` for conda servers
 * @property {NodeJS.Signals} [stopSignal]   requests a clean shutdown without waiting for clients; SIGTERM if absent
 * @property {number} [waitSeconds]     how long a start or a stop may take; MQB_SERVICES_WAIT overrides it; 60 if absent
 * @property {(runtime: Runtime) => boolean} [isInstalled]  not needed for conda packages
 * @property {(runtime: Runtime) => Promise<void>} [install]  additional installation steps; runs after the packages
 *   on every `install`, so it must be idempotent
 * @property {(runtime: Runtime) => Promise<void>} [start]  prepares the data folder if it is empty and spawns; called only when
 *   the server is stopped. Must clean up after an earlier SIGKILL. Absent for a program that tests run themselves,
 *   which is up once it is installed.
 * @property {(runtime: Runtime) => Promise<void>} ready  one protocol-level probe; rejects while the server is
 *   not ready. Called repeatedly.
 * @property {(runtime: Runtime) => Record<string, string>} env  the MQB_TEST_… variables that locate the server
 */

/**
 * @typedef {object} Runtime
 * @property {string} data              the data directory, owned by the server's user
 * @property {string} prefix            installation directory: the conda environment, or /usr
 * @property {Record<string, number>} ports   the ports of the running server, or the configured ones
 * @property {(argv: readonly string[], options?: SpawnOptions) => Promise<void>} spawn  starts a process of the server
 *   in its own session; its output goes to the log. Processes are stopped in reverse order.
 * @property {(argv: readonly string[], options?: SpawnOptions) => Promise<string>} run  runs a command to completion and
 *   returns its output; rejects on failure
 * @property {(path: string) => void} chown     makes the server's user the owner of a file or folder
 * @property {() => Promise<import("./certificates.mjs").CertificateFiles>} certificates  the server's own copies
 * @property {string} ca                the CA file; exists once a server has requested certificates
 */

/** @typedef {{ role?: string, env?: Record<string, string>, asRoot?: boolean }} SpawnOptions */

/**
 * @param {Server} server
 * @param {import("./scratch.mjs").ScratchPaths} paths
 * @param {Readonly<Record<string, string | undefined>>} env
 * @returns {Runtime}
 */
export function createRuntime(server, paths, env) {
  const record = paths.record(server.name);
  const data = paths.data(server.name);
  const prefix = server.conda ? condaPrefix(server.conda) : "/usr";
  const inherited = env["PATH"] ?? "/usr/sbin:/usr/bin:/sbin:/bin";
  const base = {
    PATH: server.conda ? `${prefix}/bin:${prefix}/sbin:${inherited}` : inherited,
    LANG: "C.UTF-8",
    HOME: data,
  };
  const chown = (/** @type {string} */ path) => {
    const owner = ownerOf(server);
    if (owner !== undefined) chownSync(path, owner.uid, owner.gid);
  };
  return {
    data,
    prefix,
    ports: readRecord(record)?.ports ?? configuredPorts(server, env),
    chown,
    ca: join(paths.certificates, "made", "ca.pem"),
    certificates: async () => copyCertificates(await certificates(paths), join(paths.certificates, server.name), chown),
    async run(argv, options = {}) {
      const [command, ...args] = /** @type {[string, ...string[]]} */ (argv);
      const owner = options.asRoot ? undefined : ownerOf(server);
      const result = await promisify(execFile)(command, args, {
        cwd: data,
        env: { ...base, ...options.env },
        maxBuffer: 64 << 20,
        ...owner,
      });
      return result.stdout;
    },
    async spawn(argv, options = {}) {
      const [command, ...args] = /** @type {[string, ...string[]]} */ (argv);
      if (server.user !== undefined && ownerOf(server) !== undefined) checkReachable(paths, server.user);
      const log = openSync(paths.log(server.name), "a");
      const child = spawn(command, args, {
        cwd: data,
        env: { ...base, ...options.env },
        detached: true,
        stdio: ["ignore", log, log],
        ...ownerOf(server),
      });
      closeSync(log);
      await once(child, "spawn");
      child.unref();
      const entry = identify(/** @type {number} */ (child.pid), options.role);
      if (entry === undefined) throw new Error(EXITED);
      const before = readRecord(record) ?? { processes: [], ports: configuredPorts(server, env) };
      writeRecord(record, { ...before, processes: [...before.processes, entry] });
    },
  };
}

/**
 * @param {Server} server
 * @param {Runtime} runtime
 */
export function isInstalled(server, runtime) {
  return (server.conda === undefined || isCondaInstalled(server.conda)) && (server.isInstalled?.(runtime) ?? true);
}

/**
 * Creates the data directory, owned by the server's user.
 * @param {Runtime} runtime
 */
export function createDataDirectory(runtime) {
  mkdirSync(runtime.data, { recursive: true, mode: 0o700 });
  runtime.chown(runtime.data);
}

/**
 * @param {Server} server
 * @param {Readonly<Record<string, string | undefined>>} env
 */
export function configuredPorts(server, env) {
  /** @type {Record<string, number>} */
  const ports = {};
  for (const [role, defaultPort] of Object.entries(server.ports)) {
    const name = ["MQB_SERVICES", server.name, ...(role === "main" ? [] : [role]), "PORT"].join("_");
    const variable = name.replaceAll("-", "_").toUpperCase();
    const port = Number(env[variable] || defaultPort);
    if (!Number.isInteger(port) || port < 1024 || port > 32767) {
      throw new Error(`${variable}=${env[variable]}: a port from 1024 to 32767 is needed`);
    }
    ports[role] = port;
  }
  return ports;
}

/**
 * The server's user, if it differs from the current one.
 * @param {Server} server
 */
function ownerOf(server) {
  if (server.user === undefined || process.getuid?.() !== 0) return undefined;
  const users = readFileSync("/etc/passwd", "utf8").split("\n");
  const entry = users.map((line) => line.split(":")).find((fields) => fields[0] === server.user);
  if (entry === undefined) throw new Error(`there is no user ${server.user} on this machine: run install first`);
  return { uid: Number(entry[2]), gid: Number(entry[3]) };
}
