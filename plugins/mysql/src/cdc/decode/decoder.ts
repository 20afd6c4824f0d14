import { crc32, inflateSync } from "node:zlib";
import { type ChangeLog, changedTable, DecodeError } from "@mqb/cdc";
import type { SourceTable } from "@mqb/sql/unstable";
import { parseFile, toPosition } from "../binlog-position.ts";
import { readQueryHeader, statementText } from "./query-event.ts";
import { Reader } from "./reader.ts";
import { RowDecoder, type Table, unchangedColumns } from "./rows.ts";
import { classifyStatement, type Statement } from "./statement.ts";
import { readTableMap, readTableName, type TableMap } from "./table-map.ts";
import { Tokens } from "./tokens.ts";
import { UNSUPPORTED_TYPES } from "./types.ts";

/** Event types. */
const QUERY = 2;
const ROTATE = 4;
const FORMAT_DESCRIPTION = 15;
const XID = 16;
const EXECUTE_LOAD_QUERY = 18;
const TABLE_MAP = 19;
const WRITE_ROWS_V1 = 23;
const DELETE_ROWS_V1 = 25;
const INCIDENT = 26;
const HEARTBEAT = 27;
const WRITE_ROWS = 30;
const DELETE_ROWS = 32;
const GTID = 33;
const ANONYMOUS_GTID = 34;
const XA_PREPARE = 38;
const PARTIAL_UPDATE_ROWS = 39;
const TRANSACTION_PAYLOAD = 40;
const HEARTBEAT_2 = 41;
const GTID_TAGGED = 42;
const MARIADB_GTID = 162;
const QUERY_COMPRESSED = 165;
const WRITE_ROWS_COMPRESSED_V1 = 166;
const DELETE_ROWS_COMPRESSED_V1 = 168;
const WRITE_ROWS_COMPRESSED = 169;
const DELETE_ROWS_COMPRESSED = 171;
/** Events without row data: server stops, statement variables, loaded files, annotations and GTID lists. */
const IGNORED_EVENTS = new Set([1, 3, 5, 9, 11, 13, 14, 17, 28, 29, 35, 36, 37, 160, 161, 163, 164]);

const HEADER_BYTES = 19;
const CHECKSUM = 4;
/** The fixed fields that `EXECUTE_LOAD_QUERY` adds to a query event. */
const LOAD_HEADER_BYTES = 13;
/** Flags of an event's header. */
const USES_TEMPORARY_TABLE = 0x4;
const IGNORABLE = 0x80;
/** A flag of rows events. No foreign key action runs in such a session. */
const NO_FOREIGN_KEY_CHECKS = 0x2;
const MAX_OFFSET = 0xffff_ffff;
const [INSERT, UPDATE, DELETE] = [0, 1, 2] as const;
/** Rows of a larger transaction are delivered before its commit event arrives. */
export const MAX_OPEN_BYTES = 2 * 1024 * 1024;

/** Selects tables and resolves their columns. */
export interface DecoderHost {
  wants(schema: string, table: string): boolean;
  /** Returns the table if its columns are resolved, or for a mirror the reason why they cannot be decoded. */
  tableOf(map: TableMap): Table | string | undefined;
  /** Columns may have changed. */
  invalidateColumns(): void;
  charsetOf(collation: number): string | undefined;
  /** Reports a change without row data, which must end a stream that is not a mirror. */
  unsupported(reason: string): void;
  /** Pauses the stream after the current event. */
  waitFor(work: Promise<void>): void;
  /** Reports that the delivered changes differ from what happened to the tables. The stream continues. */
  diverged(reason: string): void;
}

/** A delete, or an update with a test for the columns that it may have changed, by name in lower case. */
export type ParentChange = "delete" | ((column: string) => boolean);

/** Receives the events after which a mirror may have to copy a table again. */
export interface MirrorHooks {
  /** A transaction or a standalone statement begins. */
  begin(): void;
  /**
   * A statement may write rows of this table, whether or not it is selected.
   * @param key The names of its key columns, separated by commas, if the event was read that far.
   */
  opened(table: SourceTable, key: string | undefined, position: bigint): void;
  /** Whether a change of the table can run a foreign key action that the log omits. */
  isParent(table: SourceTable): boolean;
  parentChanged(table: SourceTable, change: ParentChange, position: bigint): void;
  /** Rows of this table, or else of any table, have changed without usable events. */
  undescribed(table: SourceTable | undefined, reason: string, position: bigint): void;
  /** The open transaction ends without a commit. */
  rolledBack(position: bigint): void;
  /** The open transaction is an XA transaction whose outcome follows later. */
  prepared(position: bigint): void;
  /** No further event may be decoded until the returned promise resolves. */
  statement(statement: Statement, position: bigint): Promise<void> | undefined;
  /** Returns a name as the catalog spells it. */
  nameOf(table: SourceTable): SourceTable;
}

