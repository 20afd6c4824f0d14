import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { ROUTE } from "./support/folder.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const ALL_PLUGINS = { MQB_PLUGIN_DIR: fileURLToPath(new URL("../../../plugins", import.meta.url)) };

const ORDERS = `routes:
  orders:
    description: all orders
    input: { file: { path: in.jsonl }, middlewares: [{ delay: { delay_ms: 1 } }, { metrics: {} }] }
    output:
      file: { path: out.jsonl }
      middlewares:
        - retry: {}
        - dlq: { endpoint: { file: { path: rejected.jsonl } } }
  ticks: { input: { memory: { topic: ticks } }, concurrency: 3, exit_on_empty: true }
`;

describe("mqb explain", () => {
  it("lists the steps in execution order", async () => {
    folder.write("config.yml", ORDERS);
    const { code, stdout } = await folder.mqb(["explain", "orders", "--json"]);
    expect(code).toBe(0);
    const route = JSON.parse(stdout).routes[0].explanation;
    expect(route.steps.map((step: { path: string }) => step.path)).toEqual([
      "input.file",
      "input.middlewares[1].metrics",
      "input.middlewares[0].delay",
      "output.middlewares[1].dlq",
      "output.middlewares[1].dlq.endpoint.file",
      "output.middlewares[0].retry",
      "output.file",
    ]);
    expect(route.guarantee).toEqual({
      level: "at_least_once",
      reason: "the file target may write a repeated message twice",
      required: null,
    });
    expect(readdirSync(folder.path)).toEqual(["config.yml"]);
  });

  it("derives duplicates, losses, drain, stop and reconnect from the capabilities", async () => {
    folder.write("config.yml", ORDERS);
    const { stdout } = await folder.mqb(["explain"]);
    const [orders = "", ticks = ""] = stdout.split("route ticks");
    expect(orders).toMatch(/^route orders: all orders\n/);
    expect(orders).toMatch(/The step dlq sends a message to \S*rejected\.jsonl/);
    expect(orders).toContain("Unfinished messages are not acknowledged");
    expect(orders).toContain("written but not yet acknowledged");
    expect(ticks).toContain("at_most_once");
    expect(ticks).toContain("Messages in flight when the process crashes");
    expect(ticks).toContain(".mqb/mqb-route-ticks/dead-letters.jsonl");
    expect(ticks).toContain("The route ends when");
    expect(ticks).toContain("A batch can reach the target before an older one");
  });

  it("names the dlq of a branch", async () => {
    const branch = "{ uri: b.jsonl, steps: [{ dlq: { endpoint: failed.jsonl } }] }";
    folder.write("config.yml", `routes: { r: { from: in.jsonl, to: [a.jsonl, ${branch}] } }`);
    const { stdout } = await folder.mqb(["explain"]);
    expect(stdout).toContain("The step dlq sends a message to failed.jsonl if b.jsonl rejects it");
  });

  it("shows the address of an endpoint without secrets", async () => {
    folder.write("config.yml", ROUTE.replace("in.jsonl", '"db://u:geheim-1@h/in.jsonl"'));
    const { stdout } = await folder.mqb(["explain"]);
    expect(stdout).toMatch(/2\. +target +\S*out\.jsonl/);
    expect(stdout).not.toContain("geheim");
  });

  it("suggests a name for an unknown route, and reports a route that cannot start", async () => {
    folder.write("config.yml", ORDERS);
    const unknown = await folder.mqb(["explain", "order"]);
    expect([unknown.code, unknown.stderr]).toEqual([1, expect.stringContaining('did you mean "orders"?')]);
    folder.write("config.yml", ORDERS.replace("retry: {}", "retry: { attempts: 3 }"));
    const invalid = await folder.mqb(["explain"]);
    expect(invalid.code).toBe(1);
    expect(invalid.stdout).toMatch(/route orders\n\n {2}It cannot start:\n.*"attempts"/);
    expect(invalid.stdout).toContain("route ticks");
  });
});

