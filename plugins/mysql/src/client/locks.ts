import { DDL_LOCK_TIMEOUT_SECS, type LockWatch, type RowQuery } from "@mqb/sql/unstable";

interface Session {
  readonly locks: LockWatch;
  query(sql: string): Promise<unknown>;
}

const LOCK_WAIT_TIMEOUT = 1205;
const THREADS = "information_schema.PROCESSLIST";
const TRANSACTIONS = "information_schema.INNODB_TRX";
const UNKNOWN = "another session (naming it needs the PROCESS privilege)";

/** The holders of the row lock that a thread waits for on MariaDB and on MySQL, and those of its metadata lock. */
const holderQueries = (id: number): string[] => [
  `SELECT b.trx_mysql_thread_id FROM information_schema.INNODB_LOCK_WAITS w JOIN ${TRANSACTIONS} b ON b.trx_id = w.blocking_trx_id
    JOIN ${TRANSACTIONS} r ON r.trx_id = w.requesting_trx_id WHERE r.trx_mysql_thread_id = ${id}`,
  `SELECT blocking_pid FROM sys.innodb_lock_waits WHERE waiting_pid = ${id}`,
  `SELECT bt.PROCESSLIST_ID FROM performance_schema.metadata_locks w
    JOIN performance_schema.metadata_locks b USING (OBJECT_TYPE, OBJECT_SCHEMA, OBJECT_NAME)
    JOIN performance_schema.threads wt ON wt.THREAD_ID = w.OWNER_THREAD_ID JOIN performance_schema.threads bt ON bt.THREAD_ID = b.OWNER_THREAD_ID
    WHERE wt.PROCESSLIST_ID = ${id} AND w.LOCK_STATUS = 'PENDING' AND b.LOCK_STATUS = 'GRANTED' AND bt.PROCESSLIST_ID <> ${id}`,
];

/** Implements `ServerSession.blocker`. Which of these tables exist and are readable depends on the server and the user. */
export async function findBlocker(query: RowQuery, id: number): Promise<string | undefined> {
  const firstValue = async (sql: string): Promise<unknown> => (await query(sql).catch(() => undefined))?.[0];
  const isWaiting =
    (await firstValue(`SELECT 1 FROM ${THREADS} WHERE ID = ${id} AND STATE LIKE 'Waiting for %lock'`)) ??
    (await firstValue(`SELECT 1 FROM ${TRANSACTIONS} WHERE trx_mysql_thread_id = ${id} AND trx_state = 'LOCK WAIT'`));
  if (isWaiting === undefined) return undefined;

  const describe = async (condition: string): Promise<string | undefined> => {
    const sql = `SELECT p.ID, p.USER, DATE_FORMAT(CONVERT_TZ(t.trx_started, 'SYSTEM', '+00:00'), '%Y-%m-%dT%TZ')
      FROM ${THREADS} p LEFT JOIN ${TRANSACTIONS} t ON t.trx_mysql_thread_id = p.ID
      WHERE ${condition} ORDER BY p.DB <=> DATABASE() DESC, t.trx_started, p.ID LIMIT 1`;
    const [other, user, since] = (await query(sql).catch(() => undefined)) ?? [];
    if (other === undefined) return undefined;
    return `connection ${other} (user ${JSON.stringify(user)}${since ? `, in a transaction since ${since}` : ""})`;
  };
  for (const sql of holderQueries(id)) {
    const holder = await firstValue(`${sql} ORDER BY 1 LIMIT 1`);
    if (holder != null) return (await describe(`p.ID = ${Number(holder)}`)) ?? `connection ${Number(holder)}`;
  }

  // By default, MariaDB does not list metadata locks.
  const oldest = await describe(`p.ID <> ${id} AND t.trx_id IS NOT NULL`);
  return oldest === undefined ? UNKNOWN : `an open transaction, probably that of ${oldest}`;
}

/** Whether a session waits for an exclusive lock on one of the tables. A query then queues behind it, which needs no privilege. */
export async function isAwaited(query: RowQuery, tables: Iterable<string>): Promise<boolean> {
  await query("SET SESSION lock_wait_timeout = 1");
  for (const table of tables) {
    // Another error, such as that of a dropped table, shows that the reader has no lock on it.
    if (await query(`SELECT 1 FROM ${table} LIMIT 0`).then(() => false, isLockTimeout)) return true;
  }
  return false;
}

/** Runs DDL, which needs an exclusive metadata lock. See `LockWatch.untilLocked`. */
export function untilLocked<T>(session: Session, run: () => Promise<T>): Promise<T> {
  return session.locks.untilLocked(() =>
    withLockTimeout(session, DDL_LOCK_TIMEOUT_SECS, run).catch((error: unknown) => {
      if (!isLockTimeout(error)) throw error;
      return undefined;
    }),
  );
}

export async function withLockTimeout<T>(session: Session, seconds: number, run: () => Promise<T>): Promise<T> {
  await session.query(`SET lock_wait_timeout = ${seconds}`);
  try {
    return await run();
  } finally {
    await session.query("SET lock_wait_timeout = DEFAULT");
  }
}

function isLockTimeout(error: unknown): boolean {
  return (error as { readonly errno?: unknown }).errno === LOCK_WAIT_TIMEOUT;
}
