// node bench/commands.mjs [--match TITLE] [--runs N] [--json]: times commands on large inputs, and checks their results.
import assert from "node:assert/strict";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseFlags } from "./compare.mjs";
import { events } from "./events.mjs";
import { MQB, scratchFolder } from "./paths.mjs";
import { psql, withDatabase } from "./postgres.mjs";
import { measure, medianBy } from "./process.mjs";

const LETTERS = 200_000;
const ROWS = 500_000;
const LINES_PER_ROUTE = 100;
const LINES_PER_WRITE = 10_000;
const SEARCH = "Customer77@example";

const flags = parseFlags();
const scratch = scratchFolder();

/** Runs mqb in `folder`, and returns its usage and what it printed. */
async function mqb(folder, ...args) {
  const usage = await measure(["sh", "-c", 'exec "$@" >stdout', "sh", ...MQB, ...args], { cwd: folder });
  return { usage, stdout: readFileSync(join(folder, "stdout"), "utf8") };
}

function writeEvents(path, size, count) {
  const source = events(size);
  for (let written = 0; written < count; written += LINES_PER_WRITE) {
    const length = Math.min(LINES_PER_WRITE, count - written);
    appendFileSync(path, Array.from({ length }, () => `${JSON.stringify(source.next().value)}\n`).join(""));
  }
}

function countLines(path, filter = "\n") {
  const bytes = readFileSync(path);
  let count = 0;
  for (let at = bytes.indexOf(filter); at >= 0; at = bytes.indexOf(filter, at + 1)) count++;
  return count;
}

/** Returns a folder with the configuration `routes`. `fill` writes its inputs at the first call. */
function project(name, routes, fill = () => {}) {
  const folder = join(scratch, name);
  if (existsSync(folder)) return folder;

  mkdirSync(folder);
  writeFileSync(join(folder, "mqb.yaml"), JSON.stringify({ routes }, null, 2));
  fill(folder);
  return folder;
}

function removeFrom(folder, ...names) {
  for (const name of names) rmSync(join(folder, name), { recursive: true, force: true });
}

/** A route whose step rejects every message. */
function failingRoute() {
  const steps = [{ edit: { compute: { total: "status * 2" } } }];
  const orders = { from: "in.jsonl", steps, to: "out.jsonl", dead_letter: "dead.jsonl" };
  return project("letters", { orders }, (folder) => writeEvents(join(folder, "in.jsonl"), "large", LETTERS));
}

async function writeLetters() {
  const folder = failingRoute();
  removeFrom(folder, ".mqb", "dead.jsonl");
  const { usage } = await mqb(folder, "run", "--drain");
  assert.equal(countLines(join(folder, "dead.jsonl")), LETTERS);
  return usage;
}

async function listLetters(search) {
  const folder = failingRoute();
  if (!existsSync(join(folder, "dead.jsonl"))) await writeLetters();

  const { usage, stdout } = await mqb(
    folder,
    "dlq",
    "list",
    "orders",
    "--json",
    ...(search ? ["--search", search] : []),
  );
  const { letters, total } = JSON.parse(stdout);
  assert.equal(total, search ? countLines(join(folder, "in.jsonl"), search.toLowerCase()) : LETTERS);
  assert.equal(letters.length, 20);
  return usage;
}

/** Routes whose inputs share one folder. */
function fileRoutes(count) {
  const names = Array.from({ length: count }, (_, index) => `r${index}`);
  const routes = names.map((name) => [name, { from: `${name}.jsonl`, to: `out/${name}.jsonl` }]);
  const folder = project(`routes-${count}`, Object.fromEntries(routes), (created) => {
    for (const name of names) writeEvents(join(created, `${name}.jsonl`), "small", LINES_PER_ROUTE);
  });
  removeFrom(folder, ".mqb", "out");
  mkdirSync(join(folder, "out"));
  return { folder, names };
}

async function drainRoutes(count) {
  const { folder, names } = fileRoutes(count);
  const { usage } = await mqb(folder, "run", "--drain");
  for (const name of names) assert.equal(countLines(join(folder, "out", `${name}.jsonl`)), LINES_PER_ROUTE);
  return usage;
}

async function checkRoutes(count) {
  const { usage, stdout } = await mqb(fileRoutes(count).folder, "check");
  assert.match(stdout, new RegExp(`\\b${count} routes`));
  return usage;
}

function verifyTables() {
  return withDatabase(async (url) => {
    const columns = "id bigint PRIMARY KEY, name text, amount numeric(12, 2), is_paid boolean, created_at timestamptz";
    const values = "n, md5(n::text), n / 100.0, n % 5 > 0, '2026-01-01Z'::timestamptz + n * interval '1 second'";
    for (const table of ["source", "copy"]) {
      const insert = `INSERT INTO ${table} SELECT ${values} FROM generate_series(1, ${ROWS}) n`;
      psql(url, `CREATE TABLE ${table} (${columns})`, insert, `VACUUM ANALYZE ${table}`);
    }

    const { usage, stdout } = await mqb(scratch, "verify", `${url}&table=source`, `${url}&table=copy`);
    assert.match(stdout, new RegExp(`equal \\(${ROWS} source rows\\)`));
    return usage;
  });
}

const CASES = {
  "write 200,000 dead letters": writeLetters,
  "dlq list, 200,000 letters": () => listLetters(),
  "dlq list --search, 200,000 letters": () => listLetters(SEARCH),
  "run --drain, 50 routes": () => drainRoutes(50),
  "run --drain, 500 routes": () => drainRoutes(500),
  "check, 100 routes": () => checkRoutes(100),
  "check, 1,000 routes": () => checkRoutes(1000),
  "verify, 500,000 rows in PostgreSQL": verifyTables,
};

const results = [];
for (const [title, run] of Object.entries(CASES).filter(([title]) => flags.match.test(title))) {
  const samples = [];
  for (let round = 0; round < flags.runs; round++) samples.push(await run());
  results.push({ title, ...medianBy("wall", samples) });
}

if (flags.json) console.log(JSON.stringify(results));
else {
  console.log("| command | seconds | CPU seconds | peak MiB |\n| --- | --- | --- | --- |");
  for (const { title, wall, cpu, rss } of results)
    console.log(`| ${title} | ${wall.toFixed(2)} | ${cpu.toFixed(2)} | ${Math.round(rss / 2 ** 20)} |`);
}
