/** Runs each route of docs/routes/examples.md, stops it, adds messages and runs it again. */
import { createHmac } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { appendFile, rename } from "node:fs/promises";
import { freePort } from "@mqb/testkit";
import { afterAll, expect, it } from "vitest";
import { httpApi, jetStream, kafkaTopic, mqttBroker, rabbitQueues, redisStreams, URLS } from "./clients.ts";
import { clickhouseDatabase, postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, ROOT } from "./shell.ts";

const PAGE = readFileSync(`${ROOT}/docs/routes/examples.md`, "utf8");
/** The start of a name that must be unique on a shared server: that of a route, topic, subject, queue or stream. */
const SHARED_NAME = /(?<=^routes:\n {2}|\$\{(?:KAFKA|MQTT|NATS)\}\/|(?:queue|stream): )/g;
const TOKEN = "test-token";
const SECRET = "test-secret";

const routesIn = (markdown: string) => markdown.match(/(?<=^```yaml\n).*?(?=^```)/gms) ?? [];
const json = (...values: unknown[]) => values.map((value) => JSON.stringify(value));

const [postgres, clickhouse] = await Promise.all([postgresDatabase(), clickhouseDatabase()]);

const notRestarted = new Set<string>(routesIn(PAGE));
afterAll(() => expect([...notRestarted], "recipes that no test ran and restarted").toEqual([]));

interface Run<Output> {
  /** Called when the route has started. */
  readonly whileRunning?: () => Promise<unknown>;
  readonly read: () => Output | Promise<Output>;
  /** The output of this run and of the earlier ones. */
  readonly expected: Output;
}

/**
 * Saves the recipe under `heading` as mqb.yaml, with `prefix` before its shared names, and creates its tables.
 * @param adapt Replaces a value that a test cannot use, such as a fixed port.
 */
async function setUp(heading: string, variables: Record<string, string> = {}, adapt = (yaml: string) => yaml) {
  const section = PAGE.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  const [yaml] = routesIn(section ?? "");
  if (!yaml) throw new Error(`the page has no recipe "${heading}"`);

  for (const statement of section?.match(/^CREATE TABLE .*/gm) ?? []) await postgres.run(statement);

  const prefix = `${uniqueName()}_`;
  const { dir, start } = await createShell({
    ...URLS,
    PG: postgres.url,
    CH: clickhouse.url,
    ...variables,
  });
  await dir.write("mqb.yaml", adapt(yaml).replace(SHARED_NAME, prefix));
  let runs = 0;

  /** Runs the route until its output is complete, and stops it. */
  async function run<Output>({ whileRunning, read, expected }: Run<Output>): Promise<void> {
    const mqb = start("mqb run");
    try {
      await mqb.line(/Started \d of 1 /);
      await whileRunning?.();
      await expect.poll<unknown>(read).toEqual(expected);

      // A repeated message could arrive after the expected ones, so compare again when nothing more can arrive.
      expect(await mqb.kill("SIGTERM")).toMatchObject({ code: 0 });
      expect(await read()).toEqual(expected);
    } catch (cause) {
      throw new Error(`run ${runs + 1} failed; its log:\n${mqb.stdout}${mqb.stderr}`, { cause });
    }

    runs++;
    if (runs > 1) notRestarted.delete(String(yaml));
  }

  function lines(name: string): string[] {
    const path = dir.file(name);
    return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  }

  const rejected = (): string[] => lines("rejected.jsonl").map((line) => JSON.parse(line).payload);
  return { prefix, dir, run, lines, rejected };
}

