import { POSITION_SQL, POSITIONS_TABLE, type RowLocks, STANDARD_ROW_LOCKS } from "@mqb/sql/unstable";

/** Longer than the timeout of an idle transaction, and close to MySQL's default. */
const LOCK_TIMEOUT = "45s";

export const positionLocks: RowLocks = {
  ...STANDARD_ROW_LOCKS,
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
    const update = `UPDATE ${POSITIONS_TABLE} SET epoch = epoch ${POSITION_SQL.OWNED} RETURNING last_position`;
    return (await connection.executeOrAbort(update, [id, owner]))[0];
  },
};
