// node bench/logs.mjs [--rows N]: the `parse` step, from a file to a file. See compare.mjs for the other options.
import { execFileSync } from "node:child_process";
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { logLines } from "./log-lines.mjs";
import { here, scratchFolder } from "./paths.mjs";
import { measure } from "./process.mjs";

const PATTERN = String.raw`^(?<client>\S+) \S+ (?<user>\S+) \[(?<time>[^\]]+)\] "(?<request>[^"]*)" (?<status>\d+)`;
const LINES_PER_WRITE = 10_000;

const flags = parseFlags({ rows: { type: "string", default: "1000000" } });
const count = Number(flags.rows);
const scratch = scratchFolder();
const results = [];

await run({
  title: "Access log → JSON Lines",
  format: "combined",
  expected: '"status":[0-9]{3},"bytes":[0-9]',
  target: { tool: "plain loop", ratio: 0.5 },
  byHand: [process.execPath, here("logs-by-hand.mjs"), "in.log", "out.jsonl"],
});
await run({ title: "Syslog → JSON Lines", format: "syslog", expected: 'Z",.*"pid":[0-9]' });
await run({ title: "logfmt → JSON Lines", format: "logfmt", expected: '"status":[0-9]{3},' });
await run({
  title: "Access log → JSON Lines, by a pattern",
  format: "combined",
  options: `pattern=${encodeURIComponent(PATTERN)}`,
  expected: '"status":"[0-9]{3}"',
});
print(results, flags);

/** Every line of a correct output matches `expected`. */
async function run({ title, format, options = `format=${format}`, expected, target, byHand }) {
  if (!flags.match.test(title)) return;
  generate(format);

  async function measureChecked(tool, command) {
    rmSync(join(scratch, "out.jsonl"), { force: true });
    const sample = await measure(command, { cwd: scratch });
    const matches = execFileSync("grep", ["-cE", expected, "out.jsonl"], { cwd: scratch, encoding: "utf8" });
    if (Number(matches) !== count) throw new Error(`${title}: the output of ${tool} is wrong`);
    return sample;
  }

  const tools = { mqb: (mqb) => measureChecked("mqb", [...mqb, "copy", `in.log|parse?${options}`, "out.jsonl"]) };
  if (byHand) tools["plain loop"] = () => measureChecked("the plain loop", byHand);
  results.push(await compare({ title, count, target, tools }, flags));
}

function generate(format) {
  const path = join(scratch, "in.log");
  const source = logLines(1);
  rmSync(path, { force: true });

  for (let written = 0; written < count; written += LINES_PER_WRITE) {
    const length = Math.min(LINES_PER_WRITE, count - written);
    appendFileSync(path, Array.from({ length }, () => `${source.next().value[format]()}\n`).join(""));
  }
  // Otherwise the kernel would write it back during the first runs.
  execFileSync("sync", [path]);
}
