import { type ChangeLog, DecodeError } from "@mqb/cdc";
import { ValueForms } from "../../values/forms.ts";
import { FieldReader, type Relation, type RelationMessage, readDescription, relationOf } from "./relation.ts";
import type { RepeatedMoves } from "./repeated-moves.ts";
import { OLD_KEY, RowDecoder } from "./rows.ts";
import type { Spool, Spools } from "./spool.ts";

/** The memory limit for an open transaction. The rest is spooled to a file until the commit. */
export const MAX_OPEN_BYTES = 2 * 1024 * 1024;

/** Message types. */
const BEGIN = 66;
const COMMIT = 67;
const INSERT = 73;
const UPDATE = 85;
const DELETE = 68;
const TRUNCATE = 84;
const RELATION = 82;
const TYPE = 89;
const ORIGIN = 79;
const MESSAGE = 77;
const STREAM_START = 83;
const STREAM_STOP = 69;
const STREAM_ABORT = 65;
const STREAM_COMMIT = 99;
/** The offsets of the commit time in these messages. */
const BEGIN_TIME = 9;
const STREAM_COMMIT_TIME = 22;

/** A committed transaction with spooled messages. */
export interface Replay {
  readonly spool: Spool;
  readonly lsn: bigint;
  ordinal: number;
}

/**
 * Decodes pgoutput versions 1 and 2: https://www.postgresql.org/docs/current/protocol-logicalrep-message-formats.html
 * Streamed and large transactions are spooled to files until they commit.
 */
export class Decoder {
  /** Set when a spooled transaction has committed. Replay it before the next message. */
  replay: Replay | undefined;
  /** Set when the catalog must be queried before the next message, for column types or the primary key, or by a mirror. */
  pendingRelation: RelationMessage | undefined;
  private readonly types: ValueForms;
  private readonly isMirror: boolean;
  private readonly log: ChangeLog;
  private readonly rows: RowDecoder;
  private readonly spools: Spools;
  private readonly relations = new Map<number, Relation>();
  private readonly moves: RepeatedMoves | undefined;
  /** The position of the open transaction's commit. */
  private commitLsn = 0n;
  private lastOid = -1;
  private last: Relation | undefined;
  private ordinal = 0;
  private unreadAtBegin = 0;
  /** The spool of the open transaction, once it is large. */
  private overflow: Spool | undefined;
  /** The id of the transaction whose stream segment is being read, or 0. */
  private streamedXid = 0;
  private readonly streamSpools = new Map<number, Spool>();

  constructor(
    log: ChangeLog,
    spools: Spools,
    splitsKeyChange: boolean,
    types: ValueForms = new ValueForms(),
    isMirror = false,
    moves?: RepeatedMoves,
  ) {
    this.moves = moves;
    this.isMirror = isMirror;
    this.types = types;
    this.log = log;
    this.spools = spools;
    this.rows = new RowDecoder(log, splitsKeyChange);
  }

  /** Decodes `bytes[at .. end)`. Throws a `DecodeError` if it is malformed. */
  message(bytes: Buffer, at: number, end: number): void {
    if (at >= end) throw new DecodeError("an empty message");
    const kind = bytes[at]!;
    if (this.streamedXid !== 0 && kind !== STREAM_STOP) return void this.spoolSegment(bytes, at, end);
    switch (kind) {
      case INSERT:
      case UPDATE:
      case DELETE:
      case TRUNCATE:
        return void this.change(bytes, at, end);
      case BEGIN:
        this.commitLsn = readBegin(new FieldReader(bytes, at + 1, end));
        if (this.log.isOpen) throw new DecodeError("nested transaction");
        this.log.begin();
        this.log.timeMs = timeAt(bytes, at + BEGIN_TIME);
        this.ordinal = 0;
        this.unreadAtBegin = this.log.unread;
        return;
      case COMMIT:
        return void this.commit(new FieldReader(bytes, at + 1, end));
      case RELATION:
        if (this.overflow) return void this.overflow.add(0, bytes, at, end);
        return void this.relation(new FieldReader(bytes, at + 1, end));
      case TYPE:
      case ORIGIN:
      case MESSAGE:
        return;
      case STREAM_START:
        return void this.startSegment(new FieldReader(bytes, at + 1, end));
      case STREAM_STOP:
        if (this.streamedXid === 0) throw new DecodeError("end of a stream segment without a start");
        this.streamedXid = 0;
        return;
      case STREAM_COMMIT:
        this.commitStreamed(new FieldReader(bytes, at + 1, end));
        this.log.timeMs = timeAt(bytes, at + STREAM_COMMIT_TIME);
        return;
      case STREAM_ABORT:
        return void this.abort(new FieldReader(bytes, at + 1, end));
      default:
        throw new DecodeError(`a message of unknown type ${kind}`);
    }
  }

  /** Decodes a spooled message. */
  replayed(bytes: Buffer, at: number, end: number): void {
    if (bytes[at] === RELATION) this.relation(new FieldReader(bytes, at + 1, end));
    else this.row(bytes, at, end);
  }

  beginReplay(replay: Replay): void {
    if (!this.log.isOpen) this.log.begin();
    this.ordinal = replay.ordinal;
    this.commitLsn = replay.lsn;
    this.log.release(replay.lsn);
  }

  endReplay({ lsn }: Replay): void {
    this.replay = undefined;
    this.log.commit(lsn);
  }

  /** Continues after the catalog query for `pendingRelation`, with the relations that it has defined or changed. */
  resolveRelation(relations: readonly RelationMessage[]): void {
    this.pendingRelation = undefined;
    for (const relation of relations) this.describe(relation);
  }

