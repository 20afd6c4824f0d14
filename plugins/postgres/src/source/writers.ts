import { type ColumnInfo, sqlErrors, type TableInfo } from "@mqb/sql";
import type pg from "pg";
import type { PostgresPool } from "../client/pool.ts";
import { rawRows } from "../client/query.ts";

/** Finds the column's sequence, whether owned or named by its default, and its cache size. */
const SEQUENCE = `
SELECT s.oid::text, q.seqcache::text
FROM pg_attribute a
JOIN pg_depend d ON (d.classid = 'pg_class'::regclass AND d.refobjid = a.attrelid AND d.refobjsubid = a.attnum AND d.deptype IN ('a', 'i'))
  OR (d.classid = 'pg_attrdef'::regclass AND d.refclassid = 'pg_class'::regclass
    AND d.objid IN (SELECT f.oid FROM pg_attrdef f WHERE f.adrelid = a.attrelid AND f.adnum = a.attnum))
JOIN pg_class s ON s.oid = CASE WHEN d.classid = 'pg_class'::regclass THEN d.objid ELSE d.refobjid END AND s.relkind = 'S'
JOIN pg_sequence q ON q.seqrelid = s.oid
WHERE a.attrelid = $1::text::regclass AND a.attname = $2
LIMIT 1`;

/** A transaction that used the sequence or wrote to the table holds a lock on it until it ends. */
const SEQUENCE_USERS = `
SELECT DISTINCT virtualtransaction FROM pg_locks
WHERE locktype = 'relation' AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND relation IN ($1::text::oid, $2::text::regclass::oid) AND pid IS DISTINCT FROM pg_backend_pid()
  AND mode IN ('RowExclusiveLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')`;

/**
 * All open transactions of the database, because one may have chosen a value without writing yet. A transaction's
 * timestamp is slightly earlier than its listing. A prepared transaction has no session but keeps its id.
 */
const OPEN_TRANSACTIONS = `
SELECT l.virtualtransaction FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid
WHERE l.locktype = 'virtualxid' AND l.granted AND l.pid <> pg_backend_pid()
  AND (a.datid IS NULL OR a.datid = (SELECT oid FROM pg_database WHERE datname = current_database()))
  AND a.backend_type IS DISTINCT FROM 'autovacuum worker' AND a.backend_type IS DISTINCT FROM 'walsender'
UNION ALL
SELECT l.virtualtransaction FROM pg_prepared_xacts p JOIN pg_locks l ON l.transactionid = p.transaction
WHERE l.locktype = 'transactionid' AND l.granted AND l.pid IS NULL AND p.database = current_database()`;
const WAIT_FOR_LOCK_LISTING = "SELECT pg_sleep(0.05)";

type Writers = (signal: AbortSignal) => Promise<ReadonlySet<string>>;

/** Finds the open transactions that may commit rows with already assigned values of this column. */
export function writersOf(pool: PostgresPool, { sql }: TableInfo, column: ColumnInfo): Writers {
  let sequenceLookup: Promise<string | undefined> | undefined;
  return async (signal) => {
    const sequence = await (sequenceLookup ??= pool.use(
      (client) => sequenceOf(client, sql, column, pool.target),
      signal,
    ));
    const rows = await pool.use(async (client) => {
      if (sequence !== undefined) return rawRows(client, SEQUENCE_USERS, [sequence, sql]);
      await rawRows(client, WAIT_FOR_LOCK_LISTING);
      return rawRows(client, OPEN_TRANSACTIONS);
    }, signal);
    return new Set(rows.map(([name]) => name!));
  };
}

async function sequenceOf(
  client: pg.PoolClient,
  table: string,
  column: ColumnInfo,
  target: string,
): Promise<string | undefined> {
  const unsupported = (reason: string): Error => sqlErrors.UNSUPPORTED({ field: "cursor_safety: snapshot", reason });
  const [[standby] = []] = await rawRows(client, "SELECT pg_is_in_recovery()");
  if (standby === "t") throw unsupported(`${target} is a standby, which does not know the transactions of its primary`);
  const [[sequence, cache] = []] = await rawRows(client, SEQUENCE, [table, column.name]);
  if (sequence == null) return undefined;
  if (cache === "1") return sequence;
  throw unsupported(
    `the sequence of ${column.name} gives each session ${cache} numbers at once; use cursor_safety: lag`,
  );
}
