import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { MessageBatch } from "@mqb/core/plugin";
import type pg from "pg";
import { rawRows } from "../raw.ts";

/** The signature of the binary format, no flags, no extension. */
const BINARY_HEAD = Buffer.from("PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0", "latin1");
/** The number of fields, and the length of the one. */
const ROW_HEAD = 6;

/** Writes rows by one COPY: all or none. `sql` is `COPY table (columns) FROM STDIN`. */
export async function copyIn(client: pg.PoolClient, sql: string, rows: Buffer): Promise<void> {
  const { from: copyFrom } = await import("pg-copy-streams");
  try {
    await pipeline(Readable.from([rows]), client.query(copyFrom(sql)));
  } catch (error) {
    // Of a COPY the server does not say where in the statement the name stands that it does not know.
    throw Object.assign(error as Error, { statement: sql });
  }
}

/** Each payload as a row of one `bytea`, in the binary format of COPY. */
export function payloadRows(batch: MessageBatch): Buffer {
  const payloads: Uint8Array[] = [];
  let size = BINARY_HEAD.length + 2;
  for (let i = 0; i < batch.length; i++) size += ROW_HEAD + (payloads[i] = batch.payload(i)).length;
  const rows = Buffer.allocUnsafe(size);
  let at = BINARY_HEAD.copy(rows);
  for (const payload of payloads) {
    at = rows.writeInt32BE(payload.length, rows.writeInt16BE(1, at));
    rows.set(payload, at);
    at += payload.length;
  }
  rows.writeInt16BE(-1, at);
  return rows;
}

/** Whether COPY does to a table what INSERT does: it passes rules by, and is refused for views and with row security. */
export async function copiesAsInserts(client: pg.ClientBase, table: string): Promise<boolean> {
  const plain = "relkind IN ('r', 'p') AND NOT relhasrules AND NOT relrowsecurity";
  return (
    (await rawRows(client, `SELECT 1 FROM pg_class WHERE oid = $1::text::regclass AND ${plain}`, [table])).length > 0
  );
}
