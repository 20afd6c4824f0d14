import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { eventually, httpStub, type RunningProcess, runProcess, TempDir } from "@mqb/testkit";
import { Kafka, logLevel } from "kafkajs";
import { createConnection } from "mysql2/promise";
import pg from "pg";
import { expect, it, onTestFinished, vi } from "vitest";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
const DEADLINE_MS = 120_000;
const TEST_TIMEOUT_MS = 600_000;

const uniqueName = (): string => `mqb_scaling_${randomUUID().slice(-12)}`;

function serverUrl(server: string): string {
  const url = process.env[`MQB_TEST_${server.toUpperCase()}_URL`];
  if (!url) throw new Error(`${server} is not running; start it with scripts/services up`);
  return url;
}

/** Processes that run one route into an HTTP sink, while rows `row-1`, `row-2`, … are appended to its source. */
async function createCluster(input: object, append: (ids: number[]) => Promise<unknown>) {
  const dir = await TempDir.create();
  const delivered = new Set<number>();
  const counts = new Map<string, number>();
  let hold: { readonly path: string; readonly arrived: () => void; readonly released: Promise<void> } | undefined;
  const sink = await httpStub(async ({ path, body }) => {
    if (hold && hold.path === path) {
      hold.arrived();
      await hold.released;
    }
    for (const [, id] of String(body).matchAll(/row-(\d+)/g)) delivered.add(Number(id));
    counts.set(path, (counts.get(path) ?? 0) + 1);
    return { status: 200 };
  });
  const paths = new Map<RunningProcess, string>();
  let written = 0;
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) {
      await append(Array.from({ length: 6 }, (_, index) => written + index + 1));
      written += 6;
      await delay(200);
    }
  })();
  const stopWriting = async (): Promise<void> => {
    isWriting = false;
    await writing;
  };
  onTestFinished(async ({ task }) => {
    for (const [replica, path] of paths) {
      await replica[Symbol.asyncDispose]();
      if (task.result?.state === "fail") process.stderr.write(`${path}\n${replica.stderr}\n`);
    }
    await stopWriting();
    await sink[Symbol.asyncDispose]();
    await dir[Symbol.asyncDispose]();
  });
  const countOf = (replica: RunningProcess): number => counts.get(paths.get(replica)!) ?? 0;
  const caughtUp = (): Promise<unknown> => {
    const ids = Array.from({ length: written }, (_, index) => index + 1);
    return eventually(() => ids.every((id) => delivered.has(id)), `all ${written} rows`, DEADLINE_MS);
  };
  return {
    stopWriting,
    caughtUp,
    start(): RunningProcess {
      const path = `/replica-${paths.size}`;
      const route = { input, output: { http: { url: new URL(path, sink.url).href } }, batch_size: 16 };
      const config = JSON.stringify({ routes: { r: route } });
      const args = [`${ROOT}/apps/cli/dist/mqb.cjs`, "run", "--no-metrics", "--config-str", config];
      const replica = runProcess({ args, cwd: dir.path, env: { HOME: dir.path, MQB_PLUGIN_DIR: `${ROOT}/plugins` } });
      paths.set(replica, path);
      return replica;
    },
    async delivers(replica: RunningProcess): Promise<void> {
      const before = countOf(replica);
      await eventually(() => countOf(replica) > before, `a message from ${paths.get(replica)}`, DEADLINE_MS);
    },
    countOf,
    /** Suspends a replica while a batch is in flight. Resuming lets the sink accept that batch, so the replica acks it. */
    async suspend(replica: RunningProcess): Promise<() => void> {
      let release = (): void => {};
      const released = new Promise<void>((resolve) => void (release = resolve));
      await new Promise<void>((arrived) => void (hold = { path: paths.get(replica)!, arrived, released }));
      process.kill(replica.pid!, "SIGSTOP");
      return () => {
        hold = undefined;
        release();
        process.kill(replica.pid!, "SIGCONT");
      };
    },
  };
}

