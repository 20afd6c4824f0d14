// node bench/routes.mjs: ten common routes on nested events, against the baseline commit and mq-bridge. README.md lists
// the options.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { here, MQ_BRIDGE, MQB, scratchFolder } from "./paths.mjs";
import { describeRun } from "./process.mjs";
import { replaceRoutesSection } from "./report.mjs";
import { BASELINE, baselineCheckout } from "./routes/baseline.mjs";
import { ROUTES } from "./routes/cases.mjs";
import { expectedOutput, runRoute } from "./routes/runner.mjs";

const MAX_MEBIBYTES = 250;
/** Every tool's output is checked on this many events, which also warms the caches. */
const TRIAL_COUNT = 20_000;
/** An input that was too small grows for a run this much longer than the minimum, because runs vary. */
const MARGIN = 1.25;

const flags = parseFlags({
  seconds: { type: "string", default: "10" },
  count: { type: "string" },
  peers: { type: "string", default: "baseline,mq-bridge" },
  against: { type: "string" },
  keep: { type: "boolean" },
  unchecked: { type: "boolean" },
  write: { type: "boolean" },
});
const seconds = Number(flags.seconds);
const folder = scratchFolder();
const peers = flags.peers.split(",");
const baseline = peers.includes("baseline") && [
  process.execPath,
  join(resolve(flags.against ?? baselineCheckout()), "mqb"),
];

async function withJob(route, size, count, use) {
  const load = { size, count, folder, keep: flags.keep };
  const source = await route.source(load);
  try {
    return await use({ route, load, source, expected: expectedOutput(route, load) });
  } finally {
    await source.remove?.();
  }
}

/** The settings of `runRoute` for each tool but mqb. */
function peersOf(route) {
  const tools = {};
  if (baseline) tools[BASELINE] = { bridge: baseline, keepsOrder: !route.baselineReorders };
  for (const concurrency of peers.includes("mq-bridge") ? (route.peerConcurrency ?? [1, 4]) : [])
    tools[`mq-bridge ${concurrency}`] = { bridge: MQ_BRIDGE, concurrency };
  return Object.entries(tools);
}

function checkTools({ route, size }) {
  return withJob(route, size, TRIAL_COUNT, async (job) => {
    for (const [, tool] of [["mqb", { bridge: MQB, keepsOrder: true }], ...peersOf(route)])
      await runRoute(job, { ...tool, needsCheck: () => true });
  });
}

/** Compares the tools, or returns the factor by which the input must grow for a run that is long enough. */
async function compareOn(job, title) {
  const { route, load } = job;
  const isLongEnough = ({ wall }) => flags.count !== undefined || wall >= seconds;
  const needsCheck = (usage) => !flags.unchecked && isLongEnough(usage);
  const first = await runRoute(job, { bridge: MQB, keepsOrder: true, needsCheck });
  if (!isLongEnough(first)) return (seconds * MARGIN) / first.wall;

  const measured = [first];
  const tools = { mqb: (bridge) => measured.pop() ?? runRoute(job, { bridge }) };
  // Reading an output back takes longer than the run. Only a drain needs it, because the others end at the expected count.
  for (const [name, tool] of peersOf(route))
    tools[name] = () => runRoute(job, { ...tool, needsCheck: ({ isDrain }) => isDrain && !flags.unchecked });

  const target = { tool: BASELINE, ratio: route.gain[load.size], mebibytes: route.mebibytes ?? MAX_MEBIBYTES };
  return compare({ title, count: load.count, target, tools }, flags);
}

async function compareRoute(routeCase, count) {
  const result = await withJob(routeCase.route, routeCase.size, count, (job) => compareOn(job, routeCase.title));
  if (typeof result !== "number") return result;
  return compareRoute(routeCase, 1000 * Math.ceil((count * result) / 1000));
}

const cases = ROUTES.flatMap((route) =>
  Object.keys(route.gain).map((size) => ({ title: `${route.title}, ${size}`, route, size })),
);
const comparisons = [];
for (const routeCase of cases.filter(({ title }) => flags.match.test(title))) {
  if (!flags.unchecked) await checkTools(routeCase);
  comparisons.push(await compareRoute(routeCase, Number(flags.count ?? routeCase.route.count[routeCase.size])));
}
if (flags.write) {
  const results = { ...describeRun(), runs: flags.runs, routes: comparisons };
  writeFileSync(here("RESULTS.md"), replaceRoutesSection(readFileSync(here("RESULTS.md"), "utf8"), results));
}
print(comparisons, flags);
