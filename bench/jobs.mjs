// node bench/jobs.mjs [--rows N]: `mqb copy` between files and PostgreSQL tables. See compare.mjs for the other options.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { here, MQ_BRIDGE, PYTHON, scratchFolder } from "./paths.mjs";
import { psql, psqlCommand, withDatabase } from "./postgres.mjs";
import { measure, routeCommand } from "./process.mjs";

const COLUMNS = "id bigint, amount numeric, created_at timestamptz, customer text, note text, status text, email text";
const SCHEMA = { type: "object", properties: { id: { type: "integer" }, amount: { type: "number" } } };

const flags = parseFlags({ rows: { type: "string", default: "1000000" } });
const rows = Number(flags.rows);
const scratch = scratchFolder();
const out = join(scratch, "out");
const raw = `file:${out}?format=raw`;
const exec = (command, ...args) => execFileSync(command, args, { encoding: "utf8" }).trim();
const results = [];

await fileJobs(rows, 1.1);
await fileJobs(5 * rows, 1.3);
await withDatabase((source) => withDatabase((target) => tableJobs(2 * rows, source, target)));
print(results, flags);

async function fileJobs(count, ratio) {
  const [csv, jsonl] = [inputPath(count, "csv"), inputPath(count, "jsonl")];
  const common = { count, target: { tool: "mq-bridge", ratio }, formats: ["csv", "jsonl"] };
  const size = `${count / 1e6} million`;
  const isIdentical = () => spawnSync("cmp", [out, jsonl]).status === 0;
  const select = `SELECT * FROM read_csv('${csv}', all_varchar = true, header = true, nullstr = '\\N')`;
  await run(
    { ...common, title: `CSV → JSON Lines, ${size}`, isCorrect: isIdentical },
    {
      mqb: ["copy", `file:${csv}?format=csv`, raw],
      ...bridge({ file: { path: csv, format: "csv" } }),
      DuckDB: () => [PYTHON, here("peers/duck.py"), `COPY (${select}) TO '${out}' (FORMAT json)`],
    },
  );
  await run(
    { ...common, title: `Lines → lines, ${size}`, isCorrect: isIdentical },
    {
      mqb: ["copy", `file:${jsonl}?format=raw`, raw],
      ...bridge({ file: { path: jsonl, format: "raw" } }),
    },
  );
  const hasNumbers = () =>
    exec("grep", "-cE", '"id":[0-9]+,.*"amount":[0-9]|"amount":[0-9].*"id":[0-9]', out) === `${count}`;
  await run(
    { ...common, title: `Typed CSV, ${size}`, isCorrect: hasNumbers },
    {
      mqb: [
        "copy",
        `file:${csv}?format=csv`,
        `${raw}|transform?coerce=true&schema=${encodeURIComponent(JSON.stringify(SCHEMA))}`,
      ],
      ...bridge({ file: { path: csv, format: "csv" } }, [{ transform: { schema: SCHEMA, coerce: true } }]),
    },
  );
}

