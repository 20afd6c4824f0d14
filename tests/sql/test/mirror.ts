import { TempDir } from "@mqb/testkit";
import { expect, onTestFinished } from "vitest";
import { schemaOf } from "./cli.ts";
import { createDatabase, type Database, drain, isPostgres, type Server } from "./databases.ts";

/** Two new databases and the route that mirrors one into the other. `statements` run in the source. */
export async function createMirror(from: Server, to: Server, ...statements: string[]) {
  const source = await createDatabase(from, ...statements);
  const target = await createDatabase(to);
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const options = { url: source.url, tables: "*", checkpoint_store: dir.file("state.json"), refresh_interval_ms: 50 };
  const input = isPostgres(from)
    ? { postgres_cdc: { ...options, slot_name: source.name } }
    : { mysql_cdc: { ...options, cursor_id: "c" } };
  const route = { input, output: { sqlx: { url: target.url } } };
  const rows = async (database: Database, table: string) => (await database.query(`SELECT * FROM ${table}`)).sort();
  const inTarget = (table: string): string => (isPostgres(to) ? `${schemaOf(source)}.${table}` : table);
  return {
    source,
    target,
    dir,
    route,
    inTarget,
    targetRows: (table: string) => rows(target, inTarget(table)),
    async write(...sql: string[]) {
      for (const statement of sql) await source.query(statement);
    },
    /** Drains the mirror and compares the tables. */
    async expectMirrored(...tables: string[]) {
      await drain(route);
      for (const table of tables) expect(await rows(target, inTarget(table)), table).toEqual(await rows(source, table));
    },
  };
}
