/** Causes real faults, and checks the alert rules against the scraped series. `MQB_RECORD=1` renews `recorded/`. */
import { spawnSync } from "node:child_process";
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { FaultProxy, TempDir } from "@mqb/testkit";
import pg from "pg";
import { describe, expect, it } from "vitest";
import { Recording, startInstance } from "./recorder.ts";

/** That service installs promtool. */
const HAS_PROMTOOL = process.env["MQB_TEST_KUBERNETES_PREFIX"] !== undefined;
const KAFKA = process.env["MQB_TEST_KAFKA_URL"];
/** One test retains a gigabyte of WAL, which must not affect the slots of other tests. */
const POSTGRES = process.env["MQB_TEST_POSTGRES_SPARE_URL"];
const RULE_FILE = fileURLToPath(new URL("../../../../deploy/monitoring/alerts.yaml", import.meta.url));
const RULES = readFileSync(RULE_FILE, "utf8");
const RECORDED = fileURLToPath(new URL("recorded", import.meta.url));
const TIMEOUT = { timeout: 300_000 };

function testRules(file: string): void {
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
  expect(status, `${stdout}${stderr}\n${readFileSync(file, "utf8")}`).toBe(0);
}

/** Returns a function that tests the rules against a recording, and stores it if `MQB_RECORD` is set. */
function checker(directory: TempDir) {
  return async (recording: Recording, file: string, description: string, alerts: readonly string[]) => {
    testRules(await directory.write(file, recording.toTest(description, RULE_FILE, alerts)));
    if (process.env["MQB_RECORD"] !== "1") return;
    writeFileSync(
      `${RECORDED}/${file}`,
      recording.toTest(description, "../../../../../deploy/monitoring/alerts.yaml", alerts),
    );
  };
}

async function query(url: string, sql: string): Promise<void> {
  const client = new pg.Client(url);
  await client.connect();
  await client.query(sql).finally(() => void client.end());
}

/** A Kafka topic and a PostgreSQL table, each copied to a table through a proxy. */
async function pipeline() {
  const name = `alerts_${crypto.randomUUID().slice(0, 8)}`;
  const url = new URL(name, POSTGRES).href;
  await query(POSTGRES!, `CREATE DATABASE ${name}`);
  await query(
    url,
    `ALTER DATABASE ${name} SET wal_sender_timeout = '5min';
     CREATE TABLE orders (id bigint PRIMARY KEY); CREATE TABLE copies (id bigint PRIMARY KEY);
     CREATE TABLE customers (id bigserial PRIMARY KEY); CREATE PUBLICATION customers FOR TABLE customers`,
  );
  const directory = await TempDir.create();
  const { hostname: host, port } = new URL(url);
  const proxy = await FaultProxy.to({ host, port: Number(port) });
  const into = (table: string) => ({
    sqlx: { url: url.replace(`:${port}/`, `:${proxy.address.port}/`), table, columns: "auto", key: "id" },
  });
  const feed = await directory.write("feed.jsonl", '{"id":0}\n');
  const topic = { url: KAFKA, topic: name };
  const lines = { file: { path: feed, format: "raw" } };
  const producer = await startInstance("producer", { feed: { input: lines, output: { kafka: topic } } }, directory);
  await producer.until(/outcome="delivered"} 1/);
  let id = 0;
  return {
    url,
    directory,
    proxy,
    into,
    orders: { input: { kafka: { ...topic, group_id: name } }, output: into("orders") },
    customers: { input: { postgres_cdc: { url, publication: "customers", slot_name: name } }, output: into("copies") },
    async produce(count = 1000) {
      appendFileSync(feed, Array.from({ length: count }, () => `{"id":${++id}}\n`).join(""));
      await query(url, "INSERT INTO customers DEFAULT VALUES");
    },
    produceInvalid: () => appendFileSync(feed, '{"id":"not a number"}\n'),
    check: checker(directory),
    async [Symbol.asyncDispose]() {
      await producer[Symbol.asyncDispose]();
      await proxy.close();
      // This also drops the slot, once the server has noticed that its reader is gone.
      await expect.poll(() => query(POSTGRES!, `DROP DATABASE ${name} WITH (FORCE)`)).toBeUndefined();
      await directory.remove();
    },
  };
}

const ORDERS_DELIVERED = /route="orders",outcome="delivered"} [1-9]/;
const CUSTOMERS_UP = /mqb_route_up{route="customers"} 1/;
const STANDBY = /route="customers",role="standby"} 1/;

