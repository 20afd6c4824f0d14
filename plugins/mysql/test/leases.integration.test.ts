import { createConnection } from "mysql2/promise";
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
  connect: () => createConnection(database.url),
  types: { bytes: "LONGBLOB", time: "DATETIME(6)" },
});
