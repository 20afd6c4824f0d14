import type { Writable } from "node:stream";
import type pg from "pg";

const COPY_DATA = 0x64;
const COPY_DONE = 0x63;
const COPY_FAIL = 0x66;
/** What the server answers to that. */
const CANCELED = "57014";
const REASON = Buffer.from("a row could not be made\0");
/** The server holds a message as a whole. */
const MESSAGE_BYTES = 1 << 20;

interface Connection {
  readonly stream: Writable;
  query(text: string): void;
}

/**
 * Writes rows by one COPY: all or none. `sql` is `COPY table (columns) FROM STDIN`. `parts` is run to its end at once and each
 * part leaves as it is made, so that the server reads meanwhile; what it throws fails the COPY.
 */
export function copyIn(client: pg.ClientBase, sql: string, parts: Iterable<Buffer>): Promise<void> {
  return new Promise((resolve, reject) => {
    let failure: unknown;
    const query = {
      submit: (connection: Connection) => connection.query(sql),
      // Never sooner: behind a refused statement PgBouncer 1.18 hands a server the middle of the rows as messages.
      handleCopyInResponse({ stream }: Connection) {
        try {
          for (const part of parts)
            for (let at = 0; at < part.length; at += MESSAGE_BYTES)
              send(stream, COPY_DATA, part.subarray(at, at + MESSAGE_BYTES));
          send(stream, COPY_DONE);
        } catch (error) {
          failure = error;
          send(stream, COPY_FAIL, REASON);
        }
      },
      handleCommandComplete() {},
      handleReadyForQuery: () => resolve(),
      // Of a COPY the server does not say where in the statement the name stands that it does not know.
      handleError: (error: Error & { code?: string }) =>
        reject((error.code === CANCELED && failure) || Object.assign(error, { statement: sql })),
    };
    client.query(query as unknown as pg.Submittable);
  });
}

function send(stream: Writable, kind: number, body?: Buffer): void {
  if (!stream.writable) return;
  const head = Buffer.from([kind, 0, 0, 0, 0]);
  head.writeUInt32BE(4 + (body?.length ?? 0), 1);
  stream.cork();
  stream.write(head);
  if (body) stream.write(body);
  stream.uncork();
}
