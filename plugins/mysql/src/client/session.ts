import type { Connection, ConnectionOptions } from "mysql2";
import { type Dump, type PacketSink, startDump } from "./dump.ts";
import { encodeRows, type RowSink } from "./raw-rows.ts";

/** Makes reads and writes independent of the server's defaults. */
const SESSION = [
  "SET NAMES utf8mb4",
  "@@SESSION.time_zone = '+00:00'",
  "@@SESSION.autocommit = 1",
  // A global limit would end a snapshot early without an error.
  "@@SESSION.sql_select_limit = 18446744073709551615",
  "@@SESSION.sql_safe_updates = 0",
  // No value is truncated, clamped or padded, '' is not NULL, and 0 is a valid id. mq-bridge sets PIPES_AS_CONCAT.
  "@@SESSION.sql_mode = CONCAT(REPLACE(REPLACE(@@SESSION.sql_mode, 'EMPTY_STRING_IS_NULL', ''), 'PAD_CHAR_TO_FULL_LENGTH', ''), ',STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION,NO_AUTO_VALUE_ON_ZERO,PIPES_AS_CONCAT')",
].join(", ");

/** A value of a result: text, bytes, or null. */
export type Cell = string | Buffer | null;

export interface Field {
  readonly name: string;
  readonly columnType: number;
  readonly characterSet: number;
  readonly columnLength?: number;
  readonly decimals?: number;
  readonly flags?: number;
  /** The name of the table's column, or empty for an expression. */
  readonly orgName?: string;
  /** MariaDB marks JSON columns with the first, and UUID columns with the second. */
  readonly extendedFormat?: string;
  readonly extendedTypeName?: string;
}

export interface Result {
  readonly rows: readonly (readonly Cell[])[];
  readonly fields: readonly Field[];
  /** The number of rows that a statement without a result set wrote. */
  readonly affectedRows: number;
}

/** The server's description of a prepared statement. */
export interface Prepared {
  readonly parameters: number;
  /** Empty if it returns no rows. */
  readonly fields: readonly Field[];
}

/** One connection. It throws driver errors, and returns values in the server's text format. */
export class Session {
  readonly openedAt: number = performance.now();
  /** The maximum statement size in bytes. */
  readonly maxPacket: number;
  readonly isMariaDb: boolean;
  /** Set when the connection is lost. */
  lost: Error | undefined;
  private readonly connection: Connection;

  private constructor(connection: Connection, maxPacket: number, version: string) {
    this.connection = connection;
    this.maxPacket = maxPacket;
    this.isMariaDb = /mariadb/i.test(version);
    connection.on("error", (error: Error) => {
      this.lost ??= error;
    });
  }

  /** @param idleSeconds Makes the server close the connection, and so release its locks, if it is idle for this long. */
  static async open(options: ConnectionOptions, idleSeconds?: number): Promise<Session> {
    const { createConnection } = await import("mysql2");
    const connection = createConnection(options);
    await new Promise<void>((resolve, reject) => {
      connection.once("error", reject);
      connection.once("connect", () => resolve());
    });
    const bare = new Session(connection, 0, "");
    const timer = setTimeout(() => bare.destroy(), options.connectTimeout);
    try {
      await bare.query(idleSeconds === undefined ? SESSION : `${SESSION}, @@SESSION.wait_timeout = ${idleSeconds}`);
      const { rows } = await bare.query("SELECT @@max_allowed_packet, VERSION()");
      const [maxPacket, version] = rows[0]!;
      return new Session(connection, Number(maxPacket), String(version));
    } catch (error) {
      bare.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  query(sql: string): Promise<Result> {
    return new Promise((resolve, reject) => {
      // `values: null` disables placeholder substitution.
      this.connection.query({ sql, values: null, rowsAsArray: true, typeCast: bytesOf }, (error, rows, fields) => {
        if (error) reject(error);
        else resolve(resultOf(rows as unknown, (fields ?? []) as unknown as Field[]));
      });
    });
  }

  /** Passes the rows of a query to `sink` as bytes, without decoding them. */
  rows(sql: string, sink: RowSink): Promise<void> {
    return encodeRows(this.connection, sql, sink);
  }

  /** Stops delivering rows until `resume`. */
  pause(): void {
    this.connection.pause();
  }

  resume(): void {
    this.connection.resume();
  }

  /** Sends a command with a streaming response. The session cannot be used for anything else afterward. */
  dump(command: Buffer, sink: PacketSink): Dump {
    return startDump(this.connection, command, sink);
  }

  /** Describes a statement without running it. */
  prepare(sql: string): Promise<Prepared> {
    return new Promise((resolve, reject) => {
      this.connection.prepare(sql, (error, statement) => {
        if (error) return reject(error);
        const { parameters, columns } = statement as unknown as { parameters: unknown[]; columns: Field[] };
        this.connection.unprepare(sql);
        resolve({ parameters: parameters.length, fields: columns });
      });
    });
  }

  ping(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.connection.ping((error) => (error ? reject(error) : resolve()));
    });
  }

  /** Closes the connection gracefully. */
  end(): Promise<void> {
    return new Promise((resolve) => this.connection.end(() => resolve()));
  }

  /** Closes the connection immediately and rejects pending calls. */
  destroy(): void {
    const { stream } = this.connection as unknown as { readonly stream: { destroy(error: Error): void } };
    stream.destroy(Object.assign(new Error("the connection was aborted"), { code: "ECONNABORTED" }));
  }
}

function bytesOf(field: { buffer(): Buffer | null }): Buffer | null {
  return field.buffer();
}

function resultOf(rows: unknown, fields: readonly Field[]): Result {
  if (!Array.isArray(rows)) return { rows: [], fields: [], affectedRows: (rows as Result).affectedRows };
  const isBytes = fields.map(holdsBytes);
  const cells = (rows as (readonly (Buffer | null)[])[]).map((row) =>
    row.map((value, i) => (value === null || isBytes[i] ? value : value.toString())),
  );
  return { rows: cells, fields, affectedRows: 0 };
}

const BINARY = 63;
const VECTOR = 242;
const BIT = 16;

/** True for binary, bit and geometry columns. All others are text. */
export function holdsBytes({ columnType, characterSet }: Field): boolean {
  if (columnType === BIT || columnType === VECTOR) return true;
  const isTextOrBytes = columnType === 15 || (columnType >= 249 && columnType <= 255);
  return isTextOrBytes && characterSet === BINARY;
}