  private change(bytes: Buffer, at: number, end: number): void {
    if (!this.log.isOpen) throw new DecodeError("a change outside a transaction");
    if (this.overflow) return void this.overflow.add(0, bytes, at, end);
    if (this.log.unread - this.unreadAtBegin > MAX_OPEN_BYTES) {
      this.overflow = this.spools.open();
      return void this.overflow.add(0, bytes, at, end);
    }
    this.row(bytes, at, end);
  }

  private row(bytes: Buffer, at: number, end: number): void {
    const kind = bytes[at]!;
    if (kind === TRUNCATE) return void this.truncate(new FieldReader(bytes, at + 1, end));
    if (at + 6 > end) throw new DecodeError("truncated change message");
    const oid = bytes.readUInt32BE(at + 1);
    if (oid !== this.lastOid) {
      this.last = this.relationFor(oid);
      this.lastOid = oid;
    }
    const relation = this.last!;
    const tuple = bytes[at + 5]!;
    switch (kind) {
      case INSERT:
        if (tuple !== 78) throw new DecodeError("an insert without its row");
        this.ordinal += this.rows.insert(relation, bytes, at + 6, end, this.ordinal);
        this.moves?.check(relation, this.commitLsn, this.rows, bytes, false);
        return;
      case UPDATE:
        this.ordinal += this.rows.update(relation, bytes, at + 5, end, this.ordinal);
        if (tuple === OLD_KEY) this.moves?.check(relation, this.commitLsn, this.rows, bytes, true);
        return;
      case DELETE:
        if (tuple !== 75 && tuple !== 79) throw new DecodeError("a delete without its row");
        this.ordinal += this.rows.remove(relation, bytes, at + 6, end, this.ordinal);
        return;
      default:
        throw new DecodeError(`a message of unknown type ${kind}`);
    }
  }

  private truncate(fields: FieldReader): void {
    const count = fields.int();
    fields.byte();
    for (let i = 0; i < count; i++) this.rows.truncate(this.relationFor(fields.int()), this.ordinal++);
  }

  private relationFor(oid: number): Relation {
    const relation = this.relations.get(oid);
    if (!relation) throw new DecodeError(`a change of table ${oid}, which was not described`);
    return relation;
  }

  private relation(fields: FieldReader): void {
    const described = readDescription(fields);
    if (this.isMirror || needsCatalog(described, this.types)) this.pendingRelation = described;
    else this.describe(described);
  }

  private describe(described: RelationMessage): void {
    this.relations.set(described.oid, { ...relationOf(described, this.types, this.isMirror), described });
    this.lastOid = -1;
  }

  private commit(fields: FieldReader): void {
    const lsn = readCommit(fields);
    if (!this.log.isOpen) throw new DecodeError("a commit without its transaction");
    const spool = this.overflow;
    if (!spool) return void this.log.commit(lsn);
    this.overflow = undefined;
    this.replay = { spool, lsn, ordinal: this.ordinal };
  }

  private startSegment(fields: FieldReader): void {
    const xid = fields.int();
    fields.byte();
    if (xid === 0 || this.log.isOpen) throw new DecodeError("unexpected stream segment");
    this.streamedXid = xid;
    if (!this.streamSpools.has(xid)) this.streamSpools.set(xid, this.spools.open());
  }

  /** In a stream segment, the message type is followed by the id of its transaction or subtransaction. */
  private spoolSegment(bytes: Buffer, at: number, end: number): void {
    const kind = bytes[at]!;
    if (kind === TYPE || kind === ORIGIN || kind === MESSAGE) return;
    if (kind !== INSERT && kind !== UPDATE && kind !== DELETE && kind !== TRUNCATE && kind !== RELATION)
      throw new DecodeError(`a message of the kind ${kind} in a stream segment`);
    if (at + 5 > end) throw new DecodeError("truncated message");
    const xid = bytes.readUInt32BE(at + 1);
    // Keep Relation messages of aborted subtransactions, because the server does not repeat them.
    this.streamSpools.get(this.streamedXid)!.addStreamed(kind === RELATION ? 0 : xid, bytes, at, end);
  }

  private commitStreamed(fields: FieldReader): void {
    const xid = fields.int();
    const lsn = readCommit(fields);
    const spool = this.streamSpools.get(xid);
    if (!spool) throw new DecodeError("commit of an unknown streamed transaction");
    this.streamSpools.delete(xid);
    this.replay = { spool, lsn, ordinal: 0 };
  }

  private abort(fields: FieldReader): void {
    const xid = fields.int();
    const subtransaction = fields.int();
    const spool = this.streamSpools.get(xid);
    if (!spool) return;
    if (subtransaction !== xid) return void spool.exclude(subtransaction);
    this.streamSpools.delete(xid);
    void spool.discard();
  }
}

/** Whether the message lacks facts that decoding needs: the primary key or a column's type. */
export function needsCatalog({ isFull, columns }: RelationMessage, types: ValueForms): boolean {
  return isFull || columns.some(({ type }) => !types.has(type));
}

/** Returns the position of the transaction's commit. */
function readBegin(fields: FieldReader): bigint {
  const lsn = fields.long();
  fields.long();
  fields.int();
  return lsn;
}

/** Returns the end position of the commit. */
function readCommit(fields: FieldReader): bigint {
  fields.byte();
  fields.long();
  const lsn = fields.long();
  fields.long();
  return lsn;
}

/** Reads microseconds since 2000 as Unix milliseconds. */
function timeAt(bytes: Buffer, at: number): number {
  return (bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4)) / 1000 + Date.UTC(2000, 0);
}
