import { type ColumnInfo, type OutboxRow, type OutboxSource, quoteIdentifier, type SqlOutbox } from "@mqb/sql/unstable";
import type { Connections } from "../client/pool.ts";
import { raw } from "../client/query.ts";
import { ValueForms } from "../values/forms.ts";
import { JsonRows } from "../values/json-rows.ts";

const BYTEA = 17;

interface Row extends OutboxRow {
  readonly keyValues: readonly (string | null)[];
}

/** A row's generation is `xmin`, the transaction that wrote it. It changes with an update, and survives a vacuum. */
export function openOutbox(pool: Connections, source: OutboxSource): SqlOutbox<Row> {
  const { table, key, order, fields, payload } = source;
  const nameOf = ({ name }: ColumnInfo): string => `t.${quoteIdentifier(name)}`;
  const columns = payload ? [...fields, payload] : fields;
  const keyIndexes = key.map((column) => columns.indexOf(column));
  const keyOf = (row: readonly unknown[]): string => keyIndexes.map((i) => JSON.stringify(row[i])).join(", ");
  const forms = ValueForms.forQueries(source);

  const select = `SELECT ${columns.map(nameOf).join(", ")}, t.xmin FROM ${table.sql} AS t`;
  const arrays = key.map((_, i) => `$${i + 2}::text[]`).join(", ");
  const hasKey = key.map((column, i) => `${nameOf(column)} = acked.key${i}::${column.type}`).join(" AND ");
  const remove = `DELETE FROM ${table.sql} AS t
    USING unnest($1::xid[], ${arrays}) AS acked(generation, ${key.map((_, i) => `key${i}`).join(", ")})
    WHERE ${hasKey} AND t.xmin = acked.generation`;

  return {
    hasGenerations: true,
    async read(limit, direction, known, signal) {
      const orderBy = order.map((column) => `${nameOf(column)} ${direction}`).join(", ");
      const { rows, types } = await pool.use(async (client) => {
        const result = await raw(client, `${select} ORDER BY ${orderBy} LIMIT ${limit}`);
        const types = result.fields.map(({ dataTypeID }) => dataTypeID);
        await forms.load(client, types);
        return { rows: result.rows.filter((row) => !known.has(keyOf(row))), types };
      }, signal);

      const json = new JsonRows(fields.map(({ name }, i) => ({ name, form: forms.of(types[i] ?? 0) })));
      for (const row of rows) json.addRow(row.slice(0, fields.length));
      const { bytes, starts, ends, jsonNulls } = json.take();

      return rows.map((row, index) => {
        const keyValues = keyIndexes.map((i) => row[i] ?? null);
        return {
          key: keyOf(row),
          keyValues,
          generation: String(row.at(-1)),
          json: bytes.subarray(starts[index], ends[index]),
          jsonNulls: jsonNulls?.get(index),
          payload: payload && bytesOf(row[fields.length] ?? "", types[fields.length]),
        };
      });
    },
    async remove(rows) {
      const values = [rows.map((row) => row.generation), ...key.map((_, i) => rows.map((row) => row.keyValues[i]))];
      return (await pool.use((client) => raw(client, remove, values))).rowCount;
    },
  };
}

function bytesOf(text: string, type: number | undefined): Buffer {
  return type === BYTEA ? Buffer.from(text.slice("\\x".length), "hex") : Buffer.from(text);
}
