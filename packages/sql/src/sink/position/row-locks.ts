import { randomUUID } from "node:crypto";
import type { Dialect, SqlConnection, SqlValue } from "../../contract.ts";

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
/** Longer than the timeout of an idle transaction, and close to MySQL's default. */
const LOCK_TIMEOUT = "45s";

const sqlite: RowLocks = {
  createTable: `CREATE TABLE IF NOT EXISTS ${POSITIONS_TABLE} (${COLUMNS}, last_position TEXT)`,
  claim: `${INSERT}) VALUES (?, ?, ?, ?, ?, 1) ON CONFLICT (id) DO UPDATE SET epoch = ${POSITIONS_TABLE}.epoch + 1, owner = excluded.owner`,
  // The transaction already holds the lock of the file.
  lock: async (connection, id, owner) => (await connection.executeOrAbort(SELECT, [id, owner]))[0],
};

const postgres: RowLocks = {
  ...sqlite,
  async prepareEviction(connection) {
    const [row] = await connection.executeOrAbort(
      `SELECT pg_backend_pid(), set_config('lock_timeout', '${LOCK_TIMEOUT}', true)`,
      [],
    );
    // A session that locks the whole table, such as one of VACUUM FULL, is not a former holder.
    const terminate =
      "SELECT pg_terminate_backend(blocker) FROM pg_locks, unnest(pg_blocking_pids(pid)) AS blocker WHERE pid = ? AND NOT granted AND locktype IN ('transactionid', 'tuple')";
    return (other) => other.execute(terminate, [row![0]!]);
  },
  async lock(connection, id, owner) {
    // FOR UPDATE would create a multixact for every batch, because the position is stored after a savepoint.
    const update = `UPDATE ${POSITIONS_TABLE} SET epoch = epoch ${OWNED} RETURNING last_position`;
    return (await connection.executeOrAbort(update, [id, owner]))[0];
  },
};

/**
 * Without the PROCESS privilege, MySQL does not reveal which session holds a lock. So each transaction writes its
 * connection id and a unique suffix to `locked_by`, where a dirty read finds it.
 */
const mysql: RowLocks = {
  createTable: `CREATE TABLE IF NOT EXISTS ${POSITIONS_TABLE} (${COLUMNS}, last_position LONGTEXT, locked_by VARCHAR(64)) ENGINE = InnoDB DEFAULT CHARSET = utf8mb4`,
  claim: `${INSERT}, locked_by) VALUES (?, ?, ?, ?, ?, 1, CONCAT(CONNECTION_ID(), ' ', owner)) ON DUPLICATE KEY UPDATE epoch = epoch + 1, owner = VALUES(owner), locked_by = VALUES(locked_by)`,
  async prepareEviction(connection, id) {
    const [own] = await connection.executeOrAbort("SELECT CONNECTION_ID()", []);
    return async (other) => {
      const read = async (isolation: string): Promise<SqlValue | undefined> => {
        await other.execute(`SET SESSION TRANSACTION ISOLATION LEVEL READ ${isolation}`, []);
        return (await other.execute(`SELECT locked_by FROM ${POSITIONS_TABLE} WHERE id = ?`, [id]))[0]?.[0];
      };
      const dirty = await read("UNCOMMITTED");
      const session = /^\d+(?= )/.exec(String(dirty))?.[0];
      if (session === undefined || session === own![0] || dirty === (await read("COMMITTED"))) return;
      await other.execute(`KILL CONNECTION ${session}`, []);
    };
  },
  async lock(connection, id, owner) {
    const update = `UPDATE ${POSITIONS_TABLE} SET locked_by = CONCAT(CONNECTION_ID(), ?) ${OWNED}`;
    await connection.executeOrAbort(update, [` ${randomUUID()}`, id, owner]);
    return (await connection.executeOrAbort(SELECT, [id, owner]))[0];
  },
};

export const ROW_LOCKS: Readonly<Record<Dialect, RowLocks>> = { postgres, mysql, sqlite };
