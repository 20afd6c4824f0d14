// node bench/logs.mjs [--rows N]: the `parse` step, from a file to a file. See compare.mjs for the other options.
import { execFileSync } from "node:child_process";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { logLines } from "./log-lines.mjs";
import { here, scratchFolder } from "./paths.mjs";
import { measure } from "./process.mjs";

const PARSED_LINE = '"status":[0-9]{3},"bytes":[0-9]';
const LINES_PER_WRITE = 10_000;

const flags = parseFlags({ rows: { type: "string", default: "1000000" } });
const count = Number(flags.rows);
const scratch = scratchFolder();
const title = "Access log → JSON Lines";

generate();
const tools = {
  mqb: (mqb) => measureChecked("mqb", [...mqb, "copy", "in.log|parse?format=combined", "out.jsonl"]),
  "plain loop": () =>
    measureChecked("the plain loop", [process.execPath, here("logs-by-hand.mjs"), "in.log", "out.jsonl"]),
};
print([await compare({ title, count, target: { tool: "plain loop", ratio: 0.5 }, tools }, flags)], flags);

async function measureChecked(tool, command) {
  rmSync(join(scratch, "out.jsonl"), { force: true });
  const sample = await measure(command, { cwd: scratch });
  const matches = execFileSync("grep", ["-cE", PARSED_LINE, "out.jsonl"], { cwd: scratch, encoding: "utf8" });
  if (Number(matches) !== count) throw new Error(`${title}: the output of ${tool} is wrong`);
  return sample;
}

function generate() {
  const path = join(scratch, "in.log");
  const source = logLines(1);
  rmSync(path, { force: true });

  for (let written = 0; written < count; written += LINES_PER_WRITE) {
    const length = Math.min(LINES_PER_WRITE, count - written);
    appendFileSync(path, Array.from({ length }, () => `${source.next().value.combined()}\n`).join(""));
  }
  // Otherwise the kernel would write it back during the first runs.
  execFileSync("sync", [path]);
}
