// `pnpm bench [--rows N] [--runs N] [--brokers NAME,…]` measures the packed CLI and writes RESULTS.md and results.svg.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { bootstrap } from "../scripts/bootstrap.mjs";
import { withServices } from "../scripts/testing/services.mjs";
import { CACHE, here, PYTHON } from "./paths.mjs";
import { chart, page } from "./report.mjs";

/** The server that each adapter in brokers/ needs, if any. */
const BROKERS = {
  amqp: "rabbitmq",
  aws: "elasticmq",
  clickhouse: "clickhouse",
  "dir-spool": undefined,
  grpc: undefined,
  "http-bulk": "meilisearch",
  kafka: "kafka",
  mongodb: "mongodb-spare",
  mqtt: "mosquitto",
  nats: "nats",
  "object-store": "minio",
  redis: "redis",
  sled: undefined,
  zeromq: undefined,
};

const { values: options } = parseArgs({
  options: {
    rows: { type: "string", default: "1000000" },
    runs: { type: "string", default: "3" },
    brokers: { type: "string", default: Object.keys(BROKERS).join() },
  },
});
const [rows, runs] = [Number(options.rows), Number(options.runs)];
const scratch = join(CACHE, "run");
const [csv, jsonl, out] = ["in.csv", "in.jsonl", "out"].map((name) => join(scratch, name));
const cli = join(scratch, "node_modules/.bin/mqb");
const env = { ...bootstrap(), MQB_BENCH_CLI: cli, SLING_DISABLE_TELEMETRY: "true", SLING_HOME_DIR: scratch };
const exec = (command, ...args) => execFileSync(command, args, { env, encoding: "utf8", maxBuffer: 2 ** 26 }).trim();

rmSync(scratch, { recursive: true, force: true });
mkdirSync(scratch, { recursive: true });
exec(here("peers/install.sh"));
exec("node", here("../scripts/pack.mjs"), join(scratch, "tarballs"), "@mqb/all");
exec("sh", "-c", 'cd "$0" && npm init --yes && npm install --omit=peer --no-audit --no-fund ./tarballs/*.tgz', scratch);
exec("node", here("generate.mjs"), `${rows}`, "1", csv);
exec("node", here("generate.mjs"), `${rows}`, "1", jsonl, "--jsonl");

const results = { date: new Date().toISOString().slice(0, 10), rows, runs, jobs: [], brokers: [] };
results.machine = `${availableParallelism()} cores (${cpus()[0].model}), Node.js ${process.versions.node}`;
withServices(["postgres"], env, ({ MQB_TEST_POSTGRES_URL: server }) => {
  const database = `mqb_bench_${process.pid}`;
  psql(server, `CREATE DATABASE ${database}`);
  try {
    for (const job of jobs(`${new URL(`/${database}`, server).href}?sslmode=disable`)) results.jobs.push(measure(job));
  } finally {
    psql(server, `DROP DATABASE ${database} WITH (FORCE)`);
  }
});
for (const name of options.brokers.split(",").filter(Boolean)) {
  withServices(BROKERS[name] ? [BROKERS[name]] : [], env, (serviceEnv) => {
    const args = [here("brokers.mjs"), name, "--json", "--runs=1", "--stall-seconds=4"];
    try {
      results.brokers.push({ name, ...JSON.parse(execFileSync("node", args, { env: serviceEnv, encoding: "utf8" })) });
    } catch {
      results.brokers.push({ name, failed: true });
      process.exitCode = 1;
    }
  });
}
writeFileSync(here("RESULTS.md"), page(results));
writeFileSync(here("results.svg"), chart(results));
rmSync(scratch, { recursive: true });

function psql(url, ...statements) {
  return exec(...psqlCommand(url, ...statements));
}

function psqlCommand(url, ...statements) {
  return ["psql", "-XqAt", "-vON_ERROR_STOP=1", url, ...statements.flatMap((sql) => ["-c", sql])];
}

