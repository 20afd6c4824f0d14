// node bench/mirror.mjs [--match TITLE] [--scale N] [--seconds N] [--clients N]: the first copy of a mirror compared with
// `pg_dump | psql`, and its lag under load, both for pgbench's large tables and for many small ones. Fails if `mqb verify`
// finds a difference. See compare.mjs for the other options.
import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { compare, parseFlags, print } from "./compare.mjs";
import { MQB } from "./paths.mjs";
import { withClient, withDatabase } from "./postgres.mjs";
import { measure, medianBy, percentile, start } from "./process.mjs";
import { profile } from "./profile.mjs";
import { missedTargets } from "./report.mjs";

const ROWS_PER_SCALE = 100_000;
const ROWS_PER_SMALL_TABLE = 10;
const COPIED_TABLES = 300;
const UPDATED_TABLES = 100;
const UPDATES_PER_SECOND = 200;

const exec = ([program, ...args]) => promisify(execFile)(program, args);
const flags = parseFlags({
  scale: { type: "string", default: "20" },
  seconds: { type: "string", default: "20" },
  clients: { type: "string", default: "4" },
});

/** A source database. Its table `beat` serves to measure the lag. */
class Source {
  /** @param rows The number of rows of each table that is counted in a first copy. */
  constructor(url, client, rows) {
    this.url = url;
    this.client = client;
    this.rows = rows;
    this.changes = `${url.replace(/^\w+/, "postgres-cdc")}&tables=public.*`;
  }

  /** @param fill Creates the tables, and returns `rows`. */
  static with(fill, use) {
    return withClient(async (url, client) => {
      const rows = await fill(url, client);
      await client.query("CREATE TABLE beat (id int PRIMARY KEY, n int); INSERT INTO beat VALUES (1, 0)");
      return await use(new Source(url, client, rows));
    });
  }

  compareFirstCopy(title, ratio) {
    const count = Object.values(this.rows).reduce((sum, rows) => sum + rows);
    const tools = { mqb: (mqb) => this.withMirror(mqb), "pg_dump and psql": () => this.dump() };
    return compare({ title, count, target: { tool: "pg_dump and psql", ratio }, tools }, flags);
  }

  /** @param load Writes to the source for `--seconds`, and returns the transactions per second. */
  async compareLag(title, load, target) {
    const run = (mqb) => this.withMirror(mqb, (mirror) => this.measureLag(mirror, load));
    const samples = [];
    for (let round = 0; round < flags.runs; round++) samples.push(await run(MQB));

    const result = { title, target, tools: [{ tool: "mqb", ...medianBy("p99", samples) }] };
    if (flags.profile || missedTargets(result).length > 0) result.profile = await profile(run);
    return result;
  }

  /** Starts a mirror into a new database, and returns the cost of its first copy, or what `use` returns after that. */
  withMirror(mqb, use) {
    return withClient(async (targetUrl, target) => {
      const { rows: tables } = await this.client.query(
        "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1",
      );
      await this.client.query("CHECKPOINT");
      const child = start([...mqb, "copy", this.changes, targetUrl]);
      const until = async (sql, intervalMs) => {
        while ((await target.query(sql)).rowCount === 0) {
          child.assertRunning();
          await sleep(intervalMs);
        }
      };

      try {
        // A table appears with all of its rows and its primary key.
        for (const { tablename } of tables) await until(`SELECT WHERE to_regclass('${tablename}') IS NOT NULL`, 20);
        const usage = child.usage();
        for (const [table, count] of Object.entries(this.rows)) {
          const { rows } = await target.query(`SELECT count(*)::int AS n FROM ${table}`);
          if (rows[0].n !== count) throw new Error(`the mirror copied ${rows[0].n} of ${count} rows of ${table}`);
        }
        return use ? await use({ child, until, targetUrl }) : usage;
      } finally {
        await child.stop();
        await this.dropSlots();
      }
    });
  }

  async dropSlots() {
    const { client } = this;
    const slots = "FROM pg_replication_slots WHERE database = current_database()";
    await client.query(`SELECT pg_terminate_backend(active_pid, 5000) ${slots}`);
    await client.query(`SELECT pg_drop_replication_slot(slot_name) ${slots}`);
    // pg_dump would copy them.
    for (const { pubname } of (await client.query("SELECT pubname FROM pg_publication")).rows) {
      await client.query(`DROP PUBLICATION "${pubname}"`);
    }
  }

