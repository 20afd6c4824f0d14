import { type Counter, type SqlDatabase, textRows, UNBOUNDED_COUNTER } from "@mqb/sql/unstable";

/** Without AUTOINCREMENT, SQLite continues after the largest rowid, and has no counter. */
export async function listCounters(database: SqlDatabase): Promise<Counter[]> {
  const tables = await textRows(
    database,
    `SELECT t.name, c.name, t.sql FROM sqlite_master t, pragma_table_info(t.name) c
     WHERE t.type = 'table' AND c.pk = 1 AND c.type LIKE 'integer' AND EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'sqlite_sequence')`,
  );
  return tables
    .filter(([, , definition]) => /\bAUTOINCREMENT\b/i.test(definition!))
    .map(([table = "", column = ""]) => {
      const name = { table, written: table };
      return {
        ...UNBOUNDED_COUNTER,
        name,
        columns: [{ table: name, column, isVerbatim: true }],
        next: async () =>
          BigInt((await textRows(database, "SELECT seq FROM sqlite_sequence WHERE name = ?", table))[0]?.[0] ?? 0) + 1n,
        advanceProblem: async () => undefined,
        advance: (next) =>
          database.transaction(async (execute) => {
            await execute("DELETE FROM sqlite_sequence WHERE name = ?", [table]);
            await execute("INSERT INTO sqlite_sequence (name, seq) VALUES (?, ?)", [table, next - 1n]);
          }),
      };
    });
}
