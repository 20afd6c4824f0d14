import { mkdtempSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Resolves a path relative to this directory. */
export const here = (path) => fileURLToPath(new URL(path, import.meta.url));

/** The other tools and the raw results, outside the repository. */
export const CACHE = process.env.MQB_BENCH_CACHE || join(homedir(), ".cache", "mqb-bench");
export const PYTHON = join(CACHE, "peers/bin/python");

/** The CLI to measure. run.mjs points it at the packed and installed one. */
export const CLI = process.env.MQB_BENCH_CLI ?? here("../mqb");

/** The command lines that start the two bridges. */
export const MQB = [process.execPath, CLI];
export const MQ_BRIDGE = [PYTHON, here("peers/mq_bridge_route.py")];

/** Creates a temporary folder that is removed when the process exits. */
export function scratchFolder() {
  const folder = mkdtempSync(join(tmpdir(), "mqb-bench-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
