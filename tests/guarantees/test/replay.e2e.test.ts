import { readdir, readFile } from "node:fs/promises";
import { type Handler, Message, type Side } from "@mqb/core";
import { httpStub } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { plugins } from "./plugins.ts";
import {
  BY_ORDER,
  check,
  drain,
  expectReplayIsAbsorbed,
  newBridge,
  ORDERS,
  orderFile,
  registry,
  tempDir,
} from "./support.ts";
import {
  createTable,
  DO_NOTHING,
  insertTarget,
  ON_CONFLICT,
  partsTarget,
  sqliteDatabase,
  testDatabase,
  upsertTarget,
} from "./targets.ts";

const QUEUE = { queue: { payloads: ORDERS } };
const KEY = Buffer.alloc(32, 7).toString("base64");

testDatabase("SQLite", sqliteDatabase, ON_CONFLICT);

describe.each(["file", "object_store"] as const)("%s with name_by: source_position", (type) => {
  it("absorbs a replay and counts it as deduplicated", async () => {
    const { output, read } = await partsTarget(type, "normal");
    const input = await orderFile();
    await expectReplayIsAbsorbed({ input, output }, read);
    expect(await drain({ input, output })).toMatchObject({ delivered: 0, deduplicated: ORDERS.length });
  });

  it("stores the new messages that a handler returns", async () => {
    const { output, read } = await partsTarget(type);
    const handler: Handler = () => new Message(String(Math.random()));
    await expectReplayIsAbsorbed({ input: await orderFile(), output, handler }, read);
  });

  it.each(["input", "output"] as const)("stores every part of a split on the %s, in order", async (side) => {
    const { output, read } = await partsTarget(type);
    const route = { input: await orderFile(["[[1,2],[3]]", "[[4]]", "[[5],[6,7]]"]), output };
    const middlewares = [{ split: {} }, { split: {} }];
    await expectReplayIsAbsorbed({ ...route, [side]: { ...route[side], middlewares } }, read, { count: 7 });
    expect(await read()).toEqual(["1", "2", "3", "4", "5", "6", "7"]);
  });
});

interface Case {
  /** The configuration, or a function that creates it for a side. */
  readonly config: unknown;
  /** The sides on which it preserves JSON payloads, so that it is tested before an upsert. Default: all of its sides. */
  readonly upserts?: readonly Side[];
  readonly count?: number;
}

async function readOnlyLookup() {
  const { url } = await sqliteDatabase();
  return { from: { sqlx: { url, lookup_query: "SELECT ${payload:n} AS n" } }, into: "found" };
}

async function schemaRegistry(side: Side) {
  const schema = { id: 1, version: 1, subject: "orders", schemaType: "JSON", schema: '{"type":"object"}' };
  const stub = await httpStub(() => ({ status: 200, body: JSON.stringify(schema) }));
  onTestFinished(() => stub[Symbol.asyncDispose]());
  return { url: stub.url, ...(side === "output" && { subject: "orders" }) };
}

