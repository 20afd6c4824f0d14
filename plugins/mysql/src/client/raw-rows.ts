import type { Connection } from "mysql2";

/**
 * Receives rows of the text protocol. `bytes[at .. end)` contains length-prefixed values and is valid only during the
 * call.
 */
export interface RowSink {
  row(bytes: Buffer, at: number, end: number): void;
}

/** The internals of mysql2 3.24 that are used here. The version is pinned. */
interface Packet {
  readonly buffer: Buffer;
  readonly offset: number;
  readonly end: number;
  isEOF(): boolean;
}
interface RunningQuery {
  row: (this: RunningQuery, packet: Packet, connection: unknown) => unknown;
}

/** Runs a query and passes on the raw rows. mysql2 would first create a string per value. */
export function encodeRows(connection: Connection, sql: string, sink: RowSink): Promise<void> {
  return new Promise((resolve, reject) => {
    const query = connection.query({ sql, values: null, rowsAsArray: true }, (error) =>
      error ? reject(error) : resolve(),
    ) as unknown as RunningQuery;
    const { row: next } = query;
    // Not inlined in the assignment: V8 would allocate it in the old generation and retain each page until a full
    // collection.
    function row(this: RunningQuery, packet: Packet, owner: unknown): unknown {
      if (packet.isEOF()) return next.call(this, packet, owner);
      sink.row(packet.buffer, packet.offset, packet.end);
      return row;
    }
    query.row = row;
  });
}
