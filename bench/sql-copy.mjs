// CSV -> new PostgreSQL table and table -> CSV: mqb with its defaults, Sling and psql's \copy.
// Usage: pnpm build; scripts/services up postgres; node bench/sql-copy.mjs [ROWS] [RUNS]
// Needs psql. Sling is skipped unless SLING names its binary (PyPI: sling-linux-amd64). Exits with 1 if rows are missing.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const [ROWS = 1_000_000, RUNS = 3] = process.argv.slice(2).map(Number);
const server = process.env.MQB_TEST_POSTGRES_URL ?? "postgres://mqb:test-password@127.0.0.1:25432/postgres";
const database = `mqb_bench_${randomBytes(4).toString("hex")}`;
const url = new URL(`/${database}`, server).href;
const directory = mkdtempSync(join(tmpdir(), "mqb-bench-"));
const [input, output] = [join(directory, "in.csv"), join(directory, "out.csv")];
const COLUMNS = "id bigint, customer text, amount numeric, paid boolean, placed timestamp, note text";

const env = { ...process.env, SLING_DISABLE_TELEMETRY: "true", SLING_HOME_DIR: directory };
const run = (command, ...args) => execFileSync(command, args, { env, encoding: "utf8", stdio: "pipe" });
const psql = (target, ...statements) =>
  run("psql", "-XqAt", "-vON_ERROR_STOP=1", target, ...statements.flatMap((sql) => ["-c", sql]));
const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const mqb = (from, to) =>
  run(process.execPath, path("../apps/cli/dist/mqb.cjs"), "copy", from, to, "--plugin", path("../plugins/postgres"));
const sling = (...args) => run(process.env.SLING, "run", ...args);
const plainUrl = `${url}?sslmode=disable`;

const tools = {
  mqb: { load: () => mqb(input, `${plainUrl}&table=t`), export: () => mqb(`${plainUrl}&table=t`, output) },
  psql: {
    load: () => psql(plainUrl, `CREATE TABLE t (${COLUMNS})`, `\\copy t FROM '${input}' CSV HEADER`),
    export: () => psql(plainUrl, `\\copy t TO '${output}' CSV HEADER`),
  },
  ...(process.env.SLING && {
    sling: {
      load: () =>
        sling(
          "--src-stream",
          `file://${input}`,
          "--tgt-conn",
          plainUrl,
          "--tgt-object",
          "public.t",
          "--mode",
          "full-refresh",
        ),
      export: () => sling("--src-conn", plainUrl, "--src-stream", "public.t", "--tgt-object", `file://${output}`),
    },
  }),
};

function writeInput() {
  appendFileSync(input, "id,customer,amount,paid,placed,note\n");
  for (let first = 0; first < ROWS; first += 10_000) {
    const lines = Array.from({ length: Math.min(10_000, ROWS - first) }, (_, i) => {
      const id = first + i;
      const placed = new Date(1_700_000_000_000 + id * 1000).toISOString().slice(0, 19).replace("T", " ");
      return `${id},customer ${id % 9973},${((id % 100_000) / 100).toFixed(2)},${id % 3 === 0},${placed},"order ${id}, by mail"\n`;
    });
    appendFileSync(input, lines.join(""));
  }
}

/** Returns the median duration in seconds. */
function measure(reset, job, countRows) {
  const seconds = Array.from({ length: RUNS }, () => {
    reset();
    const start = performance.now();
    job();
    const elapsed = (performance.now() - start) / 1000;
    if (countRows() !== ROWS) throw new Error(`expected ${ROWS} rows, found ${countRows()}`);
    return elapsed;
  });
  return seconds.sort((a, b) => a - b)[RUNS >> 1];
}

function report(job, reset, countRows) {
  const results = Object.entries(tools).map(([name, tool]) => [name, measure(reset, tool[job], countRows)]);
  for (const [name, seconds] of results)
    console.log(
      `| ${job} | ${name} | ${seconds.toFixed(2)} | ${Math.round(ROWS / seconds)} | ${(seconds / results[0][1]).toFixed(2)} |`,
    );
}

psql(server, `CREATE DATABASE ${database}`);
try {
  writeInput();
  console.log("| job | tool | seconds | rows/s | mqb is this many times as fast |\n| --- | --- | --- | --- | --- |");
  const dropTable = () => psql(url, "DROP TABLE IF EXISTS t");
  report("load", dropTable, () => Number(psql(url, "SELECT count(*) FROM t")));
  // Every tool exports the same table.
  dropTable();
  tools.psql.load();
  psql(url, "VACUUM t");
  report(
    "export",
    () => rmSync(output, { force: true }),
    () => readFileSync(output, "latin1").split("\n").length - 2,
  );
} finally {
  psql(server, `DROP DATABASE ${database} WITH (FORCE)`);
  rmSync(directory, { recursive: true });
}
