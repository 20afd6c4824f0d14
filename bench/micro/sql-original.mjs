// node sql-original.mjs [ROWS] [RUNS] [ONLY] [WORKERS] [BATCH]: whole processes, ours and the original, with one configuration file, out of
// tables and into them: PostgreSQL, MariaDB and SQLite, seven columns. In turns; a first round warms up, is looked at (number of
// rows, sums of two columns) and does not count. Tables and files are made anew before each run, outside of the clock. ONLY is a
// pattern for the titles of those that run. WORKERS and BATCH, of both: 4 and 1024 as for `copy`; a route has 1 and 512.
// Prints medians: rows and seconds by the clock, CPU of the process and, where the server
// runs on this machine, of the server. Build first: pnpm build; the original: bench/peers/install.sh; servers: scripts/services
// up postgres mariadb
import { execFileSync } from "node:child_process";
import {
  createReadStream,
  createWriteStream,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
} from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { fileURLToPath } from "node:url";
import { loadProvider } from "../../plugins/sqlite/dist/client/provider.js";
import { CLI, floor as bare, original } from "../harness/contenders.mjs";
import { NAMES } from "./tables.mjs";

const POSTGRES = process.env.MQB_TEST_POSTGRES_URL ?? "postgres://mqb:test-password@127.0.0.1:25432/postgres";
const MARIADB = process.env.MQB_TEST_MARIADB_URL ?? "mysql://mqb:test-password@127.0.0.1:23306/mqb";
const MEASURE = fileURLToPath(new URL("../measure.py", import.meta.url));
const pathOf = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const driverOf = (plugin) => createRequire(pathOf(`plugins/${plugin}/package.json`));
/** The ticks of /proc in a second. */
const TICKS = 100;
const [, , first = "1000000", second = "3", only = "", workers = "4", batch = "1024"] = process.argv;
const rows = Number(first);
const runs = Number(second);
const SUMS = { count: rows, ids: (rows * (rows + 1)) / 2, quantities: sumOfQuantities() };

const folder = mkdtempSync(join(tmpdir(), "mqb-bench-sql-"));
const [source, readyRows, sink, database] = ["in.jsonl", "in.tsv", "out.jsonl", "bench.db"].map((name) =>
  join(folder, name),
);
const { Client } = driverOf("postgres")("pg");
const pg = new Client({ connectionString: POSTGRES });
const maria = await driverOf("mysql")("mysql2/promise").createConnection({ uri: MARIADB, multipleStatements: true });
const { DatabaseSync } = await loadProvider();
const lite = new DatabaseSync(database, {});
await pg.connect();

const fromFile = { file: { path: source, format: "raw" } };
const toFile = { file: { path: sink, format: "raw" } };
const table = (url, name, rest) => ({ sqlx: { url, table: name, ...rest } });
const TABLE = "mqb_orig";
const INSERT = `INSERT INTO ${TABLE}_dst (${NAMES.join(", ")}) VALUES (${NAMES.map((name) => `\${payload:${name}}`).join(", ")})`;
const IN_COLUMNS = { count: "count(*)", ids: "sum(id)", quantities: "sum(qty)" };

