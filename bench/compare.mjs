// The result format of the benchmarks, and the options that they share.
import { parseArgs } from "node:util";
import { MQB } from "./paths.mjs";
import { medianBy } from "./process.mjs";
import { profile } from "./profile.mjs";
import { comparisonTable, missedTargets, profileList } from "./report.mjs";

/**
 * @typedef {object} Comparison
 * @property {string} title
 * @property {number} count  Rows, messages or requests per run.
 * @property {Sample[]} tools  The median run of each tool; the first is mqb.
 * @property {{ tool: string, ratio: number, mebibytes?: number } | { p99: number }} [target]  The least `tool's time ÷ mqb's`
 *   with a memory limit other than the usual one, or a latency.
 * @property {{ name: string, share: number }[]} [profile]  Present if mqb missed a target.
 *
 * @typedef {object} Sample
 * @property {string} tool
 * @property {number} wall  Seconds.
 * @property {number} cpu  Seconds in user and system mode, in all threads.
 * @property {number} rss  Peak bytes.
 * @property {number} [p50]  Milliseconds.
 * @property {number} [p99]
 */

/** Parses the command line. `--match` selects comparisons by title, and `--profile` profiles even those that meet their target;
 * `--no-profile` profiles none. */
export function parseFlags(options = {}) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    allowNegative: true,
    options: {
      runs: { type: "string", default: "3" },
      match: { type: "string", default: "" },
      profile: { type: "boolean" },
      json: { type: "boolean" },
      ...options,
    },
  });
  return { ...values, runs: Number(values.runs), match: new RegExp(values.match), positionals };
}

/**
 * Runs the tools in turn, so that changes in load affect them alike. Each is a function that measures one run; that of
 * mqb receives the command line that starts the CLI. Of the variants `NAME 1`, `NAME 2`, …, only the best is reported.
 * @returns {Promise<Comparison>}
 */
export async function compare({ tools, rankBy = "wall", ...comparison }, flags) {
  const samples = Object.entries(tools).map(([tool, run]) => ({ tool, run, list: [] }));
  for (let round = 0; round < flags.runs; round++) {
    for (const { tool, run, list } of samples) {
      list.push(await run(MQB));
      console.error(`${comparison.title}: ${tool} took ${list.at(-1).wall.toFixed(2)} s`);
    }
  }
  const best = new Map();
  for (const { tool: variant, list } of samples) {
    const sample = { tool: variant.replace(/ \d+$/, ""), ...medianBy(rankBy, list) };
    if (!(best.get(sample.tool)?.[rankBy] < sample[rankBy])) best.set(sample.tool, sample);
  }
  const result = { ...comparison, tools: [...best.values()] };
  if (flags.profile ?? missedTargets(result).length > 0) result.profile = await profile(tools.mqb);
  return result;
}

/** Prints comparisons for run.mjs, or as tables. */
export function print(comparisons, flags) {
  if (flags.json) console.log(JSON.stringify(comparisons));
  else console.log(`${comparisonTable(comparisons)}\n\n${profileList(comparisons, 25)}`);
}
