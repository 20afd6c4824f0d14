import { crc32, inflateSync } from "node:zlib";
import { type ChangedTable, type ChangeLog, changedTable, DecodeError } from "@mqb/cdc";
import { parseFile, toPosition } from "../binlog-position.ts";
import { Reader } from "./reader.ts";
import { RowDecoder, type Table } from "./rows.ts";
import { statementKind } from "./statement.ts";
import { readTableMap, readTableName, type TableMap } from "./table-map.ts";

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
/** Events without row data: server stops, statement variables, annotations and GTID lists. */
const IGNORED_EVENTS = new Set([1, 3, 5, 13, 14, 17, 28, 29, 35, 36, 37, 160, 161, 163, 164]);

const HEADER_BYTES = 19;
const CHECKSUM = 4;
const IGNORABLE = 0x80;
const MAX_OFFSET = 0xffff_ffff;
const [INSERT, UPDATE, DELETE] = [0, 1, 2] as const;
/** Rows of a larger transaction are delivered before its commit event arrives. */
export const MAX_OPEN_BYTES = 2 * 1024 * 1024;

/** Selects tables and resolves their columns. */
export interface DecoderHost {
  wants(schema: string, table: string): boolean;
  /** Returns the table if its columns are resolved. */
  tableOf(map: TableMap): Table | undefined;
  /** Columns may have changed. */
  invalidateColumns(): void;
  /** Reports a change without row data. Throws if that must end the stream. */
  unsupported(
    reason: "statement" | "load" | "incident" | "partial" | "compressed",
    text: string,
    defaultSchema?: string,
  ): void;
  warn(message: string): void;
}

/** Receives the events after which a mirror may have to copy a table again. */
export interface MirrorHooks {
  schemaChanged(defaultSchema: string, sql: string, position: bigint): void;
  rowsChanged(table: ChangedTable, change: "delete" | "update" | "key update", position: bigint): void;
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
  private hasChecksums: boolean;
  private file: number;
  private byte: number;
  /** By table id; `undefined` for a table that is not selected. */
  private readonly tables = new Map<number, TableMap | undefined>();
  /** By the bytes of the table map event, which every statement repeats. */
  private readonly maps = new Map<string, TableMap>();
  private gtidChunk: unknown;
  private begin = 0n;
  private gtid: string | undefined;
  /** A multi-statement transaction is open. */
  private isInTransaction = false;
  private ordinal = 0;
  private openBytes = 0;

  constructor(
    log: ChangeLog,
    host: DecoderHost,
    setup: {
      readonly isMariaDb: boolean;
      readonly hasChecksums: boolean;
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
    this.hasChecksums = setup.hasChecksums;
    this.file = setup.file;
    this.byte = setup.byte;
  }

  /** Decodes `bytes[at .. end)`. If that sets `unknown`, resolve the table before the next event. */
  event(bytes: Buffer, at: number, end: number): void {
    if (end - at < HEADER_BYTES) throw new DecodeError("truncated event");
    const type = bytes[at + 4]!;
    const time = bytes.readUInt32LE(at);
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
        return void this.query(body);
      case QUERY_COMPRESSED:
        return void this.query(body, true);
      case XID:
        return void this.commit();
      case XA_PREPARE:
        this.host.warn("rows of an XA transaction are delivered when it is prepared, even if it is later rolled back");
        return void this.commit();
      case TABLE_MAP:
        return void this.map(body);
      case EXECUTE_LOAD_QUERY:
        return void this.host.unsupported("load", "LOAD DATA");
      case INCIDENT:
        return void this.host.unsupported("incident", "an incident: the server has lost events");
      case PARTIAL_UPDATE_ROWS:
        return void this.host.unsupported("partial", "a partial JSON update");
      case TRANSACTION_PAYLOAD:
        return void this.host.unsupported("compressed", "a compressed transaction");
      default:
    }
    if (type >= WRITE_ROWS_V1 && type <= DELETE_ROWS_V1) return void this.change(type - WRITE_ROWS_V1, body, 1, false);
    if (type >= WRITE_ROWS && type <= DELETE_ROWS) return void this.change(type - WRITE_ROWS, body, 2, false);
    if (type >= WRITE_ROWS_COMPRESSED_V1 && type <= DELETE_ROWS_COMPRESSED_V1)
      return void this.change(type - WRITE_ROWS_COMPRESSED_V1, body, 1, true);
    if (type >= WRITE_ROWS_COMPRESSED && type <= DELETE_ROWS_COMPRESSED)
      return void this.change(type - WRITE_ROWS_COMPRESSED, body, 2, true);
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
  }

