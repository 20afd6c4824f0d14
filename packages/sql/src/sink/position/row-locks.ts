import type { SqlConnection, SqlValue } from "../../contract/database.ts";

declare module "../../contract/dialect.ts" {
  interface Dialect {
    /** Without it, a sink stores no positions, and so supports neither `exactly_once` nor change events. */
    readonly positionLocks?: RowLocks;
  }
}

export const POSITIONS_TABLE = "mqb_positions";

/** Terminates the session that keeps `claim` waiting, if there is one, through a connection of its own. */
export type Evict = (connection: SqlConnection) => Promise<unknown>;

/** The statements on `mqb_positions` that differ between dialects. */
export interface RowLocks {
  readonly createTable: string;
  /** Runs in the transaction of `claim`, before it. Absent if sessions cannot be terminated. */
  prepareEviction?(connection: SqlConnection, id: string): Promise<Evict>;
  /** Inserts the row or takes it over. Its values are id, route, sink, stream and owner. */
  readonly claim: string;
  /** Locks the row if it has this owner, and returns its position as the only column. */
  lock(connection: SqlConnection, id: string, owner: string): Promise<readonly SqlValue[] | undefined>;
}

const COLUMNS =
  "id VARCHAR(64) NOT NULL PRIMARY KEY, route TEXT NOT NULL, sink TEXT NOT NULL, stream TEXT NOT NULL, epoch BIGINT NOT NULL, owner VARCHAR(36) NOT NULL";
const INSERT = `INSERT INTO ${POSITIONS_TABLE} (id, route, sink, stream, owner, epoch`;
const OWNED = "WHERE id = ? AND owner = ?";
const SELECT = `SELECT last_position FROM ${POSITIONS_TABLE} ${OWNED}`;

/** The parts from which a driver builds its own statements. */
export const POSITION_SQL = { COLUMNS, INSERT, OWNED, SELECT };

/** For a database whose transactions lock the whole file. */
export const STANDARD_ROW_LOCKS: RowLocks = {
  createTable: `CREATE TABLE IF NOT EXISTS ${POSITIONS_TABLE} (${COLUMNS}, last_position TEXT)`,
  claim: `${INSERT}) VALUES (?, ?, ?, ?, ?, 1) ON CONFLICT (id) DO UPDATE SET epoch = ${POSITIONS_TABLE}.epoch + 1, owner = excluded.owner`,
  lock: async (connection, id, owner) => (await connection.executeOrAbort(SELECT, [id, owner]))[0],
};
