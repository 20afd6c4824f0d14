// Starts the processes that a benchmark measures. Times are in seconds and sizes in bytes.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { promisify } from "node:util";
import { here, MQ_BRIDGE } from "./paths.mjs";

const TIMEOUT_MS = 300_000;
const TICKS_PER_SECOND = 100;

/** Runs a command to its end and returns `{ wall, cpu, rss }`. Rejects with its output if it fails. */
export async function measure(argv, options = {}) {
  const { stdout } = await promisify(execFile)("python3", [here("measure.py"), ...argv], options);
  const { code, text, wall, user, sys, rss } = JSON.parse(stdout);
  if (code !== 0) throw new Error(`${argv.join(" ")} exited with ${code}\n${text}`);
  return { wall, cpu: user + sys, rss };
}

/** Starts a command that runs until it is killed. `usage()` returns `{ wall, cpu, rss }` so far, and throws if it has exited. */
export function start([program, ...args], options = {}) {
  const began = performance.now();
  const child = spawn(program, args, { timeout: TIMEOUT_MS, killSignal: "SIGKILL", ...options });
  const exited = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on("data", (text) => (output = (output + text).slice(-2000)));
  }
  const seconds = () => (performance.now() - began) / 1000;
  function assertRunning() {
    const status = child.exitCode ?? child.signalCode;
    if (status !== null) throw new Error(`${[program, ...args].join(" ")} exited with ${status}\n${output}`);
  }
  return {
    seconds,
    assertRunning,
    usage() {
      assertRunning();
      // After the command name, proc(5) lists utime and stime as the 12th and 13th fields.
      const stat = readFileSync(`/proc/${child.pid}/stat`, "utf8").split(") ").at(-1).split(" ");
      const peakKiB = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))[1];
      const cpu = (Number(stat[11]) + Number(stat[12])) / TICKS_PER_SECOND;
      return { wall: seconds(), cpu, rss: Number(peakKiB) * 1024 };
    },
    async kill(signal = "SIGKILL") {
      child.kill(signal);
      await exited;
    },
    /** A profile is written only when the process exits by itself. */
    stop() {
      return this.kill(args.includes("--cpu-prof") ? "SIGTERM" : "SIGKILL");
    },
  };
}

/** Writes a route to the file `config` and returns the command line that runs it with `bridge`: `MQB` or `MQ_BRIDGE`. */
export function routeCommand(bridge, config, name, route) {
  const isMqb = bridge !== MQ_BRIDGE;
  writeFileSync(config, JSON.stringify(isMqb ? { routes: { [name]: route } } : { [name]: route }));
  return isMqb ? [...bridge, "--config", config, "--no-ui", "--no-metrics"] : [...bridge, config, name];
}

/** When and where the processes run. */
export function describeRun() {
  return {
    date: new Date().toISOString().slice(0, 10),
    machine: `${availableParallelism()} cores (${cpus()[0].model}), Node.js ${process.versions.node}`,
  };
}

/** The sample with the median value of `key`. */
export function medianBy(key, samples) {
  return samples.toSorted((a, b) => a[key] - b[key])[samples.length >> 1];
}

/** The nearest-rank percentile, for a `fraction` above 0 and up to 1. */
export function percentile(fraction, numbers) {
  return Float64Array.from(numbers).sort()[Math.ceil(fraction * numbers.length) - 1];
}
