import { randomUUID } from "node:crypto";
import { appendFile } from "node:fs/promises";
import { Redis } from "ioredis";
import kafkajs from "kafkajs";
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { redisStreams, URLS } from "./clients.ts";
import { mysqlDatabase, postgresDatabase } from "./databases.ts";
import { createShell, type Shell, serverUrl } from "./shell.ts";

const [target, store, my] = await Promise.all([postgresDatabase(), postgresDatabase(), mysqlDatabase()]);
const KAFKA = serverUrl("KAFKA");
const COUNT = { key: "k", into: "s", fields: { n: "count" } };

const uniqueName = (): string => `t${randomUUID().replaceAll("-", "")}`;
const rows = (count: number, keys = 1): string[] => Array.from({ length: count }, (_, n) => `{"k":${n % keys}}`);

async function createTopic(numPartitions = 1) {
  const topic = uniqueName();
  const kafka = new kafkajs.Kafka({ brokers: [KAFKA], logLevel: kafkajs.logLevel.NOTHING });
  const [admin, producer] = [kafka.admin(), kafka.producer({ allowAutoTopicCreation: false })];
  await producer.connect();
  onTestFinished(async () => {
    await admin.deleteTopics({ topics: [topic] });
    await Promise.all([admin.disconnect(), producer.disconnect()]);
  });

  async function create(): Promise<void> {
    await expect
      .poll(() => admin.createTopics({ topics: [{ topic, numPartitions }], waitForLeaders: false }))
      .toBe(true);
    await vi.waitFor(() => admin.fetchTopicOffsets(topic), { timeout: 60_000 });
  }
  await create();

  return {
    topic,
    uri: `kafka://${KAFKA}/${topic}?group_id=${topic}`,
    async send(values: string[]): Promise<void> {
      await producer.send({ topic, messages: values.map((value, n) => ({ value, partition: n % numPartitions })) });
    },
    async committed(): Promise<number> {
      const [offsets] = await admin.fetchOffsets({ groupId: topic, topics: [topic] });
      return offsets!.partitions.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
    },
    rewind: () => admin.deleteGroups([topic]),
    async recreate(): Promise<void> {
      await admin.deleteTopics({ topics: [topic] });
      await create();
    },
  };
}

/** Blocks the writes to a table of the target until the returned function is called. */
async function lock(table: string): Promise<() => Promise<void>> {
  const client = new pg.Client(target.url);
  await client.connect();
  await client.query(`BEGIN; LOCK TABLE ${table} IN SHARE MODE`);
  return () => client.end();
}

/** Waits for a blocked write, and evaluates a condition on its row of `pg_locks`. */
async function whenBlocked(table: string, condition = "true"): Promise<void> {
  const waiting = `FROM pg_locks WHERE relation = '${table}'::regclass AND NOT granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`;
  await expect.poll(() => target.run(`SELECT ${condition} ${waiting}`)).toContain("true");
}

const endSession = (table: string): Promise<void> => whenBlocked(table, "pg_terminate_backend(pid, 10000)");

const SOURCES = {
  Kafka: (_: Shell) => createTopic(),
  async "a followed file"(shell: Shell) {
    const path = await shell.dir.write("in.jsonl", "");
    return { uri: "in.jsonl", send: (values: string[]) => appendFile(path, `${values.join("\n")}\n`) };
  },
  async MQTT(shell: Shell) {
    const topic = uniqueName();
    const uri = `${URLS.MQTT}/${topic}`;
    async function send(values: string[]): Promise<void> {
      await shell.dir.write("in.jsonl", `${values.join("\n")}\n`);
      await shell.succeed(`mqb copy in.jsonl ${uri}`);
    }
    return { uri, send };
  },
  async "a Redis list"() {
    const [list, client] = [uniqueName(), new Redis(URLS.REDIS)];
    onTestFinished(async () => {
      for (const key of await client.keys(`*${list}*`)) await client.del(key);
      await client.quit();
    });
    const uri = `${URLS.REDIS}?list=${list}&delete_acked=true`;
    return { uri, send: async (values: string[]) => void (await client.rpush(list, ...values)) };
  },
  async "a Redis stream"() {
    const stream = uniqueName();
    const streams = redisStreams("", [stream]);
    const uri = `${URLS.REDIS}?stream=${stream}&consumer_name=c`;
    return {
      uri,
      send: (values: string[]) =>
        streams.publish(
          stream,
          values.map((value) => JSON.parse(value)),
        ),
    };
  },
};

type Place = "from" | "steps" | "to";

