import { errors as commonErrors } from "@mqb/sdk";
import type pg from "pg";
import { rawRows } from "./query.ts";

/** The server buffers a whole message. */
const MESSAGE_BYTES = 1 << 20;
/** The signature of the binary format, no flags, no extension. */
const BINARY_HEAD = Buffer.from("PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0", "latin1");
/** The field count and the length of the only field. */
const ROW_HEAD_BYTES = 6;
/** A field count of -1. */
const TRAILER_BYTES = 2;

/** A condition on `pg_class`. COPY bypasses rules, and fails for views and with row security. */
export const COPIES_AS_INSERTS = "relkind IN ('r', 'p') AND NOT relhasrules AND NOT relrowsecurity";

/** Runs `COPY … FROM STDIN`, which writes all rows or none. */
export async function copyIn(client: pg.ClientBase, sql: string, data: Buffer): Promise<void> {
  const { from } = await import("pg-copy-streams");
  const stream = client.query(from(sql));
  // Not `pipeline`: the stream emits a server error without closing, and must receive no write after it.
  const done = new Promise<void>((resolve, reject) => {
    stream.on("finish", resolve).on("error", (error) => {
      // For COPY, the server does not report where an unknown name is, so `classify` needs the statement.
      reject(Object.assign(error, { statement: sql }));
      stream.destroy();
    });
  });
  for (let at = 0; at < data.length; at += MESSAGE_BYTES) {
    const message = data.subarray(at, at + MESSAGE_BYTES);
    await Promise.race([new Promise((sent) => stream.write(message, sent)), done]);
  }
  stream.end();
  await done;
}

/** Encodes each payload as a row with one `bytea` in the binary COPY format. */
export function binaryRows(payloads: readonly Uint8Array[]): Buffer {
  const size = payloads.reduce((sum, { length }) => sum + ROW_HEAD_BYTES + length, BINARY_HEAD.length + TRAILER_BYTES);
  const rows = Buffer.allocUnsafe(size);
  let at = BINARY_HEAD.copy(rows);
  for (const payload of payloads) {
    at = rows.writeInt16BE(1, at);
    at = rows.writeInt32BE(payload.length, at);
    rows.set(payload, at);
    at += payload.length;
  }
  rows.writeInt16BE(-1, at);
  return rows;
}

/** Whether COPY is equivalent to INSERT for a table. */
export async function copiesAsInserts(client: pg.ClientBase, table: string): Promise<boolean> {
  const sql = `SELECT 1 FROM pg_class WHERE oid = $1::text::regclass AND ${COPIES_AS_INSERTS}`;
  return (await rawRows(client, sql, [table])).length > 0;
}

/** Runs `COPY … TO STDOUT` and passes its output to `onChunk`, with backpressure. Chunks do not end at row boundaries. */
export async function copyOut(
  client: pg.ClientBase,
  sql: string,
  target: string,
  onChunk: (chunk: Buffer) => void | Promise<void>,
): Promise<void> {
  const { to } = await import("pg-copy-streams");
  const stream = client.query(to(sql));
  // The stream emits an error without closing, and may do so after its end.
  stream.on("error", (error) => stream.destroy(error));
  for await (const chunk of stream) {
    try {
      await onChunk(chunk as Buffer);
    } catch (cause) {
      // The server is still sending. A `connection` error makes the pool discard the client.
      throw commonErrors.UNAVAILABLE({ target, reason: "the read was aborted" }, { cause });
    }
  }
}
