import { readFile } from "node:fs/promises";
import { S3 } from "@aws-sdk/client-s3";
import { createHost, type Host, operations } from "@mqb/host";
import { TempDir } from "@mqb/testkit";
import { connect } from "nats";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createSchema, installation, requiredEnv, uniqueName } from "./support.ts";

/** Returns the options of a `dlq`. */
type Fixture = (name: string) => object | Promise<object>;

const amqp = (queue: string, type: string) => ({
  endpoint: { amqp: { url: requiredEnv("MQB_TEST_RABBITMQ_URL"), queue, arguments: { "x-queue-type": type } } },
});

async function sqs(name: string, attributes = "") {
  const endpoint_url = requiredEnv("MQB_TEST_ELASTICMQ_URL");
  const response = await fetch(`${endpoint_url}/?Action=CreateQueue&QueueName=${name}${attributes}`);
  expect(response.status, await response.text()).toBe(200);
  onTestFinished(async () => void (await (await fetch(`${endpoint_url}/queue/${name}?Action=DeleteQueue`)).text()));
  const login = { region: "us-east-1", access_key: "test-key", secret_key: "test-secret" };
  return { endpoint: { aws: { queue_url: name, endpoint_url, ...login, binary_payload_mode: true } } };
}

async function s3(Bucket: string) {
  const { origin, username: accessKeyId, password: secretAccessKey } = new URL(requiredEnv("MQB_TEST_MINIO_URL"));
  const credentials = { accessKeyId, secretAccessKey };
  const client = new S3({ endpoint: origin, region: "us-east-1", forcePathStyle: true, credentials });
  await client.createBucket({ Bucket }).finally(() => client.destroy());
  vi.stubEnv("AWS_ACCESS_KEY_ID", accessKeyId);
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", secretAccessKey);
  onTestFinished(() => void vi.unstubAllEnvs());
  return { endpoint: { object_store: { url: `s3://${Bucket}/dead`, endpoint: origin } } };
}

/** Each stream reserves a gigabyte of the server's quota, so it must not outlive its test. */
function jetStream(stream: string) {
  const url = requiredEnv("MQB_TEST_NATS_URL");
  onTestFinished(async () => {
    const connection = await connect({ servers: url });
    const { streams } = await connection.jetstreamManager();
    for await (const name of streams.names()) if (name.includes(stream)) await streams.delete(name);
    await connection.close();
  });
  return { endpoint: { nats: { url, stream, subject: `${stream}.orders` } } };
}

const table = (type: string, options: object) => ({
  as_record: true,
  endpoint: { [type]: { auto_create_table: true, ...options } },
});

const LOGS: Record<string, Fixture> = {
  Kafka: (topic) => ({ endpoint: { kafka: { url: requiredEnv("MQB_TEST_KAFKA_URL"), topic, partitions: 3 } } }),
  Redis: (stream) => ({ endpoint: { redis_streams: { url: requiredEnv("MQB_TEST_REDIS_URL"), stream } } }),
  JetStream: jetStream,
  "a RabbitMQ stream": (queue) => amqp(queue, "stream"),
  async PostgreSQL() {
    const { url, schema } = await createSchema();
    return table("postgres", { url, table: `${schema}."dead.letters"` });
  },
  MySQL: (name) => table("mysql", { url: requiredEnv("MQB_TEST_MARIADB_URL"), table: name }),
  SQLite: () => table("sqlite", { url: "sqlite://dead.db", table: "dead" }),
  "a queue table": () => table("sqlx", { url: "sqlite://dead.db", table: "dead" }),
  ClickHouse: (name) => table("clickhouse", { url: requiredEnv("MQB_TEST_CLICKHOUSE_URL"), table: name }),
  MongoDB: (collection) => ({
    endpoint: { mongodb: { url: requiredEnv("MQB_TEST_MONGODB_URL"), database: "dead_letters", collection } },
  }),
  S3: s3,
  "a local object store": () => ({ endpoint: { object_store: { url: "dead/" } } }),
  dir_spool: () => ({ endpoint: { dir_spool: { path: "dead/", fsync: "off" } } }),
  sled: () => ({ endpoint: { sled: { path: "dead" } } }),
};
const QUEUES: Record<string, Fixture> = { RabbitMQ: (queue) => amqp(queue, "classic"), SQS: sqs };

/** More than one batch, and not JSON, so that the schema rejects each. */
const LINES = Array.from({ length: 300 }, (_, index) => `line ${index}.`);
const BINARY = Buffer.from("\0\xff binary", "latin1");
const route = "orders";

async function setUp(dlq: object, input: string | Buffer, isRouteOption = false) {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  await dir.write("in.txt", input);
  const hostWith = (middlewares: object[], name = route) => {
    const input = { file: { path: "in.txt", format: "raw" } };
    const output = {
      file: { path: "out.txt", format: "raw" },
      middlewares: isRouteOption ? middlewares : [...middlewares, { dlq }],
    };
    const dead_letter = isRouteOption && "endpoint" in dlq ? dlq.endpoint : undefined;
    const text = JSON.stringify({ routes: { [name]: { input, output, dead_letter, startup_timeout_ms: 60_000 } } });
    return createHost({ installation, cwd: dir.path, environment: {}, source: { text } });
  };
  const rejecting = [{ transform: { schema: { type: "object" } } }];
  const drain = (name = route) =>
    hostWith(rejecting, name).supervisor.run({ signal: new AbortController().signal, drain: true, metrics: false });
  return { dir, drain, hostWith, broken: hostWith(rejecting), fixed: hostWith([]) };
}

