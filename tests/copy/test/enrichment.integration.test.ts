/** Lookups in the short form: they read their source, and tell it no more than the key. */
import { FaultProxy } from "@mqb/testkit";
import { Redis } from "ioredis";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { httpApi, URLS } from "./clients.ts";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell } from "./shell.ts";

const postgres = await postgresDatabase();
const redis = new Redis(URLS.REDIS, { protocol: 2 });
afterAll(() => redis.disconnect());

/** Returns a prefix whose keys are deleted after the test. */
function keyPrefix(): string {
  const prefix = uniqueName();
  onTestFinished(async () => {
    for (const key of await redis.keys(`${prefix}*`)) await redis.del(key);
  });
  return prefix;
}

/** Drains a route that passes `rows` through `steps`. */
async function enrich(rows: readonly object[], steps: readonly object[]) {
  const { dir, run } = await createShell();
  await dir.write("in.jsonl", rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
  const route = { from: "in.jsonl", steps, to: "-", dead_letter: "dead.jsonl" };
  await dir.write("mqb.yaml", JSON.stringify({ routes: { enrich: route } }));

  const { code, lines, stderr } = await run("mqb run --drain");
  expect(code, stderr).toBe(0);
  return { dir, rows: lines.map((line) => JSON.parse(line)) };
}

it("gives each order its own customer from Redis, PostgreSQL and a cached API, and changes none of them", async () => {
  const customers = new Map([
    [7, "Ada"],
    [8, "Bob"],
    [9, "Cy"],
  ]);
  const prefix = keyPrefix();
  await postgres.run("CREATE TABLE customers (id int PRIMARY KEY, name text)");
  for (const [id, name] of customers) {
    await redis.set(`${prefix}:key:${id}`, JSON.stringify({ name }));
    await redis.hset(`${prefix}:hash:${id}`, { name });
    await postgres.run(`INSERT INTO customers VALUES (${id}, '${name}')`);
  }
  const api = await httpApi(({ path }) => {
    const name = customers.get(Number(path.replace("/users/", "")));
    return name ? { json: { name } } : { status: 404 };
  });
  const stores = async () => {
    const keys = (await redis.keys(`${prefix}*`)).sort();
    const values = await Promise.all(keys.map((key) => redis.dumpBuffer(key)));
    return [keys, values, await postgres.run("SELECT * FROM customers ORDER BY id")];
  };
  const before = await stores();

  const orders = [7, 8, 9, 7, 404, 8].map((id, order) => ({ order, customer_id: id, card: "4111" }));
  const query = "SELECT name FROM customers WHERE id = ${payload:customer_id}";
  const { rows } = await enrich(orders, [
    { lookup: { from: `${URLS.REDIS}?key=${prefix}:key:\${payload:customer_id}`, into: "key" } },
    { lookup: { from: { uri: URLS.REDIS, hash: `${prefix}:hash:\${payload:customer_id}` }, into: "hash" } },
    { lookup: { from: { uri: postgres.url, lookup_query: query }, into: "row" } },
    {
      lookup: {
        from: { uri: `${api.url}/users/\${payload:customer_id}`, method: "GET" },
        into: "user",
        cache: { key: "customer_id" },
      },
    },
  ]);

  const expected = orders.map((order) => {
    const name = customers.get(order.customer_id);
    const customer = name ? { name } : null;
    return { ...order, key: customer, hash: customer, row: customer, user: customer };
  });
  expect(rows).toEqual(expected);
  expect(await stores()).toEqual(before);
  // Each line would end with the body of its request.
  expect(api.accepted.sort()).toEqual(["GET /users/7 ", "GET /users/8 ", "GET /users/9 "]);
});

it("keeps the type of a Redis value, and fails only the message whose key has another type", async () => {
  const prefix = keyPrefix();
  await redis.mset({ [`${prefix}a`]: "", [`${prefix}b`]: "007", [`${prefix}c`]: "7", [`${prefix}null`]: "wrong" });
  await redis.rpush(`${prefix}list`, "x");

  const messages = [{ k: "a" }, { k: "b" }, { k: "list" }, { k: "c" }, { k: null }, {}];
  const lookup = { from: `${URLS.REDIS}?key=${prefix}\${payload:k}`, into: "v" };
  const { dir, rows } = await enrich(messages, [{ lookup }]);

  expect(rows.map(({ v }) => v)).toEqual(["", "007", 7, null, null]);
  expect(await dir.read("dead.jsonl")).toContain("is not a string");
});

it("reads the keys of a batch without waiting for each", async () => {
  const { hostname: host, port } = new URL(URLS.REDIS);
  let responses = 0;
  const count = (bytes: Buffer) => {
    // The reply to GET for a missing key.
    if (bytes.includes("$-1\r\n")) responses += 1;
    return bytes;
  };
  await using proxy = await FaultProxy.to({ host, port: Number(port) }, { rewrite: count });

  const messages = Array.from({ length: 100 }, (_, id) => ({ id }));
  const from = `redis://${proxy.address.host}:${proxy.address.port}?key=${uniqueName()}\${payload:id}`;
  const { rows } = await enrich(messages, [{ lookup: { from, into: "v" } }]);

  expect(rows).toHaveLength(100);
  expect(responses).toBe(1);
});

it.each<[string, (url: string) => object, string]>([
  ["an empty payload", (url) => ({ from: { uri: `${url}/\${payload:id}`, method: "GET" }, payload: "" }), "GET /7 "],
  ["HEAD", (url) => ({ from: `${url}/\${payload:id}?method=head` }), "HEAD /7 "],
  ["a method in the metadata", (url) => ({ from: url, metadata: { http_method: "GET" } }), "GET / "],
  ["a body", (url) => ({ from: { uri: url, method: "GET", body: "${payload:id}" } }), "GET / 7"],
  ["a payload", (url) => ({ from: { uri: url, method: "GET" }, payload: "${payload:id}" }), "GET / 7"],
  ["POST", (url) => ({ from: url }), 'POST / {"id":7,"card":"4111"}'],
])("sends the request of a lookup with %s", async (_, entryFor, request) => {
  const api = await httpApi();
  await enrich([{ id: 7, card: "4111" }], [{ lookup: { entries: [{ ...entryFor(api.url), into: "v" }] } }]);

  expect(api.accepted).toEqual([request]);
});

it.each(["customers.csv", "sqlite://customers.db?table=t", `${URLS.REDIS}?list=customers`])(
  "rejects a lookup from %s before it opens anything",
  async (from) => {
    const { dir, run, succeed } = await createShell();
    await dir.write("customers.csv", "id\n7\n");
    const route = { from: "customers.csv", steps: [{ lookup: { from, into: "customer" } }], to: "out.jsonl" };
    await dir.write("mqb.yaml", JSON.stringify({ routes: { enrich: route } }));

    for (const command of ["mqb check", "mqb run --drain"]) {
      const { code, stdout, stderr } = await run(command);
      expect(code).toBe(1);
      expect(stdout + stderr).toMatch(/would store the message.*a Redis `key` or `hash`/s);
    }
    expect((await succeed("ls -A")).lines).toEqual(["customers.csv", "mqb.yaml"]);
    expect(await dir.read("customers.csv")).toBe("id\n7\n");
  },
);
