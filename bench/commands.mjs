// node bench/commands.mjs [--match TITLE] [--runs N] [--json]: times commands on large inputs against the baseline commit,
// and checks their results.
import assert from "node:assert/strict";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseFlags } from "./compare.mjs";
import { events } from "./events.mjs";
import { MQB, scratchFolder } from "./paths.mjs";
import { psql, withDatabase } from "./postgres.mjs";
import { measure, medianBy } from "./process.mjs";
import { commandTable } from "./report.mjs";
import { BASELINE, baselineCheckout } from "./routes/baseline.mjs";

const LETTERS = 200_000;
const ROWS = 500_000;
const LINES_PER_ROUTE = 100;
const LINES_PER_WRITE = 10_000;
const SEARCH = "Customer77@example";

const flags = parseFlags();
const scratch = scratchFolder();

/** Runs the command line `bridge` in `folder`, and returns its usage and what it printed. */
async function mqb(bridge, folder, ...args) {
  const usage = await measure(["sh", "-c", 'exec "$@" >stdout', "sh", ...bridge, ...args], { cwd: folder });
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

/** A route whose step rejects every message. The baseline has its own, because it cannot read newer letters. */
function failingRoute(bridge) {
  const steps = [{ edit: { compute: { total: "status * 2" } } }];
  const orders = { from: "in.jsonl", steps, to: "out.jsonl", dead_letter: "dead.jsonl" };
  const name = bridge === MQB ? "letters" : "baseline-letters";
  return project(name, { orders }, (folder) => writeEvents(join(folder, "in.jsonl"), "large", LETTERS));
}

async function writeLetters(bridge) {
  const folder = failingRoute(bridge);
  removeFrom(folder, ".mqb", "dead.jsonl");
  const { usage } = await mqb(bridge, folder, "run", "--drain");
  assert.equal(countLines(join(folder, "dead.jsonl")), LETTERS);
  return usage;
}

async function listLetters(bridge, search) {
  const folder = failingRoute(bridge);
  if (!existsSync(join(folder, "dead.jsonl"))) await writeLetters(bridge);

  const selection = search ? ["--search", search] : [];
  const { usage, stdout } = await mqb(bridge, folder, "dlq", "list", "orders", "--json", ...selection);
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

async function drainRoutes(bridge, count) {
  const { folder, names } = fileRoutes(count);
  const { usage } = await mqb(bridge, folder, "run", "--drain");
  for (const name of names) assert.equal(countLines(join(folder, "out", `${name}.jsonl`)), LINES_PER_ROUTE);
  return usage;
}

async function checkRoutes(bridge, count) {
  const { usage, stdout } = await mqb(bridge, fileRoutes(count).folder, "check");
  assert.match(stdout, new RegExp(`\\b${count} routes`));
  return usage;
}

function verifyTables(bridge) {
  return withDatabase(async (url) => {
    const columns = "id bigint PRIMARY KEY, name text, amount numeric(12, 2), is_paid boolean, created_at timestamptz";
    const values = "n, md5(n::text), n / 100.0, n % 5 > 0, '2026-01-01Z'::timestamptz + n * interval '1 second'";
    for (const table of ["source", "copy"]) {
      const insert = `INSERT INTO ${table} SELECT ${values} FROM generate_series(1, ${ROWS}) n`;
      psql(url, `CREATE TABLE ${table} (${columns})`, insert, `VACUUM ANALYZE ${table}`);
    }

    const { usage, stdout } = await mqb(bridge, scratch, "verify", `${url}&table=source`, `${url}&table=copy`);
    assert.match(stdout, new RegExp(`equal \\(${ROWS} source rows\\)`));
    return usage;
  });
}

/** A target is the most `seconds`, or the least `gain` over the baseline. */
const CASES = [
  { title: "write 200,000 dead letters", run: writeLetters },
  { title: "dlq list, 200,000 letters", run: listLetters, target: { seconds: 1 } },
  { title: "dlq list --search, 200,000 letters", run: (bridge) => listLetters(bridge, SEARCH), target: { gain: 5 } },
  { title: "run --drain, 50 routes", run: (bridge) => drainRoutes(bridge, 50) },
  { title: "run --drain, 500 routes", run: (bridge) => drainRoutes(bridge, 500) },
  { title: "check, 100 routes", run: (bridge) => checkRoutes(bridge, 100) },
  { title: "check, 1,000 routes", run: (bridge) => checkRoutes(bridge, 1000) },
  { title: "verify, 500,000 rows in PostgreSQL", run: verifyTables, target: { gain: 5 } },
];

async function median(run, bridge) {
  const samples = [];
  for (let round = 0; round < flags.runs; round++) samples.push(await run(bridge));
  return medianBy("wall", samples);
}

const baseline = [process.execPath, join(baselineCheckout(), "mqb")];
const results = [];
for (const { title, run, target } of CASES.filter(({ title }) => flags.match.test(title))) {
  const before = { tool: BASELINE, ...(await median(run, baseline)) };
  results.push({ title, target, tools: [{ tool: "mqb", ...(await median(run, MQB)) }, before] });
}
console.log(flags.json ? JSON.stringify(results) : commandTable(results));