  /** Discards a transaction that a server crash left incomplete. */
  private rollback(): void {
    if (this.log.isOpen && this.log.discard())
      this.host.warn("the server rolled back a large transaction after part of it was delivered");
  }

  private commit(): void {
    if (!this.log.isOpen) return;
    this.log.release(this.begin);
    this.log.commit(this.position);
    this.isInTransaction = false;
  }

  private query(body: Reader, isCompressed = false): void {
    body.take(8);
    const schemaSize = body.byte();
    body.take(2);
    body.take(body.int(2));
    const schema = body.slice(schemaSize).toString();
    body.take(1);
    const rest = body.slice(body.left);
    const sql = (isCompressed ? inflated(rest) : rest).toString();
    const statement = statementKind(sql);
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
      case "savepoint":
        this.host.warn("a transaction was rolled back to a savepoint, but all of its logged changes were delivered");
        return;
      case "rows":
        this.host.unsupported("statement", sql, schema);
        break;
      case "truncate": {
        const name = { schema: statement.schema ?? schema, table: statement.table };
        if (this.host.wants(name.schema, name.table)) this.truncate(name);
        this.invalidateColumns();
        break;
      }
      case "partition":
        if (this.mirror) this.mirror.schemaChanged(schema, sql, this.position);
        else this.host.warn("a statement changed the rows of a partition, which produces no change events");
        this.invalidateColumns();
        break;
      case "other":
        this.mirror?.schemaChanged(schema, sql, this.position);
        this.invalidateColumns();
        break;
      default:
    }
    if (!this.isInTransaction) this.commit();
  }

  private invalidateColumns(): void {
    this.maps.clear();
    this.host.invalidateColumns();
  }

  private truncate({ schema, table }: { readonly schema: string; readonly table: string }): void {
    if (!this.log.isOpen) this.start(undefined, false);
    this.rows.truncate(changedTable({ schema, table }, []), this.ordinal++);
    this.recordGtid();
  }

  private map(body: Reader): void {
    const number = body.int(6);
    body.take(2);
    const key = body.bytes.toString("latin1", body.at, body.end);
    let map = this.maps.get(key);
    if (!map) {
      const name = readTableName(body);
      if (!this.host.wants(name.schema, name.table)) return void this.tables.set(number, undefined);
      map = readTableMap(name, body, this.isMariaDb);
      this.maps.set(key, map);
    }
    this.tables.set(number, map);
    if (!this.host.tableOf(map)) this.unknown = map;
  }

  private change(operation: number, body: Reader, version: 1 | 2, isCompressed: boolean): void {
    const number = body.int(6);
    body.take(2);
    if (version === 2) {
      const extra = body.int(2);
      body.take(extra - 2);
    }
    if (!this.tables.has(number)) {
      // A dummy event that only ends its statement.
      if (number === 0xff_ffff) return;
      throw new DecodeError("rows without a table map event");
    }
    const map = this.tables.get(number);
    if (!map) return;
    const table = this.host.tableOf(map);
    if (!table) throw new DecodeError("rows of a table whose columns are not known");
    if (table.isSequence) return;
    const count = body.length();
    if (count !== table.columns.length) throw new DecodeError("wrong number of columns");
    const bitmap = (count + 7) >> 3;
    for (let left = operation === UPDATE ? 2 : 1; left > 0; left--)
      if (!isFull(body.slice(bitmap), count)) this.host.unsupported("partial", "rows without all of their columns");
    const rows = isCompressed ? inflated(body.slice(body.left)) : body.bytes;
    const [from, to] = isCompressed ? [0, rows.length] : [body.at, body.end];
    this.write(operation, table, rows, from, to);
  }

  private write(operation: number, table: Table, bytes: Buffer, from: number, end: number): void {
    const { rows, log } = this;
    if (!log.isOpen) this.start(undefined, true);
    if (operation === DELETE) this.mirror?.rowsChanged(table, "delete", this.begin);
    const before = log.unread;
    for (let at = from; at < end; ) {
      if (operation === UPDATE) {
        const { next, changes, movesKey } = rows.update(table, bytes, at, end, this.ordinal);
        this.mirror?.rowsChanged(table, movesKey ? "key update" : "update", this.begin);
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