describe.skipIf(!HAS_PROMTOOL || !KAFKA || !POSTGRES)("alerts on real faults", () => {
  it("none fires for two healthy replicas", TIMEOUT, async () => {
    await using system = await pipeline();
    const routes = { orders: system.orders, customers: system.customers };
    await using a = await startInstance("a", routes, system.directory);
    await a.until(ORDERS_DELIVERED);
    await a.until(CUSTOMERS_UP);
    await using b = await startInstance("b", routes, system.directory);
    await b.until(STANDBY);
    const recording = new Recording([a, b], RULES);
    await recording.record(18, () => system.produce(200));
    await recording.record(17);
    await system.check(recording, "healthy.yaml", "A leader and a standby that share a topic, busy and then idle.", []);

    const metrics = (await a.scrape())!;
    expect(spawnSync("promtool", ["check", "metrics"], { input: metrics, encoding: "utf8" })).toMatchObject({
      status: 0,
    });
    const latency = (series: string): number =>
      Number(metrics.split(`mqb_route_delivery_latency_seconds_${series} `)[1]!.split("\n")[0]);
    expect(latency('count{route="customers"}')).toBe(18);
    for (const route of ["orders", "customers"]) {
      // A wrong epoch or unit would give 0 or years.
      expect(latency(`sum{route="${route}"}`)).toBeGreaterThan(0);
      expect(latency(`bucket{route="${route}",le="3600"}`)).toBe(latency(`count{route="${route}"}`));
    }
  });

  it("a sink that refuses connections", TIMEOUT, async () => {
    await using system = await pipeline();
    await using a = await startInstance("a", { orders: system.orders, customers: system.customers }, system.directory);
    await a.until(ORDERS_DELIVERED);
    await a.until(CUSTOMERS_UP);
    const recording = new Recording([a], RULES);
    await recording.record(2, () => system.produce());
    await system.proxy.refuse();
    system.proxy.disconnect();
    await recording.record(35, async () => {
      await system.produce();
      // Each switch skips to the next segment of 16 MiB, like a busy server.
      for (let i = 0; i < 3; i++) await query(system.url, "SELECT txid_current(), pg_switch_wal()");
    });
    await system.check(recording, "sink-outage.yaml", "From the third sample on, the sinks refuse connections.", [
      "MqbRouteUnhealthy orders",
      "MqbRouteUnhealthy customers",
      "MqbOldUndeliveredMessages orders",
      "MqbOldUndeliveredMessages customers",
      "MqbRouteStalled orders",
      "MqbBacklogGrowing orders",
      "MqbRetainedBytes customers",
    ]);
  });

  it("records that the table rejects", TIMEOUT, async () => {
    await using system = await pipeline();
    const { input, output } = system.orders;
    const routes = {
      orders: { input, output: { ...output, middlewares: [{ dlq: { endpoint: { file: { path: "dead.jsonl" } } } }] } },
      lossy: { input: { kafka: { ...input.kafka, group_id: `${input.kafka.group_id}-2` } }, output, on_error: "drop" },
    };
    await using a = await startInstance("a", routes, system.directory);
    await a.until(ORDERS_DELIVERED);
    const recording = new Recording([a], RULES);
    await recording.record(2);
    system.produceInvalid();
    await a.until(/route="orders",outcome="dead_lettered"} 1/);
    await a.until(/route="lossy",outcome="dropped"} 1/);
    await recording.record(2);
    await system.check(recording, "invalid-records.yaml", "One route dead-letters a record, and another drops it.", [
      "MqbDeadLetters orders",
      "MqbMessagesDropped lossy",
    ]);
  });

  it("a leader that is throttled and then frozen", TIMEOUT, async () => {
    await using system = await pipeline();
    const routes = { customers: system.customers };
    await using a = await startInstance("a", routes, system.directory);
    await a.until(CUSTOMERS_UP);
    await using b = await startInstance("b", routes, system.directory);
    await b.until(STANDBY);
    const recording = new Recording([a, b], RULES);
    await recording.record(2);
    await recording.record(14, async () => {
      // The delay monitor needs a sample after each scrape.
      await delay(200);
      process.kill(a.process.pid!, "SIGSTOP");
      await delay(700);
      process.kill(a.process.pid!, "SIGCONT");
      await delay(100);
    });
    process.kill(a.process.pid!, "SIGSTOP");
    await recording.record(7);
    const description = "The leader is suspended for 700 ms of each second, and then permanently; it keeps its slot.";
    await system.check(recording, "frozen-leader.yaml", description, [
      "MqbEventLoopDelay",
      "MqbDown",
      "MqbNoLeader customers",
    ]);
  });
});

it.skipIf(!HAS_PROMTOOL)("alerts on a source file that does not exist", TIMEOUT, async () => {
  await using directory = await TempDir.create();
  await directory.write("empty.jsonl", "");
  const routes = {
    missing: { from: "misspelled.jsonl", to: "a.jsonl" },
    idle: { from: "empty.jsonl", to: "b.jsonl" },
  };
  await using a = await startInstance("a", routes, directory);
  await a.until(/reason="source_missing"} 1/);

  const recording = new Recording([a], RULES);
  await recording.record(7);
  const description = "The file of one route does not exist, and that of another is empty.";
  await checker(directory)(recording, "missing-source.yaml", description, ["MqbRouteNeedsAttention missing"]);
});

describe.skipIf(!HAS_PROMTOOL)("the committed recordings", () => {
  it("pass, and each alert that can be recorded fires on one of them", () => {
    const files = readdirSync(RECORDED).map((name) => `${RECORDED}/${name}`);
    for (const file of files) testRules(file);
    const text = files.map((file) => readFileSync(file, "utf8")).join();
    // Recording a wait of a day would take 24 minutes, so `alerts.test.yaml` covers that alert.
    const names = Array.from(RULES.matchAll(/- alert: (\w+)/g), ([, name]) => name);
    expect(names.filter((name) => !text.includes(`labels: '{alertname="${name}"`))).toEqual(["MqbMessagesWaitLong"]);
  });
});