/** A database: where it is, how a statement runs in it and how the fields of a payload are read. */
const POSTGRES_DB = {
  name: "PostgreSQL",
  plugin: "postgres",
  url: POSTGRES,
  ask: async (sql) => (await pg.query(sql)).rows?.[0],
  columns: "id bigint PRIMARY KEY, name text, price float8, qty int, ok boolean, at timestamptz, note text",
  queue:
    "id bigserial PRIMARY KEY, payload bytea NOT NULL, locked_until timestamptz, created_at timestamptz DEFAULT now()",
  field: (name) => `(convert_from(payload, 'UTF8')::json->>'${name}')::bigint`,
  rows: () =>
    `SELECT i, 'name of ' || i, i * 1.25, i % 1000, i % 2 = 0, '2024-01-01'::timestamptz + i * interval '1 second', repeat('note ', 1 + i::int % 8) FROM generate_series(1, ${rows}) AS s(i)`,
  server: await serverOf(async () => {
    const { data_directory } = (await pg.query("SHOW data_directory")).rows[0];
    return readFileSync(join(data_directory, "postmaster.pid"), "utf8").split("\n")[0];
  }),
};
const RECURSIVE = `WITH RECURSIVE n AS (SELECT 1 AS i UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})`;
const MARIADB_DB = {
  name: "MariaDB",
  plugin: "mysql",
  url: MARIADB,
  ask: async (sql) => (await maria.query(sql))[0]?.[0],
  columns: "id BIGINT PRIMARY KEY, name TEXT, price DOUBLE, qty INT, ok SMALLINT, at DATETIME, note TEXT",
  queue:
    "id BIGINT AUTO_INCREMENT PRIMARY KEY, payload LONGBLOB NOT NULL, locked_until DATETIME(6), created_at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6), KEY (locked_until)",
  field: (name) => `JSON_VALUE(CONVERT(payload USING utf8mb4), '$.${name}')`,
  rows: () =>
    `${RECURSIVE} SELECT i, CONCAT('name of ', i), i * 1.25, i % 1000, i % 2 = 0, '2024-01-01' + INTERVAL i SECOND, REPEAT('note ', 1 + i % 8) FROM n`,
  server: await serverOf(async () => {
    const [[{ datadir, file }]] = await maria.query("SELECT @@datadir AS datadir, @@pid_file AS file");
    return readFileSync(file.startsWith("/") ? file : join(datadir, file), "utf8");
  }),
};
const SQLITE_DB = {
  name: "SQLite",
  plugin: "sqlite",
  url: `sqlite://${database}`,
  ask: async (sql) => (/^SELECT/.test(sql) ? lite.prepare(sql).get() : lite.exec(sql)),
  columns: "id INTEGER PRIMARY KEY, name TEXT, price REAL, qty INTEGER, ok BOOLEAN, at TEXT, note TEXT",
  queue:
    "id INTEGER PRIMARY KEY AUTOINCREMENT, payload BLOB NOT NULL, locked_until TEXT, created_at TEXT DEFAULT CURRENT_TIMESTAMP",
  field: (name) => `json_extract(CAST(payload AS TEXT), '$.${name}')`,
  rows: () =>
    `${RECURSIVE} SELECT i, 'name of ' || i, i * 1.25, i % 1000, i % 2 = 0, datetime('2024-01-01', i || ' seconds'), substr('note note note note note note note note ', 1, 5 * (1 + i % 8)) FROM n`,
};

const reading = (db) => ({
  title: `${db.name} -> JSONL`,
  dbs: [db],
  input: table(db.url, `${TABLE}_src`, { cursor_column: "id" }),
  output: toFile,
  found: sumsOfFile,
});
const payloads = (db) => ({
  title: `JSONL -> ${db.name}, payloads`,
  dbs: [db],
  input: fromFile,
  output: table(db.url, `${TABLE}_queue`),
  before: () => anew(db, "queue", db.queue),
  found: () =>
    sumsOf(db, "queue", { count: "count(*)", ids: `sum(${db.field("id")})`, quantities: `sum(${db.field("qty")})` }),
});
/** The original binds texts as texts to an `insert_query`, which PostgreSQL refuses in a column of another type. */
const columns = (db, mode, options, input = fromFile, from = "JSONL") => ({
  title: `${from} -> ${db.name}, ${mode}`,
  dbs: [db],
  input,
  output: table(db.url, `${TABLE}_dst`, options),
  before: () => anew(db, "dst", options.columns ? db.columns : db.columns.replace("timestamptz", "text")),
  found: () => sumsOf(db, "dst", IN_COLUMNS),
});
/** What the server alone takes: the file holds what COPY reads, and all of it is one transaction. */
const psql = (into, path) => ({
  name: "psql \\copy",
  argv: ["psql", POSTGRES, "-c", `\\copy ${TABLE}_${into} FROM '${path}'`],
});
const AUTO = { columns: "auto" };
const BULK = { bulk_copy: true };
const OUT_OF_TABLE = [table(POSTGRES, `${TABLE}_src`, { cursor_column: "id" }), "PostgreSQL"];
const CASES = [
  { ...reading(POSTGRES_DB), aim: 1.5 },
  { ...payloads(POSTGRES_DB), aim: 3, floor: psql("queue (payload)", source) },
  { ...columns(POSTGRES_DB, "columns: auto", AUTO), aim: 3 },
  { ...columns(POSTGRES_DB, "columns: auto, bulk_copy", { ...AUTO, ...BULK }), aim: 3, floor: psql("dst", readyRows) },
  { ...columns(POSTGRES_DB, "insert_query", { insert_query: INSERT }), aim: 3 },
  { ...columns(POSTGRES_DB, "insert_query, bulk_copy", { insert_query: INSERT, ...BULK }), aim: 3 },
  columns(POSTGRES_DB, "columns: auto", AUTO, ...OUT_OF_TABLE),
  columns(POSTGRES_DB, "columns: auto, bulk_copy", { ...AUTO, ...BULK }, ...OUT_OF_TABLE),
  { ...reading(MARIADB_DB), aim: 1 },
  { ...payloads(MARIADB_DB), aim: 1 },
  { ...columns(MARIADB_DB, "columns: auto", AUTO), aim: 1 },
  { ...columns(MARIADB_DB, "insert_query", { insert_query: INSERT }), aim: 1 },
  { ...reading(SQLITE_DB), aim: 1 },
  {
    ...payloads(SQLITE_DB),
    aim: 1,
    floor: bare("the bare driver", "sqlite-payloads.mjs", [source, database, `${TABLE}_queue`, batch]),
  },
  { ...columns(SQLITE_DB, "columns: auto", AUTO), aim: 1 },
  { ...columns(SQLITE_DB, "insert_query", { insert_query: INSERT }), aim: 1 },
].filter(({ title }) => new RegExp(only).test(title));

