// The failure table from end to end: `mqb run` between a real broker and an HTTP server that fails on purpose.
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { appendFile, copyFile, symlink } from "node:fs/promises";
import { SQS } from "@aws-sdk/client-sqs";
import { AMQPClient } from "@cloudamqp/amqp-client";
import { httpStub, TempDir } from "@mqb/testkit";
import { connect as connectNats } from "nats";
import { it as base, describe } from "vitest";
import { startMain } from "../../../apps/cli/test/support/main.ts";
import { type Defer, kafka } from "./brokers.ts";

const variable = (name: string): string => process.env[`MQB_TEST_${name}`] ?? "";
const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
const sorted = (ids: Iterable<number>): number[] => [...ids].sort((a, b) => a - b);
const toBody = (id: number): string => JSON.stringify({ id });
const toId = (body: string): number => JSON.parse(body).id;
const toLines = (ids: number[]): string => ids.map((id) => `${toBody(id)}\n`).join("");
const parseLines = <T>(text: string): T[] => text.split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));

const DEAD_FILE = { file: { path: "dead.jsonl" } };

interface LogEntry {
  readonly level: string;
  readonly message: string;
  readonly hint?: string;
}

/** A working directory, and the servers and commands of one test. */
class Lab {
  readonly folder: TempDir;
  readonly defer: Defer;

  constructor(folder: TempDir, defer: Defer) {
    this.folder = folder;
    this.defer = defer;
  }

  /** Starts `mqb run` in this process. Its `stop()` has the effect of SIGTERM. */
  run(routes: Record<string, object>, ...options: string[]) {
    // The tests run concurrently, and a slow start would add a warning.
    const patient = Object.entries(routes).map(([name, route]) => [name, { startup_timeout_ms: 60_000, ...route }]);
    const config = JSON.stringify({ logger: "json", routes: Object.fromEntries(patient) });
    const command = startMain(["run", "--config-str", config, "--no-metrics", ...options], {
      cwd: this.folder.path,
      env: { HOME: this.folder.path, XDG_RUNTIME_DIR: this.folder.path },
    });
    this.defer(async () => void (await command.stop()));

    async function stop() {
      const { code, stderr } = await command.stop();
      const log = parseLines<LogEntry>(stderr);
      const at = (level: string) => log.filter((entry) => entry.level === level).map(({ message }) => message);
      return { code, log, warnings: at("warn"), infos: at("info") };
    }
    return { ...command, stop, started: () => command.waitFor(/Started 1 of 1/) };
  }

  /** Starts an API. `statusOf` gets the id of a message and the number of its request, from 1. */
  async api(statusOf: (id: number, attempt: number) => number) {
    const requests: { id: number; status: number; at: number }[] = [];
    const requestsFor = (id: number) => requests.filter((request) => request.id === id);
    const stub = await httpStub(({ text }) => {
      const id = toId(text);
      const status = statusOf(id, requestsFor(id).length + 1);
      requests.push({ id, status, at: performance.now() });
      return { status };
    });
    this.defer(async () => await stub[Symbol.asyncDispose]());

    const url = `${stub.url}/orders`;
    const delivered = () => sorted(requests.filter(({ status }) => status === 200).map(({ id }) => id));
    return { url, output: { http: { url } }, requests, requestsFor, delivered };
  }

  /** The dead letters in dead.jsonl. */
  letters() {
    const path = this.folder.file("dead.jsonl");
    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    const letters = parseLines<{ payload: string; metadata: Record<string, string> }>(text);
    return letters.map(({ payload, metadata }) => ({ id: toId(payload), attempts: metadata["mqb.dlq.attempts"] }));
  }

  file(ids: number[]): Promise<string> {
    return this.folder.write("in.jsonl", toLines(ids));
  }

  async kafkaTopic(ids: number[]): Promise<string> {
    const channel = await kafka.open(this.defer);
    await channel.write(ids.map((id) => ({ key: null, value: Buffer.from(toBody(id)) })));
    const { url, topic } = channel.input["kafka"] as { url: string; topic: string };
    return `kafka://${url}/${topic}`;
  }

  /** A subject without JetStream, which cannot redeliver. */
  natsSubject() {
    const [url, subject] = [variable("NATS_URL"), randomUUID()];
    async function publish(ids: number[]): Promise<void> {
      const connection = await connectNats({ servers: url });
      for (const id of ids) connection.publish(subject, toBody(id));
      await connection.drain();
    }
    return { input: { nats: { url, subject, stream: subject, no_jetstream: true } }, publish };
  }