  dump() {
    return withDatabase(async (targetUrl) => {
      await this.client.query("CHECKPOINT");
      const script = 'set -o pipefail; pg_dump "$0" | psql -Xq --set ON_ERROR_STOP=1 "$1"';
      return await measure(["bash", "-c", script, this.url, targetUrl]);
    });
  }

  /** The log has one order for all tables, so a beat arrives after every change that was committed before it. */
  async measureLag({ child, until, targetUrl }, load) {
    const lagMs = async () => {
      const { rows } = await this.client.query("UPDATE beat SET n = n + 1 RETURNING n");
      const committed = performance.now();
      await until(`SELECT FROM beat WHERE n = ${rows[0].n}`, 5);
      return performance.now() - committed;
    };
    // A change arrives only after the stream has started.
    await lagMs();

    const before = child.usage();
    let isRunning = true;
    const loading = load(this.url).finally(() => (isRunning = false));
    const lags = [];
    while (isRunning) lags.push(await lagMs().finally(() => sleep(50)));
    const tps = await loading;
    lags.push(await lagMs());
    const { wall, cpu, rss } = child.usage();

    await exec([...MQB, "verify", this.changes, targetUrl]);
    const [p50, p99, max] = [0.5, 0.99, 1].map((fraction) => percentile(fraction, lags));
    return { tps, p50, p99, max, rss, wall: wall - before.wall, cpu: cpu - before.cpu };
  }
}

async function pgbenchTables(url) {
  await exec(["pgbench", "--initialize", "--quiet", `--scale=${flags.scale}`, url]);
  return { pgbench_accounts: Number(flags.scale) * ROWS_PER_SCALE };
}

const smallTables = (count) => async (_url, client) => {
  const names = Array.from({ length: count }, (_, index) => `t${index}`);
  for (const name of names) {
    await client.query(`CREATE TABLE ${name} (id int PRIMARY KEY, n int, name text, at timestamptz);
      INSERT INTO ${name} SELECT id, 0, md5(id::text), now() FROM generate_series(1, ${ROWS_PER_SMALL_TABLE}) id`);
  }
  return Object.fromEntries(names.map((name) => [name, ROWS_PER_SMALL_TABLE]));
};

/** Runs pgbench for `--seconds`, with its own script or `script`, and returns the transactions per second. */
async function pgbench(url, options, script) {
  const running = exec(["pgbench", "--no-vacuum", `--time=${flags.seconds}`, ...options, url]);
  running.child.stdin.end(script);
  return Number(/tps = ([\d.]+)/.exec((await running).stdout)[1]);
}

function updateSmallTables(url) {
  const script = `\\set table random(0, ${UPDATED_TABLES - 1})\nUPDATE t:table SET n = n + 1 WHERE id = 1;\n`;
  return pgbench(url, [`--rate=${UPDATES_PER_SECOND}`, "--file=-"], script);
}

const benchmarks = {
  [`Mirror, ${(Number(flags.scale) * ROWS_PER_SCALE) / 1e6} million rows`]: (title) =>
    Source.with(pgbenchTables, async (source) => ({
      ...(await source.compareFirstCopy(title, 0.8)),
      lag: await source.compareLag("Mirror under pgbench", (url) => pgbench(url, [`--client=${flags.clients}`])),
    })),
  [`Mirror, ${COPIED_TABLES} small tables`]: (title) =>
    Source.with(smallTables(COPIED_TABLES), (source) => source.compareFirstCopy(title, 0.2)),
  [`Mirror, ${UPDATES_PER_SECOND} updates/s over ${UPDATED_TABLES} tables`]: (title) =>
    Source.with(smallTables(UPDATED_TABLES), (source) => source.compareLag(title, updateSmallTables, { p99: 1000 })),
};

const results = [];
for (const [title, run] of Object.entries(benchmarks)) if (flags.match.test(title)) results.push(await run(title));
print(results, flags);
for (const { title, tools } of flags.json ? [] : results.map((result) => result.lag ?? result))
  if (tools[0].tps) console.log(`${title}, lag in milliseconds:`, tools[0]);
