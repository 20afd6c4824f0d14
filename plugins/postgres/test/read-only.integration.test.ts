import { drainReadOnly } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, freshName, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const run = (statements: string) => sql(statements, database.url);
const read = async (type: string, options: object): Promise<string[]> =>
  (await drainReadOnly([plugin], { [type]: { url: database.url, ...options } })).map((message) => message.text());

async function jobs(): Promise<string> {
  const table = freshName();
  await run(`CREATE TABLE ${table} (id int PRIMARY KEY, payload text, done bool DEFAULT false, locked_until timestamptz);
    INSERT INTO ${table} SELECT n, n FROM generate_series(1, 40) n`);
  return table;
}

/** Rows, with their versions, and the objects of the database. */
const stateOf = (table: string) =>
  run(`SELECT xmin || t::text FROM ${table} t UNION ALL SELECT pubname FROM pg_publication
    UNION ALL SELECT tablename FROM pg_tables WHERE schemaname = 'public'
    UNION ALL SELECT slot_name || confirmed_flush_lsn FROM pg_replication_slots
      WHERE database = current_database() AND NOT temporary ORDER BY 1`);

describe("a dry run changes nothing", () => {
  it.each<[string, string, number, (table: string) => object]>([
    ["a queue", "sqlx", 40, (table) => ({ table, delete_after_read: true })],
    [
      "a statement that marks rows",
      "sqlx",
      40,
      (table) => ({
        table,
        select_query: `UPDATE ${table} SET done = true WHERE id IN (SELECT id FROM ${table} WHERE NOT done ORDER BY id LIMIT $1) RETURNING id, payload`,
      }),
    ],
    ["a cursor", "sqlx", 40, (table) => ({ table, cursor_column: "id", cursor_id: "c", cursor_safety: "none" })],
    [
      "a cursor with a store",
      "sqlx",
      40,
      (table) => ({
        table,
        cursor_column: "id",
        cursor_id: "c",
        cursor_safety: "none",
        checkpoint_store: database.url,
      }),
    ],
    ["new changes", "postgres_cdc", 0, (table) => ({ publication: table, slot_name: table, create_publication: true })],
    [
      "a snapshot and changes",
      "postgres_cdc",
      40,
      (table) => ({
        publication: table,
        slot_name: table,
        create_publication: true,
        publication_tables: [table],
        consume: "capture_all",
      }),
    ],
    ["a mirror", "postgres_cdc", 40, (table) => ({ tables: table, slot_name: table, checkpoint_store: database.url })],
  ])("when it reads %s", async (_, type, count, optionsFor) => {
    const table = await jobs();
    const before = await stateOf(table);
    expect(await read(type, optionsFor(table))).toHaveLength(count);
    expect(await stateOf(table)).toEqual(before);
  });

  it("when it reads the pending changes of a slot", async () => {
    const table = await jobs();
    await run(`CREATE PUBLICATION ${table} FOR TABLE ${table}`);
    await run(`SELECT pg_create_logical_replication_slot('${table}', 'pgoutput')`);
    onTestFinished(async () => void (await run(`SELECT pg_drop_replication_slot('${table}')`)));
    await run(`UPDATE ${table} SET done = true WHERE id <= 3`);
    const before = await stateOf(table);
    expect(await read("postgres_cdc", { publication: table, slot_name: table })).toHaveLength(3);
    expect(await stateOf(table)).toEqual(before);
  });

  it("when its query calls a function that writes", async () => {
    const table = await jobs();
    await run(`CREATE FUNCTION take() RETURNS SETOF int LANGUAGE sql AS 'DELETE FROM ${table} RETURNING id'`);
    await expect(read("sqlx", { query: "SELECT take() AS id" })).rejects.toThrow(/read-only/);
    expect(await run(`SELECT count(*) FROM ${table}`)).toEqual([["40"]]);
  });
});
