import type { Writable } from "node:stream";
import type pg from "pg";

const COPY_DATA = 0x64;
const COPY_DONE = Buffer.from([0x63, 0, 0, 0, 4]);
/** The server begins with a message when it has all of it. */
const MESSAGE_BYTES = 64 * 1024;

interface Connection {
  readonly stream: Writable;
  query(text: string): void;
}

/**
 * Writes rows by one COPY: all or none. `sql` is `COPY table (columns) FROM STDIN`. They leave in one write together with their
 * end; a stream for each batch costs as much as making its rows.
 */
export function copyIn(client: pg.ClientBase, sql: string, rows: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const query = {
      submit: (connection: Connection) => connection.query(sql),
      handleCopyInResponse: ({ stream }: Connection) => send(stream, rows),
      handleCommandComplete() {},
      handleReadyForQuery: () => resolve(),
      // Of a COPY the server does not say where in the statement the name stands that it does not know.
      handleError: (error: Error) => reject(Object.assign(error, { statement: sql })),
    };
    client.query(query as unknown as pg.Submittable);
  });
}

function send(stream: Writable, rows: Buffer): void {
  stream.cork();
  for (let at = 0; at < rows.length; at += MESSAGE_BYTES) {
    const part = rows.subarray(at, at + MESSAGE_BYTES);
    const head = Buffer.from([COPY_DATA, 0, 0, 0, 0]);
    head.writeUInt32BE(4 + part.length, 1);
    stream.write(head);
    stream.write(part);
  }
  stream.write(COPY_DONE);
  stream.uncork();
}
