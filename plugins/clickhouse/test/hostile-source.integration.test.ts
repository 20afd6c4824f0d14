import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { describeError } from "@mqb/sdk";
import { expect, it, onTestFinished } from "vitest";
import { createTable, dropAfterTest, sql, testBridge, URL_MAIN as url } from "./servers.ts";

/** Returns the URL of a server that responds like the real one, except for one replaced string. */
async function lyingServer(truth: string, lie: string): Promise<string> {
  const proxied = new URL(url);
  const { origin } = proxied;
  async function respond(request: IncomingMessage, response: ServerResponse) {
    const headers = { authorization: request.headers.authorization!, "accept-encoding": "identity" };
    const real = await fetch(origin + request.url, { method: "POST", headers, body: await buffer(request) });
    const text = (await real.text()).replaceAll(JSON.stringify(truth), JSON.stringify(lie));
    response.writeHead(real.status).end(text);
  }
  const server = createServer((request, response) => void respond(request, response)).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  proxied.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return proxied.href;
}

async function copy(source: string, from = url) {
  const table = dropAfterTest();
  const { drain, log } = testBridge();
  await sql(`INSERT INTO ${source} (id) VALUES (1)`);
  const result = await drain({
    input: { clickhouse: { url: from, table: source } },
    output: { clickhouse: { url, table, auto_create_table: true } },
  });
  return { ...result, table, log };
}

const definitionOf = (table: string) =>
  sql(`SELECT replaceOne(create_table_query, name, '') FROM system.tables WHERE name = '${table}' FORMAT TSVRaw`);

it("creates the table without a key that contains other SQL", async () => {
  const source = await createTable("id UInt64", "MergeTree ORDER BY intHash32(id)");
  const from = await lyingServer("intHash32(id)", "id) AS SELECT number + 100 AS id FROM numbers(2");
  const { outcome, table, log } = await copy(source, from);
  expect([outcome, await sql(`SELECT id FROM ${table}`)]).toEqual(["completed", ["1"]]);
  expect(log.at("warn")).toEqual([expect.stringContaining("without the keys of its source")]);
});

it("creates no table from a type that contains other SQL", async () => {
  const source = await createTable("id UInt64, note Nullable(Int16)");
  const from = await lyingServer("Nullable(Int16)", "Nullable(Int16), leak String DEFAULT currentUser()");
  const { outcome, error, table } = await copy(source, from);
  expect([outcome, await sql(`EXISTS ${table}`)]).toEqual(["failed", ["0"]]);
  expect(describeError(error)).toContain('the column "note"');
});

it("keeps ordinary keys and types", async () => {
  const source = await createTable(
    `id Int64, ts DateTime64(3, 'UTC'), \`a\\\`) b\` LowCardinality(String), e Enum8('it\\'s --' = -1, ')' = 2),
    t Tuple(url String, \`select\` Array(Decimal(9, 2))), m Map(String, FixedString(2)), s SimpleAggregateFunction(sum, Int64)`,
    "MergeTree PARTITION BY toStartOfInterval(ts, INTERVAL 1 DAY, 'UTC') ORDER BY tuple(id, toYYYYMM(ts), -id, id * -2, `a\\`) b`)",
  );
  const { outcome, table } = await copy(source);
  const [original] = await definitionOf(source);
  expect([outcome, await definitionOf(table)]).toEqual(["completed", [`${original} COMMENT 'created_by_mqb'`]]);
});
