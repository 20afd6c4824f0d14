// node bench/date-filters.mjs [--rows N] [--against CHECKOUT]: filters on ISO timestamps, from a file to a file. With
// `--against`, the CLI of that checkout runs the same copies. See compare.mjs for the other options.
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { scratchFolder } from "./paths.mjs";
import { measure } from "./process.mjs";

const FILTERS = ["d(at) > d('2026-01-01')", "at > '2026-01-01'"];
const LIMIT = Date.UTC(2026, 0, 1);
const STEP_MS = 31_337;

const flags = parseFlags({ rows: { type: "string", default: "1000000" }, against: { type: "string" } });
const count = Number(flags.rows);
const kept = Math.floor(count / 2);
const scratch = scratchFolder();
const other = flags.against && [process.execPath, resolve(flags.against, "mqb")];
const results = [];

generate();
// A checkout builds itself at its first start, which must not be measured.
if (other) await measure([...other, "--version"]);

for (const filter of FILTERS.filter((title) => flags.match.test(title))) {
  const tools = { mqb: (mqb) => copy(mqb, filter) };
  if (other) tools["other checkout"] = () => copy(other, filter);
  results.push(await compare({ title: filter, count, tools }, flags));
}
print(results, flags);

/** Each row has another time, and the last `kept` rows are after the limit. */
function generate() {
  const lines = Array.from({ length: count }, (_, id) => {
    const at = new Date(LIMIT + (id - (count - kept)) * STEP_MS + 1).toISOString();
    return `${JSON.stringify({ id, at, sensor: `s${id % 97}`, reading: (id % 1000) / 10 })}\n`;
  });
  writeFileSync(join(scratch, "in.jsonl"), lines.join(""), { flush: true });
}

async function copy(mqb, filter) {
  rmSync(join(scratch, "out.jsonl"), { force: true });
  const sample = await measure([...mqb, "copy", "in.jsonl", "out.jsonl", "--filter", filter], { cwd: scratch });

  const lines = Number(execFileSync("grep", ["-c", "", "out.jsonl"], { cwd: scratch, encoding: "utf8" }));
  if (lines !== kept) throw new Error(`${filter}: ${mqb.at(-1)} kept ${lines} rows instead of ${kept}`);
  return sample;
}