/** Writes a route that upserts the count of each key into a new table. */
async function countingRoute(name: keyof typeof SOURCES, place: Place, options: object = {}) {
  const [shell, table] = [await createShell(), uniqueName()];
  const source = await SOURCES[name](shell);
  await target.run(`CREATE TABLE ${table} (k int PRIMARY KEY, n int)`);

  async function configure(...before: object[]): Promise<void> {
    const aggregate = { ...COUNT, ...options };
    const steps = [...before, { aggregate }, { edit: { compute: { n: "s.n" }, keep: ["k", "n"] } }];
    const route = {
      from: { uri: source.uri, steps: place === "from" ? steps : [] },
      steps: place === "steps" ? steps : [],
      to: { uri: `${target.url}?table=${table}&key=k`, steps: place === "to" ? steps : [] },
      reconnect_interval_ms: 100,
    };
    await shell.dir.write("mqb.yaml", JSON.stringify({ [table]: route }));
  }
  await configure();

  return { shell, table, source, configure, total: () => target.run(`SELECT n FROM ${table} ORDER BY k`) };
}

describe("through outages of the target", () => {
  it.each([
    ["Kafka", "steps"],
    ["Kafka", "to"],
    ["a followed file", "steps"],
    ["a followed file", "from"],
    ["a followed file", "to"],
    ["MQTT", "from"],
  ] as const)("counts each message of %s once, under %s", async (name, place) => {
    const { shell, table, source, total } = await countingRoute(name, place);
    const running = shell.start("mqb run --no-ui --no-metrics");
    await running.line(/Started 1 of 1/);

    await source.send(rows(10));
    await expect.poll(total).toEqual(["10"]);

    for (const [sessions, expected] of [
      [1, "20"],
      [3, "30"],
    ] as const) {
      const unlock = await lock(table);
      await source.send(rows(10));
      for (let n = 0; n < sessions; n++) await endSession(table);
      await unlock();
      await expect.poll(total).toEqual([expected]);
    }

    // A total that is too high also passes through the right value, but cannot end with it.
    await source.send(['{"k":0}', '{"k":1}']);
    await expect.poll(total).toEqual(["31", "1"]);
  });
});

describe("when a route ends with counted messages that are not acknowledged", () => {
  type Route = Awaited<ReturnType<typeof countingRoute>>;

  /** Delivers 20 messages, and blocks the write of 10 more. */
  async function block({ shell, table, source, total }: Route) {
    await source.send(rows(20));
    const running = shell.start("mqb run --no-ui --no-metrics --shutdown-timeout 200ms");
    await expect.poll(total).toEqual(["20"]);

    const unlock = await lock(table);
    await source.send(rows(10));
    await whenBlocked(table);
    return { running, unlock };
  }

  /** Drains the 10 messages, and then new ones with the same payload. */
  async function expectExactDrains({ shell, source, total }: Route): Promise<void> {
    await shell.succeed("mqb run --drain");
    expect(await total()).toEqual(["30"]);

    await source.send(rows(10));
    await shell.succeed("mqb run --drain");
    expect(await total()).toEqual(["40"]);
  }

  it.each([
    ["a followed file", "steps", {}],
    ["a followed file", "from", { store: store.url, consistency: "single_writer" }],
    ["a followed file", "to", { store: my.url }],
    ["a Redis list", "steps", { store: "sqlite:totals.db" }],
    ["a Redis list", "to", {}],
    ["a Redis stream", "from", { store: serverUrl("REDIS") }],
  ] as const)("the run after a stop does not count them again: %s, under %s", async (name, place, options) => {
    const route = await countingRoute(name, place, options);
    const { running, unlock } = await block(route);
    await running.kill("SIGTERM");
    await unlock();

    await expectExactDrains(route);
  });

  it("nor does the run after a stop between two connections", async () => {
    const route = await countingRoute("a followed file", "steps");
    const { running, unlock } = await block(route);
    await endSession(route.table);
    await running.kill("SIGTERM");
    await unlock();

    await expectExactDrains(route);
  });

  it("nor does the route that a reload starts with one more step", async () => {
    const route = await countingRoute("a followed file", "steps");
    const { running, unlock } = await block(route);
    await route.configure({ filter: "k >= 0" });
    process.kill(running.pid!, "SIGHUP");
    await running.line(/configuration reloaded/);
    await unlock();

    await route.source.send(['{"k":0}', '{"k":1}']);
    await expect.poll(route.total).toEqual(["31", "1"]);
  });

  it.each([
    ["a followed file", "steps"],
    ["a followed file", "to"],
    ["a Redis list", "from"],
    ["a Redis list", "to"],
  ] as const)("nor do drains that fail at an invalid message: %s, under %s", async (name, place) => {
    const route = await countingRoute(name, place);
    await target.run(`ALTER TABLE ${route.table} ADD CONSTRAINT small CHECK (n < 25)`);
    await route.source.send(rows(30));
    for (let run = 0; run < 2; run++) expect((await route.shell.run("mqb run --drain")).code).toBe(1);
    await target.run(`ALTER TABLE ${route.table} DROP CONSTRAINT small`);

    await expectExactDrains(route);
  });
});

