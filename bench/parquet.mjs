// node bench/parquet.mjs [--rows N]: `mqb copy` to and from Parquet, against DuckDB. See compare.mjs for the other options.
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { compare, parseFlags, print } from "./compare.mjs";
import { here, PYTHON, scratchFolder } from "./paths.mjs";
import { measure } from "./process.mjs";

const FORMATS = { csv: "CSV", jsonl: "JSON Lines", parquet: "Parquet" };
const TARGET = { tool: "DuckDB", ratio: 0.25, mebibytes: 300 };

const flags = parseFlags({ rows: { type: "string", default: "500000" } });
const count = Number(flags.rows);
const scratch = scratchFolder();
const duck = (sql) => [PYTHON, here("peers/duck.py"), sql];
const exec = ([program, ...args]) => execFileSync(program, args, { cwd: scratch });
const results = [];

generate();
await convert("csv", "parquet");
await convert("jsonl", "parquet");
await convert("parquet", "jsonl");
await convert("parquet", "csv");
print(results, flags);

/** Adds an integer, a boolean and a date to the seven columns of the other benchmarks. */
function generate() {
  exec([process.execPath, here("generate.mjs"), `${count}`, "1", "seed.csv"]);
  const withIsoTime = "SELECT * REPLACE (strftime(created_at, '%Y-%m-%dT%H:%M:%S.%gZ') AS created_at) FROM orders";
  exec(
    duck(`
      SET TimeZone = 'UTC';
      CREATE TABLE orders AS
        SELECT *, id * 7919 % 500 AS quantity, id % 3 = 0 AS is_gift, created_at::DATE + 14 AS due FROM 'seed.csv';
      COPY orders TO 'in.parquet';
      COPY (${withIsoTime}) TO 'in.csv';
      COPY (${withIsoTime}) TO 'in.jsonl'`),
  );
  // Otherwise the kernel would write them back during the first runs.
  exec(["sync", "seed.csv", "in.parquet", "in.csv", "in.jsonl"]);
}

async function convert(from, to) {
  const title = `${FORMATS[from]} → ${FORMATS[to]}`;
  if (!flags.match.test(title)) return;

  const [input, output] = [`in.${from}`, `out.${to}`];
  const verified = new Set();
  async function run(tool, command) {
    rmSync(join(scratch, output), { force: true });
    const sample = await measure(command, { cwd: scratch });
    if (!verified.has(tool)) verify(output, `${title}: the output of ${tool} is wrong`);
    verified.add(tool);
    return sample;
  }

  const tools = {
    mqb: (mqb) => run("mqb", [...mqb, "copy", input, output]),
    DuckDB: () => run("DuckDB", duck(`COPY (FROM '${input}') TO '${output}'`)),
  };
  results.push(await compare({ title, count, target: TARGET, tools }, flags));
}

/** Throws unless DuckDB finds the generated values in `output`. A number or time that became a string has another hash. */
function verify(output, message) {
  const columns = "id, amount, created_at, customer, note, status, email, quantity, is_gift, due";
  const checksum = (file) => `(SELECT (count(*), sum(hash(${columns}))) FROM '${file}')`;
  exec(
    duck(`CREATE TABLE result AS SELECT if(${checksum(output)} = ${checksum("in.parquet")}, 1, error('${message}'))`),
  );
}