/** A configuration of each middleware that can be part of an effectively-once route. */
const REPLAY_SAFE: Readonly<Record<string, Case>> = {
  aggregate: {
    config: async () => ({
      store: `file:${(await tempDir()).file("s.json")}`,
      read_only: true,
      key: "${payload:n}",
      into: "s",
      fields: { n: "count" },
    }),
    upserts: [],
  },
  buffer: { config: { max_messages: 2, max_delay_ms: 1 } },
  compression: { config: {}, upserts: ["input"] },
  cookie_jar: { config: {} },
  debezium: {
    config: (side: Side) => (side === "input" ? { key: "order_id" } : { table: "shop.orders" }),
    upserts: ["input"],
  },
  deduplication: { config: { store: "memory://orders", ttl_seconds: 60, key: "${payload:order_id}" } },
  delay: { config: { delay_ms: 0 } },
  dlq: { config: { endpoint: { memory: { topic: "letters" } } } },
  edit: { config: { set: { body: "${payload:n}!" }, metadata: { at: "${gen:uuid}" } } },
  encryption: { config: { key: KEY }, upserts: ["input"] },
  extended_json: { config: {} },
  filter: { config: "n > 1", count: 2 },
  flatten: { config: {} },
  id: { config: "${payload:order_id}" },
  limiter: { config: { messages_per_second: 1_000_000 } },
  lookup: { config: readOnlyLookup, upserts: [] },
  metrics: { config: {} },
  otel: { config: {} },
  parse: { config: "json" },
  random_panic: { config: { enabled: false } },
  retry: { config: {} },
  schema_registry: { config: schemaRegistry, upserts: ["input"] },
  split: { config: { path: "items", keep_parent: true } },
  timeout: { config: { timeout_ms: 600_000 } },
  transform: { config: { expression: "{ order_id: order_id, n: n * 2 }" } },
  unpack: { config: {} },
};
const NEVER_SAFE = ["last", "pack", "weak_join"];
/** They are safe only with the positions of a log or a cursor, so their own tests replay those. */
const NEED_POSITIONS = ["window"];
/** For each middleware that decodes, the one that encodes. */
const ENCODERS: Readonly<Record<string, string>> = {
  compression: "compression",
  debezium: "debezium",
  encryption: "encryption",
  schema_registry: "schema_registry",
  unpack: "pack",
};

describe("a middleware that is safe to replay", () => {
  it("is listed here, for every plugin", async () => {
    expect(plugins).toHaveLength((await readdir(new URL("../../../plugins", import.meta.url))).length);
    expect([...Object.keys(REPLAY_SAFE), ...NEVER_SAFE, ...NEED_POSITIONS].sort()).toEqual(
      [...registry.names("middleware")].sort(),
    );
  });

  const cases = Object.entries(REPLAY_SAFE).flatMap(([name, one]) =>
    (["input", "output"] as const)
      .filter((side) => registry.middleware(name)?.definition[side])
      .map((side) => [name, side, one] as const),
  );

  it.each(cases)("%s on the %s leaves the target unchanged", async (name, side, { config, upserts, count }) => {
    const settingsFor = async (on: Side) =>
      typeof config === "function" ? await (config as (on: Side) => Promise<unknown>)(on) : config;
    let input: object = await orderFile();
    const encoder = side === "input" ? ENCODERS[name] : undefined;
    if (encoder) {
      const encoded = { file: { path: (await tempDir()).file("encoded"), format: "normal" } };
      await drain({ input, output: { ...encoded, middlewares: [{ [encoder]: await settingsFor("output") }] } });
      input = encoded;
    }
    const isUpsert = upserts?.includes(side) ?? true;
    const { output, read } = await (isUpsert ? upsertTarget(await sqliteDatabase()) : partsTarget("file", "normal"));
    const route = { input, output, allow_fault_injection: true };
    const middlewares = [{ [name]: await settingsFor(side) }];
    await expectReplayIsAbsorbed({ ...route, [side]: { ...route[side], middlewares } }, read, { count });
  });
});

