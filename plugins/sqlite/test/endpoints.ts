import { sqlEndpoints } from "../../../packages/sql/test/endpoints.ts";
import { loadProvider } from "../src/client/provider.ts";
import plugin from "../src/index.ts";

export const { send, read, lookUp, readEveryWay, describedTypes } = sqlEndpoints(plugin);

/** Runs statements on a new connection, and returns the rows of the last one. */
export async function sql(path: string, ...statements: readonly string[]): Promise<unknown[][]> {
  const { DatabaseSync } = await loadProvider();
  const database = new DatabaseSync(path, {});
  try {
    let rows: unknown[] = [];
    for (const statement of statements) {
      const prepared = database.prepare(statement);
      prepared.setReadBigInts(true);
      prepared.setReturnArrays(true);
      rows = prepared.all();
    }
    return rows as unknown[][];
  } finally {
    database.close();
  }
}
