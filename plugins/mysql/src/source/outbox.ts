import type { OutboxRow, OutboxSource, SqlOutbox } from "@mqb/sql/unstable";
import { columnOfField, type MysqlColumn } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import type { Cell } from "../client/session.ts";
import { hexLiteral, quoteName, textLiteral } from "../literal.ts";
import { JsonRows } from "../values/json-rows.ts";
import { selectList } from "./pages.ts";

interface Row extends OutboxRow {
  /** The server's hash of all columns. */
  readonly checksum: string;
}

/**
 * Both statements run under READ COMMITTED, whatever the server's default is. A read therefore sees no uncommitted row, and a
 * deletion takes no gap lock, which would block the application's inserts.
 */
export function openOutbox(pool: Connections, source: OutboxSource): SqlOutbox<Row> {
  const { table, key, order, fields, payload } = source;
  const columns = (payload ? [...fields, payload] : fields) as readonly MysqlColumn[];
  const keyParts = columns.flatMap((column, index) => (key.includes(column) ? [{ column, index }] : []));
  const hashes = columns.map(({ name }) => `IFNULL(SHA2(CAST(${quoteName(name)} AS BINARY), 256), '')`);
  const checksum = `SHA2(CONCAT_WS(',', ${hashes.join(", ")}), 256)`;
  const select = `SELECT ${selectList(columns)}, ${checksum} AS mqb_checksum FROM ${table.sql}`;

  const conditionOf = (cells: readonly Cell[]): string =>
    keyParts.map(({ column, index }) => `${quoteName(column.name)} = ${literalOf(cells[index], column)}`).join(" AND ");

  return {
    hasGenerations: false,
    async read(limit, direction, known, signal) {
      const orderBy = order.map(({ name }) => `${quoteName(name)} ${direction}`).join(", ");
      const sql = `${select} ORDER BY ${orderBy} LIMIT ${limit}`;
      const result = await pool.transaction((session) => session.query(sql), signal);

      // The result has the types after a migration, but a FLOAT is selected as a DOUBLE.
      const types = result.fields.map((field) => columnOfField(field).base);
      const current = fields.map(({ name, base }, i) => ({
        name,
        base: base === "float" && types[i] === "double" ? base : String(types[i]),
      }));
      const json = new JsonRows(current, source);

      const rows = result.rows.filter((cells) => !known.has(conditionOf(cells)));
      return rows.map((cells) => ({
        key: conditionOf(cells),
        checksum: String(cells.at(-1)),
        json: json.addCells(cells.slice(0, fields.length)),
        payload: payload && Buffer.from(cells[fields.length] ?? ""),
      }));
    },
    async remove(rows) {
      // The optimizer prefers to scan a small table, and would then wait for every uncommitted row.
      const sql = `DELETE ${table.sql} FROM ${table.sql} FORCE INDEX (PRIMARY)
        WHERE (${rows.map((row) => row.key).join(" OR ")})
        AND ${checksum} IN (${rows.map((row) => textLiteral(row.checksum)).join(", ")})`;
      return (await pool.transaction((session) => session.query(sql))).affectedRows;
    },
  };
}

function literalOf(cell: Cell | undefined, { base }: MysqlColumn): string {
  if (Buffer.isBuffer(cell)) return base === "bit" ? `0x${cell.toString("hex")} + 0` : hexLiteral(cell.toString("hex"));

  // The server may compare a number with a string as doubles, which lose the last digits of a BIGINT.
  const text = String(cell);
  return /int$|^decimal$/.test(base) && /^-?[\d.]+$/.test(text) ? text : textLiteral(text);
}
