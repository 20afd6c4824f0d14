import { GrowingBuffer } from "@mqb/sdk/unstable";
import { type PreparedScan, type ScanSource, scanClause, sqlErrors } from "@mqb/sql/unstable";
import { columnOfField, isPrintedRounded, type MysqlTable } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { quoteName } from "../literal.ts";
import { JsonRows } from "../values/json-rows.ts";
import { selectList } from "./pages.ts";

const PAGE_BYTES = 1024 * 1024;
const NO_LIMIT = "LIMIT 18446744073709551615";

/** Streams the result of one statement, so that all rows come from one snapshot. */
export async function prepareScan(pool: Connections, source: ScanSource): Promise<PreparedScan> {
  const { from, readOnly } = source;
  const { table, verbatim } =
    typeof from === "string"
      ? await pool.use((session) => describeQuery(session, from))
      : { table: from as MysqlTable, verbatim: undefined };
  const clause = source.order || source.where ? scanClause(table, source, quoteName) : table.sql;
  const sql = verbatim ?? `SELECT ${selectList(table.columns)} FROM ${clause}`;
  return {
    table,
    run: (onPage, signal) =>
      pool.use(async (session) => {
        // A scan has its own connection, which is closed afterwards.
        if (readOnly) await session.query("SET SESSION TRANSACTION READ ONLY");
        let rows = new JsonRows(table.columns, source);
        let pushing: Promise<void> | undefined;
        const stopYielding = session.locks.yieldToWaiters({ tables: () => [table.sql], inTransaction: false });
        await session
          .rows(sql, {
            row(bytes, at, end) {
              rows.row(bytes, at, end);
              if (rows.size < PAGE_BYTES) return;
              session.pause();
              pushing = onPage(rows.slab()).then(
                () => session.resume(),
                () => session.destroy(),
              );
              rows = new JsonRows(table.columns, source, new GrowingBuffer(1.25 * PAGE_BYTES));
            },
          })
          .finally(stopYielding);
        await pushing;
        await onPage(rows.slab());
      }, signal),
  };
}

async function describeQuery(
  session: Session,
  query: string,
): Promise<{ table: MysqlTable; verbatim: string | undefined }> {
  const { fields } = await session.prepare(query).catch((cause: Error & { readonly sqlState?: string }) => {
    if (!/^(?:42|2)/.test(cause.sqlState ?? "")) throw cause;
    throw sqlErrors.STATEMENT({ field: "query", reason: cause.message }, { cause });
  });
  const limit = /\blimit\s+\d+(?:\s*(?:,|offset)\s*\d+)?\s*$/i.test(query) ? "" : NO_LIMIT;
  const table = { sql: `(${query}\n${limit}) AS mqb_row`, columns: fields.map(columnOfField), uniqueKeys: [] };
  // Wrapping a query can lose its order.
  return { table, verbatim: fields.some(isPrintedRounded) ? undefined : query };
}