describe("an endpoint", () => {
  /** Where its replay is tested. */
  const IDEMPOTENT = {
    here: ["sqlx", "file", "object_store", "fanout", "switch", "ref"],
    "replay.integration.test.ts": ["mongodb", "meilisearch"],
    "the conformance suite of @mqb/http-bulk": ["elasticsearch", "typesense", "qdrant"],
    "key.integration.test.ts of @mqb/clickhouse": ["clickhouse"],
    "transactional.integration.test.ts of @mqb/kafka": ["kafka"],
  };

  it("that declares idempotence has a replay test", async () => {
    const root = new URL("../../../plugins/", import.meta.url);
    const tested = new Set(Object.values(IDEMPOTENT).flat());
    for (const plugin of plugins) {
      const source = new URL(`${plugin.name.replace("@mqb/", "")}/src/`, root);
      const files = (await readdir(source, { recursive: true })).filter((name) => name.endsWith(".ts"));
      const texts = await Promise.all(files.map((name) => readFile(new URL(name, source), "utf8")));
      if (texts.some((text) => /\bidempotent: (?!false|true|boolean)/.test(text)))
        expect(
          Object.keys(plugin.endpoints ?? {}).filter((name) => tested.has(name)),
          plugin.name,
        ).not.toEqual([]);
    }
  });

  it("that fans out or switches to idempotent sinks absorbs a replay", async () => {
    const [table, parts] = [await upsertTarget(await sqliteDatabase()), await partsTarget("file")];
    const selected = { switch: { when: [{ if: "n > 1", to: parts.output }], default: null } };
    const read = async () => [...(await table.read()), ...(await parts.read())];
    const route = { input: await orderFile(), output: { fanout: [table.output, selected] } };
    await expectReplayIsAbsorbed(route, read, { count: 5 });
  });

  it("that is referenced by name keeps its guarantee", async () => {
    const bridge = newBridge();
    bridge.endpoint("from", { ...QUEUE, middlewares: [BY_ORDER] });
    bridge.endpoint("to", (await insertTarget(await sqliteDatabase(), DO_NOTHING, "${metadata:mqb.id}")).output);
    const { plan } = bridge.check("r", { input: { ref: "from" }, output: { ref: "to" } });
    expect(plan?.guarantee.level).toBe("effectively_once");
  });
});

