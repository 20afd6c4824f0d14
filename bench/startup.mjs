// The time to copy one row, as a multiple of the time to start an empty Node.js, for ./mqb and for the packed and installed CLI.
// Usage: scripts/services up postgres kafka; node bench/startup.mjs [RUNS]
// Set MQB_BENCH_CLI to use an existing installation that has @mqb/postgres and @mqb/kafka.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bootstrap } from "../scripts/bootstrap.mjs";
import { withServices } from "../scripts/testing/services.mjs";
import kafka from "./brokers/kafka.mjs";
import { here } from "./paths.mjs";

const RUNS = Number(process.argv[2] ?? 15);
const name = `mqb_startup_${process.pid}`;
const scratch = mkdtempSync(join(tmpdir(), "mqb-startup-"));
const tools = bootstrap();
// Loading extra certificates slows every start of Node.js, which would flatter the ratios.
const { NODE_EXTRA_CA_CERTS: _, MQB_NO_BUILD: __, ...env } = { ...process.env, XDG_CACHE_HOME: scratch };
const exec = (command, args, environment) =>
  execFileSync(command, args, { cwd: scratch, env: environment, encoding: "utf8" });

try {
  const launchers = { "./mqb": here("../mqb"), installed: process.env.MQB_BENCH_CLI ?? install() };
  writeFileSync(join(scratch, "in.csv"), "id,name\n1,Ada\n");
  const { output } = await kafka.create(name);
  try {
    withServices(["postgres"], tools, ({ MQB_TEST_POSTGRES_URL: postgres }) => {
      const targets = {
        file: "out.jsonl",
        PostgreSQL: `${postgres}?sslmode=disable&table=${name}`,
        Kafka: `kafka://${output.kafka.url}?topic=${name}`,
      };
      try {
        report(measure(jobs(launchers, targets)));
      } finally {
        exec("psql", ["-Xq", postgres, "-c", `DROP TABLE IF EXISTS ${name}`], env);
      }
    });
  } finally {
    await kafka.remove(name);
  }
} finally {
  rmSync(scratch, { recursive: true });
}

function install() {
  exec("node", [here("../scripts/pack.mjs"), join(scratch, "tarballs"), "@mqb/postgres", "@mqb/kafka"], tools);
  const script =
    "mkdir app && cd app && npm init --yes && npm install --omit=peer --no-audit --no-fund ../tarballs/*.tgz";
  exec("sh", ["-c", script], tools);
  return join(scratch, "app/node_modules/.bin/mqb");
}

function jobs(launchers, targets) {
  const copies = Object.entries(targets).flatMap(([system, target]) =>
    Object.entries(launchers).map(([launcher, path]) => ({
      title: `one row to ${system}, ${launcher}`,
      argv: [path, "copy", "in.csv", target],
    })),
  );
  return [{ title: "node -e 0", argv: ["node", "-e", "0"] }, ...copies];
}

/** Runs the jobs in turn. The first round, which fills the code cache, is reported separately. */
function measure(list) {
  const results = list.map((job) => ({ ...job, samples: [] }));
  for (let round = 0; round <= RUNS; round++) {
    for (const { title, argv, samples } of results) {
      rmSync(join(scratch, "out.jsonl"), { force: true });
      const { code, text, wall, user, sys } = JSON.parse(exec("python3", [here("measure.py"), ...argv], env));
      if (code !== 0) throw new Error(`${title} exited with ${code}\n${text}`);
      samples.push({ wall, cpu: user + sys });
    }
  }
  return results.map(({ title, samples: [first, ...rest] }) => ({
    title,
    first: first.wall,
    wall: median(rest.map(({ wall }) => wall)),
    cpu: median(rest.map(({ cpu }) => cpu)),
  }));
}

function median(values) {
  return values.toSorted((a, b) => a - b)[values.length >> 1];
}

function report(results) {
  const [empty] = results;
  const ms = (seconds) => Math.round(seconds * 1000);
  console.log("| Job | ms | ÷ empty | CPU ms | ÷ empty | First run, ms |\n| --- | --- | --- | --- | --- | --- |");
  for (const { title, first, wall, cpu } of results) {
    const cells = [title, ms(wall), (wall / empty.wall).toFixed(1), ms(cpu), (cpu / empty.cpu).toFixed(1), ms(first)];
    console.log(`| ${cells.join(" | ")} |`);
  }
}