it("stores sensor readings in a table", async () => {
  const { prefix, run, rejected } = await setUp("Sensors to SQL");
  const publish = await mqttBroker(`mqb-route-${prefix}readings`);
  const [hall, roof] = [`${prefix}sensors/hall`, `${prefix}sensors/roof`];
  const reading = (minute: number, temp: number) => JSON.stringify({ time: `2026-01-31T12:0${minute}:00Z`, temp });
  const read = async () => ({
    rows: await postgres.run(
      "SELECT topic, extract(minute FROM time), celsius::float FROM readings ORDER BY time, topic",
    ),
    rejected: rejected(),
  });

  const rows = [`${hall},0,20`, `${roof},0,-3`];
  await run({
    async whileRunning() {
      await publish(hall, [reading(0, 20), "offline", reading(0, 20)]);
      await publish(roof, [reading(0, -3)]);
    },
    read,
    expected: { rows, rejected: ["offline"] },
  });

  await publish(hall, [reading(1, 20.5)]);
  await run({ read, expected: { rows: [...rows, `${hall},1,20.5`], rejected: ["offline"] } });
});

it("moves orders from a queue to a topic", async () => {
  const { prefix, run } = await setUp("Broker to broker");
  const queues = await rabbitQueues(prefix, ["orders"]);
  const { read } = await kafkaTopic(`${prefix}orders`);
  const order = (id: number, status = "paid") => ({ id, customer: "ada", status });
  const publish = (...orders: object[]) =>
    queues.publish("orders", json(...orders.map((fields) => ({ ...fields, card: "4111" }))), { origin: "web" });
  const record = (id: number) => ({
    key: "ada",
    value: JSON.stringify(order(id)),
    headers: expect.objectContaining({ origin: Buffer.from("web") }),
  });

  await publish(order(1), order(2, "draft"));
  await run({ whileRunning: () => publish(order(3)), read, expected: [1, 3].map(record) });

  await publish(order(4));
  await run({ read, expected: [1, 3, 4].map(record) });
  expect(await queues.read("orders")).toEqual([]);
});

it("sends each order to the first target that matches", async () => {
  const { prefix, run, lines, rejected } = await setUp("Routing by content");
  const { publish } = await kafkaTopic(`${prefix}orders`);
  const queues = await rabbitQueues(prefix, ["review", "europe"]);
  const order = (country: string, total: number) => JSON.stringify({ country, total });
  const read = async () => ({
    review: await queues.read("review"),
    europe: await queues.read("europe"),
    us: lines("other/us.jsonl"),
    rejected: rejected(),
  });

  await publish([order("de", 1000), order("de", 1), '{"total":2}']);
  const first = {
    review: [order("de", 1000)],
    europe: [order("de", 1)],
    us: [order("us", 3)],
    rejected: json({ total: 2 }),
  };
  await run({ whileRunning: () => publish([order("us", 3)]), read, expected: first });

  await publish([order("fr", 4), order("us", 5)]);
  await run({
    read,
    expected: { ...first, europe: [...first.europe, order("fr", 4)], us: [...first.us, order("us", 5)] },
  });
});

it("adds the customer to each order", async () => {
  const { prefix, run, rejected } = await setUp("Enrichment from a table");
  const streams = redisStreams(prefix, ["orders", "enriched"]);
  await postgres.run(`CREATE TABLE customers (id int PRIMARY KEY, name text, tier text);
    INSERT INTO customers VALUES (7, 'Ada', 'silver')`);
  const order = (id: number) => ({ id: String(id), customer_id: "7" });
  const enriched = (id: number, tier: string) =>
    Object.entries({
      ...order(id),
      customer: JSON.stringify({ name: "Ada", tier }),
      "mqb.json_fields": '["customer"]',
      "mqb.packed_metadata": '[["lookup.customer.found","true"],["lookup.found","true"]]',
    }).flat();
  const read = async () => ({ orders: await streams.read("enriched"), rejected: rejected() });

  const unknown = { id: "2", customer_id: "8" };
  await streams.publish("orders", [order(1), unknown]);
  const orders = [enriched(1, "silver"), enriched(3, "silver")];
  await run({
    whileRunning: () => streams.publish("orders", [order(3)]),
    read,
    expected: { orders, rejected: json(unknown) },
  });

  const injection = { id: "4", customer_id: "0 OR true" };
  await postgres.run("UPDATE customers SET tier = 'gold'");
  await streams.publish("orders", [injection, order(5)]);
  await run({ read, expected: { orders: [...orders, enriched(5, "gold")], rejected: json(unknown, injection) } });
});

