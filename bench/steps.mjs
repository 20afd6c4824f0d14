// node bench/steps.mjs: the CPU time of each step and file format, in plain JSON loops. README.md lists the options.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseFlags } from "./compare.mjs";
import { CLI, here, scratchFolder } from "./paths.mjs";
import { describeRun, medianBy } from "./process.mjs";
import { replaceStepsSection, stepTables } from "./report.mjs";
import { shapeCases, stepCases } from "./steps/cases.mjs";
import { compactEvents } from "./steps/inputs.mjs";
import { Runner } from "./steps/runner.mjs";
import { createUsers, startRegistry } from "./steps/services.mjs";

const MESSAGES = { large: 50_000, small: 250_000 };
const MIN_MESSAGES = 20;

const flags = parseFlags({
  runs: { type: "string", default: "1" },
  size: { type: "string" },
  via: { type: "string" },
  scale: { type: "string", default: "1" },
  root: { type: "string" },
  write: { type: "boolean" },
});
const sizes = choices("size", Object.keys(MESSAGES));
const vias = choices("via", ["command", "library"]);
const scaled = (count) => Math.max(MIN_MESSAGES, Math.round(count * Number(flags.scale)));

const scratch = scratchFolder();
const root = resolve(flags.root ?? here(".."));
const runner = new Runner({ root, cli: flags.root ? join(root, "mqb") : CLI, scratch });
const services = { registry: await startRegistry(), users: createUsers(join(scratch, "users.db")) };
const results = { ...describeRun(), runs: flags.runs, steps: [], shapes: [], failed: [] };

for (const size of sizes) {
  for (const job of stepCases({ size, ...services })) {
    if ((job.size ?? size) === size) await attempt(job, () => measureStep(job, size));
  }
}

for (const job of flags.size ? [] : shapeCases()) await attempt(job, () => measureShape(job));

if (flags.write)
  writeFileSync(here("RESULTS.md"), replaceStepsSection(readFileSync(here("RESULTS.md"), "utf8"), results));
console.log(flags.json ? JSON.stringify(results) : stepTables(results, { digests: true }));
if (results.failed.length > 0 && !flags.json) process.exitCode = 1;

/** The value of an option as a list, or all its values if it is not set. */
function choices(option, values) {
  if (flags[option] === undefined) return values;
  if (!values.includes(flags[option])) throw new Error(`--${option} must be ${values.join(" or ")}`);
  return [flags[option]];
}

/** Measures a job if `--match` selects it. A failure is recorded, and does not stop the other jobs. */
async function attempt({ title }, measureJob) {
  if (!flags.match.test(title)) return;

  const began = performance.now();
  try {
    await measureJob();
    console.error(`${title}: measured in ${((performance.now() - began) / 1000).toFixed(1)} s`);
  } catch (error) {
    console.error(`${title}: ${error.message}`);
    results.failed.push(title);
  }
}

async function measureStep(job, size) {
  const { title, target, mebibytes, share = 1 } = job;
  const input = (job.input ?? compactEvents)(size);

  // The plain loop cannot read a log, so it gets the events of that size.
  const json = input.name.endsWith(".jsonl") ? input : compactEvents(size);
  const costs = await relativeCosts(
    () => runner.plainLoop(json, scaled(MESSAGES[size])),
    (via) => runner.cost(job, input, scaled(MESSAGES[size] * share), via),
    vias,
  );
  results.steps.push({ title, size, costs, target: target?.[size], mebibytes });
}

async function measureShape(job) {
  const { title, limit, mebibytes, base, shape } = job;
  const [via] = vias;
  const cost = ({ input, count }) => runner.cost(job, input, scaled(count), via);

  const costs = await relativeCosts(
    () => cost(base),
    () => cost(shape),
    [via],
  );
  results.shapes.push({ title, cost: costs[via], limit, mebibytes });
}

/**
 * Returns, for each of `ways`, the cost with the median `ratio` to its `base`. Each run measures the base again, because the speed
 * of a shared machine can double within seconds.
 */
async function relativeCosts(measureBase, measureJob, ways) {
  const samples = Object.fromEntries(ways.map((via) => [via, []]));
  for (let round = 0; round < flags.runs; round++) {
    const base = await measureBase();
    for (const via of ways) {
      const cost = await measureJob(via);
      samples[via].push({ ...cost, base, ratio: cost.cpu / base.cpu });
    }
  }
  return Object.fromEntries(ways.map((via) => [via, medianBy("ratio", samples[via])]));
}
