import { type ColumnInfo, type Fences, positionValues, quoteIdentifier, type TableInfo } from "@mqb/sql/unstable";
import type { Connections } from "../client/pool.ts";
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

/**
 * The second column tells whether the server could compute the column's value from the time that a transaction began. The
 * last one is the column's default.
 */
const SERVER = `
SELECT pg_is_in_recovery(),
  a.atthasdef OR c.relkind = 'v' OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal),
  has_table_privilege('pg_locks', 'SELECT') AND has_function_privilege('pg_lock_status()', 'EXECUTE')
    AND has_table_privilege('pg_stat_activity', 'SELECT'),
  (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = c.oid AND adnum = a.attnum)
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid WHERE c.oid = $1::text::regclass AND a.attname = $2`;

/**
 * A transaction that used the sequence, or wrote to the table, one of its partitions or a table of the view, holds a lock
 * on it until it ends.
 */
const WRITERS = `
WITH RECURSIVE parts(id) AS (
  SELECT $1::text::regclass::oid
  UNION
  SELECT below.id FROM parts, LATERAL (
    SELECT inhrelid FROM pg_inherits WHERE inhparent = parts.id
    UNION ALL
    SELECT d.refobjid FROM pg_rewrite r JOIN pg_class v ON v.oid = r.ev_class AND v.relkind = 'v'
    JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid AND d.refclassid = 'pg_class'::regclass
    WHERE r.ev_class = parts.id
  ) AS below(id)
)
SELECT virtualtransaction, pid FROM pg_locks
WHERE locktype = 'relation' AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND (relation IN (SELECT id FROM parts) OR relation = $2::text::oid) AND pid IS DISTINCT FROM pg_backend_pid()
  AND mode IN ('RowExclusiveLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')`;

/**
 * The open transactions of the database that began by the time $1, or at a time that this role may not see. Autovacuum
 * has no user. A prepared transaction has no session but keeps its id.
 */
const OPEN_TRANSACTIONS = `
SELECT l.virtualtransaction, l.pid FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid
WHERE l.locktype = 'virtualxid' AND l.granted AND l.pid <> pg_backend_pid()
  AND (a.pid IS NULL OR (a.datname = current_database() AND a.usesysid IS NOT NULL AND a.application_name <> 'pg_dump'))
  AND a.backend_type IS DISTINCT FROM 'walsender'
  AND (a.xact_start <= $1::text::timestamptz + $2::text::interval) IS NOT FALSE
UNION ALL
SELECT l.virtualtransaction, NULL FROM pg_prepared_xacts p JOIN pg_locks l ON l.transactionid = p.transaction
WHERE l.locktype = 'transactionid' AND l.granted AND l.pid IS NULL AND p.database = current_database()`;
/** A transaction's timestamp is slightly earlier than its listing. */
const WAIT_FOR_LOCK_LISTING = "SELECT pg_sleep(0.05)";

/** A snapshot's `xmax` follows the newest transaction that has ended, and `age` reveals the ids assigned since. */
const NEXT_TRANSACTION_ID = `
SELECT id + age((id % 4294967296)::text::xid) FROM txid_snapshot_xmax(txid_current_snapshot()) AS id`;
const OLDEST_TRANSACTION_ID = "SELECT txid_snapshot_xmin(txid_current_snapshot())";

