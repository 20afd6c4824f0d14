/** What `mqb run` logs for two ordinary routes. */
import { setTimeout as delay } from "node:timers/promises";
import { FaultProxy } from "@mqb/testkit";
import { expect, it } from "vitest";
import { kafkaTopic, URLS } from "./clients.ts";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, ROOT } from "./shell.ts";

const postgres = await postgresDatabase();

/** The lines of a log without their timestamps, and without the level INFO. */
function linesOf(log: string): string[] {
  return log
    .trimEnd()
    .split("\n")
    .map((line) => line.replace(/^\S+Z (?:INFO {2})?/, ""));
}

it("logs four lines for the quick start", async () => {
  const { succeed } = await createShell();
  await succeed(`cp -r ${ROOT}/examples .`);

  const { stderr } = await succeed("mqb run examples/quick-start/mqb.yaml");

  expect(linesOf(stderr)).toEqual([
    "orders: examples/quick-start/orders.csv → sqlite://shop.db orders, at_least_once (no key, so a crash can repeat rows)",
    "orders: starting at the beginning",
    "orders: created the table orders (id INTEGER, customer TEXT, total DECIMAL(15,2))",
    "orders: completed received=4 delivered=3 filtered=1",
  ]);
});

it("logs an outage once, its end, and each change of the partitions", async () => {
  const name = uniqueName();
  const topic = await kafkaTopic(name);
  const url = new URL(postgres.url);
  await using proxy = await FaultProxy.to({ host: url.hostname, port: Number(url.port) });
  url.port = String(proxy.address.port);
  const database = `postgres://${url.host}${url.pathname}`;

  const { dir, start } = await createShell({ PG: url.href });
  const route = { from: `${URLS.KAFKA}/${name}`, to: "${PG}?table=paid&key=id", reconnect_interval_ms: 200 };
  await dir.write("mqb.yaml", JSON.stringify({ routes: { [name]: route } }));
  const first = start("mqb run --no-metrics");
  await first.line(/reading partitions/);
  await topic.publish(['{"id":1}']);
  await first.line(/created the table/);
  await expect.poll(() => postgres.run("SELECT id FROM paid")).toEqual(["1"]);

  await proxy.refuse();
  proxy.disconnect();
  await topic.publish(['{"id":2}']);
  await first.line(/is unavailable/);
  // Several attempts to reconnect fail meanwhile.
  await delay(1500);
  await proxy.accept();
  await first.line(/recovered after/);

  const second = start("mqb run --no-metrics");
  await second.line(/reading partition/);
  await second.kill("SIGTERM");
  await expect.poll(() => first.stderr.match(/reading partitions 0-2/g), { timeout: 60_000 }).toHaveLength(2);
  await first.kill("SIGTERM");

  const lines = linesOf(first.stderr.replaceAll(name, "NAME"));
  expect(lines.filter((line) => !line.startsWith("Started"))).toEqual([
    `NAME: ${URLS.KAFKA}/NAME → ${database} paid, effectively_once (key id)`,
    "NAME: starting at the oldest record (group mqb-route-NAME)",
    "NAME: reading partitions 0-2 of NAME",
    "NAME: created the table paid (id bigint NOT NULL, PRIMARY KEY (id))",
    expect.stringMatching(/^WARN {2}NAME: postgres:\S+ is unavailable.*; retrying$/),
    expect.stringMatching(/^NAME: recovered after \d+ s$/),
    expect.stringMatching(/^NAME: reading partitions? [\d, -]+ of NAME$/),
    "NAME: reading partitions 0-2 of NAME",
    "stopping all routes",
    expect.stringMatching(/^NAME: stopped received=\d delivered=\d/),
  ]);
});
