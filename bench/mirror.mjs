// node bench/mirror.mjs [--scale N] [--seconds N] [--clients N]: the first copy of a mirror compared with `pg_dump | psql`,
// and its lag while pgbench runs on the source. Fails if `mqb verify` finds a difference. See compare.mjs for the other options.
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
const TABLES = 5;

const exec = ([program, ...args]) => promisify(execFile)(program, args);
const flags = parseFlags({
  scale: { type: "string", default: "20" },
  seconds: { type: "string", default: "20" },
  clients: { type: "string", default: "4" },
});
const count = Number(flags.scale) * ROWS_PER_SCALE;

await withClient(async (sourceUrl, source) => {
  await exec(["pgbench", "--initialize", "--quiet", `--scale=${flags.scale}`, sourceUrl]);
  await source.query("CREATE TABLE beat (id int PRIMARY KEY, n int); INSERT INTO beat VALUES (1, 0)");
  const changes = `${sourceUrl.replace(/^\w+/, "postgres-cdc")}&tables=public.*`;

  /** Starts a mirror into a new database, and returns the cost of its first copy, or what `use` returns after that. */
  const withMirror = (mqb, use) =>
    withClient(async (targetUrl, target) => {
      await source.query("CHECKPOINT");
      const mirror = start([...mqb, "copy", changes, targetUrl]);
      const until = async (sql, intervalMs) => {
        while ((await target.query(sql)).rowCount === 0) {
          mirror.assertRunning();
          await sleep(intervalMs);
        }
      };
      try {
        // A table appears with all of its rows and its primary key.
        await until(`SELECT FROM pg_tables WHERE tablename ~ '^pgbench_|^beat$' HAVING count(*) = ${TABLES}`, 20);
        const usage = mirror.usage();
        const { rows } = await target.query("SELECT count(*)::int AS n FROM pgbench_accounts");
        if (rows[0].n !== count) throw new Error(`the mirror copied ${rows[0].n} of ${count} rows`);
        return use ? await use(mirror, until, targetUrl) : usage;
      } finally {
        await mirror.stop();
        await dropSlots();
      }
    });

  async function dropSlots() {
    const slots = "FROM pg_replication_slots WHERE database = current_database()";
    await source.query(`SELECT pg_terminate_backend(active_pid, 5000) ${slots}`);
    await source.query(`SELECT pg_drop_replication_slot(slot_name) ${slots}`);
    // pg_dump would copy them.
    for (const { pubname } of (await source.query("SELECT pubname FROM pg_publication")).rows) {
      await source.query(`DROP PUBLICATION "${pubname}"`);
    }
  }

  const dump = () =>
    withDatabase(async (targetUrl) => {
      await source.query("CHECKPOINT");
      const script = 'set -o pipefail; pg_dump "$0" | psql -Xq --set ON_ERROR_STOP=1 "$1"';
      return await measure(["bash", "-c", script, sourceUrl, targetUrl]);
    });

  async function measureLag(mirror, until, targetUrl) {
    let beat = 0;
    async function lagMs() {
      await source.query("UPDATE beat SET n = $1", [++beat]);
      const committed = performance.now();
      await until(`SELECT FROM beat WHERE n = ${beat}`, 5);
      return performance.now() - committed;
    }
    // A change arrives only after the stream has started.
    await lagMs();
    let isRunning = true;
    const pgbench = ["pgbench", "--no-vacuum", `--time=${flags.seconds}`, `--client=${flags.clients}`, sourceUrl];
    const load = exec(pgbench).finally(() => (isRunning = false));
    const lags = [];
    while (isRunning) lags.push(await lagMs().finally(() => sleep(50)));
    const tps = Number(/tps = ([\d.]+)/.exec((await load).stdout)[1]);
    await lagMs();
    await exec([...MQB, "verify", changes, targetUrl]);
    return { tps, p50: percentile(0.5, lags), p99: percentile(0.99, lags), rss: mirror.usage().rss };
  }

  const tools = { mqb: (mqb) => withMirror(mqb), "pg_dump and psql": dump };
  const title = `Mirror, ${count / 1e6} million rows`;
  const result = await compare({ title, count, target: { tool: "pg_dump and psql", ratio: 0.8 }, tools }, flags);
  const lags = [];
  for (let run = 0; run < flags.runs; run++) lags.push(await withMirror(MQB, measureLag));
  result.lag = { title: "Mirror under pgbench", tools: [{ tool: "mqb", ...medianBy("p99", lags) }] };
  if (missedTargets(result.lag).length > 0) result.lag.profile = await profile((mqb) => withMirror(mqb, measureLag));
  print([result], flags);
  if (!flags.json) console.log("Lag in milliseconds:", result.lag.tools[0]);
});
