import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { sqlErrors } from "@mqb/sql";
import type pg from "pg";

/** The server buffers a whole message. */
const MESSAGE_BYTES = 1 << 20;

/** Runs `COPY … FROM STDIN`, which writes all rows or none. An error thrown by `parts` aborts it. */
export async function copyIn(client: pg.ClientBase, sql: string, parts: Iterable<Buffer>): Promise<void> {
  const { from } = await import("pg-copy-streams");
  const stream = client.query(from(sql));
  try {
    await pipeline(Readable.from(messages(parts)), stream);
  } catch (error) {
    // For COPY, the server does not report where an unknown name is, so `classify` needs the statement.
    throw Object.assign(error as Error, { statement: sql });
  }
}

function* messages(parts: Iterable<Buffer>): Generator<Buffer> {
  for (const part of parts) for (let at = 0; at < part.length; at += MESSAGE_BYTES) yield part.subarray(at, at + MESSAGE_BYTES);
}

/** Runs `COPY … TO STDOUT` and passes its output to `onChunk`, with backpressure. Chunks do not end at row boundaries. */
export async function copyOut(
  client: pg.ClientBase,
  sql: string,
  target: string,
  onChunk: (chunk: Buffer) => void | Promise<void>,
): Promise<void> {
  const { to } = await import("pg-copy-streams");
  for await (const chunk of client.query(to(sql))) {
    try {
      await onChunk(chunk as Buffer);
    } catch (cause) {
      // The server is still sending. A `connection` error makes the pool discard the client.
      throw sqlErrors.LOST({ target, reason: "the read was aborted" }, { cause });
    }
  }
}
