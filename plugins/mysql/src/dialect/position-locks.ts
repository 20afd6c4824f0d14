import { randomUUID } from "node:crypto";
import { POSITION_SQL, POSITIONS_TABLE, type RowLocks, type SqlValue } from "@mqb/sql/unstable";

const { COLUMNS, INSERT, OWNED, SELECT } = POSITION_SQL;

/**
 * Without the PROCESS privilege, MySQL does not reveal which session holds a lock. So each transaction writes its
 * connection id and a unique suffix to `locked_by`, where a dirty read finds it.
 */
export const positionLocks: RowLocks = {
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