async function createTable(server: "postgres" | "mariadb") {
  const name = uniqueName();
  const connect = async (url: string) => {
    if (server === "mariadb") {
      const client = await createConnection(url);
      return { query: async (sql: string): Promise<unknown> => (await client.query(sql))[0], end: () => client.end() };
    }
    const client = new pg.Client(url);
    await client.connect();
    return { query: async (sql: string): Promise<unknown> => (await client.query(sql)).rows, end: () => client.end() };
  };
  const admin = await connect(serverUrl(server));
  await admin.query(`CREATE DATABASE ${name}`);
  const url = new URL(`/${name}`, serverUrl(server)).href;
  const { query, end } = await connect(url);
  onTestFinished(async () => {
    if (server === "postgres") {
      const slots = `FROM pg_replication_slots WHERE database = '${name}'`;
      await eventually(async () => JSON.stringify(await query(`SELECT 1 ${slots} AND active`)) === "[]", "idle slots");
      await query(`SELECT pg_drop_replication_slot(slot_name) ${slots}`);
    }
    await end();
    await admin.query(`DROP DATABASE ${name}${server === "postgres" ? " WITH (FORCE)" : ""}`);
    await admin.end();
  });
  await query("CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(20))");
  const append = (ids: number[]) => query(`INSERT INTO t VALUES ${ids.map((id) => `(${id}, 'row-${id}')`).join()}`);
  return { name, url, query, append };
}

type Cluster = Awaited<ReturnType<typeof createCluster>>;

/** Replaces the leader with a new process, and returns that. */
async function failOver(cluster: Cluster, leader: RunningProcess, signal: NodeJS.Signals): Promise<RunningProcess> {
  const standby = cluster.start();
  await standby.line(/on standby/);
  await cluster.delivers(leader);
  expect(cluster.countOf(standby)).toBe(0);
  const { code } = await leader.kill(signal);
  if (signal === "SIGTERM") expect(code).toBe(0);
  await cluster.delivers(standby);
  return standby;
}