/** Each job has command lines by tool, and a `count` that reads the result independently. */
function* jobs(url) {
  const mqb = (from, to) => ({
    mqb: [cli, "copy", from, to, "--drain"],
    "mqb, concurrency 1": [cli, "copy", from, to, "--drain", "--concurrency=1", "--batch-size=1024"],
  });
  const bridge = (input) => {
    const output = { file: { path: out, format: "raw" } };
    const route = { input, output, exit_on_empty: true, concurrency: 1, batch_size: 1024 };
    writeFileSync(join(scratch, "route.yaml"), JSON.stringify({ job: route }));
    return { "mq-bridge": [PYTHON, here("peers/mq_bridge_route.py"), join(scratch, "route.yaml"), "job"] };
  };
  const slingBinary = exec("find", join(CACHE, "peers"), "-name", "sling-linux-amd64", "-type", "f");
  const sling = (...args) => (existsSync(slingBinary) ? { Sling: [slingBinary, "run", ...args] } : {});
  const raw = `file:${out}?format=raw`;
  const toFile = { reset: () => rmSync(out, { force: true }) };
  const identical = { ...toFile, count: () => (readFileSync(out).equals(readFileSync(jsonl)) ? rows : Number.NaN) };
  const rowsOf = (format) => () => JSON.parse(exec("python3", here("reference.py"), format, out)).rows;

  const select = `SELECT * FROM read_csv('${csv}', all_varchar = true, header = true, nullstr = '\\N')`;
  yield {
    title: "CSV → JSON Lines",
    ...identical,
    tools: {
      ...mqb(`file:${csv}?format=csv`, raw),
      ...bridge({ file: { path: csv, format: "csv" } }),
      DuckDB: [PYTHON, here("peers/duck.py"), `COPY (${select}) TO '${out}' (FORMAT json)`],
    },
  };
  yield {
    title: "Lines → lines",
    ...identical,
    tools: { ...mqb(`file:${jsonl}?format=raw`, raw), ...bridge({ file: { path: jsonl, format: "raw" } }) },
  };

  const columns =
    "id bigint, amount numeric, created_at timestamptz, customer text, note text, status text, email text";
  const load = [`CREATE TABLE t (${columns})`, `\\copy t FROM '${csv}' CSV HEADER`];
  const drop = () => psql(url, "SET client_min_messages = warning", "DROP TABLE IF EXISTS t");
  yield {
    title: "CSV → new PostgreSQL table",
    reset: drop,
    count: () => Number(psql(url, "SELECT count(*) FROM t")),
    tools: {
      ...mqb(csv, `${url}&table=t`),
      psql: psqlCommand(url, ...load),
      ...sling(
        "--src-stream",
        `file://${csv}`,
        "--tgt-conn",
        url,
        "--tgt-object",
        "public.t",
        "--mode",
        "full-refresh",
      ),
    },
  };

  drop();
  psql(url, ...load, "ALTER TABLE t ADD PRIMARY KEY (id)", "VACUUM ANALYZE t");
  yield {
    title: "PostgreSQL → CSV",
    ...toFile,
    count: rowsOf("csv"),
    tools: {
      ...mqb(`${url}&table=t`, `file:${out}?format=csv`),
      psql: psqlCommand(url, `\\copy t TO '${out}' CSV HEADER`),
      ...sling(
        "--src-conn",
        url,
        "--src-stream",
        "public.t",
        "--tgt-object",
        `file://${out}`,
        "--tgt-options",
        "{format: csv}",
      ),
    },
  };
  yield {
    title: "PostgreSQL → JSON Lines",
    ...toFile,
    count: () => Number(exec("sh", "-c", 'wc -l < "$0"', out)),
    tools: {
      ...mqb(`${url}&table=t&cursor_column=id`, raw),
      ...bridge({ sqlx: { url, table: "t", cursor_column: "id" } }),
    },
  };
}

/** Runs the tools in turn, checks each one's first result, and keeps the run with the median duration. */
function measure({ title, tools, reset, count }) {
  const samples = Object.entries(tools).map(([tool, argv]) => ({ tool, argv, list: [] }));
  for (let run = 0; run < runs; run++) {
    for (const { tool, argv, list } of samples) {
      reset();
      const { code, text, ...sample } = JSON.parse(exec("python3", here("measure.py"), ...argv));
      if (code !== 0) throw new Error(`${title}: ${tool} exited with ${code}\n${text}`);
      if (run === 0 && count() !== rows) throw new Error(`${title}: the output of ${tool} is wrong`);
      process.stderr.write(`${title}: ${tool} took ${sample.wall.toFixed(2)} s\n`);
      list.push(sample);
    }
  }
  return {
    title,
    tools: samples.map(({ tool, list }) => ({ tool, ...list.sort((a, b) => a.wall - b.wall)[runs >> 1] })),
  };
}
