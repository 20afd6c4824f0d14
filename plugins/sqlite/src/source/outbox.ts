import { isDeepStrictEqual } from "node:util";
import { StoredFormat } from "@mqb/sdk";
import { type OutboxRow, type OutboxSource, quoteIdentifier, type SqlOutbox, sqlErrors } from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";
import { bytesOf } from "./queue.ts";
import { quotingBytes, RowJson, textAsBytes } from "./row-json.ts";

const GENERATIONS = "mqb_outbox_generations";
/** Its marker is a column. */
const GENERATIONS_FORMAT = new StoredFormat(1);
const MIN_ROWID = -(2n ** 63n);

interface Row extends OutboxRow {
  readonly keyValues: readonly unknown[];
  /** The result row, for the comparison before its deletion. */
  readonly cells: readonly unknown[];
}

export async function openOutbox(session: Access, source: OutboxSource): Promise<SqlOutbox<Row>> {
  const { table, key, order, fields, payload } = source;
  const generations = await openGenerations(session, source);
  const json = new RowJson(fields);

  const keyNames = key.map(columnOf);
  const list = [
    ...fields.map(columnOf).map(quotingBytes),
    payload ? textAsBytes(columnOf(payload)) : "NULL",
    generations?.ofRow ?? "NULL",
    ...keyNames,
  ];
  const from = `FROM ${table.sql} AS mqb_row`;
  const select = `SELECT ${list.join(", ")} ${from}`;
  const hasKey = keyNames.map((name) => `${name} = ?`).join(" AND ");
  // For a list of row values, SQLite may use only the first column of the index.
  const hasKeyOf = (rows: readonly Row[]): string =>
    key.length === 1 ? `${keyNames[0]} IN (${rows.map(() => "?").join(", ")})` : rows.map(() => hasKey).join(" OR ");

  const keyOf = (cells: readonly unknown[]): string => cells.slice(-key.length).map(keyText).join(", ");
  const toRow = (cells: readonly unknown[]): Row => {
    const [body, generation, ...keyValues] = cells.slice(fields.length);
    if (keyValues.includes(null)) {
      const hint = `give that row of ${table.sql} a key, and declare the key as INTEGER PRIMARY KEY or NOT NULL`;
      throw sqlErrors.ROW({ target: session.target, reason: "its primary key is NULL" }, { hint });
    }
    return {
      key: keyOf(cells),
      keyValues,
      cells,
      generation: String(generation),
      json: json.bytes(cells.slice(0, fields.length)),
      payload: payload && bytesOf(body),
    };
  };

  const removeUnchanged = (rows: readonly Row[]): number => {
    const reread = session.prepare(`${select} WHERE ${hasKeyOf(rows)}`).all(...keyValuesOf(rows)) as unknown[][];
    const current = new Map(reread.map((cells) => [keyOf(cells), cells]));
    const unchanged = rows.filter((row) => isDeepStrictEqual(current.get(row.key), row.cells));

    let deleted = 0;
    if (unchanged.length > 0) {
      const remove = session.prepare(`DELETE ${from} WHERE ${hasKeyOf(unchanged)}`);
      deleted = Number(remove.run(...keyValuesOf(unchanged)).changes);
    }
    generations?.afterDelete(rows);
    return deleted;
  };

  return {
    hasGenerations: generations !== undefined,
    async read(limit, direction, known) {
      const sql = `${select} ORDER BY ${order.map((column) => `${columnOf(column)} ${direction}`).join(", ")} LIMIT ?`;
      const rows = await session.use(() => session.prepare(sql).all(BigInt(limit)) as unknown[][]);
      return rows.filter((cells) => !known.has(keyOf(cells))).map(toRow);
    },
    remove: (rows) => session.write(() => inOneTick(session, () => removeUnchanged(rows))),
  };
}

function keyValuesOf(rows: readonly Row[]): unknown[] {
  return rows.flatMap(({ keyValues }) => keyValues);
}

function keyText(value: unknown): string {
  if (value instanceof Uint8Array) return `X'${Buffer.from(value).toString("hex")}'`;
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

function columnOf({ name }: { readonly name: string }): string {
  return `mqb_row.${quoteIdentifier(name)}`;
}

/**
 * Runs a transaction without yielding. An application in the same process that writes synchronously would otherwise wait for
 * the lock while it keeps the relay from releasing it.
 */
function inOneTick<T>(session: Access, work: () => T): T {
  session.prepare("BEGIN IMMEDIATE").run();
  try {
    const result = work();
    session.prepare("COMMIT").run();
    return result;
  } catch (error) {
    try {
      session.prepare("ROLLBACK").run();
    } catch {
      // SQLite has already rolled back.
    }
    throw error;
  }
}

/**
 * SQLite gives a new row the greatest rowid plus one, so in an outbox that keeps up, every row has the id 1. To tell them
 * apart, the transaction that frees the greatest rowid records a random generation for all rowids above the remaining ones.
 * @returns `undefined` if the primary key is not the rowid.
 */
async function openGenerations(session: Access, { name, table, key, readOnly }: OutboxSource) {
  const [rowid, ...otherParts] = key;
  if (rowid?.type.toUpperCase() !== "INTEGER" || otherParts.length > 0) return undefined;

  const found = await session.use(() => session.prepare("SELECT name FROM pragma_table_info(?)").all(GENERATIONS));
  GENERATIONS_FORMAT.checkMarker(`the table ${GENERATIONS}`, found.flat().includes(GENERATIONS_FORMAT.nextMarker));
  if (found.length === 0) {
    if (readOnly) return undefined;
    const columns = "outbox TEXT COLLATE NOCASE, above INTEGER, generation TEXT, PRIMARY KEY (outbox, above)";
    await session.write(() => session.prepare(`CREATE TABLE IF NOT EXISTS ${GENERATIONS} (${columns})`).run());
  }

  const outbox = `'${name.table.replaceAll("'", "''")}'`;
  const ofOutbox = `FROM ${GENERATIONS} WHERE outbox = ${outbox}`;
  return {
    ofRow: `(SELECT generation ${ofOutbox} AND above < ${columnOf(rowid)} ORDER BY above DESC LIMIT 1)`,
    afterDelete(rows: readonly Row[]): void {
      const select = `SELECT coalesce(max(${columnOf(rowid)}), ?) FROM ${table.sql} AS mqb_row`;
      const [[greatest]] = session.prepare(select).all(MIN_ROWID) as [[bigint]];
      if (rows.every(({ keyValues }) => (keyValues[0] as bigint) <= greatest)) return;

      session.prepare(`DELETE ${ofOutbox} AND above >= ?`).run(greatest);
      session.prepare(`INSERT INTO ${GENERATIONS} VALUES (${outbox}, ?, hex(randomblob(16)))`).run(greatest);
    },
  };
}