try {
  await fill();
  for (const one of CASES) await compare(one);
} finally {
  for (const db of [POSTGRES_DB, MARIADB_DB])
    for (const name of ["src", "dst", "queue"]) await db.ask(`DROP TABLE IF EXISTS ${TABLE}_${name}`);
  await pg.end();
  await maria.end();
  lite.close();
  rmSync(folder, { recursive: true });
}

async function compare({ title, aim, input, output, dbs, before = async () => {}, found, floor }) {
  const [theirs, mine] = contenders(input, output, dbs);
  const all = [theirs, mine, ...(floor ? [floor] : [])];
  const samples = new Map(all.map((one) => [one, []]));
  for (let round = 0; round <= runs; round++) {
    for (const contender of all) {
      if (contender.missing) continue;
      await before();
      rmSync(sink, { force: true });
      const servers = dbs.map(({ server }) => server).filter((pid) => pid !== undefined);
      const busy = servers.map(cpuOf);
      const result = JSON.parse(execFileSync("python3", [MEASURE, ...contender.argv], { encoding: "utf8" }));
      const server = servers.reduce((sum, pid, n) => sum + cpuOf(pid) - busy[n], 0);
      const problem =
        result.code === 0
          ? await difference(found, result.text)
          : `it has ended with ${result.code}: ${tail(result.text)}`;
      if (problem) contender.missing = problem;
      else if (round > 0) samples.get(contender).push({ ...result, cpu: result.user + result.sys, server });
    }
  }
  console.log(`${title}, ${rows} rows${aim === undefined ? "" : `, aim ${aim}`}`);
  const figures = all.map((one) => (one.missing ? undefined : medians(samples.get(one))));
  const [their, our, least] = figures;
  for (const [n, contender] of all.entries()) {
    const those = figures[n];
    if (!those) {
      console.log(`  ${contender.name}: ${contender.missing}`);
      continue;
    }
    const rate = Math.round(rows / those.wall).toLocaleString("en");
    const rss = (those.rss / 2 ** 20).toFixed(0);
    console.log(
      `  ${contender.name}: ${rate} rows/s, ${those.wall.toFixed(2)} s, ${those.cpu.toFixed(2)} s of CPU, ${those.server.toFixed(2)} s of the server's, ${rss} MiB`,
    );
  }
  if (!their || !our) return;
  if (least) console.log(`  ${floor.name} is ${(their.wall / least.wall).toFixed(2)} times as fast as the original`);
  const ratio = (of) => (of(their) / of(our)).toFixed(2);
  console.log(
    `  mqb is ${ratio(({ wall }) => wall)} times as fast, ${ratio(({ cpu }) => cpu)} by CPU, ${ratio(({ cpu, server }) => cpu + server)} by CPU with the server's`,
  );
}