/** A table map event of a table that is selected, or that a mirror watches for cascades. */
interface Mapped {
  readonly map: TableMap;
  readonly key: string;
  readonly isSelected: boolean;
}

interface RowsFormat {
  readonly version: 1 | 2;
  readonly isCompressed?: boolean;
  /** JSON values are logged as differences. */
  readonly isPartial?: boolean;
}

/** Decodes binary log events into a change log. */
export class Decoder {
  /** A table whose columns must be known before the next event is read. */
  unknown: TableMap | undefined;
  /** The time of the last event, in Unix seconds. */
  time = 0;
  private readonly log: ChangeLog;
  private readonly rows: RowDecoder;
  private readonly host: DecoderHost;
  private readonly mirror: MirrorHooks | undefined;
  private readonly isMariaDb: boolean;
  private readonly storesLowerCase: boolean;
  private hasChecksums: boolean;
  private file: number;
  private byte: number;
  /** By table id; `undefined` for a table whose rows are ignored. */
  private readonly tables = new Map<number, Mapped | undefined>();
  /** By the bytes of the table map event, which every statement repeats. */
  private readonly maps = new Map<string, Mapped>();
  private gtidChunk: unknown;
  private begin = 0n;
  private gtid: string | undefined;
  /** A multi-statement transaction is open. */
  private isInTransaction = false;
  /** The name in the last `XA END`. */
  private xid = "";
  /** The open XA transactions that this stream has read, and of which it has delivered no row. */
  private readonly unselectedXids = new Set<string>();
  private ordinal = 0;
  private openBytes = 0;

  constructor(
    log: ChangeLog,
    host: DecoderHost,
    setup: {
      readonly isMariaDb: boolean;
      readonly hasChecksums: boolean;
      readonly lowerCaseNames?: number;
      readonly splitsKeyChange: boolean;
      readonly mirror?: MirrorHooks | undefined;
      readonly file: number;
      readonly byte: number;
    },
  ) {
    this.log = log;
    this.rows = new RowDecoder(log, setup.splitsKeyChange, setup.mirror !== undefined);
    this.mirror = setup.mirror;
    this.host = host;
    this.isMariaDb = setup.isMariaDb;
    this.storesLowerCase = setup.lowerCaseNames === 1;
    this.hasChecksums = setup.hasChecksums;
    this.file = setup.file;
    this.byte = setup.byte;
  }

  /** Decodes `bytes[at .. end)`. If that sets `unknown`, resolve the table before the next event. */
  event(bytes: Buffer, at: number, end: number): void {
    if (end - at < HEADER_BYTES) throw new DecodeError("truncated event");
    const type = bytes[at + 4]!;
    const time = bytes.readUInt32LE(at);
    this.log.timeMs = time * 1000;
    if (bytes.readUInt32LE(at + 9) !== end - at) throw new DecodeError("wrong event size");
    const flags = bytes.readUInt16LE(at + 17);
    if (type === FORMAT_DESCRIPTION) {
      // The checksum algorithm precedes the checksum.
      this.hasChecksums = bytes[end - CHECKSUM - 1] === 1;
    }
    let limit = end;
    if (this.hasChecksums || type === FORMAT_DESCRIPTION) {
      limit = end - CHECKSUM;
      if (limit < at + HEADER_BYTES) throw new DecodeError("truncated event");
      if (this.hasChecksums && crc32(bytes.subarray(at, limit)) !== bytes.readUInt32LE(limit))
        throw new DecodeError("an event with a wrong checksum");
    }
    const next = bytes.readUInt32LE(at + 13);
    if (time > 0) this.time = time;
    const body = new Reader(bytes, at + HEADER_BYTES, limit);
    if (type === ROTATE) return void this.rotate(body);
    if (type === HEARTBEAT || type === HEARTBEAT_2) return;
    // Artificial events have no position.
    if (next > 0) this.byte = this.offsetAfter(end - at, next);
    this.read(type, flags, body, bytes.readUInt32LE(at + 5));
    if (!this.log.isOpen) this.log.reached(this.position);
  }