it("shares a Kafka group among three processes and loses nothing", { timeout: TEST_TIMEOUT_MS }, async () => {
  const topic = uniqueName();
  const url = serverUrl("kafka");
  const kafka = new Kafka({ brokers: [url], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
  const [admin, producer] = [kafka.admin(), kafka.producer()];
  await Promise.all([admin.connect(), producer.connect()]);
  onTestFinished(async () => {
    await admin.deleteTopics({ topics: [topic] });
    await Promise.all([admin.disconnect(), producer.disconnect()]);
  });
  await admin.createTopics({ topics: [{ topic, numPartitions: 6 }], waitForLeaders: false });
  // The broker serves a new partition some time after it appears in the metadata.
  await vi.waitFor(() => admin.fetchTopicOffsets(topic), { timeout: 60_000 });
  const consumer_options = [
    ["session.timeout.ms", "6000"],
    ["heartbeat.interval.ms", "1000"],
  ];
  const cluster = await createCluster({ kafka: { url, topic, group_id: topic, consumer_options } }, (ids) =>
    producer.send({ topic, messages: ids.map((id) => ({ value: `row-${id}`, partition: id % 6 })) }),
  );
  const replicas = [cluster.start(), cluster.start(), cluster.start()];
  await Promise.all(replicas.map(cluster.delivers));

  await cluster.suspend(replicas[0]!);
  await replicas[0]!.kill();
  replicas[0] = cluster.start();
  await cluster.delivers(replicas[0]);

  const resume = await cluster.suspend(replicas[1]!);
  await cluster.caughtUp();
  resume();

  for (const old of replicas) {
    await cluster.delivers(cluster.start());
    expect(await old.kill("SIGTERM")).toMatchObject({ code: 0 });
  }
  await cluster.stopWriting();
  await cluster.caughtUp();
});

it.each(["postgres", "mariadb"] as const)(
  "runs a cursor on %s as active/standby and fences the former leader",
  { timeout: TEST_TIMEOUT_MS },
  async (server) => {
    const { url, query, append } = await createTable(server);
    const cluster = await createCluster({ sqlx: { url, table: "t", cursor_column: "id", cursor_id: "c" } }, append);
    let leader = cluster.start();
    await cluster.delivers(leader);
    leader = await failOver(cluster, leader, "SIGKILL");
    leader = await failOver(cluster, leader, "SIGTERM");

    const standby = cluster.start();
    await standby.line(/on standby/);
    const resume = await cluster.suspend(leader);
    await cluster.delivers(standby);
    await cluster.stopWriting();
    await cluster.caughtUp();
    const [{ last }] = (await query("SELECT MAX(id) AS last FROM t")) as [{ last: number }];
    const position = async () => /int:\d+/.exec(JSON.stringify(await query("SELECT * FROM mqb_cursors_t")))?.[0];
    await eventually(async () => (await position()) === `int:${last}`, "the last position", DEADLINE_MS);

    const logged = leader.stderr.length;
    resume();
    await eventually(() => leader.stderr.includes("on standby", logged), "the former leader's standby", DEADLINE_MS);
    expect(await position()).toBe(`int:${last}`);
  },
);

it.each(["postgres", "mariadb"] as const)(
  "runs CDC on %s as active/standby",
  { timeout: TEST_TIMEOUT_MS },
  async (server) => {
    const { name, url, query, append } = await createTable(server);
    await using store = await TempDir.create();
    const stored = { cursor_id: "c", checkpoint_store: store.file("positions.json") };
    if (server === "postgres") await query("CREATE PUBLICATION p FOR TABLE t");
    const input =
      server === "postgres"
        ? { postgres_cdc: { url, publication: "p", slot_name: name } }
        : { mysql_cdc: { url, ...stored } };
    let capture = (): void => {};
    const capturing = new Promise<void>((resolve) => void (capture = resolve));
    const cluster = await createCluster(input, (ids) => capturing.then(() => append(ids)));
    let leader = cluster.start();
    await leader.line(/Started 1 of 1/).finally(capture);
    leader = await failOver(cluster, leader, "SIGKILL");
    leader = await failOver(cluster, leader, "SIGTERM");
    await cluster.stopWriting();
    await cluster.caughtUp();
    await leader.kill("SIGTERM");
  },
);

it("fences a suspended leader of mysql_cdc", { timeout: TEST_TIMEOUT_MS }, async () => {
  const { url, append } = await createTable("mariadb");
  await using store = await TempDir.create();
  const input = { mysql_cdc: { url, cursor_id: "c", checkpoint_store: store.file("positions.json") } };
  let capture = (): void => {};
  const capturing = new Promise<void>((resolve) => void (capture = resolve));
  const cluster = await createCluster(input, (ids) => capturing.then(() => append(ids)));
  const leader = cluster.start();
  await leader.line(/Started 1 of 1/).finally(capture);
  const successor = cluster.start();
  await successor.line(/on standby/);
  const resume = await cluster.suspend(leader);
  await cluster.delivers(successor);
  await cluster.stopWriting();
  await cluster.caughtUp();
  // The successor releases the lease, so that only the former leader could change the record.
  await successor.kill("SIGTERM");
  const offset = async () => Number(/\.\d+:(\d+)/.exec(await store.read("positions.json"))![1]);
  const stored = await offset();
  const logged = leader.stderr.length;

  resume();
  await eventually(() => leader.stderr.includes("has taken over", logged), "the loss of the lease", DEADLINE_MS);
  expect(await offset()).toBeGreaterThanOrEqual(stored);
  await leader.kill("SIGTERM");
  expect(await offset()).toBeGreaterThanOrEqual(stored);
});
