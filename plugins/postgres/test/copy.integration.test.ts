import { createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const IDS = Array.from({ length: 1000 }, (_, id) => id);
const NOTE = "é".repeat(60);
const RECORDS = IDS.map((id) => JSON.stringify({ id, note: NOTE }));
let tables = 0;

/** A sink on one connection that has prepared its statement, and its empty table. */
async function opened(mode: string) {
  const table = `copied_${tables++}`;
  const execute = async (query: string) => (await sql(query.replaceAll("@", table), database.url)).flat();
  await execute("CREATE TABLE @ (id int, note text CHECK (note <> 'refused'))");
  const insert_query = `INSERT INTO ${table} (id, note) VALUES (\${payload:id}, \${payload:note})`;
  const options = { url: database.url, table, bulk_copy: true, max_connections: 1 };
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  const publisher = await bridge.openPublisher({
    sqlx: { ...options, ...(mode === "columns" ? { columns: "auto" } : { insert_query }) },
  });
  const failedOf = async (records: readonly (string | Buffer)[]): Promise<number[]> => {
    const outcomes = await publisher.send(
      batchOf(records.map((record) => new Message(record))),
      new AbortController().signal,
    );
    return (outcomes ?? []).flatMap(({ type }, i) => (type === "failed" ? [i] : []));
  };
  await failedOf(RECORDS.slice(0, 1));
  await execute("TRUNCATE @");
  return { execute, failedOf, [Symbol.asyncDispose]: () => publisher.close() };
}

describe.each(["columns", "insert_query"])("a COPY with %s", (mode) => {
  it.each([
    ["the server rejects", ',"note":"refused"', false],
    ["cannot be encoded", ',"note":"\\u0000"', false],
    ["is not UTF-8", ',"note":"\xff"', false],
    ["has other fields", "", true],
    ["is longer than a message", `,"note":"${"x".repeat(3 << 20)}"`, true],
  ])("writes each row once around one that %s", async (_, fields, isStored) => {
    for (const special of [0, 700, 999]) {
      await using sink = await opened(mode);
      const records = RECORDS.map((item, id) =>
        id === special ? Buffer.from(`{"id":${id}${fields}}`, "latin1") : item,
      );
      expect(await sink.failedOf(records)).toEqual(isStored ? [] : [special]);
      const others = await sink.execute(`SELECT id FROM @ WHERE note = '${NOTE}' ORDER BY id`);
      expect(others.map(Number)).toEqual(IDS.filter((id) => id !== special));
      expect(await sink.execute(`SELECT 1 FROM @ WHERE id = ${special}`)).toHaveLength(isStored ? 1 : 0);
    }
  });

  it("leaves its connection usable if the statement is rejected", async () => {
    await using sink = await opened(mode);
    await sink.execute("ALTER TABLE @ RENAME TO @_away");
    expect(await sink.failedOf(RECORDS.slice(0, 3))).toEqual([0, 1, 2]);
    await sink.execute("ALTER TABLE @_away RENAME TO @");
    expect(await sink.failedOf(RECORDS)).toEqual([]);
    expect((await sink.execute("SELECT id FROM @")).map(Number)).toEqual(IDS);
  });
});
