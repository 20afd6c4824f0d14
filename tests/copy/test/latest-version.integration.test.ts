import { appendFileSync } from "node:fs";
import { MongoClient } from "mongodb";
import { expect, it, onTestFinished } from "vitest";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const postgres = await postgresDatabase();
const MEILI_KEY = process.env["MQB_TEST_MEILISEARCH_KEY"] ?? "test-password-0123456";

const ROUTE = `
routes:
  orders:
    from: orders.jsonl
    batch_size: 3
    to:
      - { uri: "\${PG}", table: orders, key: id }
      - { uri: "\${MONGO}", collection: orders, key: id }
      - { uri: "\${MEILI}", api_key: "\${MEILI_KEY}", key: id }
`;

it("a route with key: id keeps the latest version in PostgreSQL, MongoDB and Meilisearch", async () => {
  const name = uniqueName();
  const client = await MongoClient.connect(serverUrl("MONGODB"));
  const index = `${serverUrl("MEILISEARCH")}/indexes/${name}`;
  const headers = { authorization: `Bearer ${MEILI_KEY}` };
  onTestFinished(async () => {
    await Promise.all([client.db(name).dropDatabase(), fetch(index, { method: "DELETE", headers })]);
    await client.close();
  });

  const { dir, succeed } = await createShell({
    PG: postgres.url,
    MONGO: `${serverUrl("MONGODB")}/${name}`,
    MEILI: `${serverUrl("MEILISEARCH").replace("http", "meilisearch")}/${name}`,
    MEILI_KEY,
  });
  await dir.write("mqb.yaml", ROUTE);

  /** Each order is written as `ID,VERSION`. */
  const deliver = async (...orders: string[]) => {
    for (const order of orders) {
      const [id, version] = order.split(",").map(Number);
      appendFileSync(dir.file("orders.jsonl"), `${JSON.stringify({ id, version })}\n`);
    }
    await succeed("mqb run --drain --no-metrics");
  };
  const expectStored = async (...orders: string[]) => {
    const listed = (documents: readonly Record<string, unknown>[]) =>
      documents.map(({ id, version }) => `${id},${version}`).sort();
    const indexed = (await (await fetch(`${index}/documents`, { headers })).json()) as { results: [] };

    expect({
      table: await postgres.run("SELECT id, version FROM orders ORDER BY id"),
      collection: listed(await client.db(name).collection("orders").find().toArray()),
      index: listed(indexed.results),
    }).toEqual({ table: orders, collection: orders, index: orders });
  };

  // Order 1 changes within a batch, order 2 in the next batch, and order 3 in the next run.
  await deliver("1,1", "2,1", "1,2", "3,1", "2,2", "2,3", "1,3");
  await expectStored("1,3", "2,3", "3,1");

  await deliver("3,2", "4,1", "3,3", "1,4");
  await expectStored("1,4", "2,3", "3,3", "4,1");
});
