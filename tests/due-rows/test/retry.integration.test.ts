import { AMQPClient } from "@cloudamqp/amqp-client";
import { eventually, httpStub } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createTopic } from "./kafka.ts";
import { createDatabase } from "./postgres.ts";
import { createProject, server, uniqueName } from "./project.ts";

const PATIENT = { timeout: 120_000, interval: 100 };
const KEYS = Array.from({ length: 50 }, (_, index) => `customer-${index}`);
const FAILING = KEYS.slice(0, 5);

interface Update {
  customer: string;
  version: number;
}

function updates(from: number, to: number): Update[] {
  return Array.from({ length: to - from }, (_, index) =>
    KEYS.map((customer) => ({ customer, version: from + index + 1 })),
  ).flat();
}

/** An API that keeps the version that it got last, and answers 500 for the keys in `failing`. */
async function createApi(keys: readonly string[]) {
  const failing = new Set(keys);
  const accepted: Update[] = [];
  const failedAt = new Map<string, number[]>();
  const stub = await httpStub(({ text }) => {
    const update: Update = JSON.parse(text);
    if (!failing.has(update.customer)) return { status: accepted.push(update) && 200 };
    failedAt.set(update.customer, [...(failedAt.get(update.customer) ?? []), Date.now()]);
    return { status: 500 };
  });
  onTestFinished(() => stub[Symbol.asyncDispose]());

  const versionsOf = (key: string) => accepted.filter(({ customer }) => customer === key).map(({ version }) => version);
  return { url: `${stub.url}/customers`, failing, accepted, failedAt, versionsOf };
}

async function kafka() {
  const topic = await createTopic(4);
  const group = uniqueName();
  return {
    from: { ...topic.source, group_id: group },
    send: (all: Update[]) =>
      topic.produce(all.map((update) => ({ key: update.customer, value: JSON.stringify(update) }))),
    lag: () => topic.lag(group),
    members: () => topic.members(group),
  };
}

async function rabbitMq() {
  const client = await new AMQPClient(server("RABBITMQ")).connect();
  const channel = await client.channel();
  const { name } = await channel.queueDeclare(uniqueName(), { durable: true });
  await channel.confirmSelect();
  onTestFinished(async () => {
    await channel.queueDelete(name);
    await client.close();
  });

  return {
    from: `${server("RABBITMQ")}?queue=${name}`,
    send: (all: Update[]) => Promise.all(all.map((update) => channel.basicPublish("", name, JSON.stringify(update)))),
    /** It omits unacknowledged messages, so the test asks again after it has killed the reader. */
    lag: async () => (await channel.queueDeclare(name, { passive: true })).messageCount,
    members: undefined,
  };
}