  get position(): bigint {
    return toPosition(this.file, Math.min(this.byte, MAX_OFFSET));
  }

  private read(type: number, flags: number, body: Reader, serverId: number): void {
    switch (type) {
      case FORMAT_DESCRIPTION:
        this.rollback();
        this.invalidateColumns();
        this.tables.clear();
        return;
      case MARIADB_GTID: {
        const number = body.long();
        const domain = body.int(4);
        const isStandalone = (body.byte() & 1) !== 0;
        return void this.start(`${domain}-${serverId}-${number}`, !isStandalone);
      }
      case GTID: {
        body.byte();
        const hex = body.slice(16).toString("hex");
        const source = hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
        return void this.start(`${source}:${body.long()}`, false);
      }
      case ANONYMOUS_GTID:
      case GTID_TAGGED:
        return void this.start(undefined, false);
      case QUERY:
      case QUERY_COMPRESSED:
      case EXECUTE_LOAD_QUERY:
        return void this.query(type, flags, body);
      case XID:
        return void this.commit();
      case XA_PREPARE:
        return void this.prepare(body.byte() !== 0);
      case TABLE_MAP:
        return void this.map(body);
      case INCIDENT:
        return void this.undescribed(undefined, "an incident: the server has lost events");
      case PARTIAL_UPDATE_ROWS:
        return void this.change(UPDATE, body, { version: 2, isPartial: true });
      case TRANSACTION_PAYLOAD:
        this.undescribed(undefined, "a compressed transaction");
        return void this.commit();
      default:
    }
    if (type >= WRITE_ROWS_V1 && type <= DELETE_ROWS_V1)
      return void this.change(type - WRITE_ROWS_V1, body, { version: 1 });
    if (type >= WRITE_ROWS && type <= DELETE_ROWS) return void this.change(type - WRITE_ROWS, body, { version: 2 });
    if (type >= WRITE_ROWS_COMPRESSED_V1 && type <= DELETE_ROWS_COMPRESSED_V1)
      return void this.change(type - WRITE_ROWS_COMPRESSED_V1, body, { version: 1, isCompressed: true });
    if (type >= WRITE_ROWS_COMPRESSED && type <= DELETE_ROWS_COMPRESSED)
      return void this.change(type - WRITE_ROWS_COMPRESSED, body, { version: 2, isCompressed: true });
    if (IGNORED_EVENTS.has(type) || (flags & IGNORABLE) !== 0) return;
    throw new DecodeError(`an event of unknown type ${type}`);
  }

  /** An event holds only the low 32 bits of its offset in a file over 4 GiB. */
  private offsetAfter(size: number, low: number): number {
    const sum = this.byte + size;
    return sum >>> 0 === low ? sum : low;
  }

  private rotate(body: Reader): void {
    const byte = Number(body.long());
    const name = body.bytes.toString("utf8", body.at, body.end);
    const file = parseFile(name);
    if (!file) throw new DecodeError(`a log file without a number: ${name}`);
    this.file = file.number;
    this.byte = byte;
    if (!this.log.isOpen) this.log.reached(this.position);
  }

  private start(gtid: string | undefined, isInTransaction: boolean): void {
    this.rollback();
    this.gtid = gtid;
    this.gtidChunk = undefined;
    this.isInTransaction = isInTransaction;
    this.begin = this.position;
    this.ordinal = 0;
    this.openBytes = 0;
    this.log.begin();
    this.mirror?.begin();
  }

  /** Discards a transaction that was rolled back, or that a server crash left incomplete. */
  private rollback(): void {
    if (!this.log.isOpen) return;
    const wasDelivered = this.log.discard();
    if (this.mirror) this.mirror.rolledBack(this.begin);
    else if (wasDelivered)
      this.host.diverged("the server rolled back a large transaction after part of it was delivered");
  }

  private prepare(isOnePhase: boolean): void {
    if (!isOnePhase) this.mirror?.prepared(this.begin);
    if (isOnePhase || this.ordinal > 0) this.unselectedXids.delete(this.xid);
    this.commit();
  }

