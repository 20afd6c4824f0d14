// node bench/following.mjs
// Measures what following costs: the bytes that are read while a large log grows, and the CPU time for idle files.
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CLI, scratchFolder } from "./paths.mjs";

const SECONDS = 60;
const MIB = 1024 ** 2;
/** The unit of the CPU times in /proc. */
const TICKS_PER_SECOND = 100;
const LINE = `${"x".repeat(99)}\n`;

for (const from of ["logs/app.log", "logs/*.log"]) {
  const usage = await follow(from, { "app.log": LINE.repeat(400_000) }, (folder) =>
    fs.appendFileSync(join(folder, "app.log"), LINE.repeat(20)),
  );
  console.log(`${from}, 40 MB, 4 kB appended per second: reads ${(usage.bytes / MIB / SECONDS).toFixed(2)} MiB/s`);
}

const idleFiles = Object.fromEntries(Array.from({ length: 1000 }, (_, n) => [`${n}.log`, LINE]));
const { cpuSeconds } = await follow("logs/*.log", idleFiles, () => {});
console.log(`1,000 idle files: ${((100 * cpuSeconds) / SECONDS).toFixed(1)} % of a core`);

/** Delivers `files`, then calls `tick` twice a second, and returns what the route has used in that time. */
async function follow(from, files, tick) {
  const cwd = scratchFolder();
  const [folder, output] = [join(cwd, "logs"), join(cwd, "out.txt")];
  fs.mkdirSync(folder);
  for (const [name, contents] of Object.entries(files)) fs.writeFileSync(join(folder, name), contents);
  fs.writeFileSync(join(cwd, "mqb.yaml"), JSON.stringify({ routes: { follow: { from, to: "out.txt" } } }));

  const caughtUp = async () => {
    const written = fs.readdirSync(folder).reduce((sum, name) => sum + sizeOf(join(folder, name)), 0);
    while (sizeOf(output) < written) await sleep(100);
  };
  const route = spawn(process.execPath, [CLI, "run"], { cwd, stdio: "ignore" });
  try {
    await caughtUp();
    await sleep(3000);

    const before = usageOf(route.pid);
    for (let ticks = 0; ticks < 2 * SECONDS; ticks++) {
      tick(folder);
      await sleep(500);
    }
    await caughtUp();
    const after = usageOf(route.pid);
    return { bytes: after.bytes - before.bytes, cpuSeconds: after.cpuSeconds - before.cpuSeconds };
  } finally {
    route.kill();
    await once(route, "exit");
  }
}

function sizeOf(path) {
  return fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

function usageOf(pid) {
  const [, bytes] = /rchar: (\d+)/.exec(fs.readFileSync(`/proc/${pid}/io`, "utf8"));
  const [user, system] = fs.readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ").slice(11, 13);
  return { bytes: Number(bytes), cpuSeconds: (Number(user) + Number(system)) / TICKS_PER_SECOND };
}
