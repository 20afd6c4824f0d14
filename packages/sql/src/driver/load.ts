import type { LoadPlan } from "../sink/load/contract.ts";
import type { LoadJob } from "../sink/load/load-job.ts";
import { catalogName, qualifiedName } from "../options/table-name.ts";
import { describe, type Table } from "./columns.ts";
import type { Session } from "./session.ts";

/**
 * Collects the rows in a staging table, and moves them in one transaction. A single long transaction would need savepoints to
 * survive a rejected row, and not every database has them.
 *
 * The load always replaces the rows: only the copies of a change source append, and these drivers cannot be their target.
 */
export async function startLoad(session: Session, job: LoadJob): Promise<LoadPlan> {
  const { quote } = session;
  const { schema } = job.table;

  const existing = await describe(session, job.table);
  if (existing?.isReferenced)
    throw job.error("a foreign key references it", "set key to update its rows instead of replacing them");

  // A killed load leaves its staging table behind.
  for (const table of await session.use((connection) => connection.listTables(schema)))
    if (table.startsWith(job.stagingPrefix))
      await session.execute(`DROP TABLE ${qualifiedName(catalogName(table, schema), quote)}`);

  const staging = qualifiedName(job.staging, quote);
  job.cleanups.push(() => session.execute(`DROP TABLE IF EXISTS ${staging}`));
  if (existing) {
    await session.execute(`CREATE TABLE ${staging} (${elementsOf(existing, job).join(", ")})`);
    job.hasContent = true;
  }

  return {
    into: job.staging,
    async commit() {
      const staged = await job.staged();
      if (!staged) return;

      const columns = (await job.transferredColumns(staged)).join(", ");
      await session.transaction(async (connection) => {
        if (existing) {
          await connection.execute(`DELETE FROM ${existing.sql}`, []);
          await connection.execute(`INSERT INTO ${existing.sql} (${columns}) SELECT ${columns} FROM ${staging}`, []);
        } else {
          await connection.execute(`ALTER TABLE ${staging} RENAME TO ${quote(job.table.table)}`, []);
        }
        job.signal.throwIfAborted();
      }, job.signal);
    },
  };
}

/** Copies the types, defaults and unique keys. The table checks its other constraints when it receives the rows. */
function elementsOf({ columns, primaryKey, uniqueKeys }: Table, job: LoadJob): string[] {
  const definitions = columns.map((column) => {
    const definition = `${job.list([column.name])} ${column.type}`;
    if (column.generated) return definition;
    const initial = column.default === null ? "" : ` DEFAULT (${column.default})`;
    return definition + initial + (column.notNull ? " NOT NULL" : "");
  });
  const keys = uniqueKeys.map((key) => `${key === primaryKey ? "PRIMARY KEY" : "UNIQUE"} (${job.list(key)})`);
  return [...definitions, ...keys];
}
