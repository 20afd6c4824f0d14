import { once } from "node:events";
import { installPackages } from "./apt.mjs";
import { installConda } from "./conda.mjs";
import { commands, getState } from "./lifecycle.mjs";
import { withLock } from "./lock.mjs";
import { readRecord } from "./processes.mjs";
import { createScratch, scratch } from "./scratch.mjs";
import { configuredPorts, createDataDirectory, createRuntime, isInstalled } from "./server.mjs";
import { loadServers } from "./servers.mjs";

const USAGE = `usage: scripts/services COMMAND NAME…   ("all" selects every installed server; for install, every server)

  install   install the servers without starting them (Debian packages need root, conda-forge ones micromamba)
  up        start and wait until the server responds; the first start initializes its data
  down      stop gracefully and keep the data    kill      send SIGKILL and keep the data
  restart   down, then up                        wipe      down, then remove the data
  pause     SIGSTOP: connections stay open and the server does not respond
  resume    SIGCONT
  status    print a table; exit 1 unless every named server is up (default: every started server)
  env       print shell exports with the servers' addresses (default: running servers)
  lock      wait for one server's lock, print a line, and hold the lock until standard input closes

MQB_SERVICES_DIR   the scratch directory (mqb-services in the temporary directory)
MQB_SERVICES_CONDA_DIR  where conda-forge packages are installed (/var/tmp/mqb-conda-UID)
MQB_SERVICES_WAIT  timeout in seconds for a start or stop (60)
MQB_SERVICES_JAVA_OPTIONS  additional JVM options for Kafka
MQB_SERVICES_<NAME>_PORT  overrides the port; must be below 32768
Exit codes: 0 success, 1 a server failed, 2 invalid usage.
`;

process.exitCode = await main(process.argv.slice(2));

/** @param {string[]} args */
async function main([command, ...names]) {
  const servers = await loadServers();
  const list = [...servers.values()].map(({ name, description }) => `  ${name.padEnd(16)}${description}\n`).join("");
  if (command === undefined || command === "help" || command === "--help") {
    (command === undefined ? process.stderr : process.stdout).write(`${USAGE}\nServers:\n${list}`);
    return command === undefined ? 2 : 0;
  }
  if (!["install", "status", "env", "lock", ...Object.keys(commands)].includes(command)) {
    process.stderr.write(`services: unknown command: ${command}\n\n${USAGE}`);
    return 2;
  }
  const unknown = names.filter((name) => name !== "all" && !servers.has(name));
  if (unknown.length > 0 || (names.length === 0 && command !== "status" && command !== "env")) {
    const problem = unknown.length > 0 ? `unknown server: ${unknown.join(", ")}` : `${command} requires a server name`;
    process.stderr.write(`services: ${problem}\n\nServers:\n${list}`);
    return 2;
  }
  const context = { paths: scratch(process.env), env: process.env };
  try {
    const selected = select(servers, command, names, context);
    if (command === "install") return await install(selected, context);
    if (command === "lock") return await holdLock(selected, context);
    if (command === "env") return printEnv(selected, context);
    if (command === "status") return await printStatus(selected, context, names.length > 0);
    return await change(/** @type {keyof typeof commands} */ (command), selected, context);
  } catch (cause) {
    process.stderr.write(`services: ${/** @type {Error} */ (cause).message}\n`);
    return 1;
  }
}

/** @typedef {import("./server.mjs").Server} Server */
/** @typedef {import("./lifecycle.mjs").Context} Context */

/** @type {(servers: Map<string, Server>, command: string, names: string[], context: Context) => Server[]} */
function select(servers, command, names, context) {
  const all = [...servers.values()];
  if (command === "env" && names.length === 0) {
    return all.filter(({ name }) => readRecord(context.paths.record(name)) !== undefined);
  }
  if (command === "install" && names.includes("all")) return all;
  if (names.includes("all")) {
    return all.filter((server) => isInstalled(server, createRuntime(server, context.paths, context.env)));
  }
  if (names.length === 0) return all;
  return [...new Set(names)].map((name) => /** @type {Server} */ (servers.get(name)));
}

/** @type {(command: keyof typeof commands, selected: Server[], context: Context) => Promise<number>} */
async function change(command, selected, context) {
  const work = /** @type {(typeof commands)[string]} */ (commands[command]);
  const results = await Promise.all(
    selected.map((server) =>
      work(server, context).then(
        (line) => {
          process.stdout.write(`${server.name}: ${line}\n`);
          return true;
        },
        (cause) => {
          process.stderr.write(`${server.name}: ${cause.message}\n`);
          return false;
        },
      ),
    ),
  );
  return results.every(Boolean) ? 0 : 1;
}

/** @type {(selected: Server[], context: Context) => Promise<number>} */
async function install(selected, context) {
  createScratch(context.paths);
  // Another process may hold the lock for minutes while it builds from source.
  await withLock(context.paths.lock("install"), 3600, async () => {
    installPackages(
      selected.flatMap(({ packages = [] }) => packages),
      (line) => process.stdout.write(`${line}\n`),
    );
    for (const server of selected) {
      const runtime = createRuntime(server, context.paths, context.env);
      if (server.conda) await installConda(server.conda, (line) => process.stdout.write(`${line}\n`));
      if (server.install !== undefined) {
        createDataDirectory(runtime);
        await server.install(runtime);
      }
      if (!isInstalled(server, runtime)) throw new Error(`${server.name}: its packages lack the expected files`);
      process.stdout.write(`${server.name}: installed\n`);
    }
  });
  return 0;
}

/**
 * Holds the lock with which a test file reserves a server. Other commands ignore it, so that the holder can restart the server.
 * @type {(selected: Server[], context: Context) => Promise<number>}
 */
async function holdLock([server, ...others], context) {
  if (server === undefined || others.length > 0) throw new Error("lock takes one server");

  createScratch(context.paths);
  await withLock(context.paths.lock(`${server.name}.tests`), 3600, async () => {
    process.stdout.write(`${server.name}: locked\n`);
    await once(process.stdin.resume(), "end");
  });
  return 0;
}

/** @type {(selected: Server[], context: Context) => number} */
function printEnv(selected, context) {
  for (const server of selected) {
    for (const [name, value] of Object.entries(server.env(createRuntime(server, context.paths, context.env)))) {
      process.stdout.write(`export ${name}='${value.replaceAll("'", "'\\''")}'\n`);
    }
  }
  return 0;
}

/** @type {(selected: Server[], context: Context, named: boolean) => Promise<number>} */
async function printStatus(selected, context, named) {
  const rows = await Promise.all(
    selected.map(async (server) => {
      const state = await getState(server, context);
      const record = readRecord(context.paths.record(server.name));
      const pid = record?.processes.at(-1)?.pid ?? "-";
      const ports = Object.values(record?.ports ?? configuredPorts(server, context.env)).join(" ");
      return { name: server.name, state, pid, ports };
    }),
  );
  const row = (/** @type {unknown[]} */ ...cells) =>
    `${cells
      .map((cell) => String(cell).padEnd(16))
      .join("")
      .trimEnd()}\n`;
  process.stdout.write(row("NAME", "STATE", "PID", "PORTS"));
  for (const { name, state, pid, ports } of rows) process.stdout.write(row(name, state, pid, ports));
  const unhealthy = rows.filter(({ state }) => state !== "up" && (named || (state !== "down" && state !== "missing")));
  return unhealthy.length === 0 ? 0 : 1;
}
