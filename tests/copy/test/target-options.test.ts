/** The options that the short form writes for a table, a collection or an index. */
import clickhouse from "@mqb/clickhouse";
import { expandRoute } from "@mqb/config/uri";
import { checkRoute, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import httpBulk from "@mqb/http-bulk";
import kafka from "@mqb/kafka";
import mongodb from "@mqb/mongodb";
import postgres from "@mqb/postgres";
import standard from "@mqb/standard";
import { describe, expect, it } from "vitest";

const registry = createRegistry([standard, clickhouse, file, httpBulk, kafka, mongodb, postgres]);

const CDC = "postgres-cdc://u@h/shop?publication=p";
const TOPIC = "kafka://h:9092/orders";
const TABLE = "postgres://u@h/copy?table=t";
const COLLECTION = "mongodb://h/copy?collection=c";
const CLICKHOUSE = "clickhouse://h:8123/copy?table=t";
const INDEXES = ["meilisearch", "elasticsearch", "opensearch", "typesense"].map((scheme) => `${scheme}://h/i`);

/** Returns the errors of a long-form route with their hints, and the capabilities of its output. */
function check(config: unknown) {
  const { plan, problems } = checkRoute(registry, "r", config);
  const errors = problems.filter(({ level }) => level === "error").map(({ message, hint }) => `${message}; ${hint}`);
  return { errors, output: plan?.output.output };
}

function expand(route: object) {
  const { config, error } = expandRoute("r", { from: TOPIC, ...route }, registry);
  if (!config) return { errors: [`${error?.message}; ${error?.hint}`], config, options: undefined };
  return { ...check(config), config, options: Object.values(config["output"] as object)[0] };
}

describe("a ref", () => {
  const SQL = { sqlx: { url: "postgres://u@h/d", table: "t", columns: "auto" } };
  const MONGODB = { mongodb: { url: "mongodb://h", database: "d", collection: "c" } };
  const HOUSE = { clickhouse: { url: "http://h:8123", table: "t" } };
  const KAFKA = { kafka: { url: "h:9092", topic: "orders" } };
  const FILE = { file: { path: "log.jsonl" } };
  const expandWith = (route: object, named: Record<string, unknown>) =>
    expandRoute("r", route, registry, { references: { get: (name) => named[name], names: () => Object.keys(named) } });

  describe.each<[string, (endpoint: object) => object]>([
    ["source", (from) => ({ from, to: "out.jsonl" })],
    ["target", (to) => ({ from: CDC, to })],
    ["branch", (branch) => ({ from: CDC, to: [TABLE, branch] })],
    ["dead letter", (dead_letter) => ({ from: TOPIC, to: TABLE, dead_letter })],
  ])("as a %s", (_, routeWith) => {
    it.each([SQL, MONGODB, HOUSE, KAFKA, FILE])("expands like %j", (endpoint) => {
      const { config, notices } = expandWith(routeWith(endpoint), {});
      expect(config).toBeDefined();

      const named = { first: { ref: "second" }, second: endpoint };
      expect(expandWith(routeWith({ ref: "first" }), named)).toMatchObject({ config, notices });
    });
  });

  it("runs its steps outside the middlewares of the endpoint, which keep their order", () => {
    const [a, b, c] = [1, 2, 3].map((delay_ms) => ({ delay: { delay_ms } }));
    const named = { source: { ...KAFKA, middlewares: [b, a] }, target: { fanout: [{ ...FILE, middlewares: [b, a] }] } };
    const route = { from: { ref: "source", steps: [c] }, to: { ref: "wrapped", steps: [a] } };

    expect(expandWith(route, { ...named, wrapped: { ref: "target", middlewares: [c, b] } }).config).toMatchObject({
      input: { middlewares: [c, b, a] },
      output: { fanout: [{ middlewares: [b, a] }], middlewares: [c, b, a] },
    });
  });

  it.each([
    [{}, "MQB_STANDARD_REF_UNKNOWN"],
    [{ a: { ref: "b" }, b: { fanout: [{ ref: "a" }] } }, "MQB_CONFIG_CYCLE"],
  ])("leaves a name that %j cannot resolve to validation", (named: Record<string, unknown>, code) => {
    const { config } = expandWith({ from: TOPIC, to: { ref: "a" } }, named);
    const references = { get: (name: string) => named[name], names: () => Object.keys(named) };
    expect(checkRoute(registry, "r", config, references).problems).toMatchObject([{ code }]);
  });
});

describe("apply_changes", () => {
  const countApplying = (config: unknown) => JSON.stringify(config).split('"apply_changes":true').length - 1;

  describe.each([TABLE, COLLECTION, `${COLLECTION}&id_field=id`, `${COLLECTION}&format=auto`, CLICKHOUSE])(
    "%s",
    (to) => {
      it.each([CDC, "mongodb://h/shop?collection=c", `${TOPIC}?key_field=id`])("is set after %s", (from) => {
        expect(expand({ from, to })).toMatchObject({ errors: [], options: { apply_changes: true } });
      });

      it("is not set after a broker, or against the user's value", () => {
        expect(countApplying(expand({ to }).config)).toBe(0);
        expect(expand({ from: CDC, to: `${to}&apply_changes=false` }).options.apply_changes).toBe(false);
      });
    },
  );

  it.each([
    `${COLLECTION}&format=json`,
    `${COLLECTION}&id_field=\${metadata:postgres.lsn}`,
    `${COLLECTION}&report_outcome=true`,
    { uri: TABLE, insert_query: "INSERT INTO t (id) VALUES (${payload:id})" },
    { uri: CLICKHOUSE, columns: { id: "${payload:id}" } },
  ])("is not set for %j, which stores events", (to) => {
    expect(expand({ from: CDC, to })).toMatchObject({ errors: [], output: { appliesChanges: false } });
  });

  it("is set in branches, and not for dead letters", () => {
    const letters = `${COLLECTION}&format=raw`;
    const table = { uri: TABLE, steps: [{ dlq: { endpoint: letters } }] };
    const to = [table, { switch: { metadata_key: "postgres.table", cases: { a: CLICKHOUSE } } }];
    const { errors, config } = expand({ from: CDC, to, dead_letter: letters });

    expect([errors, countApplying(config)]).toEqual([[], 2]);
  });

  const url = "postgres://u@h/shop";
  const stream = { postgres_cdc: { url, publication: "p" } };
  const mirror = { postgres_cdc: { url, tables: "t", slot_name: "s", checkpoint_store: "position.json" } };
  const table = (options = {}) => ({ sqlx: { url, table: "copy", columns: "auto", ...options } });
  const collection = (options = {}) => ({ mongodb: { url: "mongodb://h", database: "d", format: "raw", ...options } });

  it.each([
    [false, stream, table()],
    [false, stream, collection({ id_field: "id" })],
    [true, stream, table({ key: "id" })],
    [true, stream, table({ on_conflict: "update" })],
    [true, stream, { sqlx: { url } }],
    [true, stream, collection({ upsert: true })],
    [true, stream, { meilisearch: { url: "http://h" } }],
    [true, mirror, table()],
    [true, { kafka: { url: "h:9092", topic: "t", key_field: "id" } }, collection()],
  ])("defaults to %s in the long form, from %j to %j", (appliesChanges, input, output) => {
    expect(check({ input, output })).toMatchObject({ errors: [], output: { appliesChanges } });
  });
});

describe("key", () => {
  describe.each([COLLECTION, ...INDEXES])("%s", (uri) => {
    const inUri = `${uri}${uri.includes("?") ? "&" : "?"}key=id`;

    it.each([inUri, { uri, key: "id" }, { uri, key: ["id"], id_field: "id" }])("becomes id_field in %j", (to) => {
      const { errors, options } = expand({ to });

      expect([errors, options.key, options.id_field]).toEqual([[], undefined, "id"]);
      expect(options.upsert).toBe(uri === COLLECTION ? true : undefined);
    });

    it.each([
      [{ key: "a, b" }, 'key: "${payload:a}_${payload:b}"'],
      [{ key: ["a", "b"] }, "several fields"],
      [{ key: "a", id_field: "b" }, "remove id_field"],
    ])("rejects %j", (options, text) => {
      expect(expand({ to: { uri, ...options } }).errors).toEqual([expect.stringContaining(text)]);
    });

    it("accepts a template", () => {
      const key = "${payload:a},${payload:b}";
      expect(expand({ to: { uri, key } })).toMatchObject({ errors: [], options: { id_field: key } });
    });
  });

  it.each([{ upsert: false }, { on_conflict: "skip" }])("keeps the first version in MongoDB with %j", (written) => {
    const { errors, options } = expand({ to: { uri: COLLECTION, key: "id", ...written } });
    expect([errors, options.upsert ?? false]).toEqual([[], false]);
  });

  it("can only be id in Qdrant", () => {
    expect(expand({ to: "qdrant://h/c?key=id" }).errors).toEqual([]);
    expect(expand({ to: "qdrant://h/c?key=sku" }).errors).toEqual([expect.stringContaining("its field id")]);
  });

  it("is an option of ClickHouse", () => {
    expect(expand({ to: `${CLICKHOUSE}&key=id` }).errors).toEqual([]);
  });

  it("is rejected in the long form", () => {
    const output = { mongodb: { url: "mongodb://h", database: "d", key: "id" } };
    expect(check({ input: { memory: { topic: "t" } }, output }).errors).toEqual([expect.stringContaining("id_field")]);
  });
});