  async rabbitQueue(bodies: string[], queueArguments = {}) {
    const [url, queue] = [variable("RABBITMQ_URL"), randomUUID()];
    const connection = await new AMQPClient(url).connect();
    const channel = await connection.channel();
    await channel.confirmSelect();
    await channel.queueDeclare(queue, { durable: true }, queueArguments);
    this.defer(async () => {
      await channel.queueDelete(queue);
      await connection.close();
    });
    await Promise.all(bodies.map((body) => channel.basicPublish("", queue, body, {})));

    /** Empties the queue, and returns the ids that all calls have found. */
    const taken: number[] = [];
    async function take(): Promise<number[]> {
      for (let message = await channel.basicGet(queue); message; message = await channel.basicGet(queue))
        taken.push(toId(message.bodyString()!));
      return sorted(taken);
    }
    return { queue, uri: `${url}?queue=${queue}`, input: { amqp: { url, queue, no_declare_queue: true } }, take };
  }

  /** A quorum queue that moves a message to its dead-letter queue after `deliveries`. */
  async limitedRabbitQueue(ids: number[], deliveries: number) {
    const dead = await this.rabbitQueue([]);
    const { input } = await this.rabbitQueue(ids.map(toBody), {
      "x-queue-type": "quorum",
      "x-delivery-limit": deliveries - 1,
      "x-dead-letter-exchange": "",
      "x-dead-letter-routing-key": dead.queue,
    });
    return { input, takeDead: dead.take };
  }

  /** An SQS queue that moves a message to its dead-letter queue after `deliveries`. */
  async limitedSqsQueue(ids: number[], deliveries: number) {
    const [endpoint, region] = [variable("ELASTICMQ_URL"), "us-east-1"];
    const client = new SQS({ endpoint, region, credentials: { accessKeyId: "a", secretAccessKey: "b" } });
    const { QueueUrl: dead } = await client.createQueue({ QueueName: randomUUID() });
    const { Attributes } = await client.getQueueAttributes({ QueueUrl: dead, AttributeNames: ["QueueArn"] });
    const RedrivePolicy = JSON.stringify({ deadLetterTargetArn: Attributes?.QueueArn, maxReceiveCount: deliveries });
    const { QueueUrl } = await client.createQueue({ QueueName: randomUUID(), Attributes: { RedrivePolicy } });
    this.defer(async () => {
      for (const url of [QueueUrl, dead]) await client.deleteQueue({ QueueUrl: url });
      client.destroy();
    });
    for (const id of ids) await client.sendMessage({ QueueUrl, MessageBody: toBody(id) });

    async function takeDead(): Promise<number[]> {
      const { Messages = [] } = await client.receiveMessage({ QueueUrl: dead, MaxNumberOfMessages: 10 });
      return Messages.map(({ Body = "" }) => toId(Body));
    }
    const login = { region, access_key: "test-access-key", secret_key: "test-secret-key" };
    return {
      input: { aws: { ...login, endpoint_url: endpoint, queue_url: QueueUrl, wait_time_seconds: 1 } },
      takeDead,
    };
  }
}

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the dependencies of a fixture from this pattern.
const it = base.extend("lab", async ({}, { onCleanup }) => {
  const folder = await TempDir.create();
  // The command finds its plugins among the dependencies of its working directory.
  await copyFile(new URL("../package.json", import.meta.url), folder.file("package.json"));
  await symlink(new URL("../node_modules", import.meta.url), folder.file("node_modules"));

  const cleanups: (() => unknown)[] = [() => folder.remove()];
  onCleanup(async () => {
    for (const cleanup of cleanups) await cleanup();
  });
  return new Lab(folder, (cleanup) => void cleanups.unshift(cleanup));
});

