import pg from "pg";
import { afterAll, beforeAll } from "vitest";
import { testQueueLeases } from "../../../packages/sql/test/queue-leases.ts";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

testQueueLeases({
  plugin,
  url: () => database.url,
  sql: (statement) => sql(statement, database.url),
  async connect() {
    const client = new pg.Client(database.url);
    await client.connect();
    return client;
  },
  types: { bytes: "bytea", time: "timestamptz" },
});