describe.each(Object.entries({ ...LOGS, ...QUEUES }))("dead letters in %s", (name, fixture) => {
  it("are paged, searched, discarded, replayed and counted", async () => {
    const input = Buffer.concat([Buffer.from(`${LINES.join("\n")}\n`), BINARY]);
    const { dir, drain, broken, fixed } = await setUp(await fixture(uniqueName()), input);
    const operation = name in QUEUES ? operations.dlqPeek : operations.dlqList;
    const list = (options = {}) => fixed.execute(operation, { route, limit: 200, ...options });

    expect(await list()).toMatchObject({ letters: [], total: 0 });
    await drain();
    const first = await list();
    const second = await list({ after: first.next });
    const letters = [...first.letters, ...second.letters];
    expect([first.total, second.next]).toEqual([301, undefined]);
    expect(letters.map(({ payload }) => payload).sort()).toEqual([...LINES, BINARY.toString("base64")].sort());
    expect(letters[0]).toMatchObject({ reason: expect.stringMatching(/^MQB_/), attempts: 1 });

    const idOf = (line: string): string => letters.find(({ payload }) => payload === line)!.id;
    const ids = LINES.slice(0, 2).map(idOf);
    expect(await broken.execute(operations.dlqReplay, { route, ids })).toMatchObject({ replayed: 0, failed: 2 });
    expect(await fixed.execute(operations.dlqReplay, { route, ids })).toMatchObject({ replayed: 2, missing: [] });
    const discard = { route, search: "LINE 299.", all: true };
    expect(await fixed.execute(operations.dlqDiscard, discard)).toMatchObject({ discarded: 1 });
    expect(await countIn(dir, fixed)).toBe(298);
    expect(await fixed.execute(operations.dlqReplay, { route })).toMatchObject({ replayed: 298, failed: 0 });
    expect(await list()).toMatchObject({ letters: [], total: 0 });
    const written = (await readFile(dir.file("out.txt"), "latin1")).trimEnd().split("\n");
    expect(written.sort()).toEqual([...LINES.slice(0, -1), BINARY.toString("latin1")].sort());
  });
});

it.each(["PostgreSQL", "ClickHouse", "MongoDB", "JetStream"])(
  "a route's dead_letter in %s is replayed",
  async (name) => {
    const { dir, drain, fixed } = await setUp(await LOGS[name]!(uniqueName()), "invalid\n", true);
    await drain();
    expect(await fixed.execute(operations.dlqReplay, { route })).toMatchObject({ replayed: 1, failed: 0 });
    expect(await dir.read("out.txt")).toBe("invalid\n");
  },
);

/** Starts the route on an empty input, and returns the pending count of its status. */
async function countIn(dir: TempDir, host: Host): Promise<number | undefined> {
  await dir.write("in.txt", "");
  const controller = new AbortController();
  const running = host.supervisor.run({ signal: controller.signal, metrics: false });
  const count = async () => (await host.execute(operations.routesList, {}))[0]?.dead_letters_pending;
  try {
    await expect.poll(count).toBeDefined();
    return await count();
  } finally {
    controller.abort();
    await running;
  }
}

it.each(Object.entries(QUEUES))(
  "reads %s only on request, and keeps the letters of other routes",
  async (_, fixture) => {
    const { drain, hostWith, fixed } = await setUp(await fixture(uniqueName()), "a\n");
    await drain("other");
    await drain();
    await expect(fixed.execute(operations.dlqList, { route })).rejects.toThrow("has a side effect");
    expect(await fixed.execute(operations.dlqDiscard, { route, all: true })).toMatchObject({ discarded: 1 });
    expect(await hostWith([], "other").execute(operations.dlqPeek, { route: "other" })).toMatchObject({ total: 1 });
  },
);

it.each<[string, Fixture, string]>([
  ["a quorum queue", (queue) => amqp(queue, "quorum"), "delivery limit"],
  [
    "an SQS queue with a redrive policy",
    async (name) => {
      await sqs(`${name}-next`);
      const policy = { deadLetterTargetArn: `arn:aws:sqs:elasticmq:000000000000:${name}-next`, maxReceiveCount: 1 };
      const value = encodeURIComponent(JSON.stringify(policy));
      return await sqs(name, `&Attribute.1.Name=RedrivePolicy&Attribute.1.Value=${value}`);
    },
    "redrive policy",
  ],
])("does not receive from %s", async (_, fixture, reason) => {
  const { drain, fixed } = await setUp(await fixture(uniqueName()), "a\n");
  await drain();
  await expect(fixed.execute(operations.dlqPeek, { route })).rejects.toThrow(reason);
  await expect(fixed.execute(operations.dlqReplay, { route })).rejects.toThrow(reason);
});