it.each([
  ["Kafka", kafka],
  ["RabbitMQ", rabbitMq],
])(
  "%s: other keys pass the waiting ones, and each ends at its newest version after kill -9",
  async (name, createSource) => {
    const [project, database, source, api] = [
      await createProject(),
      await createDatabase(),
      await createSource(),
      await createApi(FAILING),
    ];
    const retry = { after: ["15s"], key: "customer", store: database.url };
    await project.configure({ updates: { from: source.from, to: api.url, retry } });
    const waiting = async () => (await database.select("SELECT 1 FROM mqb_retry_updates WHERE seq > 0")).length;
    const all = Array.from({ length: 40 }, (_, index) => index + 1);

    await source.send(updates(0, 40));
    const first = project.serve();
    await eventually(() => api.accepted.length > 0, "the first request", PATIENT.timeout);
    const startedAt = Date.now();
    await expect.poll(() => api.accepted.length, PATIENT).toBe(1800);
    const othersMs = Date.now() - startedAt;
    await expect.poll(waiting, PATIENT).toBe(200);
    await expect.poll(source.lag, PATIENT).toBe(0);
    console.log(`${name}: 1,800 messages of the other keys took ${othersMs} ms; 200 wait, and the lag is 0`);

    for (const key of KEYS) expect(api.versionsOf(key), key).toEqual(FAILING.includes(key) ? [] : all);
    await expect.poll(() => api.failedAt.get(FAILING[0]!)!.length, PATIENT).toBeGreaterThan(1);
    const [failedAt, retriedAt] = api.failedAt.get(FAILING[0]!)!;
    expect(retriedAt! - failedAt!).toBeGreaterThanOrEqual(15_000);

    await first.kill();
    expect(await source.lag()).toBe(0);

    // Kill a process while it receives and stores. On Kafka, a second one joins before, and takes over after.
    const second = project.serve();
    await source.send(updates(40, 45));
    await expect.poll(waiting, PATIENT).toBe(225);
    if (source.members) {
      project.serve();
      for (let version = 45; (await source.members()) < 2; version = Math.min(version + 1, 59)) {
        await source.send(updates(version, version + 1));
        await new Promise((resolve) => setTimeout(resolve, 300));
      }
    }
    const before = api.accepted.length;
    await source.send(updates(60, 100));
    await eventually(() => api.accepted.length > before + 300, "further requests", PATIENT.timeout);
    await second.kill();
    if (!source.members) project.serve();
    api.failing.clear();

    const newest = () => KEYS.map((key) => api.versionsOf(key).at(-1));
    const state = async () => ({ lag: await source.lag(), waiting: await waiting(), newest: newest() });
    await expect.poll(state, PATIENT).toEqual({ lag: 0, waiting: 0, newest: KEYS.map(() => 100) });
    const sent = [...all, ...Array.from({ length: 40 }, (_, index) => index + 61)];
    for (const key of KEYS) expect(api.versionsOf(key), key).toEqual(expect.arrayContaining(sent));
  },
  400_000,
);

/** A collation, an encoding or the length of an id could merge these. */
const SIMILAR_KEYS = [
  "a",
  "A",
  "a ",
  "a!",
  "a 0",
  "á",
  "%C3%A1",
  "ß",
  "ss",
  "🌡",
  "🌧",
  "",
  "%missing",
  "\0",
  "'); --",
  `${"x".repeat(300)}1`,
  `${"x".repeat(300)}2`,
];

describe.each([
  ["SQLite", async () => "sqlite://retry.db"],
  ["PostgreSQL", async () => (await createDatabase()).url],
  ["MariaDB", async () => server("MARIADB")],
])("%s", (_, createStore) => {
  it("keeps similar keys apart, and obeys an operator who changes and deletes rows", async () => {
    const [project, url, table] = [await createProject(), await createStore(), uniqueName()];
    const failing = SIMILAR_KEYS.filter((_, index) => index % 2 === 0);
    const api = await createApi(failing);
    const versions = (...all: number[]) =>
      all.flatMap((version) => SIMILAR_KEYS.map((customer) => ({ customer, version })));
    const retry = { after: ["1h"], key: "customer", store: `${url}?table=${table}` };
    await project.configure({ r: { from: "in.jsonl", to: api.url, retry } });
    const drain = async (...all: number[]) => {
      project.append("in.jsonl", versions(...all));
      return await project.succeed("run", "--drain");
    };
    const execute = (statement: string) =>
      project.send(`${url}?insert_query=${encodeURIComponent(statement)}`, [{ zero: 0 }]);

    expect((await drain(1, 2)).output).toContain(`${2 * failing.length} message(s) wait`);
    api.failing.clear();
    await drain(3);
    for (const key of SIMILAR_KEYS) expect(api.versionsOf(key), key).toEqual(failing.includes(key) ? [] : [1, 2, 3]);

    await execute(`UPDATE ${table} SET due_at = \${payload:zero}`);
    await execute(`DELETE FROM ${table} WHERE id = 'a' AND due_at = \${payload:zero}`);
    expect((await drain(4)).output).not.toContain("wait in");
    for (const key of SIMILAR_KEYS) expect(api.versionsOf(key), key).toEqual(key === "a" ? [2, 3, 4] : [1, 2, 3, 4]);
  });
});