it("names the middleware that weakens the guarantee", async () => {
  const join = "middlewares: [{ weak_join: { group_by: k, expected_count: 2, timeout_ms: 10, ack: on_receive } }]";
  folder.write("config.yml", ROUTE.replace("in.jsonl }", `in.jsonl }, ${join}`));
  expect((await folder.mqb(["explain"])).stdout).toContain('at_most_once: the step "weak_join"');
});

async function explanationOf(route: object, environment = {}) {
  folder.write("config.yml", JSON.stringify({ routes: { r: route } }));
  const { stdout, stderr } = await folder.mqb(["explain", "--json"], { ...ALL_PLUGINS, ...environment });

  const [{ explanation, problems }] = JSON.parse(stdout).routes;
  expect(problems, stderr).toEqual([]);
  return explanation;
}

const KAFKA = "kafka://broker/orders";
const SQS = "sqs://orders";
const API = "https://api.example/orders";
const DATABASE = "postgres://db/shop";

it("names endpoints by their scheme and address", async () => {
  const { steps } = await explanationOf({ from: "redis://cache?stream=s", to: `${DATABASE}?table=orders` });

  expect([steps.at(0), steps.at(-1)]).toMatchObject([
    { name: "redis", label: expect.stringContaining("redis://cache") },
    { name: "postgres", label: `${DATABASE} orders` },
  ]);
});

it("states the configured shutdown timeout", async () => {
  const { stop } = await explanationOf({ from: KAFKA, to: API }, { MQB_SHUTDOWN_TIMEOUT: "45s" });
  expect(stop[0]).toContain("get 45 s");
});

it.each<[object, RegExp, RegExp]>([
  [{ from: KAFKA }, /stops the route.*retried until it succeeds.*waits and retries/, /^Nothing/],
  [{ from: KAFKA, on_error: "drop" }, /JSON, is logged and dropped/, /^Invalid messages/],
  [{ from: KAFKA, dead_letter: "d.jsonl" }, /d\.jsonl.*10 attempts\. Then it becomes a dead.*one a minute/, /^Nothing/],
  [{ from: KAFKA, dead_letter: "d.jsonl", steps: ["retry"] }, /the retry step\. Then it becomes a dead/, /^Nothing/],
  [{ from: KAFKA, exit_on_empty: true }, /Then the route fails.*limited time/, /^Nothing/],
  [{ from: SQS, max_attempts: 2 }, /2 attempts\. Then it is nacked, and.*one a minute/, /a delivery limit/],
  [{ from: "amqp://broker?queue=q" }, /Then it is nacked/, /a delivery limit/],
  [{ from: "amqp://broker?queue=q", to: `${DATABASE}?table=t&key=id` }, /retried until it succeeds/, /^Nothing/],
  [{ from: "redis://cache?channel=c" }, /JSON, becomes a dead letter in \.mqb/, /crashes.*keep them\.$/],
  [
    { from: "redis://cache?channel=c", dead_letter: "d.jsonl" },
    /Then it becomes a dead letter\. During/,
    /keep them\.$/,
  ],
  [{ from: "http://0.0.0.0:8080" }, /its sender gets the error.*must retry/, /^Nothing/],
])("follows the failure table for %j", async (route, failures, lost) => {
  const explanation = await explanationOf({ to: API, ...route });

  expect(explanation.failures.join(" ")).toMatch(failures);
  expect(explanation.lost.join(" ")).toMatch(lost);
});