  private commit(): void {
    if (!this.log.isOpen) return;
    this.log.release(this.begin);
    this.log.commit(this.position);
    this.isInTransaction = false;
  }

  private query(type: number, flags: number, body: Reader): void {
    const header = readQueryHeader(body, type === EXECUTE_LOAD_QUERY ? LOAD_HEADER_BYTES : 0);
    const rest = body.slice(body.left);
    const charset = header.collation === undefined ? undefined : this.host.charsetOf(header.collation);
    const sql = statementText(type === QUERY_COMPRESSED ? inflated(rest) : rest, charset);
    // MySQL starts every transaction with this statement.
    const statement: Statement =
      sql === "BEGIN" ? { kind: "begin" } : classifyStatement(Tokens.of(sql, header), header.defaultSchema);
    switch (statement.kind) {
      case "begin":
        if (!this.log.isOpen) this.start(undefined, true);
        this.isInTransaction = true;
        return;
      case "commit":
        return void this.commit();
      case "rollback":
        this.rollback();
        this.isInTransaction = false;
        return;
      case "truncate":
        this.truncate(statement.table, (flags & USES_TEMPORARY_TABLE) !== 0);
        break;
      default: {
        const lookup = this.mirror?.statement(statement, this.position);
        if (lookup) this.host.waitFor(lookup);
        if (!this.mirror) this.report(statement);
        if (statement.kind === "schema" || statement.kind === "unreadable") this.invalidateColumns();
      }
    }
    if (!this.isInTransaction) this.commit();
  }

  /** Reports a statement whose changes a stream cannot deliver. */
  private report(statement: Statement): void {
    const { host } = this;
    const isSelected = "tables" in statement && statement.tables.some(({ schema, table }) => host.wants(schema, table));
    if (statement.kind === "write" && isSelected)
      host.unsupported("a statement was written instead of rows; binlog_format was not ROW in its session");
    if (statement.kind === "unreadable") host.unsupported("a statement whose tables cannot be determined");
    if (statement.kind === "schema" && statement.movesRows && isSelected)
      host.diverged("a statement changed the rows of a partition, which produces no change events");
    if (statement.kind === "rollback to" && this.ordinal > 0)
      host.diverged("a transaction was rolled back to a savepoint, but all of its logged changes were delivered");

    if (statement.kind === "xa end") {
      this.xid = statement.name;
      this.unselectedXids.add(this.xid);
    }
    if (statement.kind === "xa commit") this.unselectedXids.delete(statement.name);
    // This includes a transaction that was prepared before the stream began, because an earlier run may have delivered it.
    if (statement.kind === "xa rollback" && !this.unselectedXids.delete(statement.name))
      host.diverged("an XA transaction was rolled back, but rows are delivered when it is prepared");
  }

  private undescribed(table: SourceTable | undefined, what: string): void {
    if (this.mirror) this.mirror.undescribed(table, `the log has ${what}`, this.position);
    else this.host.unsupported(what);
  }

  private invalidateColumns(): void {
    this.maps.clear();
    this.host.invalidateColumns();
  }

  /** A session without row logging also logs the truncation of a temporary table, which can hide a real one. */
  private truncate(written: SourceTable, isTemporary: boolean): void {
    const { schema, table } = this.mirror?.nameOf(written) ?? written;
    const name = this.storesLowerCase
      ? { schema: schema.toLowerCase(), table: table.toLowerCase() }
      : { schema, table };
    if (!this.host.wants(name.schema, name.table)) return;
    if (isTemporary) return void this.mirror?.undescribed(name, "a table of its name was truncated", this.position);
    if (!this.log.isOpen) this.start(undefined, false);
    this.rows.truncate(changedTable(name, []), this.ordinal++);
    this.recordGtid();
  }

  private map(body: Reader): void {
    const number = body.int(6);
    body.take(2);
    const bytes = body.bytes.toString("latin1", body.at, body.end);
    let mapped = this.maps.get(bytes);
    if (!mapped) {
      const name = readTableName(body);
      const isSelected = this.host.wants(name.schema, name.table);
      if (!isSelected && !this.mirror?.isParent(name)) {
        this.mirror?.opened(name, undefined, this.begin);
        return void this.tables.set(number, undefined);
      }
      const map = readTableMap(name, body, this.isMariaDb);
      const key = map.columns.filter(({ isKey }) => isKey).map((column) => column.name);
      mapped = { map, key: key.join(), isSelected };
      this.maps.set(bytes, mapped);
    }
    this.tables.set(number, mapped);
    this.mirror?.opened(mapped.map, mapped.key, this.begin);
    if (mapped.isSelected && !this.host.tableOf(mapped.map)) this.unknown = mapped.map;
  }

