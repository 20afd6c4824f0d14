import { readFileSync } from "node:fs";
import { freePort } from "@mqb/testkit";
import { expect, it } from "vitest";
import { postgresDatabase } from "./databases.ts";
import { createShell, ROOT, recipe } from "./shell.ts";

const command = recipe("routes/schedules");
const postgres = await postgresDatabase();
const [, CONFIG = ""] = /```yaml\n(.*?)```/s.exec(readFileSync(`${ROOT}/docs/routes/schedules.md`, "utf8"))!;

/**
 * The time between two runs. A waiting replica checks once a second whether the other has finished. The period must exceed
 * that second plus one run, or the next run is due before the replica logs the other's result.
 */
const PERIOD_SECONDS = 4;
const CRON = `cron: "*/${PERIOD_SECONDS} * * * * *"`;

it("runs once on demand, and then each time in one of two processes", async () => {
  await postgres.run(`
    CREATE TABLE orders (id integer PRIMARY KEY);
    INSERT INTO orders VALUES (1);
    CREATE TABLE ticks (n integer, at timestamptz DEFAULT clock_timestamp())`);
  const { dir, start, succeed } = await createShell({ PG: postgres.url });
  const orders = () => readFileSync(`${dir.path}/orders.jsonl`, "utf8");
  await dir.write("mqb.yaml", CONFIG);
  await dir.write("prices.csv", "sku,cents\na,1\nb,2\n");
  expect((await succeed(command("explain"))).stdout).toMatch(/next times: \S+ 03:00:00, .*one process runs/s);
  await succeed(command("--drain"));
  expect([orders(), await postgres.run("TABLE prices")]).toEqual(['{"id":1}\n', ["a,1", "b,2"]]);

  const ticks = `  ticks:
    schedule: { ${CRON}, store: "\${PG}" }
    input: { file: { path: tick.jsonl, format: raw } }
    output: { sqlx: { url: "\${PG}", table: ticks, columns: auto } }\n`;
  await dir.write("tick.jsonl", '{"n":1}\n');
  await dir.write("prices.csv", "sku,cents\nc,3\n");
  await dir.write("mqb.yaml", CONFIG.replace(/cron: "[^"]+"/g, CRON) + ticks);
  const port = await freePort();
  const replicas = [`--metrics-addr 127.0.0.1:${port}`, "--no-metrics"].map((flag) =>
    start(`XDG_RUNTIME_DIR=$PWD ${command("mqb run")} ${flag}`),
  );
  await postgres.run("INSERT INTO orders VALUES (2)");
  await expect.poll(() => replicas.map(({ stderr }) => stderr).join()).toMatch(/(ticks: the run of another.*){3}/s);
  await expect.poll(orders).toBe('{"id":1}\n{"id":2}\n');
  await expect.poll(() => postgres.run("TABLE prices")).toEqual(["c,3"]);
  const status = async () => (await succeed(`XDG_RUNTIME_DIR=$PWD ${command("status")}`)).stdout;
  await expect.poll(status).toMatch(/ticks \[\d+\]: last run completed at \S+Z, next run at \S+Z/);
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(metrics).toContain('mqb_schedule_last_run_success{route="ticks"} 1');

  for (const replica of replicas) void replica.kill("SIGKILL");
  await Promise.all(replicas.map(({ ended }) => ended));
  // The nth run cannot start before the nth time, so a time that ran twice would exceed this bound.
  const first = replicas.map(({ stderr }) => /ticks: the first run is at (\S+)/.exec(stderr)![1]!).sort()[0]!;
  const [runs] = await postgres.run(`
    SELECT count(*) >= 2, count(*) <= floor(extract(epoch FROM max(at) - '${first}') / ${PERIOD_SECONDS}) + 1
    FROM ticks`);
  expect([runs, orders()]).toEqual(["true,true", '{"id":1}\n{"id":2}\n']);
});
