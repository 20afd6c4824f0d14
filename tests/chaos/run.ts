// `pnpm test:chaos`; see README.md.
import { parseArgs } from "node:util";
import { type ChaosResult, runChaosTest } from "./src/chaos-test.ts";
import { pairs } from "./src/pairs/index.ts";
import { EVENT_KINDS, type EventKind } from "./src/plan.ts";
import { report } from "./src/report.ts";
import { install, isInstalled } from "./src/servers.ts";

const SHORT = 8;
const LONG = 200;
const USAGE = `usage: pnpm test:chaos [PAIR…] [--rounds ${SHORT} | --long] [--minutes N] [--seed N] [--events LIST] [--fault NAME] [--keep] [--install]

  --long   ${LONG} rounds per pair
  --minutes time limit per pair; no round starts after it
  --seed   repeat the rounds of an earlier run; by default a seed is chosen and printed
  --events comma-separated events to inject: ${EVENT_KINDS.join(", ")}
  --fault  add a bug from tests/chaos/faults to each route, which the test must detect: commits-early
  --keep   keep the working directories
  --install install missing servers instead of skipping their pairs
  pairs    ${pairs.map(({ name }) => name).join(" ")}`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: "string" },
    long: { type: "boolean", default: false },
    minutes: { type: "string" },
    seed: { type: "string" },
    events: { type: "string" },
    fault: { type: "string" },
    keep: { type: "boolean", default: false },
    install: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const events = values.events?.split(",") as EventKind[] | undefined;
const unknown = [
  ...positionals.filter((name) => !pairs.some((pair) => pair.name === name)),
  ...(events ?? []).filter((kind) => !EVENT_KINDS.includes(kind)),
];
const rounds = Number(values.rounds ?? (values.long ? LONG : SHORT));
const minutes = Number(values.minutes ?? Number.POSITIVE_INFINITY);
const seed = Number(values.seed ?? Date.now() % 1_000_000);
if (values.help || unknown.length > 0 || !(rounds >= 1) || !(minutes > 0) || !Number.isSafeInteger(seed)) {
  console.error(unknown.length > 0 ? `unknown: ${unknown.join(", ")}\n\n${USAGE}` : USAGE);
  process.exit(values.help ? 0 : 2);
}

const { fault, keep } = values;
const results: ChaosResult[] = [];
let skipped = false;
for (const pair of pairs.filter(({ name }) => positionals.length === 0 || positionals.includes(name))) {
  const log = (line: string): void => console.error(`${pair.name}: ${line}`);
  if (values.install) await install(pair.services).catch((error: Error) => log(error.message));
  const missing: string[] = [];
  for (const name of pair.services) if (!(await isInstalled(name))) missing.push(name);
  if (missing.length > 0) {
    log(`skipped: run scripts/services install ${missing.join(" ")}`);
    skipped = true;
    continue;
  }
  log(`seed ${seed}, ${rounds} rounds`);
  const options = {
    rounds,
    minutes,
    seed,
    keep,
    log,
    ...(fault !== undefined && { fault }),
    ...(events && { events }),
  };
  const result = await runChaosTest(pair, options);
  const { rows, lost, duplicates } = result.rowCounts;
  log(`${result.failures.length === 0 ? "passed" : "FAILED"}: ${rows} rows, ${lost} lost, ${duplicates} duplicated`);
  results.push(result);
}
console.log(report(results));
// An injected fault must be detected in every pair.
const hasFailed = ({ failures }: ChaosResult): boolean => failures.length > 0;
const detectedLoss = ({ rowCounts, eventsUnderLoad }: ChaosResult): boolean =>
  rowCounts.lost > 0 && eventsUnderLoad > 0;
const isAsExpected = fault === undefined ? !results.some(hasFailed) : results.every(detectedLoss);
// A missing server is a failure only in CI and with --install. Exits at once, because killed processes can leave handles open.
process.exit(isAsExpected && !(skipped && (process.env["CI"] || values.install)) ? 0 : 1);
