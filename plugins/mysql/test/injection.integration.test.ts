import { afterAll, beforeAll } from "vitest";
import { testInjection } from "../../../packages/sql/test/injection.ts";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

testInjection({ plugin, url: () => database.url, sql: (statement) => sql(statement, database.url), quote: "`" });
