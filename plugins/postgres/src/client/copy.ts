import { sqlErrors } from "@mqb/sql";
import type pg from "pg";

/** The server buffers a whole message. */
const MESSAGE_BYTES = 1 << 20;

/** Runs `COPY … FROM STDIN`, which writes all rows or none. An error thrown by `parts` aborts it. */
export async function copyIn(client: pg.ClientBase, sql: string, parts: Iterable<Buffer>): Promise<void> {
  const { from } = await import("pg-copy-streams");
  const stream = client.query(from(sql));
  let failure: unknown;
  // Not `pipeline`: the stream emits a server error without closing, and must receive no write after it.
  const done = new Promise<void>((resolve, reject) => {
    stream.on("finish", resolve).on("error", (error) => {
      // For COPY, the server does not report where an unknown name is, so `classify` needs the statement.
      reject(failure ?? Object.assign(error, { statement: sql }));
      stream.destroy();
    });
  });
  try {
    for (const message of messages(parts))
      await Promise.race([new Promise((sent) => stream.write(message, sent)), done]);
    stream.end();
  } catch (error) {
    failure = error;
    // Sends CopyFail, to which the server responds with an error.
    stream.destroy(new Error("a row could not be encoded"));
  }
  await done;
}

function* messages(parts: Iterable<Buffer>): Generator<Buffer> {
  for (const part of parts)
    for (let at = 0; at < part.length; at += MESSAGE_BYTES) yield part.subarray(at, at + MESSAGE_BYTES);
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
      throw sqlErrors.UNREACHABLE({ target, reason: "the read was aborted" }, { cause });
    }
  }
}
