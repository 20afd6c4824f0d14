// `pnpm test:mirror`; see README.md.
import { randomInt } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { DOCUMENT_TARGETS, SOURCES, TARGETS } from "./src/databases/database.ts";
import { dropAbandoned } from "./src/databases/index.ts";
import { fuzz, type RunResult } from "./src/fuzz-run.ts";
import { describeRun, hasFailed, summarize } from "./src/report.ts";
import { STEP_SOURCES, STEP_TARGETS } from "./src/steps/plan.ts";
import { fuzzSteps } from "./src/steps/steps-run.ts";
import { MODES } from "./src/workload/workload.ts";

const USAGE = `usage: pnpm test:mirror [--seed N] [--runs N | --minutes N] [--source LIST] [--target LIST] [--mode MODE] [--jobs N] [--logs DIR]

  --seed     the first seed; each run takes the next seed and the next pair (default: random)
  --runs     the number of runs (default: one per pair)
  --minutes  start runs for this long
  --source   comma-separated: ${SOURCES.join(", ")} (default: all)
  --target   comma-separated: ${TARGETS.join(", ")} (default: all of these);
             with DML only: ${DOCUMENT_TARGETS.join(", ")}
  --mode     ${MODES.join(", ")} (default: migrations); or steps: filters, edits, mappings and Kafka,
             from ${STEP_SOURCES.join(", ")} to ${STEP_TARGETS.join(", ")}
  --jobs     concurrent runs (default: 1)
  --logs     write the transcripts of all runs to this directory, instead of printing those with findings`;

const text = { type: "string" } as const;
const { values } = parseArgs({
  options: {
    seed: text,
    runs: text,
    minutes: text,
    source: text,
    target: text,
    mode: text,
    jobs: text,
    logs: text,
    help: { type: "boolean" },
  },
});

function exitWithUsage(code: number): never {
  console.error(USAGE);
  process.exit(code);
}

function choose<T extends string>(list: string | undefined, known: readonly T[]): readonly T[] {
  return list?.split(",").map((name) => known.find((other) => other === name) ?? exitWithUsage(2)) ?? known;
}

function mirrorPairs() {
  const sources = choose(values.source, SOURCES);
  const targets = values.target ? choose(values.target, [...TARGETS, ...DOCUMENT_TARGETS]) : TARGETS;
  const mode = values.mode === undefined ? undefined : choose(values.mode, MODES)[0];
  return targets.flatMap((target) =>
    sources.map((source) => ({ source, target, run: (seed: number) => fuzz({ source, target, seed, mode, signal }) })),
  );
}

function stepPairs() {
  const sources = choose(values.source, STEP_SOURCES);
  return choose(values.target, STEP_TARGETS).flatMap((target) =>
    sources.map((source) => ({ source, target, run: (seed: number) => fuzzSteps({ source, target, seed, signal }) })),
  );
}

if (values.help) exitWithUsage(0);
const pairs = values.mode === "steps" ? stepPairs() : mirrorPairs();
const firstSeed = Number(values.seed ?? randomInt(1e9));
const minutes = Number(values.minutes ?? Number.POSITIVE_INFINITY);
const runs = Number(values.runs ?? (values.minutes ? Number.POSITIVE_INFINITY : pairs.length));
const jobs = Number(values.jobs ?? 1);
if (!Number.isSafeInteger(firstSeed) || !(minutes > 0 && runs >= 1 && jobs >= 1)) exitWithUsage(2);

const interrupt = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interrupt.abort());
const { signal } = interrupt;
const deadline = performance.now() + minutes * 60_000;
const results: RunResult[] = [];
let started = 0;

function report(result: RunResult): void {
  const { seed, source, target, findings } = result;
  const [description, transcript] = [describeRun(result), result.transcript.join("\n")];
  if (values.logs)
    writeFileSync(join(values.logs, `${seed}-${source}-${target}.log`), `${transcript}\n${description}\n`);
  else if (findings.length > 0) console.log(transcript);
  console.log(description);
  results.push({ ...result, transcript: [] });
}

async function work(): Promise<void> {
  while (started < runs && performance.now() < deadline && !signal.aborted) {
    const index = started++;
    await pairs[index % pairs.length]!.run(firstSeed + index).then(report, (error) => {
      if (!signal.aborted) console.error(error);
      interrupt.abort();
    });
  }
}

if (values.logs) mkdirSync(values.logs, { recursive: true });
await dropAbandoned(pairs.flatMap(({ source, target }) => [source, target]));
await Promise.all(Array.from({ length: jobs }, work));
console.log(`\n${summarize(results)}`);
process.exitCode = signal.aborted || hasFailed(results) ? 1 : 0;
