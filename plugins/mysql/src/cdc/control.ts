import { consumeOf, HeldCheckpoint } from "@mqb/cdc";
import {
  type ControlContext,
  type MirrorControl,
  type SourceActivity,
  sourceTableName,
  type WatchedTable,
} from "@mqb/sql/unstable";
import type { Isolation, MysqlPool } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { textLiteral } from "../literal.ts";
import { checksumOf } from "../source/fences.ts";
import { byteOf, fileName, fileOf, parsePosition } from "./binlog-position.ts";
import { type CdcConfig, cdcSchema, sourceName } from "./config.ts";
import { connectCdc, openCheckpoint } from "./resources.ts";
import { endOfLog, type LogEnd, withSession } from "./server.ts";

const EVENTS_PER_PAGE = 1000;
/** The first four bytes of a file are its magic number. */
const FIRST_EVENT = 4;

/** Implements `SqlDriver.mirror`. */
export function mirrorControl(options: unknown, context: ControlContext): MirrorControl | undefined {
  const { data: config } = cdcSchema.safeParse(options);
  if (config?.checkpoint_store == null || consumeOf(config) !== "mirror") return undefined;
  return openControl(config, config.checkpoint_store, context);
}

function openControl(config: CdcConfig, store: string, context: ControlContext): MirrorControl {
  const open = () => openCheckpoint(config, store, context);
  const held = new HeldCheckpoint(open, context);
  let pool: MysqlPool | undefined;
  return {
    owner: sourceName(config),
    async exists() {
      const checkpoint = await open();
      try {
        return (await checkpoint.readPosition(parsePosition)) !== undefined;
      } finally {
        await checkpoint.close();
      }
    },
    async watch(tables) {
      pool ??= await connectCdc(config, { ...context, path: "input.mysql_cdc" });
      return watch(pool, tables, context.signal);
    },
    takeOver: () => held.takeOver(),
    missingPrivileges: async () => [],
    remove: () => held.remove().then(() => []),
    async close() {
      await held.close();
      await pool?.close();
    },
  };
}

/**
 * The log shows committed row changes. Checksums show what a statement such as TRUNCATE did and, in a dirty read, the
 * rows of open and prepared transactions, whose tables the server does not list.
 */
async function watch(
  pool: MysqlPool,
  tables: readonly WatchedTable[],
  signal: AbortSignal,
): Promise<() => Promise<SourceActivity>> {
  const checksum = async ({ info }: WatchedTable, isolation: Isolation): Promise<string> => {
    const sql = `SELECT ${checksumOf(info.columns)} FROM ${info.sql}`;
    return String((await pool.transaction((session) => session.query(sql), signal, isolation)).rows[0]);
  };
  const start = await withSession(pool, endOfLog, signal);
  const before: string[] = [];
  for (const table of tables) before.push(await checksum(table, "READ COMMITTED"));
  return async () => {
    const activity: Record<keyof SourceActivity, string[]> = { changed: [], open: [] };
    for (const [i, table] of tables.entries()) {
      if ((await checksum(table, "READ UNCOMMITTED")) === before[i]) continue;
      const name = sourceTableName(table);
      if ((await checksum(table, "READ COMMITTED")) !== before[i]) activity.changed.push(name);
      else
        activity.open.push(
          `an open or prepared transaction (see information_schema.INNODB_TRX) has written to ${name}`,
        );
    }
    const logged = await withSession(pool, (session) => loggedTables(session, start), signal);
    activity.changed.push(...tables.map(sourceTableName).filter((name) => logged.has(name)));
    return activity;
  };
}

/** Names the tables that have row events after `start`. */
async function loggedTables(session: Session, { base, position }: LogEnd): Promise<Set<string>> {
  const end = (await endOfLog(session)).position;
  const tables = new Set<string>();
  for (let file = fileOf(position); file <= fileOf(end); file++) {
    const size = file === fileOf(end) ? byteOf(end) : Number.POSITIVE_INFINITY;
    for (let from = file === fileOf(position) ? byteOf(position) : FIRST_EVENT; from < size; ) {
      const { rows } = await session.query(
        `SHOW BINLOG EVENTS IN ${textLiteral(fileName(base, file))} FROM ${from} LIMIT ${EVENTS_PER_PAGE}`,
      );
      for (const [, , type, , , info] of rows)
        if (String(type) === "Table_map") tables.add(String(info).replace(/^table_id: \d+ \((.*)\)$/s, "$1"));
      if (rows.length < EVENTS_PER_PAGE) break;
      from = Number(rows.at(-1)![1]);
    }
  }
  return tables;
}