describe("from Kafka", () => {
  const STORES = {
    file: () => "file:totals.json",
    SQLite: () => "sqlite:totals.db",
    PostgreSQL: () => store.url,
    MariaDB: () => my.url,
    Redis: () => serverUrl("REDIS"),
  };

  it.each([
    ["file", "input", "shared"],
    ["SQLite", "output", "shared"],
    ["PostgreSQL", "input", "single_writer"],
    ["MariaDB", "output", "single_writer"],
    ["Redis", "input", "shared"],
  ] as const)("skips a rewound group but not a recreated topic: %s, %s, %s", async (kind, side, consistency) => {
    const [shell, source] = [await createShell(), await createTopic(2)];
    const aggregate = { ...COUNT, key: "${payload:k}", store: STORES[kind](), consistency };
    const route = {
      input: { kafka: { url: KAFKA, topic: source.topic, group_id: source.topic } },
      output: { file: { path: "out.jsonl", format: "raw" } },
    };
    const config = { ...route, [side]: { ...route[side], middlewares: [{ aggregate }] } };
    await shell.dir.write("mqb.yaml", JSON.stringify({ [source.topic]: config }));
    async function drain(): Promise<number[]> {
      await shell.dir.write("out.jsonl", "");
      await shell.succeed("mqb run --drain");
      return Array.from((await shell.dir.read("out.jsonl")).matchAll(/"n":(\d+)/g), ([, n]) => Number(n));
    }

    await source.send(rows(4));
    expect(await drain()).toEqual([1, 2, 3, 4]);
    await source.rewind();
    expect(await drain()).toEqual([4, 4, 4, 4]);
    await source.recreate();
    await source.send(rows(6));
    expect(await drain()).toEqual([5, 6, 7, 8, 9, 10]);
  });

  it("three replicas stay exact through kill -9", async () => {
    const [shell, source] = [await createShell(), await createTopic(6)];
    const table = `mqb_aggregate_${source.topic}`;
    const consumer_options = [
      ["session.timeout.ms", "3000"],
      ["heartbeat.interval.ms", "300"],
    ];
    const route = {
      input: {
        kafka: { url: KAFKA, topic: source.topic, group_id: source.topic, consumer_options },
        middlewares: [{ aggregate: { ...COUNT, key: "${payload:k}", store: store.url } }],
      },
      // The delay keeps counted messages unacknowledged, so that each kill leaves some.
      output: { null: null, middlewares: [{ delay: { delay_ms: 100 } }] },
      batch_size: 20,
    };
    await shell.dir.write("mqb.yaml", JSON.stringify({ [source.topic]: route }));
    const start = () => shell.start("mqb run --no-ui --no-metrics");
    const totals = () => store.run(`SELECT state FROM ${table} WHERE agg_key LIKE 's:%'`).catch(() => []);
    const counted = async () => (await totals()).reduce((sum, state) => sum + Number(state.slice(1, -1)), 0);

    const replicas = [start(), start(), start()];
    for (const replica of replicas) await replica.line(/Started 1 of 1/);
    for (let round = 0; round < 2; round++) {
      await source.send(rows(1000, 5));
      await expect.poll(counted).toBeGreaterThan(round * 1000 + 200);
      await Promise.all(replicas.splice(0, 3 - round).map((replica) => replica.kill("SIGKILL")));
      while (replicas.length < 3) replicas.push(start());
    }

    await expect.poll(source.committed).toBe(2000);
    expect(await totals()).toEqual(new Array(5).fill("[400.0]"));
  });
});

it("counts the rows of a table again after its cursor was reset, because they may be other rows", async () => {
  const [shell, table] = [await createShell(), uniqueName()];
  await target.run(`CREATE TABLE ${table} (id int PRIMARY KEY, k int); INSERT INTO ${table} VALUES (1, 0), (2, 0)`);
  const sqlx = { url: target.url, table, cursor_column: "id", cursor_id: "c", checkpoint_store: "file:cursor.json" };
  const aggregate = { ...COUNT, key: "${payload:k}", store: "file:totals.json" };
  const route = {
    input: { sqlx, middlewares: [{ aggregate }] },
    output: { file: { path: "out.jsonl", format: "raw" } },
  };
  await shell.dir.write("mqb.yaml", JSON.stringify({ r: route }));

  await shell.succeed("mqb run --drain");
  await shell.succeed("rm cursor.json");
  await shell.succeed("mqb run --drain");
  expect((await shell.dir.read("out.jsonl")).match(/"n":\d+/g)).toEqual([1, 2, 3, 4].map((n) => `"n":${n}`));
});