it("queues each signed webhook once", async () => {
  const port = await freePort();
  const { prefix, run } = await setUp("Webhook to queue", { SECRET }, (yaml) => yaml.replace(":8080", `:${port}`));
  const queues = await rabbitQueues(prefix, ["github"]);
  const read = () => queues.read("github");
  const event = (number: number) => JSON.stringify({ action: "opened", number });

  async function deliver(number: number, secret = SECRET): Promise<number> {
    const body = event(number);
    const headers = {
      "Content-Type": "application/json",
      "X-GitHub-Delivery": `delivery-${number}`,
      "X-Hub-Signature-256": `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`,
    };
    const response = await fetch(`http://127.0.0.1:${port}/github`, { method: "POST", headers, body });
    await response.text();
    return response.status;
  }

  await run({
    whileRunning: async () => expect([await deliver(1), await deliver(2, "forged")]).toEqual([202, 401]),
    read,
    expected: [event(1)],
  });

  await expect(deliver(2)).rejects.toThrow("fetch failed");
  await run({
    whileRunning: async () => expect([await deliver(1), await deliver(2)]).toEqual([202, 202]),
    read,
    expected: [event(1), event(2)],
  });
});

it("posts queued invoices, and retries those that fail", async () => {
  const invoice = (id: number) => JSON.stringify({ id });
  const statuses: Record<string, number[]> = {
    [invoice(1)]: [500, 500, 500, 500],
    [invoice(2)]: [500, 500, 500, 500, 500],
    [invoice(3)]: [400],
  };
  const api = await httpApi(({ text }) => ({ status: statuses[text]?.shift() ?? 200 }));
  const { prefix, run, rejected } = await setUp("Queue to an API, with retries", { API: api.url, TOKEN });
  const queues = await rabbitQueues(prefix, ["invoices"]);
  const read = () => ({ requests: api.accepted, rejected: rejected().toSorted() });
  const outputFor = (ids: number[]) => ({
    requests: ids.map((id) => `POST /invoices ${invoice(id)}`),
    rejected: [2, 3].map(invoice),
  });

  await queues.publish("invoices", [1, 2, 3].map(invoice), {});
  await run({ read, expected: outputFor([1]) });

  await queues.publish("invoices", [invoice(4)], {});
  await run({ read, expected: outputFor([1, 4]) });
  expect(await queues.read("invoices")).toEqual([]);
});

it("sends new rows to an API that limits the rate", async () => {
  const statuses: Record<string, number[]> = { "/contacts/1": [429], "/contacts/2": [422] };
  const api = await httpApi(({ path, headers }) => {
    if (headers.authorization !== `Bearer ${TOKEN}`) return { status: 401 };
    return { status: statuses[path]?.shift() ?? 200 };
  });
  const { run, rejected } = await setUp("A rate-limited API", { API: api.url, TOKEN });
  const signUp = (id: number) => postgres.run(`INSERT INTO signups VALUES (${id}, 'user ${id}')`);
  const read = () => ({ requests: api.accepted.toSorted(), rejected: rejected() });
  const outputFor = (ids: number[]) => ({
    requests: ids.map((id) => `PUT /contacts/${id} {"id":${id},"name":"user ${id}"}`),
    rejected: json({ id: 2, name: "user 2" }),
  });

  await postgres.run("CREATE TABLE signups (id int PRIMARY KEY, name text)");
  await signUp(1);
  await signUp(2);
  await run({ whileRunning: () => signUp(3), read, expected: outputFor([1, 3]) });

  await signUp(4);
  await run({ read, expected: outputFor([1, 3, 4]) });
});

