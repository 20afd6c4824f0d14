import { systemClock } from "@mqb/core/plugin";
import { fakeContext } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { read } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const rows = (query: string) => sql(query, database.url);
const ids = (texts: readonly string[]) => texts.map((text) => (JSON.parse(text) as { id: number }).id);

describe("rows in the order of a column", () => {
  it("begin with NULL values, and keep rows with equal values together", async () => {
    await rows(
      "CREATE TABLE ties (id int, k text); INSERT INTO ties VALUES (1,'a'),(2,'b'),(3,'b'),(4,'b'),(5,NULL),(6,'c')",
    );
    expect(ids(await read({ url: database.url, table: "ties", cursor_column: "k" }, 3))).toEqual([5, 1, 2, 3, 4, 6]);
  });

  it("resume after the last acked row, and include new rows", async () => {
    await rows("CREATE TABLE more (id bigint PRIMARY KEY); INSERT INTO more SELECT generate_series(1, 2000)");
    const input = { url: database.url, table: "more", cursor_column: "id", cursor_id: "c" };
    expect(await read(input, 100)).toHaveLength(2000);
    await rows("INSERT INTO more VALUES (9223372036854775807)");
    expect(await read(input)).toEqual(['{"id":9223372036854775807}']);
    expect(await rows("SELECT last_value::json->>'value' FROM mqb_cursors_more")).toEqual([
      ["int:9223372036854775807"],
    ]);
  });
});

it("the backlog probes of many routes share their connections", async () => {
  await rows("CREATE TABLE probed (id int PRIMARY KEY); INSERT INTO probed VALUES (1), (2)");
  const context = fakeContext({ plugins: [plugin], clock: systemClock, readOnly: true });
  const config = { url: `${database.url}?application_name=probes`, table: "probed", cursor_column: "id" };
  for (let route = 0; route < 6; route++) {
    const probe = (await plugin.endpoints!["sqlx"]!.openBacklog!(config, context))!;
    onTestFinished(() => probe.close());
    expect(await probe.measure(context.signal)).toEqual({ messages: 2 });
  }
  const [sessions] = await rows("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'probes'");
  expect(Number(sessions![0])).toBeLessThanOrEqual(4);
});
