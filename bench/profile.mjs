// node bench/profile.mjs ARGUMENT…: runs mqb with these arguments under V8's CPU profiler and prints where the time went.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { CLI } from "./paths.mjs";
import { profileList } from "./report.mjs";

/** The code cache has no entry for the profiler's flags, so only a profiled run has these. */
const COLD_START = ["Script (Node.js)", "createCachedData"];

/**
 * Calls `run` with a command line that starts the CLI under the profiler. The process must exit by itself or on SIGTERM.
 * Returns the main thread's functions by descending self time, as `{ name, share }`. `(idle)` is time spent waiting.
 */
export async function profile(run) {
  const folder = mkdtempSync(join(tmpdir(), "mqb-profile-"));
  try {
    await run([process.execPath, "--cpu-prof", `--cpu-prof-dir=${folder}`, CLI]);
    // The name contains the thread id, which is 0 for the main thread.
    const file = readdirSync(folder).find((name) => name.split(".")[4] === "0");
    return selfTimes(JSON.parse(readFileSync(join(folder, file), "utf8")));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function selfTimes({ nodes, samples, timeDeltas, startTime, endTime }) {
  const names = new Map(nodes.map(({ id, callFrame }) => [id, nameOf(callFrame)]));
  const shares = new Map();
  samples.forEach((id, index) => {
    const name = names.get(id);
    shares.set(name, (shares.get(name) ?? 0) + timeDeltas[index] / (endTime - startTime));
  });
  for (const name of COLD_START) shares.delete(name);
  return [...shares]
    .map(([name, share]) => ({ name, share }))
    .sort((a, b) => b.share - a.share)
    .slice(0, 50);
}

function nameOf({ functionName, url, lineNumber }) {
  if (url.startsWith("wasm:")) return `${functionName} (kernel)`;
  const owner = /.*\/(?:node_modules|plugins|packages)\/((?:@[^/]+\/)?[^/]+)/.exec(url)?.[1];
  const name = functionName || `${basename(url)}:${lineNumber + 1}`;
  if (url.startsWith("node:")) return `${name} (Node.js)`;
  return owner ? `${name} (${owner})` : name;
}

if (process.argv[1] === import.meta.filename) {
  const run = ([node, ...flags]) => spawnSync(node, [...flags, ...process.argv.slice(2)], { stdio: "inherit" });
  console.log(profileList([{ title: "Self time", profile: await profile(run) }], 30));
}