it("sends orders to a file, a table and an API", async () => {
  const api = await httpApi();
  const { prefix, run, lines } = await setUp("Fan-out", { API: api.url });
  const publish = await jetStream(`${prefix}orders`);
  const order = (id: number, status: string) => JSON.stringify({ id, status, email: "a@example.org" });
  const row = (id: number, status: string) => `${id},${status},a@example.org`;
  const shipment = (id: number) => `POST /shipments {"id":${id},"status":"paid"}`;
  const read = async () => ({
    archive: lines("archive.jsonl"),
    rows: await postgres.run("SELECT * FROM orders ORDER BY id"),
    requests: api.accepted,
  });

  const first = [order(1, "new"), order(2, "new"), order(1, "paid")];
  await publish(first);
  await run({ read, expected: { archive: first, rows: [row(1, "paid"), row(2, "new")], requests: [shipment(1)] } });

  const second = [order(2, "paid"), order(1, "sent")];
  await publish(second);
  await run({
    read,
    expected: {
      archive: [...first, ...second],
      rows: [row(1, "sent"), row(2, "paid")],
      requests: [1, 2].map(shipment),
    },
  });
});

it("follows a log file across a rotation", async () => {
  const { dir, run, rejected } = await setUp("A log file to ClickHouse");
  const path = dir.file("app.log");
  const log = (level: string, msg: string) => appendFile(path, `${JSON.stringify({ level, msg })}\n`);
  const read = async () => ({
    rows: await clickhouse.run("SELECT message, level, service FROM logs ORDER BY message"),
    rejected: rejected(),
  });
  const outputFor = (messages: string[]) => ({
    rows: messages.map((message) => `${message},info,checkout`),
    rejected: ["    at main (app.js:1)"],
  });

  await log("info", "a");
  await log("debug", "skipped");
  await appendFile(path, "    at main (app.js:1)\n");
  await run({ whileRunning: () => log("info", "b"), read, expected: outputFor(["a", "b"]) });

  await log("info", "c");
  await rename(path, `${path}.1`);
  await log("info", "d");
  await run({ read, expected: outputFor(["a", "b", "c", "d"]) });
});

it("appends the new and changed records of an API", async () => {
  const ticket = (id: number, day: number) => ({ id, updated_at: `2026-01-0${day}` });
  let lastPage = [ticket(2, 1)];
  const api = await httpApi(({ path, headers }) => {
    if (headers.authorization !== `Bearer ${TOKEN}`) return { status: 401 };
    if (path !== "/tickets?status=open") return { json: lastPage };
    return { json: [ticket(1, 1)], headers: { link: '</tickets?status=open&page=2>; rel="next"' } };
  });
  const { run, lines } = await setUp("Polling an API", { API: api.url, TOKEN }, (yaml) => yaml.replace("60000", "100"));
  const read = () => lines("tickets.jsonl");

  const first = json(ticket(1, 1), ticket(2, 1), ticket(2, 2));
  await run({
    async whileRunning() {
      await expect.poll(read).toHaveLength(2);
      lastPage = [ticket(2, 2)];
    },
    read,
    expected: first,
  });

  lastPage.push(ticket(3, 1));
  await run({ read, expected: [...first, ...json(ticket(3, 1))] });
});

it("alerts once for each device", async () => {
  const api = await httpApi();
  const { prefix, run } = await setUp("Alerting once", { API: api.url });
  const publish = await mqttBroker(`mqb-route-${prefix}low_battery`);
  const report = (device: string, voltages: number[]) =>
    publish(`${prefix}batteries/${device}`, json(...voltages.map((volts) => ({ device, volts }))));
  const read = () => api.accepted;

  const first = 'POST /chat {"text": "pump is down to 25.5 V"}';
  await run({ whileRunning: () => report("pump", [28, 25.5, 25]), read, expected: [first] });

  await report("pump", [24]);
  await report('19" rack', [23]);
  await run({ read, expected: [first, 'POST /chat {"text": "19\\" rack is down to 23 V"}'] });
});