const RANDOM_UUID = /^\(*(?:\w+\.)?(?:gen_random_uuid|uuid_generate_v[14]|uuidv4)\(/;

/** Decides how to find the open transactions that may commit rows with already assigned values of the cursor. */
export async function prepareFences(
  pool: Connections,
  table: TableInfo,
  key: readonly ColumnInfo[],
  signal: AbortSignal,
): Promise<Fences> {
  const { name } = key[0]!;
  const query = (sql: string) => pool.use((client) => rawRows(client, sql, [table.sql, name]), signal);
  const [[isStandby, isComputed, seesLocks, initial] = []] = await query(SERVER);
  const [[sequence = null, cache = "1"] = []] = await query(SEQUENCE);
  let disorder: string | undefined;
  if (cache !== "1") disorder = `its sequence gives each session ${cache} numbers at once (CACHE ${cache})`;
  else if (RANDOM_UUID.test(initial ?? "") && !(await holdsVersion7(pool, table, name, signal)))
    disorder = "its default is a random UUID";

  if (isStandby === "t" || seesLocks === "f") {
    const cause = isStandby === "t" ? `${pool.target} is a standby` : "pg_locks or pg_stat_activity is not readable";
    const limitation = `${cause}, so a transaction is visible only after its first write`;
    return { disorder, limitation, ...byTransactionId(pool) };
  }
  const hasTime = key.some(({ neutral }) => neutral?.kind === "timestamp");
  const watchesAll = hasTime || (sequence === null && isComputed === "t");
  return { disorder, ...byLocks(pool, { table, key, sequence, watchesAll }) };
}

/** An application can supply ordered UUIDs, and never use the column's default. */
async function holdsVersion7(pool: Connections, table: TableInfo, name: string, signal: AbortSignal): Promise<boolean> {
  const column = quoteIdentifier(name);
  const greatest = `SELECT ${column} FROM ${table.sql} WHERE ${column} IS NOT NULL ORDER BY 1 DESC LIMIT 1`;
  const [[value] = []] = await pool.use((client) => rawRows(client, greatest), signal);
  return /^0.{13}7/.test(value ?? "");
}

interface LockSetup {
  readonly table: TableInfo;
  readonly key: readonly ColumnInfo[];
  /** The OID of the cursor's sequence. */
  readonly sequence: string | null;
  /** A transaction that has not written yet may write `now()`, which is the time at which it began. */
  readonly watchesAll: boolean;
}

function byLocks(pool: Connections, { table, key, sequence, watchesAll }: LockSetup): Fences {
  const type = key[0]!.neutral;
  // Allows for rounding, and for a local time in any zone.
  const tolerance = type?.kind === "timestamp" && type.utc ? "1 second" : "13 hours";
  /** Returns the pid of each transaction. */
  const list = async (sql: string, values: readonly unknown[], signal: AbortSignal) =>
    new Map((await pool.use((client) => rawRows(client, sql, values), signal)).map(([id, pid]) => [id, pid]));
  return {
    async create({ upTo }, creating) {
      const newest = type?.kind === "timestamp" ? positionValues(upTo, key.length)[0] : null;
      const listOpen = async (signal: AbortSignal) => {
        const writers = await list(WRITERS, [table.sql, sequence], signal);
        const others = watchesAll ? await list(OPEN_TRANSACTIONS, [newest, tolerance], signal) : [];
        return { writers, all: new Map([...writers, ...others]) };
      };
      if (watchesAll) await pool.use((client) => rawRows(client, WAIT_FOR_LOCK_LISTING), creating);
      let remaining = [...(await listOpen(creating)).all.keys()];
      return async (signal) => {
        if (remaining.length === 0) return undefined;
        const { writers, all } = await listOpen(signal);
        remaining = remaining.filter((id) => all.has(id));
        const id = remaining.find((one) => writers.has(one)) ?? remaining[0];
        if (id === undefined) return undefined;
        const pid = all.get(id);
        const description = `an open transaction (${pid == null ? "see pg_prepared_xacts" : `pid ${pid}`})`;
        return { description, kind: writers.has(id) ? "writer" : "possible" };
      };
    },
  };
}

/** Waits for every transaction of the server that has written anything. */
function byTransactionId(pool: Connections): Fences {
  const read = async (sql: string, signal: AbortSignal): Promise<bigint> =>
    BigInt((await pool.use((client) => rawRows(client, sql), signal))[0]![0]!);
  return {
    async create(_, creating) {
      const next = await read(NEXT_TRANSACTION_ID, creating);
      return async (signal) => {
        const oldest = await read(OLDEST_TRANSACTION_ID, signal);
        return oldest >= next ? undefined : { description: `an open transaction (id ${oldest})`, kind: "possible" };
      };
    },
  };
}
