import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message } from "@mqb/core/plugin";
import { fakeContext } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { read, send } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const rows = (query: string) => sql(query, database.url);
const bridge = () => createBridge({ registry: createRegistry([plugin]) });
const never = new AbortController().signal;

describe("a login", () => {
  it("in the options overrides the one in the URL", async () => {
    await rows("CREATE TABLE who (name text DEFAULT current_user, n int)");
    const { username, password } = new URL(database.url);
    const url = new URL(database.url);
    url.username = "nobody";
    url.password = "wrong";
    const login = { username: decodeURIComponent(username), password: decodeURIComponent(password) };
    expect(await send({ url: url.href, table: "who", columns: "auto", ...login }, ['{"n":1}'])).toEqual(new Map());
    expect(await rows("SELECT name FROM who")).toEqual([[login.username]]);
  });
});

describe("positions of rows", () => {
  const input = (table: string) => ({ url: database.url, table, cursor_column: "id", source_metadata: true });

  it("are the table and the value of the cursor, to the last digit", async () => {
    await rows("CREATE TABLE placed (id numeric(30) PRIMARY KEY); CREATE TABLE counted (id bigint PRIMARY KEY)");
    await rows("INSERT INTO counted VALUES (0), (9223372036854775807)");
    const consumer = await bridge().openConsumer({ sqlx: input("counted") });
    const { batch, commit } = await consumer.receive(10, never);
    expect(Array.from(batch, ({ metadata }) => [...metadata])).toEqual(
      ["0", "9223372036854775807"].map((value) => [
        ["mqb.src.sqlx_table", "counted"],
        ["mqb.src.sqlx_cursor", value],
      ]),
    );
    await commit();
    await consumer.close();
  });

  it.each([
    ["a negative number", "neg", "bigint", "(-1), (2)"],
    ["a string", "txt", "text", "('a'), ('b')"],
    ["a repeated number", "twice", "bigint", "(1), (1)"],
  ])("are rejected if the cursor is %s", async (_, table, type, values) => {
    await rows(`CREATE TABLE ${table} (id ${type}); INSERT INTO ${table} VALUES ${values}`);
    const consumer = await bridge().openConsumer({ sqlx: input(table) });
    await expect(consumer.receive(10, never)).rejects.toMatchObject({
      code: "MQB_SQL_CURSOR_POSITION",
      kind: "permanent",
      message: expect.stringContaining("id"),
    });
    await consumer.close();
  });
});

describe("columns", () => {
  it("come from the target table, not from others with the same name", async () => {
    await rows(
      `CREATE SCHEMA app; CREATE SCHEMA audit; CREATE TABLE app.t (id int, a text); CREATE TABLE audit.t (id int, b text);
       CREATE TABLE public.t (id int, c text)`,
    );
    const payload = ['{"id":1,"a":"x","b":"y","c":"z"}'];
    const url = `${database.url}?options=${encodeURIComponent("-c search_path=app")}`;
    expect(await send({ url, table: "t", columns: "auto" }, payload)).toEqual(new Map());
    expect(await send({ url, table: "audit.t", columns: "auto" }, payload)).toEqual(new Map());
    expect(await rows("SELECT id, a, NULL FROM app.t UNION ALL SELECT id, NULL, b FROM audit.t")).toEqual([
      ["1", "x", null],
      ["1", null, "y"],
    ]);
    expect(await rows("SELECT count(*) FROM public.t")).toEqual([["0"]]);
  });

  it("that the table lacks are merged into the extra column, unless its own object has another value", async () => {
    await rows("CREATE TABLE extra (id int, rest jsonb)");
    const options = { url: database.url, table: "extra", columns: "auto", extra_column: "rest" };
    const payloads = [
      '{"id":1,"b":235191684988928001,"c":{"d":null}}',
      '{"id":2,"b":2,"rest":{"b":2,"e":3}}',
      '{"id":3}',
      '{"id":4,"b":1,"rest":{"b":2}}',
    ];
    expect([...(await send(options, payloads)).keys()]).toEqual([3]);
    expect(await rows("SELECT rest FROM extra ORDER BY id")).toEqual([
      ['{"b": 235191684988928001, "c": {"d": null}}'],
      ['{"b": 2, "e": 3}'],
      [null],
    ]);
  });

  it.each([
    ["key", { key: "nothing" }],
    ["extra_column", { extra_column: "nothing" }],
  ])("that do not exist are rejected at startup: %s", async (field, more) => {
    await rows("CREATE TABLE IF NOT EXISTS few (id int PRIMARY KEY)");
    const opening = bridge().openPublisher({ sqlx: { url: database.url, table: "few", columns: "auto", ...more } });
    await expect(opening).rejects.toMatchObject({
      code: "MQB_SQL_NO_COLUMN",
      kind: "config",
      message: expect.stringContaining(field),
    });
  });
});

