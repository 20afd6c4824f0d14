// node bench/startup.mjs [--runs N] [--json]: the time to copy one row, as a multiple of the time to start an empty Node.js.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import kafka from "./brokers/kafka.mjs";
import { parseFlags } from "./compare.mjs";
import { MQB, scratchFolder } from "./paths.mjs";
import { withDatabase } from "./postgres.mjs";
import { measure, medianBy } from "./process.mjs";
import { startupTable } from "./report.mjs";

const flags = parseFlags({ runs: { type: "string", default: "15" } });
const topic = `mqb_startup_${process.pid}`;
const scratch = scratchFolder();
const env = { ...process.env, XDG_CACHE_HOME: scratch };

writeFileSync(join(scratch, "in.csv"), "id,name\n1,Ada\n");
const { output } = await kafka.create(topic);
try {
  const results = await withDatabase((postgres) =>
    measureAll({
      "node -e 0": [process.execPath, "-e", "0"],
      "One row to a file": [...MQB, "copy", "in.csv", "out.jsonl"],
      "One row to PostgreSQL": [...MQB, "copy", "in.csv", `${postgres}&table=t`],
      "One row to Kafka": [...MQB, "copy", "in.csv", `kafka://${output.kafka.url}?topic=${topic}`],
    }),
  );
  console.log(flags.json ? JSON.stringify(results) : startupTable(results));
} finally {
  await kafka.remove(topic);
}

/** Runs the commands in turn. The first round, which fills the code cache, is reported separately. */
async function measureAll(commands) {
  const jobs = Object.entries(commands).map(([title, argv]) => ({ title, argv, samples: [] }));
  for (let round = 0; round <= flags.runs; round++) {
    for (const { argv, samples } of jobs) {
      rmSync(join(scratch, "out.jsonl"), { force: true });
      samples.push(await measure(argv, { cwd: scratch, env }));
    }
  }
  return jobs.map(({ title, samples: [first, ...rest] }) => ({ title, first: first.wall, ...medianBy("wall", rest) }));
}
