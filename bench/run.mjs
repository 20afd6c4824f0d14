// `pnpm bench [--rows N] [--runs N] [--brokers NAME,…]` measures the packed CLI and writes RESULTS.md and results.svg.
import { execFileSync } from "node:child_process";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { bootstrap } from "../scripts/bootstrap.mjs";
import { withServices } from "../scripts/testing/services.mjs";
import { parseFlags } from "./compare.mjs";
import { CACHE, here, scratchFolder } from "./paths.mjs";
import { describeRun } from "./process.mjs";
import { chart, page } from "./report.mjs";

/** The server that an adapter in brokers/ needs. */
const SERVERS = {
  amqp: "rabbitmq",
  aws: "elasticmq",
  clickhouse: "clickhouse",
  "http-bulk": "meilisearch",
  kafka: "kafka",
  mongodb: "mongodb-spare",
  mqtt: "mosquitto",
  nats: "nats",
  "object-store": "minio",
  redis: "redis",
};

/** The jobs of brokers.mjs that a route measures on more realistic events. */
const COVERED_BY_ROUTES = new Set(["amqp read", "nats read", "object-store write", "redis write"]);

const adapters = readdirSync(here("brokers")).map((file) => file.replace(".mjs", ""));
const flags = parseFlags({
  rows: { type: "string", default: "1000000" },
  brokers: { type: "string", default: adapters.join() },
});
const scratch = scratchFolder();
const env = { ...bootstrap(), MQB_BENCH_CLI: join(scratch, "node_modules/.bin/mqb") };
const exec = (command, ...args) => execFileSync(command, args, { env, cwd: scratch });

exec(here("peers/install.sh"));
exec("node", here("../scripts/pack.mjs"), join(scratch, "tarballs"), "@mqb/all");
exec("sh", "-c", "npm init --yes && npm install --omit=peer --no-audit --no-fund ./tarballs/*.tgz");

const results = { ...describeRun(), runs: flags.runs, failed: [] };
const runs = `--runs=${flags.runs}`;
results.routes = section(["kafka", "postgres", "rabbitmq", "nats", "redis", "minio"], "routes.mjs", runs);
results.jobs = section(["postgres"], "jobs.mjs", runs, `--rows=${flags.rows}`);
results.parquet = section([], "parquet.mjs", runs, `--rows=${Math.ceil(flags.rows / 2)}`);
results.steps = section(["postgres"], "steps.mjs", runs);
results.failed.push(...(results.steps.failed ?? []));
results.logs = section([], "logs.mjs", runs, `--rows=${flags.rows}`);
results.mirror = section(["postgres"], "mirror.mjs", runs);
results.outbox = section(["postgres"], "outbox.mjs", runs);
results.orders = section(["kafka", "postgres"], "orders.mjs", runs);
results.handler = section(["kafka"], "handler.mjs", runs);
results.http = section([], "http.mjs", runs);
results.latency = section(["kafka", "nats", "postgres"], "latency.mjs", runs);
results.commands = section(["postgres"], "commands.mjs", "--runs=1");
results.startup = section(["kafka", "postgres"], "startup.mjs");
results.brokers = flags.brokers
  .split(",")
  .filter(Boolean)
  .flatMap((name) => section(SERVERS[name] ? [SERVERS[name]] : [], "brokers.mjs", name, runs))
  .filter(({ title }) => !COVERED_BY_ROUTES.has(title));

// With the full profiles.
writeFileSync(join(CACHE, "results.json"), JSON.stringify(results));
writeFileSync(here("RESULTS.md"), page(results));
writeFileSync(here("results.svg"), chart(results));
if (results.failed.length > 0) process.exitCode = 1;

/** Runs one benchmark while only its servers run. A failure is recorded on the page, and does not stop the others. */
function section(servers, script, ...args) {
  let output = "[]";
  // Loading extra certificates would slow every start of Node.js.
  withServices(servers, env, ({ NODE_EXTRA_CA_CERTS: _, ...serverEnv }) => {
    const options = { env: serverEnv, cwd: scratch, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] };
    try {
      output = execFileSync(process.execPath, [here(script), ...args, "--json"], options);
    } catch {
      results.failed.push([script, ...args.filter((argument) => !argument.startsWith("-"))].join(" "));
    }
  });
  return JSON.parse(output);
}