it("a statement whose column was dropped reports an environment fault", async () => {
  await rows("CREATE TABLE gone (id int, v int)");
  const insert_query = "INSERT INTO gone (id, v) VALUES (${payload:id}, ${payload:v})";
  const publisher = await bridge().openPublisher({ sqlx: { url: database.url, table: "gone", insert_query } });
  await rows("ALTER TABLE gone DROP COLUMN v");
  const [outcome] = (await publisher.send(batchOf([new Message('{"id":1,"v":2}')]), never)) ?? [];
  expect(outcome).toMatchObject({
    type: "failed",
    error: { code: "MQB_SQL_ENVIRONMENT", kind: "connection", message: expect.stringContaining('"v"') },
  });
  // The message is not repeated for each cause.
  expect((outcome as { error: Error }).error.message.match(/does not exist/g)).toHaveLength(1);
  await publisher.close();
});

it("a lookup reply reports whether a row was found", async () => {
  await rows("CREATE TABLE named (id int PRIMARY KEY, name text); INSERT INTO named VALUES (1, 'a')");
  const lookup_query = "SELECT name, id FROM named WHERE id = ${payload:id}";
  const publisher = await bridge().openPublisher({ sqlx: { url: database.url, table: "named", lookup_query } });
  const outcomes = await publisher.send(batchOf([new Message('{"id":2}'), new Message('{"id":1}')]), never);
  const replies = (outcomes ?? []).map((outcome) => (outcome.type === "replied" ? outcome.message : undefined)!);
  expect(replies.map((reply) => reply.metadata.get("sqlx.found"))).toEqual(["false", "true"]);
  expect(replies[1]!.text()).toBe('{"name":"a","id":1}');
  await publisher.close();
});

it("rows keep their column order, and extension types are strings", async () => {
  await rows(
    `CREATE EXTENSION IF NOT EXISTS citext; CREATE EXTENSION IF NOT EXISTS hstore; CREATE EXTENSION IF NOT EXISTS ltree;
     CREATE TABLE mixed (z citext, id int PRIMARY KEY, a hstore, "10" ltree, b int);
     INSERT INTO mixed VALUES ('Zz', 1, 'k=>"v w", n=>NULL', 'a.b', 2)`,
  );
  expect(await read({ url: database.url, table: "mixed", cursor_column: "id" })).toEqual([
    String.raw`{"z":"Zz","id":1,"a":"\"k\"=>\"v w\", \"n\"=>NULL","10":"a.b","b":2}`,
  ]);
});

it.each([
  ["a sequence with a cache", { cursor_column: "cached" }, /not resumed or followed.*10 numbers at once/],
  ["the default", {}, undefined],
])("a probe reports what a cursor can skip: %s", async (_, more, pattern) => {
  await rows(
    "CREATE TABLE IF NOT EXISTS safe (id bigint PRIMARY KEY, cached int GENERATED ALWAYS AS IDENTITY (CACHE 10))",
  );
  const { probe } = plugin.endpoints!["sqlx"]!.commands!;
  const context = { ...fakeContext({ plugins: [plugin] }), side: "input" as const };
  const found = await probe!({ url: database.url, table: "safe", cursor_column: "id", ...more }, context);
  expect(found.every(({ ok }) => ok)).toBe(true);
  const warning = found.find(({ check }) => check === "cursor")?.detail;
  if (pattern) expect(warning).toMatch(pattern);
  else expect(warning).toBeUndefined();
});