describe.concurrent("a route whose target fails", () => {
  it("leaves the unsent messages in the queue when a drain gives up", async ({ lab, expect }) => {
    const { input, take } = await lab.rabbitQueue(range(30).map(toBody));
    const api = await lab.api((id) => (id === 5 ? 500 : 200));
    const output = { http: { url: api.url, batch_concurrency: 1 } };
    const orders = { input, output, concurrency: 4, batch_size: 1, max_attempts: 3 };
    expect(await lab.run({ orders }, "--drain").done).toMatchObject({ code: 1 });

    expect(api.requestsFor(5)).toHaveLength(3);
    await expect.poll(async () => sorted(new Set([...api.delivered(), ...(await take())]))).toEqual(range(30));
  });

  it("ends with the newest version after a stop at an older one", async ({ lab, expect }) => {
    type Item = { id: number; version: number };
    const { uri } = await lab.rabbitQueue([1, 2].map((version) => JSON.stringify({ id: 1, version })));
    let isRepaired = false;
    let stored: Item | undefined;
    // Like Elasticsearch, it applies the items behind one that it rejects. Every second line is a document.
    await using bulkApi = await httpStub(({ text }) => {
      const documents = parseLines<Item>(text).filter((_, index) => index % 2 === 1);
      const items = documents.map((document) => {
        if (document.version === 1 && !isRepaired)
          return { index: { status: 400, error: { type: "mapper_parsing_exception", reason: "failed to parse" } } };
        stored = document;
        return { index: { status: 200 } };
      });
      return { json: { errors: items.some(({ index }) => index.error), items } };
    });
    const items = { from: uri, to: `elasticsearch://127.0.0.1:${bulkApi.port}/items?id_field=id` };
    expect(await lab.run({ items }, "--drain").done).toMatchObject({ code: 1 });

    isRepaired = true;
    expect(await lab.run({ items }, "--drain").done).toMatchObject({ code: 0 });
    expect(stored).toEqual({ id: 1, version: 2 });
  });

  it("does not use up a queue's delivery limit in a short failure", async ({ lab, expect }) => {
    const { input } = await lab.rabbitQueue(range(10).map(toBody), { "x-queue-type": "quorum", "x-delivery-limit": 3 });
    const api = await lab.api((_, attempt) => (attempt <= 4 ? 500 : 200));
    lab.run({ orders: { input, output: api.output } });

    await expect.poll(api.delivered).toEqual(range(10));
  });

  it.for([
    ["RabbitMQ", "limitedRabbitQueue"],
    ["SQS", "limitedSqsQueue"],
  ] as const)("lets %s dead-letter a message that always fails", async ([, createQueue], { lab, expect }) => {
    const [deliveries, attempts] = [2, 3];
    const { input, takeDead } = await lab[createQueue](range(5), deliveries);
    const api = await lab.api((id) => (id === 2 ? 500 : 200));
    lab.run({ orders: { input, output: api.output, max_attempts: attempts } });

    await expect.poll(takeDead).toEqual([2]);
    await expect.poll(api.delivered).toEqual([1, 3, 4, 5]);
    expect(api.requestsFor(2)).toHaveLength(deliveries * attempts);
  });

  // The type of the queue is known only when the source opens, and a short route could read a stream.
  it("lets RabbitMQ dead-letter such a message of a short route", async ({ lab, expect }) => {
    const { input, takeDead } = await lab.limitedRabbitQueue(range(5), 2);
    const api = await lab.api((id) => (id === 2 ? 500 : 200));
    const from = { uri: input.amqp.url, queue: input.amqp.queue, no_declare_queue: true };
    lab.run({ orders: { from, to: api.url, max_attempts: 3 } });

    await expect.poll(takeDead).toEqual([2]);
    expect([api.delivered(), api.requestsFor(2).length]).toEqual([[1, 3, 4, 5], 6]);
  });

  it.for([9, 10, 11])("retries without redelivery under max_attempts: %i", async (attempts, { lab, expect }) => {
    const { input, publish } = lab.natsSubject();
    const api = await lab.api((_, attempt) => (attempt <= 2 ? 500 : 200));
    await lab.run({ orders: { input, output: api.output, max_attempts: attempts } }).started();
    await publish([1]);

    await expect.poll(api.delivered).toEqual([1]);
  });

  // 401 makes the route reconnect, and 503 does not.
  it.for([
    { status: 401, ending: "recovery" },
    { status: 401, ending: "stop" },
    { status: 503, ending: "stop" },
  ])("loses nothing without redelivery in HTTP $status and a $ending", async ({ status, ending }, { lab, expect }) => {
    const { input, publish } = lab.natsSubject();
    let isDown = true;
    const api = await lab.api(() => (isDown ? status : 200));
    const orders = { input, output: api.output, dead_letter: DEAD_FILE, reconnect_interval_ms: 100 };
    const run = lab.run({ orders });
    await run.started();
    await publish(range(20));
    await run.waitFor(/; retrying/);

    if (ending === "stop") await run.stop();
    else isDown = false;
    const kept = () => sorted(new Set([...api.delivered(), ...lab.letters().map(({ id }) => id)]));
    await expect.poll(kept).toEqual(range(20));
  });

  it.for([
    { missing: 3, options: {} },
    { missing: 5, options: {} },
    { missing: 3, options: { batch_size: 1 } },
  ])(
    "makes a letter of HTTP 404 for record $missing of 5, with $options",
    async ({ missing, options }, { lab, expect }) => {
      const api = await lab.api((id) => (id === missing ? 404 : 200));
      lab.run({ orders: { from: await lab.file(range(5)), to: api.url, dead_letter: "dead.jsonl", ...options } });

      await expect.poll(() => lab.letters()).toMatchObject([{ id: missing }]);
      await expect.poll(api.delivered).toEqual(range(5).filter((id) => id !== missing));
    },
  );

  it("adds no attempts to those of a retry step", async ({ lab, expect }) => {
    const api = await lab.api((id) => (id === 3 ? 500 : 200));
    const steps = [{ retry: { max_attempts: 3 } }];
    const orders = { from: await lab.file(range(5)), steps, to: api.url, dead_letter: "dead.jsonl" };
    const { code, stderr } = await lab.run({ orders }, "--drain").done;

    expect(api.requestsFor(3)).toHaveLength(3);
    expect(lab.letters()).toEqual([{ id: 3, attempts: "3" }]);
    expect(api.delivered()).toEqual([1, 2, 4, 5]);
    expect(stderr).not.toContain("2 messages are failing");
    expect(code).toBe(0);
  });

  it("never retries sooner than the interval of a retry step", async ({ lab, expect }) => {
    const intervalMs = 300;
    const api = await lab.api((_, attempt) => (attempt <= 4 ? 503 : 200));
    const steps = [{ retry: { max_attempts: 2, initial_interval_ms: intervalMs, multiplier: 1 } }];
    lab.run({ orders: { from: await lab.file([1]), steps, to: api.url } });
    await expect.poll(api.delivered).toEqual([1]);

    const gaps = api.requests.slice(1).map(({ at }, index) => at - api.requests[index]!.at);
    // A timer can fire slightly early.
    expect(Math.min(...gaps)).toBeGreaterThan(0.9 * intervalMs);
  });

  it("names the failing record at a stop between the attempts of a retry step", async ({ lab, expect }) => {
    const api = await lab.api((id) => (id === 2 ? 500 : 200));
    const steps = [{ retry: { max_attempts: 30, initial_interval_ms: 300, multiplier: 1 } }];
    const run = lab.run({ orders: { from: await lab.file(range(3)), steps, to: api.url } });
    await run.waitFor(/; retrying/);

    const { warnings } = await run.stop();
    // Closing a file source can be slow on a busy disk, which is another warning.
    expect(warnings.filter((text) => text.includes("will be delivered again"))).toEqual([
      expect.stringMatching(/record 2 /),
    ]);
  });

  it("stays failed at an invalid message while another route runs", async ({ lab, expect }) => {
    const api = await lab.api((id) => (id === 5 ? 400 : 200));
    const otherApi = await lab.api(() => 200);
    const orders = { from: await lab.kafkaTopic(range(50)), to: api.url };
    const other = { from: await lab.file([]), to: otherApi.url };
    const run = lab.run({ orders, other });
    await run.waitFor(/"message":"failed"/);
    await appendFile(other.from, toLines([1]));
    await expect.poll(otherApi.delivered).toEqual([1]);

    const { log } = await run.stop();
    expect(log.findLast(({ message }) => message === "failed")?.hint).toContain("stays failed");
    expect(api.requestsFor(5)).toHaveLength(1);
  });

  it("warns at a stop that the records behind a failing one will be repeated", async ({ lab, expect }) => {
    let isRepaired = false;
    const api = await lab.api((id) => (id === 5 && !isRepaired ? 500 : 200));
    const orders = { from: await lab.kafkaTopic(range(1000)), to: api.url };
    const run = lab.run({ orders });
    await expect.poll(() => api.delivered().length).toBe(999);

    const { code, warnings } = await run.stop();
    expect(warnings.filter((text) => text.includes("will be delivered again"))).toEqual([
      expect.stringMatching(/offset 4\b/),
    ]);
    expect(code).toBe(0);

    isRepaired = true;
    lab.run({ orders });
    await expect.poll(api.delivered).toContain(5);
  });

  it.for([503, 401])("logs one warning for HTTP %i, and then the recovery", async (status, { lab, expect }) => {
    const api = await lab.api((_, attempt) => (attempt <= 5 ? status : 200));
    // A queue stays subscribed during a reconnect. Closing a file source can be slow on a busy disk, which is another warning.
    const { input } = await lab.rabbitQueue([toBody(1)]);
    const run = lab.run({ orders: { input, output: api.output, reconnect_interval_ms: 10 } });
    await run.waitFor(/recovered after/);

    const { warnings, infos } = await run.stop();
    expect(infos.filter((text) => /^recovered after [\d.]+ s/.test(text))).toHaveLength(1);
    expect(warnings).toEqual([expect.stringMatching(/; retrying$/)]);
  });
});
