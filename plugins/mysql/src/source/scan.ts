import { GrowingBuffer } from "@mqb/sdk/unstable";
import { type PreparedScan, type ScanSource, sqlErrors } from "@mqb/sql";
import type { MysqlColumn, MysqlTable } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import { type Field, holdsBytes, type Session } from "../client/session.ts";
import { neutralType } from "../column-types.ts";
import { formOf, selectList } from "./pages.ts";
import { RowBytes } from "./row-bytes.ts";

const PAGE_BYTES = 1024 * 1024;
const NO_LIMIT = "LIMIT 18446744073709551615";
/** The server drops a client that does not read for this long, as happens while the sink is unavailable. */
const WRITE_TIMEOUT_S = 86_400;
const UNSIGNED_FLAG = 32;
const ZEROFILL_FLAG = 64;
/** Column type codes of the client protocol. Every other code is a string. */
const TYPE_NAMES: Readonly<Record<number, string>> = {
  1: "tinyint",
  2: "smallint",
  3: "int",
  4: "float",
  5: "double",
  7: "timestamp",
  8: "bigint",
  9: "mediumint",
  10: "date",
  11: "time",
  12: "datetime",
  13: "year",
  16: "bit",
  245: "json",
  246: "decimal",
};

/** Streams the result of one statement, so that all rows come from one snapshot. */
export async function prepareScan(pool: Connections, { from, readOnly }: ScanSource): Promise<PreparedScan> {
  const table =
    typeof from === "string" ? await pool.use((session) => describeQuery(session, from)) : (from as MysqlTable);
  // Wrapping a query can lose its order, but the server prints a FLOAT with only six digits, and ZEROFILL is not JSON.
  const isVerbatim = typeof from === "string" && !table.columns.some(({ type }) => /^float|int\(.*zerofill/.test(type));
  const sql = isVerbatim ? from : `SELECT ${selectList(table.columns)} FROM ${table.sql}`;
  const names = table.columns.map(({ name }) => name);
  const forms = table.columns.map(formOf);
  return {
    table,
    run: (onPage, signal) =>
      pool.use(async (session) => {
        // A scan has its own connection, which is closed afterwards.
        if (readOnly) await session.query("SET SESSION TRANSACTION READ ONLY");
        let rows = new RowBytes(names, forms);
        let pushing: Promise<void> | undefined;
        await session.query(`SET SESSION net_write_timeout = ${WRITE_TIMEOUT_S}`);
        await session.rows(sql, {
          row(bytes, at, end) {
            rows.row(bytes, at, end);
            if (rows.size < PAGE_BYTES) return;
            session.pause();
            pushing = onPage(rows.slab()).then(
              () => session.resume(),
              () => session.destroy(),
            );
            rows = new RowBytes(names, forms, new GrowingBuffer(1.25 * PAGE_BYTES));
          },
        });
        await pushing;
        await onPage(rows.slab());
      }, signal),
  };
}

async function describeQuery(session: Session, query: string): Promise<MysqlTable> {
  const { fields } = await session.prepare(query).catch((cause: Error & { readonly sqlState?: string }) => {
    if (!/^(?:42|2)/.test(cause.sqlState ?? "")) throw cause;
    throw sqlErrors.STATEMENT({ field: "query", reason: cause.message }, { cause });
  });
  const limit = /\blimit\s+\d+(?:\s*(?:,|offset)\s*\d+)?\s*$/i.test(query) ? "" : NO_LIMIT;
  return { sql: `(${query}\n${limit}) AS mqb_row`, columns: fields.map(columnOf), uniqueKeys: [] };
}

function columnOf(field: Field): MysqlColumn {
  const { name, columnType, columnLength = 0, decimals = 0, flags = 0 } = field;
  const base =
    field.extendedFormat === "json" ? "json" : (TYPE_NAMES[columnType] ?? (holdsBytes(field) ? "blob" : "text"));
  const size = { decimal: `(65,${decimals})`, bit: `(${columnLength})` }[base] ?? `(${Math.min(decimals, 6)})`;
  const type = `${base}${size}${flags & UNSIGNED_FLAG ? " unsigned" : ""}${flags & ZEROFILL_FLAG ? " zerofill" : ""}`;
  return { name, base, type, neutral: neutralType(base, type), generated: false };
}
