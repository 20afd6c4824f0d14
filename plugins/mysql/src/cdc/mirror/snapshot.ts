import type { SnapshotReader } from "@mqb/cdc";
import { sleep } from "@mqb/sdk";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import { nameOf } from "../../catalog.ts";
import type { Session } from "../../client/session.ts";
import type { Resources } from "../resources.ts";
import { endOfLog, isMissingTable, type LogEnd } from "../server.ts";
import { beginSnapshot, openSnapshot } from "../snapshot.ts";
import type { SelectedTable } from "../tables.ts";
import type { History } from "./history.ts";

/** The stream is closed while a snapshot waits. This is the lowest value that MySQL accepts. */
const LOCK_TIMEOUT_SECS = 1;
/** The wait for each further table after one has timed out. */
const SHORT_TIMEOUT_MS = 100;
/** A lock wait timeout, a rebuilt table and the statement timeouts. Unlike a deadlock, they keep the transaction. */
const UNAVAILABLE = new Set([1205, 1412, 1969, 3024]);
const DATABASE_ACCESS_DENIED = 1044;
const COMMIT_POLL_MS = 5;
const MAX_COMMIT_POLLS = 200;

/**
 * Opens a snapshot that holds a metadata lock on each of its tables, so that their definitions cannot change. It omits
 * the tables that are locked, missing or rebuilt. `history` records where a copy without a key may overlap the stream.
 */
export async function openMirrorSnapshot(
  resources: Resources,
  tables: readonly SelectedTable[],
  history: History,
): Promise<SnapshotReader> {
  const keyless = tables.filter(({ hasKey }) => !hasKey);
  let omitted: ReadonlySet<string>;
  let upperBound: bigint | undefined;
  const locked = new Set<string>();
  const { reader } = await openSnapshot(
    resources,
    async (session) => {
      const { start, isExact } = await (session.isMariaDb ? beginAtEnd : beginLocked)(resources, session, keyless);
      if (!session.isMariaDb) upperBound = (await endOfLog(session)).position;
      for (const { schema, table } of isExact ? [] : keyless) history.set("inexact", { schema, table }, upperBound);
      omitted = await lockDefinitions(session, tables);
      for (const table of tables) if (!omitted.has(sourceTableName(table))) locked.add(quoted(table));
      return start;
    },
    locked,
  );
  return {
    ...reader,
    get upperBound() {
      return upperBound;
    },
    omits: (table) => omitted.has(sourceTableName(table)),
    async read(scan, output) {
      await reader.read(scan, output);
      const { schema, table, hasKey, isTransactional } = tables.find(
        (candidate) => sourceTableName(candidate) === sourceTableName(scan),
      )!;
      if (isTransactional) return;
      upperBound = (await resources.withSession(endOfLog)).position;
      if (!hasKey) history.set("inexact", { schema, table }, upperBound);
    },
  };
}

interface Start {
  readonly start: LogEnd;
  /** The tables without a key have no change that was logged after `start`. */
  readonly isExact: boolean;
}

/** MariaDB sends a transaction before it is visible, and the stream has skipped it for the tables without a copy. */
async function beginAtEnd({ context }: Resources, session: Session): Promise<Start> {
  const { position } = await endOfLog(session);
  for (let polls = 0; ; polls++) {
    const start = await beginSnapshot(session, context.signal);
    // The log can also end with an event that is no transaction.
    if (start.position >= position || polls === MAX_COMMIT_POLLS) return { start, isExact: true };
    await session.query("ROLLBACK");
    await sleep(context.clock, COMMIT_POLL_MS, context.signal);
  }
}

/** Replaying an insert would duplicate a row that has no key, so MySQL needs a lock for an exact position. */
async function beginLocked(resources: Resources, session: Session, keyless: readonly SourceTable[]): Promise<Start> {
  const { signal, readOnly } = resources.context;
  const start = await beginSnapshot(session, signal);
  // A dry run must not block writers.
  if (readOnly || keyless.length === 0 || (await endOfLog(session)).position === start.position)
    return { start, isExact: true };
  await session.query("ROLLBACK");
  return resources.withSession(async (locker) => {
    await locker.query(`SET lock_wait_timeout = ${LOCK_TIMEOUT_SECS}`);
    const lock = `LOCK TABLES ${keyless.map((table) => `${quoted(table)} READ`).join(", ")}`;
    const isExact = await tryQuery(locker, lock).catch((error: unknown) => {
      if ((error as { readonly errno?: unknown }).errno !== DATABASE_ACCESS_DENIED) throw error;
      resources.warnOnce(
        "the user lacks the LOCK TABLES privilege, so a table without a key is copied again if it is written while its snapshot begins",
      );
      return false;
    });
    try {
      return { start: await beginSnapshot(session, signal), isExact };
    } finally {
      await locker.query("UNLOCK TABLES");
      await locker.query("SET lock_wait_timeout = DEFAULT");
    }
  });
}

/** A transaction keeps the metadata lock of each table that it has read. Returns the tables that it could not read. */
async function lockDefinitions(session: Session, tables: readonly SourceTable[]): Promise<Set<string>> {
  const omitted = new Set<string>();
  const hurried = session.isMariaDb
    ? `SET STATEMENT max_statement_time = ${SHORT_TIMEOUT_MS / 1000} FOR SELECT`
    : `SELECT /*+ MAX_EXECUTION_TIME(${SHORT_TIMEOUT_MS}) */`;
  await session.query(`SET lock_wait_timeout = ${LOCK_TIMEOUT_SECS}`);
  for (const table of tables)
    if (!(await tryQuery(session, `${omitted.size > 0 ? hurried : "SELECT"} 1 FROM ${quoted(table)} LIMIT 1`)))
      omitted.add(sourceTableName(table));
  await session.query("SET lock_wait_timeout = DEFAULT");
  return omitted;
}

/** Returns `false` if a table of the statement is missing or unavailable for now. */
async function tryQuery(session: Session, sql: string): Promise<boolean> {
  try {
    await session.query(sql);
    return true;
  } catch (error) {
    if (isMissingTable(error) || UNAVAILABLE.has((error as { readonly errno: number }).errno)) return false;
    throw error;
  }
}

function quoted({ schema, table }: SourceTable): string {
  return nameOf({ schema, table, written: table });
}
