import { drainReadOnly } from "@mqb/testkit";
import { afterAll, beforeAll, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
const run = (statements: string) => sql(statements, database.url);
beforeAll(async () => {
  database = await freshDatabase();
  await run("CREATE TABLE jobs (id int PRIMARY KEY, payload text, locked_until datetime(6))");
  await run("INSERT INTO jobs (id, payload) VALUES (1, 'a'), (2, 'b')");
});
afterAll(() => database.drop());

it.each<[string, string, (url: string) => object]>([
  ["a queue", "sqlx", () => ({ table: "jobs", delete_after_read: true })],
  ["a query", "sqlx", () => ({ query: "SELECT id FROM jobs" })],
  ["a cursor", "sqlx", () => ({ table: "jobs", cursor_column: "id", cursor_id: "c", cursor_safety: "none" })],
  ["a mirror", "mysql_cdc", (url) => ({ tables: "jobs", cursor_id: "c", checkpoint_store: url })],
])("a dry run of %s changes no row and creates no table", async (_, type, optionsFor) => {
  const { url } = database;
  const messages = await drainReadOnly([plugin], { [type]: { url, ...optionsFor(url) } });
  expect(messages.filter(({ metadata }) => metadata.get("mqb.change.operation") !== "truncate")).toHaveLength(2);
  expect(await run("SELECT count(*) FROM jobs WHERE locked_until IS NULL")).toEqual([["2"]]);
  expect(await run("SHOW TABLES")).toEqual([["jobs"]]);
});