describe("scaling", () => {
  const scalingOf = async (route: object) => (await explanationOf({ to: API, ...route })).scaling;
  const CURSOR = `${DATABASE}?table=t&cursor_column=id`;
  const READ = { path: "/items?after={cursor}", items: "/items", cursor: { response: "/next" } };

  it.each([
    CURSOR,
    "mysql://db/shop?table=t&cursor_column=id",
    "clickhouse://db/shop?table=t&cursor_column=id",
    "mongodb://db/shop?collection=c&consume=capture_all",
    "s3://lake/orders/?format=jsonl",
    "postgres-cdc://app@db/shop?publication=p&consume=capture_all",
    "mysql-cdc://db/shop?tables=t",
    "amqp://broker?queue=q&arguments.x-queue-type=stream",
  ])("promises a standby for %s only with a shared checkpoint", async (uri) => {
    expect(await scalingOf({ from: uri })).toEqual({
      kind: "independent",
      text: expect.stringMatching(/^Run one process: the checkpoint is in \.mqb\/.*set checkpoint_store/),
    });
    expect(await scalingOf({ from: { uri, checkpoint_store: DATABASE } })).toMatchObject({ kind: "standby" });
  });

  it.each([
    [undefined, "standby"],
    ["cursors", "standby"],
    ["redis://cache", "standby"],
    ["cursors.json", "independent"],
    ["file:///var/cursors.json", "independent"],
    ["sqlite://cursors.db", "independent"],
    ["memory:", "independent"],
  ])("treats the checkpoint_store %s of the long form as %s", async (checkpoint_store, kind) => {
    const sqlx = { url: DATABASE, table: "t", cursor_column: "id", cursor_id: "c", checkpoint_store };
    expect((await explanationOf({ input: { sqlx } })).scaling.kind).toBe(kind);
  });

  it.each<[object, string]>([
    [{ from: "amqp://broker?queue=q" }, "shared"],
    [{ from: { uri: "amqp://broker?queue=q", checkpoint_store: DATABASE } }, "standby"],
    [{ from: "postgres-cdc://app@db/shop?publication=p&consume=capture_new" }, "standby"],
    [
      { from: { http_bulk: { url: API, read: { ...READ, cursor_id: "c", checkpoint_store: "file:c.json" } } } },
      "independent",
    ],
    [{ from: KAFKA, schedule: { cron: "@daily", store: DATABASE } }, "standby"],
    [{ from: KAFKA, schedule: { cron: "@daily", store: "file:runs.json" } }, "independent"],
    [{ from: CURSOR, schedule: { cron: "@daily", store: DATABASE } }, "independent"],
  ])("treats %j as %s", async (route, kind) => {
    expect((await scalingOf(route)).kind).toBe(kind);
  });

  const AGGREGATE = { key: "${payload:id}", into: "totals", fields: { n: "count()" } };

  it.each<[object, RegExp]>([
    [{ deduplication: { key: "id" } }, /The step deduplication keeps its state in \.mqb\/.*Set its store/],
    [{ deduplication: { key: "id", store: "memory://" } }, /deduplication keeps its state in memory/],
    [{ deduplication: { key: "id", sled_path: "keys" } }, /deduplication keeps its state in keys/],
    [{ deduplication: { key: "id", store: DATABASE } }, /among them\.$/],
    [{ aggregate: AGGREGATE }, /The step aggregate keeps its state in \.mqb\//],
    [{ aggregate: { ...AGGREGATE, store: DATABASE } }, /among them\.$/],
    [
      { aggregate: { ...AGGREGATE, store: DATABASE, consistency: "single_writer" } },
      /aggregate keeps its state in memory/,
    ],
    [{ weak_join: { group_by: "k", expected_count: 2, timeout_ms: 10 } }, /weak_join .* are not joined\.$/],
    [{ limiter: { messages_per_second: 5 } }, /limiter .* its own limit\.$/],
  ])("says whether replicas share the state of %j", async (step, text) => {
    expect(await scalingOf({ from: "redis://cache?stream=s", steps: [step] })).toEqual({
      kind: "shared",
      text: expect.stringMatching(text),
    });
  });

  it("warns a standby only of stored state", async () => {
    const steps = [{ deduplication: { key: "id" } }, { limiter: { messages_per_second: 5 } }];
    const { text } = await scalingOf({ from: { uri: CURSOR, checkpoint_store: DATABASE }, steps });

    expect(text).toMatch(/^Active\/standby.*deduplication/);
    expect(text).not.toContain("limiter");
  });
});
