import { changedTable, INSERT, RowIndexer, type SnapshotOutput, type SnapshotReader, type TableScan } from "@mqb/cdc";
import { compileFields, isJsonObject, JsonNumber, parseJson } from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { sourceTableName, valueOptionsOf } from "@mqb/sql/unstable";
import { describe, type MysqlTable, nameOf } from "../catalog.ts";
import type { Session } from "../client/session.ts";
import { selectInOrder, selectList } from "../source/pages.ts";
import { JsonRows } from "../values/json-rows.ts";
import { formatPosition, metadataNames } from "./binlog-position.ts";
import { sourceName } from "./config.ts";
import type { Resources } from "./resources.ts";
import { classifyCdcError, committedEnd, endAt, type LogEnd } from "./server.ts";
import { findSelectedTables, tablePatterns } from "./tables.ts";

const ONE_YEAR_SECS = 31_536_000;
const PAGE_BYTES = 128 * 1024;

/**
 * Begins a transaction that sees one state of all tables, and returns its log position. On MariaDB the position is
 * exact. On MySQL it is the end of the log just before, so some of the following changes may be in the snapshot.
 */
export async function beginSnapshot(session: Session, signal: AbortSignal): Promise<LogEnd> {
  const before = await committedEnd(session, signal);
  // A slow sink must not end the snapshot.
  await session.query(`SET wait_timeout = ${ONE_YEAR_SECS}`);
  await session.query("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  await session.query("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY");
  if (!session.isMariaDb) return before;
  const { rows } = await session.query("SHOW STATUS LIKE 'binlog_snapshot_%'");
  const status = new Map(rows.map(([name, value]) => [String(name).toLowerCase(), String(value)]));
  const [file, offset] = [status.get("binlog_snapshot_file"), status.get("binlog_snapshot_position")];
  return file && offset ? endAt(file, offset) : before;
}

/**
 * Holds a session with a snapshot until the reader is closed.
 * @param begin Begins the transaction, and returns the position of its rows.
 * @param locked The quoted tables that `begin` locks. Every table that is read is added.
 */
export function openSnapshot(
  resources: Resources,
  begin: (session: Session) => Promise<LogEnd>,
  locked = new Set<string>(),
): Promise<{ readonly reader: SnapshotReader; readonly start: LogEnd }> {
  const { config, target } = resources;
  const isMirror = resources.consume === "mirror";
  const source = sourceName(config);
  return new Promise((resolve, reject) => {
    const held: Promise<void> = resources
      .withSession(async (session) => {
        const start = await begin(session).catch((error: unknown) => {
          // The transaction may be open.
          discard(session);
          throw error;
        });
        const scanner = new TableScanner(resources, session, isMirror);
        const stopYielding = session.locks.yieldToWaiters({ tables: () => locked, inTransaction: true });
        await new Promise<void>((release) => {
          const reader: SnapshotReader = {
            position: start.position,
            fields: resources.fieldOptions(metadataNames(start.base)),
            status: { target, details: { source } },
            read(scan, output) {
              locked.add(nameOf({ ...scan, written: scan.table }));
              return scanner.read(scan, output);
            },
            resumeKey: (table, payload) => scanner.resumeKey(sourceTableName(table), payload),
            classify: (error) => classifyCdcError(error, target, formatPosition(start.base, start.position)),
            close() {
              release();
              return held;
            },
          };
          resolve({ reader, start });
        });
        stopYielding();
        if (scanner.isReading || session.lost) discard(session);
        else await session.query("ROLLBACK").catch(() => discard(session));
      })
      .catch(reject);
  });
}

function discard(session: Session): void {
  session.lost ??= new Error("the snapshot was closed");
  session.destroy();
}

/** Streams each table with one SELECT, which needs no key. */
class TableScanner {
  isReading = false;
  private readonly resources: Resources;
  private readonly session: Session;
  private readonly isMirror: boolean;
  /** The key column of each table that is read in key order. */
  private readonly cursors = new Map<string, string>();

  constructor(resources: Resources, session: Session, isMirror: boolean) {
    this.resources = resources;
    this.session = session;
    this.isMirror = isMirror;
  }

  async read(scan: TableScan, output: SnapshotOutput): Promise<void> {
    const { session } = this;
    const name = sourceTableName(scan);
    this.isReading = true;
    const patterns = await tablePatterns(session, this.resources.config);
    const [table] = (await findSelectedTables(session, patterns, (candidate) => sourceTableName(candidate) === name))
      .tables;
    const info = table && (await describe(session, { schema: scan.schema, table: scan.table, written: name }));
    // The table may have been dropped.
    if (info) await this.stream(scan, info, table.key, output);
    this.isReading = false;
  }

  resumeKey(table: string, payload: Buffer): string | undefined {
    const cursor = this.cursors.get(table);
    if (cursor === undefined) return undefined;
    const record = parseJson(payload);
    const value = isJsonObject(record) ? record.get(cursor) : undefined;
    return value instanceof JsonNumber ? value.text : String(value);
  }

  private async stream(
    scan: TableScan,
    info: MysqlTable,
    key: readonly string[],
    output: SnapshotOutput,
  ): Promise<void> {
    const { session } = this;
    // A mirror restarts an interrupted table, so it needs no order.
    const orderBy = this.isMirror || key.length > 1 ? undefined : key[0];
    const ordered = orderBy === undefined ? undefined : selectInOrder(info, orderBy, scan.after, this.resources.target);
    const sql = ordered ?? `SELECT ${selectList(info.columns)} FROM ${info.sql}`;
    if (ordered !== undefined) this.cursors.set(sourceTableName(scan), orderBy!);
    const options = valueOptionsOf(this.resources.config);
    const memory = new GrowingBuffer(2 * PAGE_BYTES);
    const append = pageAppender(scan, key, output);
    let page = new JsonRows(info.columns, options, memory);
    await session.rows(sql, {
      row(bytes, at, end) {
        page.row(bytes, at, end);
        if (page.size < PAGE_BYTES) return;
        append(page);
        memory.length = 0;
        page = new JsonRows(info.columns, options, memory);
        if (!output.log.isFull) return;
        session.pause();
        // If the consumer is closed instead, the session is destroyed.
        output.drained().then(
          () => session.resume(),
          () => {},
        );
      },
    });
    append(page);
  }
}

function pageAppender(scan: TableScan, key: readonly string[], output: SnapshotOutput): (page: JsonRows) => void {
  const table = changedTable(scan, key);
  const finder = key.length > 0 ? compileFields(key.map((name) => [name])) : undefined;
  const indexer = new RowIndexer(output.log);
  return (page) =>
    output.append((nextOrdinal) => {
      const { bytes, starts, ends } = page.slab();
      for (const [row, start] of starts.entries()) {
        const end = ends[row]!;
        finder?.find(bytes, start, end);
        const keyBytes = key.reduce((sum, _, i) => sum + finder!.ends[i]! - finder!.starts[i]! + 1, 0);
        const chunk = output.log.reserve(end - start + keyBytes + 16);
        const offset = chunk.front - start;
        chunk.bytes.set(bytes.subarray(start, end), chunk.front);
        for (let i = 0; i < key.length; i++) {
          indexer.keyRanges[2 * i] = finder!.starts[i]! + offset;
          indexer.keyRanges[2 * i + 1] = finder!.ends[i]! + offset;
        }
        indexer.finish(chunk, table, INSERT, end + offset, nextOrdinal(), 2 * key.length);
      }
    });
}