describe("required_delivery: effectively_once", () => {
  const url = "sqlite::memory:";
  const upsert = { sqlx: { url, table: "t", columns: "auto", key: "k" } };
  const insert = (key: string, clause = "ON CONFLICT (k) DO NOTHING") => ({
    sqlx: { url, table: "t", insert_query: `INSERT INTO t (k) VALUES (${key}) ${clause}` },
  });
  const byId = insert("${metadata:mqb.id}");
  const aggregate = { store: "file:s.json", key: "${payload:k}", into: "s", fields: { total: "sum(v)" } };
  const writingLookup = { from: { sqlx: { url, lookup_query: "UPDATE c SET n = n + 1 RETURNING n" } }, into: "n" };
  const stamp = { edit: { set: { at: "${gen:now}" } } };

  it.each<[string, object[], object, string]>([
    [
      "a conflict clause without a target",
      [],
      insert("${payload:k}", "ON CONFLICT DO NOTHING"),
      "does not name its key",
    ],
    ["a stored sum", [{ aggregate }], upsert, '"aggregate" counts a replayed message again'],
    ["a join", [{ weak_join: { group_by: "g", expected_count: 2, timeout_ms: 1 } }], upsert, "may join other messages"],
    ["a lookup that writes", [{ lookup: writingLookup }], insert("${payload:k}"), "repeats its request"],
    ["a generated key", [{ edit: { set: { k: "${gen:uuid}" } } }], insert("${payload:k}"), 'different field "k"'],
    ["an upsert of the current time", [stamp], upsert, 'different field "at"'],
    ["an expression with the clock", [{ transform: { expression: "{ k: k, at: d() }" } }], upsert, "different payload"],
    ["a random filter", [{ filter: "rand(2) == 1" }], upsert, "may select other messages"],
    ["mqb.id without the id middleware", [], byId, "which no step of this route sets"],
    ["a generated mqb.id", [{ id: "${gen:uuid}" }], byId, 'different metadata "mqb.id"'],
    ["mqb.id from a new message id", [{ id: "${message:id}" }], byId, "different message id"],
    ["mqb.id from a field that was generated before", [{ id: "${payload:at}" }, stamp], byId, 'different field "at"'],
    ["a generated table name", [], { sqlx: { ...upsert.sqlx, table: "t_${gen:counter}" } }, "uses a generated value"],
    ["a packed output", [], { ...upsert, middlewares: [{ pack: {} }] }, "may combine other messages"],
    ["a random nonce", [], { ...upsert, middlewares: [{ encryption: { key: KEY } }] }, "different payload"],
    [
      "one leg that appends",
      [],
      { fanout: [upsert, { file: { path: "log" } }] },
      "the file target may write a repeated message twice",
    ],
  ])("rejects %s", (_, middlewares, output, reason) => {
    const { problems } = check({ input: { ...QUEUE, middlewares }, output, required_delivery: "effectively_once" });
    const errors = problems.filter(({ level }) => level === "error");
    expect(errors.map(({ message, hint }) => `${message}; ${hint}`)).toEqual([expect.stringContaining(reason)]);
  });

  it("accepts a generated field that an insert does not use as its key", async () => {
    const { output, read } = await insertTarget(await sqliteDatabase(), DO_NOTHING, "${payload:order_id}");
    const middlewares = [{ edit: { set: { body: "${gen:uuid}" } } }];
    await expectReplayIsAbsorbed({ input: { ...QUEUE, middlewares }, output }, read);
  });

  it("accepts a handler before an upsert only if it is deterministic", async () => {
    const { output, read } = await upsertTarget(await sqliteDatabase());
    const handler: Handler = (message) => new Message(message.payload);
    const route = { input: QUEUE, output, required_delivery: "effectively_once" };
    await expect(drain({ ...route, handler })).rejects.toThrow("the handler may produce a different payload");
    await expectReplayIsAbsorbed({ ...route, handler: { run: handler, deterministic: true } }, read);
  });

  it("fails a message without a key instead of inserting NULL, which never conflicts", async () => {
    const { output, read } = await insertTarget(await sqliteDatabase(), DO_NOTHING, "${metadata:mqb.id}");
    const input = { queue: { payloads: ['{"body":"no key"}'] }, middlewares: [BY_ORDER] };
    const config = { input, output, required_delivery: "effectively_once", exit_on_empty: true };
    const route = newBridge().route<unknown>("r", config);
    await route.start();
    expect((await route.done).drops).toMatchObject([{ code: "MQB_REJECTED" }]);
    expect(await read()).toEqual([]);
  });

  it.each([
    { postgres_cdc: { url: "postgres://u@h/d", publication: "p", consume: "snapshot" } },
    { mongodb: { url: "mongodb://h", database: "d", collection: "c", consume: "snapshot" } },
  ])("does not take the row numbers of a snapshot for positions: %j", async (input) => {
    const { plan } = check({ input, output: (await partsTarget("file")).output });
    expect(plan?.guarantee).toMatchObject({
      level: "at_least_once",
      reason: expect.stringContaining("source position"),
    });
  });

  it("rejects a Kafka transaction without a Kafka consumer group", async () => {
    const kafka = { url: "localhost:9092", topic: "t" };
    const output = { kafka: { ...kafka, transactional_id: "x" } };
    expect(check({ input: await orderFile(), output }).problems).toMatchObject([
      { message: expect.stringContaining("consumer group") },
    ]);
    expect(check({ input: { kafka: { ...kafka, group_id: "g" } }, output }).plan?.guarantee.level).toBe(
      "effectively_once",
    );
  });
});

describe("a new message from a handler", () => {
  it("keeps mqb.id", async () => {
    const { output, read } = await insertTarget(await sqliteDatabase(), DO_NOTHING, "${metadata:mqb.id}");
    const handler: Handler = () => new Message(`{"body":"${Math.random()}"}`);
    await expectReplayIsAbsorbed({ input: { ...QUEUE, middlewares: [BY_ORDER] }, output, handler }, read);
  });

  it("remains a delete", async () => {
    const database = await sqliteDatabase();
    const { table, read } = await createTable(database);
    await database.query(`INSERT INTO ${table} (order_id) VALUES ('A1')`);
    const metadata = { "mqb.change.operation": "delete", "mqb.change.key": '{"order_id":"A1"}' };
    const input = { static: { body: '{"order_id":"A1"}', metadata } };
    const output = { sqlx: { url: database.url, table, columns: "auto", key: "order_id", apply_changes: true } };
    await drain({ input, output, handler: (message: Message) => new Message(message.payload) });
    expect(await read()).toEqual([]);
  });
});