  private change(operation: number, body: Reader, { version, isCompressed, isPartial }: RowsFormat): void {
    const number = body.int(6);
    const flags = body.int(2);
    if (version === 2) {
      const extra = body.int(2);
      body.take(extra - 2);
    }
    if (!this.tables.has(number)) {
      // A dummy event that only ends its statement.
      if (number === 0xff_ffff) return;
      throw new DecodeError("rows without a table map event");
    }
    const mapped = this.tables.get(number);
    if (!mapped) return;
    const { map } = mapped;
    const count = body.length();
    if (count !== map.columns.length) throw new DecodeError("wrong number of columns");
    let isComplete = !isPartial;
    for (let left = operation === UPDATE ? 2 : 1; left > 0; left--)
      if (!isFull(body.slice((count + 7) >> 3), count)) isComplete = false;
    const rest = body.slice(body.left);
    const rows = isCompressed ? inflated(rest) : rest;
    if (operation !== INSERT && (flags & NO_FOREIGN_KEY_CHECKS) === 0 && this.mirror?.isParent(map))
      this.mirror.parentChanged(map, operation === DELETE ? "delete" : updateOf(map, rows, isComplete), this.begin);
    if (mapped.isSelected) this.deliver(operation, map, isComplete ? rows : undefined);
  }

  /** @param rows Absent if they lack values. */
  private deliver(operation: number, map: TableMap, rows: Buffer | undefined): void {
    const table = this.host.tableOf(map);
    if (!table) throw new DecodeError("rows of a table whose columns are not known");
    if (typeof table === "string") return void this.mirror?.undescribed(map, table, this.begin);
    if (table.isSequence) return;
    if (rows) this.write(operation, table, rows);
    else
      this.undescribed(
        map,
        "rows without all of their values; a session changed binlog_row_image or binlog_row_value_options",
      );
  }

  private write(operation: number, table: Table, bytes: Buffer): void {
    const { rows, log } = this;
    const end = bytes.length;
    if (!log.isOpen) this.start(undefined, true);
    const before = log.unread;
    for (let at = 0; at < end; ) {
      if (operation === UPDATE) {
        const { next, changes } = rows.update(table, bytes, at, end, this.ordinal);
        this.ordinal += changes;
        at = next;
      } else {
        at =
          operation === INSERT
            ? rows.insert(table, bytes, at, end, this.ordinal)
            : rows.remove(table, bytes, at, end, this.ordinal);
        this.ordinal++;
      }
      this.recordGtid();
    }
    this.openBytes += log.unread - before;
    if (this.openBytes <= MAX_OPEN_BYTES) return;
    log.release(this.begin);
    this.openBytes = 0;
  }

  private recordGtid(): void {
    const { gtid } = this;
    const { last } = this.log;
    if (gtid === undefined || last === this.gtidChunk) return;
    this.gtidChunk = last;
    (last.transactionIds ??= new Map()).set(this.begin, gtid);
  }
}

function updateOf(map: TableMap, rows: Buffer, isComplete: boolean): ParentChange {
  if (!isComplete || map.columns.some(({ type }) => UNSUPPORTED_TYPES.has(type))) return () => true;
  const unchanged = unchangedColumns(map, rows);
  return (column) => !unchanged.has(column);
}

function isFull(bitmap: Buffer, count: number): boolean {
  for (let i = 0; i < count; i++) if ((bitmap[i >> 3]! & (1 << (i & 7))) === 0) return false;
  return true;
}

/** MariaDB's format: the size of the length, the length and the zlib stream. */
function inflated(bytes: Buffer): Buffer {
  const head = bytes[0] ?? 0;
  const size = head & 7;
  if ((head & 0x80) === 0 || bytes.length < 1 + size) throw new DecodeError("unknown compression format");
  const length = bytes.readUIntBE(1, size);
  const whole = inflateSync(bytes.subarray(1 + size), { maxOutputLength: Math.max(1, length) });
  if (whole.length !== length) throw new DecodeError("wrong decompressed length");
  return whole;
}
