// The first copy of `mqb copy "$CDC?tables=public.*" "$PG2"` compared with `pg_dump | psql`, and its lag and memory
// while pgbench runs on the source.
// Usage: pnpm build; scripts/services up postgres; node bench/mirror-pgbench.mjs [SECONDS] [SCALE] [CLIENTS]
// Needs Linux, pgbench, pg_dump and psql. Exits with 1 if `mqb verify` finds a difference afterwards.
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const run = promisify(execFile);
const path = (relative) => fileURLToPath(new URL(`../${relative}`, import.meta.url));
const pg = createRequire(path("plugins/postgres/package.json"))("pg");
const [seconds = "60", scale = "10", clients = "4"] = process.argv.slice(2);
const server = process.env.MQB_TEST_POSTGRES_URL ?? "postgres://mqb:test-password@127.0.0.1:25432/postgres";
const names = ["source", "target", "dump"].map((role) => `mqb_bench_${role}_${randomUUID().slice(0, 8)}`);
const [sourceUrl, targetUrl, dumpUrl] = names.map((name) => new URL(`/${name}`, server).href);
const mqb = (command) => [
  path("apps/cli/dist/mqb.cjs"),
  command,
  `${sourceUrl.replace(/^\w+/, "postgres-cdc")}?tables=public.*`,
  targetUrl,
  `--plugin=${path("plugins/postgres")}`,
];

const admin = await new pg.Client(server).connect();
for (const name of names) await admin.query(`CREATE DATABASE ${name}`);
const [source, target] = await Promise.all([sourceUrl, targetUrl].map((url) => new pg.Client(url).connect()));
let mirror;
let beat = 0;
try {
  await run("pgbench", ["--initialize", "--quiet", `--scale=${scale}`, sourceUrl]);
  await source.query("CREATE TABLE sync_beat (id int PRIMARY KEY, n int); INSERT INTO sync_beat VALUES (1, 0)");
  await admin.query("CHECKPOINT");
  const dumpMs = await timed(() =>
    run("bash", ["-c", 'set -o pipefail; pg_dump "$0" | psql --quiet --set ON_ERROR_STOP=1 "$1"', sourceUrl, dumpUrl]),
  );
  await admin.query("CHECKPOINT");
  const copyMs = await timed(async () => {
    mirror = spawn(process.execPath, mqb("copy"), { stdio: ["ignore", "ignore", "inherit"] });
    // A table appears with all of its rows.
    const count = "SELECT count(*)::int AS n FROM pg_tables WHERE tablename ~ '^pgbench_|^sync_beat$'";
    await until(async () => (await target.query(count)).rows[0].n === 5, 20);
  });
  // A change arrives only after the stream has started.
  await measureLag();
  let isRunning = true;
  const load = run("pgbench", ["--no-vacuum", `--time=${seconds}`, `--client=${clients}`, sourceUrl]).finally(() => {
    isRunning = false;
  });
  const lags = [];
  while (isRunning) lags.push(await measureLag().finally(() => sleep(100)));
  const tps = Number(/tps = ([\d.]+)/.exec((await load).stdout)[1]);
  const catchUpMs = await measureLag();
  const peakMiB = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${mirror.pid}/status`, "utf8"))[1]) / 1024;
  lags.sort((a, b) => a - b);
  const percentile = (p) => lags[Math.ceil(p * lags.length) - 1];
  const figures = {
    rows: scale * 100_000,
    "pg_dump and psql (ms)": Math.round(dumpMs),
    "first copy (ms)": Math.round(copyMs),
    "speed ratio": (dumpMs / copyMs).toFixed(2),
    "pgbench tps": Math.round(tps),
    "lag p50 (ms)": Math.round(percentile(0.5)),
    "lag p99 (ms)": Math.round(percentile(0.99)),
    "lag max (ms)": Math.round(lags.at(-1)),
    "catch-up (ms)": Math.round(catchUpMs),
    "peak RSS (MiB)": Math.round(peakMiB),
  };
  for (const cells of [Object.keys(figures), Object.keys(figures).fill("---"), Object.values(figures)])
    console.log(`| ${cells.join(" | ")} |`);
  const verified = await run(process.execPath, mqb("verify")).catch((error) => error);
  console.log(`\n${verified.stdout}${verified.stderr}`);
  process.exitCode = verified.code ?? 0;
} finally {
  if (mirror?.kill()) await once(mirror, "exit");
  await Promise.all([source.end(), target.end()]);
  for (const name of names) await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
  await admin.end();
}

/** The time from a commit in the source until the target shows it. */
async function measureLag() {
  await source.query("UPDATE sync_beat SET n = $1", [++beat]);
  return await timed(() => until(async () => (await target.query("SELECT n FROM sync_beat")).rows[0]?.n === beat, 5));
}

async function until(condition, intervalMs) {
  while (!(await condition())) {
    if (mirror.exitCode !== null) throw new Error("the mirror has exited");
    await sleep(intervalMs);
  }
}

async function timed(work) {
  const start = performance.now();
  await work();
  return performance.now() - start;
}