async function tableJobs(count, source, target) {
  const csv = inputPath(count, "csv");
  const create = `CREATE TABLE t (${COLUMNS})`;
  const load = `\\copy t FROM '${csv}' CSV HEADER`;
  const checksum = (url) =>
    psql(url, "SELECT count(*), sum(hashtext(concat(id, amount, created_at, customer, note, status, email))) FROM t");
  let expected;
  const common = {
    count,
    formats: ["csv"],
    prepare() {
      if (expected) return;
      psql(source, create, load, "ALTER TABLE t ADD PRIMARY KEY (id)", "VACUUM ANALYZE t");
      expected = checksum(source);
    },
  };
  const toTable = {
    ...common,
    reset: () => psql(target, "SET client_min_messages = warning", "DROP TABLE IF EXISTS t", "CHECKPOINT"),
    isCorrect: () => checksum(target) === expected,
  };
  await run(
    { ...toTable, title: "CSV → new PostgreSQL table", target: { tool: "psql", ratio: 0.7 } },
    {
      mqb: ["copy", csv, `${target}&table=t`],
      psql: () => psqlCommand(target, create, load),
    },
  );
  const hasCsvRows = () => JSON.parse(exec("python3", here("reference.py"), "csv", out)).rows === count;
  await run(
    { ...common, title: "PostgreSQL → CSV", target: { tool: "psql", ratio: 0.5 }, isCorrect: hasCsvRows },
    {
      mqb: ["copy", `${source}&table=t`, `file:${out}?format=csv`],
      psql: () => psqlCommand(source, `\\copy t TO '${out}' CSV HEADER`),
    },
  );
  const hasLines = () => exec("grep", "-c", "", out) === `${count}`;
  await run(
    { ...common, title: "PostgreSQL → JSON Lines, by cursor", isCorrect: hasLines },
    {
      mqb: ["copy", `${source}&table=t&cursor_column=id`, raw],
      ...bridge({ sqlx: { url: source, table: "t", cursor_column: "id" } }),
    },
  );
  // Both tools run the same route, and store the position after each batch.
  const checkpoint = join(scratch, "position.json");
  const resumable = {
    sqlx: { url: source, table: "t", cursor_column: "id", cursor_id: "job", checkpoint_store: `file://${checkpoint}` },
  };
  await run(
    {
      ...common,
      title: "PostgreSQL → JSON Lines, by cursor with a checkpoint",
      target: { tool: "mq-bridge", ratio: 1 },
      reset() {
        for (const path of [out, checkpoint]) rmSync(path, { force: true });
      },
      isCorrect: hasLines,
    },
    { mqb: ["run", "--no-metrics", "-c", routeFile(resumable)], ...bridge(resumable) },
  );
  // Both tools fill a table that has the source's primary key.
  const pipe = 'set -o pipefail; psql -Xq "$0" -c "COPY t TO STDOUT" | psql -Xq "$1" -c "$2" -c "COPY t FROM STDIN"';
  await run(
    { ...toTable, title: "PostgreSQL → new PostgreSQL table", target: { tool: "psql", ratio: 0.8 } },
    {
      mqb: ["copy", `${source}&table=t`, `${target}&table=t`],
      psql: () => ["bash", "-c", pipe, source, target, `CREATE TABLE t (${COLUMNS}, PRIMARY KEY (id))`],
    },
  );
}

/** `commands` has the arguments of mqb, and a function that returns the command line of each other tool. */
async function run({ formats, prepare, reset = () => rmSync(out, { force: true }), isCorrect, ...job }, commands) {
  if (!flags.match.test(job.title)) return;
  for (const format of formats) generate(job.count, format);
  prepare?.();
  const verified = new Set();
  const runner = (tool, command) => async (mqb) => {
    reset();
    const sample = await measure(
      tool === "mqb" ? [...mqb, ...command, ...(command[0] === "copy" ? ["--drain"] : [])] : command(),
      { cwd: scratch },
    );
    if (!verified.has(tool) && !isCorrect()) throw new Error(`${job.title}: the output of ${tool} is wrong`);
    verified.add(tool);
    return sample;
  };
  const tools = Object.fromEntries(Object.entries(commands).map(([tool, command]) => [tool, runner(tool, command)]));
  results.push(await compare({ ...job, tools }, flags));
}

function inputPath(count, format) {
  return join(scratch, `${count}.${format}`);
}

function generate(count, format) {
  const path = inputPath(count, format);
  if (existsSync(path)) return;
  exec(process.execPath, here("generate.mjs"), `${count}`, "1", path, ...(format === "jsonl" ? ["--jsonl"] : []));
  // Otherwise the kernel would write it back during the first runs.
  exec("sync", path);
}

function routeToFile(input, middlewares = []) {
  const output = { file: { path: out, format: "raw" }, middlewares };
  return { input, output, exit_on_empty: true, batch_size: 1024 };
}

/** Writes the route for mqb, and returns the path. */
function routeFile(input) {
  const path = join(scratch, "mqb.json");
  writeFileSync(path, JSON.stringify({ routes: { job: routeToFile(input) } }));
  return path;
}

/** Returns two contenders, of which the comparison keeps the faster. */
function bridge(input, middlewares = []) {
  const command = (concurrency) => () => {
    const route = { ...routeToFile(input, middlewares), concurrency };
    return routeCommand(MQ_BRIDGE, join(scratch, "route.yaml"), "job", route);
  };
  return { "mq-bridge 1": command(1), "mq-bridge 4": command(4) };
}