/** The original, and the command with the same file. */
function contenders(input, output, dbs) {
  const theirs = original("bench-sql", input, output, { concurrency: Number(workers), batchSize: Number(batch) });
  const plugins = dbs.flatMap(({ plugin }) => ["--plugin", pathOf(`plugins/${plugin}`)]);
  const argv = [process.execPath, CLI, "--config", theirs.argv.at(-2), "--no-ui", "--no-metrics", ...plugins];
  return [theirs, { name: "mqb", argv, ...(existsSync(CLI) ? {} : { missing: "not built (pnpm build)" }) }];
}

/** What the output holds beside what it should hold; undefined = the same. */
async function difference(found, text) {
  const sums = await found();
  const wrong = Object.entries(SUMS).filter(([name, value]) => Number(sums[name]) !== value);
  if (wrong.length === 0) return undefined;
  return `WRONG: ${wrong.map(([name, value]) => `${name} ${sums[name]} instead of ${value}`).join(", ")}. ${tail(text)}`;
}

function sumsOf(db, name, sums) {
  const list = Object.entries(sums).map(([as, sql]) => `${sql} AS ${as}`);
  return db.ask(`SELECT ${list.join(", ")} FROM ${TABLE}_${name}`);
}

async function sumsOfFile() {
  const sums = { count: 0, ids: 0, quantities: 0 };
  for await (const line of createInterface({ input: createReadStream(sink) })) {
    const { id, qty } = JSON.parse(line);
    sums.count += 1;
    sums.ids += id;
    sums.quantities += qty;
  }
  return sums;
}

async function anew(db, name, definition) {
  await db.ask(`DROP TABLE IF EXISTS ${TABLE}_${name}`);
  await db.ask(`CREATE TABLE ${TABLE}_${name} (${definition})`);
}

async function fill() {
  await maria.query(`SET max_recursive_iterations = ${rows + 1}`);
  await lite.exec("PRAGMA journal_mode = WAL");
  for (const db of [POSTGRES_DB, MARIADB_DB, SQLITE_DB]) {
    if (!CASES.some(({ title }) => title.startsWith(`${db.name} ->`))) continue;
    await anew(db, "src", db.columns);
    await db.ask(`INSERT INTO ${TABLE}_src ${db.rows()}`);
    // Without statistics the server may sort the table for each page, until it has made some in the middle of the runs.
    if (db === POSTGRES_DB) await db.ask(`VACUUM ANALYZE ${TABLE}_src`);
  }
  if (CASES.some(({ floor }) => floor))
    execFileSync("psql", [POSTGRES, "-c", `\\copy (${POSTGRES_DB.rows()}) TO '${readyRows}'`]);
  const start = Date.UTC(2024, 0, 1);
  const line = (i) => {
    const at = new Date(start + 1000 * i).toISOString().slice(0, 19).replace("T", " ");
    const ends = { ok: i % 2 === 0, at, note: "note ".repeat(1 + (i % 8)) };
    return `${JSON.stringify({ id: i, name: `name of ${i}`, price: i * 1.25, qty: i % 1000, ...ends })}\n`;
  };
  const lines = function* () {
    for (let from = 1; from <= rows; from += 1000)
      yield Array.from({ length: Math.min(1000, rows - from + 1) }, (_, n) => line(from + n)).join("");
  };
  await pipeline(Readable.from(lines()), createWriteStream(source));
}

function sumOfQuantities() {
  let sum = 0;
  for (let i = 1; i <= rows; i++) sum += i % 1000;
  return sum;
}

/** The process of a server, when it runs here; undefined = elsewhere. */
async function serverOf(find) {
  try {
    const pid = Number((await find()).trim());
    cpuOf(pid);
    return pid;
  } catch {
    return undefined;
  }
}

/** Seconds of user and system of a process, its children and those that have ended. */
function cpuOf(server) {
  let ticks = 0;
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    let text;
    try {
      text = readFileSync(`/proc/${pid}/stat`, "utf8");
    } catch {
      continue;
    }
    const fields = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .map(Number);
    const isServer = Number(pid) === server;
    if (!isServer && fields[1] !== server) continue;
    ticks += fields[11] + fields[12] + (isServer ? fields[13] + fields[14] : 0);
  }
  return ticks / TICKS;
}

function medians(samples) {
  const median = (name) => samples.map((one) => one[name]).sort((a, b) => a - b)[samples.length >> 1];
  return Object.fromEntries(["wall", "cpu", "server", "rss"].map((name) => [name, median(name)]));
}

function tail(text) {
  return text.trim().split("\n").slice(-3).join(" ").slice(-400);
}
