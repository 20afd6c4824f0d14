// node bench/routes.mjs: ten common routes on nested events, against the baseline commit and mq-bridge. README.md lists
// the options.
import { join, resolve } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { MQ_BRIDGE, MQB, scratchFolder } from "./paths.mjs";
import { BASELINE, baselineCheckout } from "./routes/baseline.mjs";
import { ROUTES } from "./routes/cases.mjs";
import { expectedOutput, runRoute } from "./routes/runner.mjs";

const MAX_MEBIBYTES = 250;
const TRIAL_COUNT = { large: 60_000, small: 200_000 };
/** The input is sized for a run this much longer than the minimum, because runs vary. */
const MARGIN = 1.3;
/** Subtracted from a trial's time, to estimate the rate. */
const STARTUP_SECONDS = 0.5;

const flags = parseFlags({
  seconds: { type: "string", default: "10" },
  count: { type: "string" },
  peers: { type: "string", default: "baseline,mq-bridge" },
  against: { type: "string" },
  keep: { type: "boolean" },
  unchecked: { type: "boolean" },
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

/** Returns a function that measures a tool. Only its first output is checked, because that takes longer than the run. */
function measuring(job, tool) {
  let runs = 0;
  return (mqb) => runRoute(job, { bridge: mqb, ...tool, isChecked: !flags.unchecked && runs++ === 0 });
}

function toolsFor(job) {
  const tools = { mqb: measuring(job, { keepsOrder: true }) };
  if (baseline) tools[BASELINE] = measuring(job, { bridge: baseline, keepsOrder: !job.route.baselineReorders });
  for (const concurrency of peers.includes("mq-bridge") ? [1, 4] : [])
    tools[`mq-bridge ${concurrency}`] = measuring(job, { bridge: MQ_BRIDGE, concurrency });
  return tools;
}

/** Grows the input until a trial of mqb takes long enough, and then compares the tools on it. */
async function compareRoute({ title, route, size }, count) {
  const target = { tool: BASELINE, ratio: route.gain[size], mebibytes: route.mebibytes ?? MAX_MEBIBYTES };
  const result = await withJob(route, size, count, async (job) => {
    const { wall } = flags.count ? { wall: Infinity } : await runRoute(job, { bridge: MQB });
    if (wall >= seconds * Math.sqrt(MARGIN)) return compare({ title, count, target, tools: toolsFor(job) }, flags);
    return (seconds * MARGIN) / Math.max(wall - STARTUP_SECONDS, wall / 2);
  });
  return typeof result === "number"
    ? compareRoute({ title, route, size }, 1000 * Math.ceil((count * result) / 1000))
    : result;
}

const cases = ROUTES.flatMap((route) =>
  Object.keys(route.gain).map((size) => ({ title: `${route.title}, ${size}`, route, size })),
);
const comparisons = [];
for (const routeCase of cases.filter(({ title }) => flags.match.test(title)))
  comparisons.push(await compareRoute(routeCase, Number(flags.count ?? TRIAL_COUNT[routeCase.size])));
print(comparisons, flags);
