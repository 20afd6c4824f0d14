import type { ChangeLog } from "@mqb/sql";
import { UserTypes } from "../../user-types.ts";
import { DecodeError } from "./decode-error.ts";
import { type RelationMessage, Fields, type Relation, readDescription, relationOf } from "./relation.ts";
import { RowWriter } from "./row-writer.ts";
import type { Spool, Spools } from "./spool.ts";

/** The memory limit for an open transaction. The rest is spooled to a file until the commit. */
export const MAX_OPEN_BYTES = 2 * 1024 * 1024;

const B = 66;
const C = 67;
const I = 73;
const U = 85;
const D = 68;
const T = 84;
const R = 82;
const Y = 89;
const O = 79;
const M = 77;
const S = 83;
const E = 69;
const A = 65;
const c = 99;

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
  /** Set when the catalog must be queried before the next message, for column types or the primary key. */
  pendingRelation: RelationMessage | undefined;
  private readonly types: UserTypes;
  private readonly isMirror: boolean;
  private readonly log: ChangeLog;
  private readonly rows: RowWriter;
  private readonly spools: Spools;
  private readonly relations = new Map<number, Relation>();
  private lastOid = -1;
  private last: Relation | undefined;
  private ordinal = 0;
  private opened = 0;
  /** The spool of the open transaction, once it is large. */
  private overflow: Spool | undefined;
  /** The id of the transaction whose stream segment is being read, or 0. */
  private streamed = 0;
  private readonly pieces = new Map<number, Spool>();

  constructor(
    log: ChangeLog,
    spools: Spools,
    splitsKeyChange: boolean,
    types: UserTypes = new UserTypes(),
    isMirror = false,
  ) {
    this.isMirror = isMirror;
    this.types = types;
    this.log = log;
    this.spools = spools;
    this.rows = new RowWriter(log, splitsKeyChange);
  }

  /** Decodes `bytes[at .. end)`. Throws a `DecodeError` if it is malformed. */
  message(bytes: Buffer, at: number, end: number): void {
    if (at >= end) throw new DecodeError("an empty message");
    const kind = bytes[at]!;
    if (this.streamed !== 0 && kind !== E) return void this.spoolSegment(bytes, at, end);
    switch (kind) {
      case I:
      case U:
      case D:
      case T:
        return void this.change(bytes, at, end);
      case B:
        readBegin(new Fields(bytes, at + 1, end));
        if (this.log.isOpen) throw new DecodeError("nested transaction");
        this.log.begin();
        this.ordinal = 0;
        this.opened = this.log.unread;
        return;
      case C:
        return void this.commit(new Fields(bytes, at + 1, end));
      case R:
        if (this.overflow) return void this.overflow.add(0, bytes, at, end);
        return void this.relation(new Fields(bytes, at + 1, end));
      case Y:
      case O:
      case M:
        return;
      case S:
        return void this.startSegment(new Fields(bytes, at + 1, end));
      case E:
        if (this.streamed === 0) throw new DecodeError("end of a stream segment without a start");
        this.streamed = 0;
        return;
      case c:
        return void this.commitStreamed(new Fields(bytes, at + 1, end));
      case A:
        return void this.abort(new Fields(bytes, at + 1, end));
      default:
        throw new DecodeError(`a message of unknown type ${kind}`);
    }
  }

  /** Decodes a spooled message. */
  replayed(bytes: Buffer, at: number, end: number): void {
    if (bytes[at] === R) this.relation(new Fields(bytes, at + 1, end));
    else this.row(bytes, at, end);
  }

  beginReplay(replay: Replay): void {
    if (!this.log.isOpen) this.log.begin();
    this.ordinal = replay.ordinal;
    this.log.release(replay.lsn);
  }

  endReplay({ lsn }: Replay): void {
    this.replay = undefined;
    this.log.commit(lsn);
  }

  /** Continues after the catalog query for `pendingRelation`. */
  resolveRelation(primaryKey: readonly string[] = []): void {
    const { pendingRelation } = this;
    this.pendingRelation = undefined;
    if (pendingRelation) this.describe({ ...pendingRelation, primaryKey });
  }

  private change(bytes: Buffer, at: number, end: number): void {
    if (!this.log.isOpen) throw new DecodeError("a change outside a transaction");
    if (this.overflow) return void this.overflow.add(0, bytes, at, end);
    if (this.log.unread - this.opened > MAX_OPEN_BYTES) {
      this.overflow = this.spools.open();
      return void this.overflow.add(0, bytes, at, end);
    }
    this.row(bytes, at, end);
  }

  private row(bytes: Buffer, at: number, end: number): void {
    const kind = bytes[at]!;
    if (kind === T) return void this.truncate(new Fields(bytes, at + 1, end));
    if (at + 6 > end) throw new DecodeError("truncated change message");
    const oid = bytes.readUInt32BE(at + 1);
    if (oid !== this.lastOid) {
      this.last = this.known(oid);
      this.lastOid = oid;
    }
    const relation = this.last!;
    const tuple = bytes[at + 5]!;
    switch (kind) {
      case I:
        if (tuple !== 78) throw new DecodeError("an insert without its row");
        this.ordinal += this.rows.insert(relation, bytes, at + 6, end, this.ordinal);
        return;
      case U:
        this.ordinal += this.rows.update(relation, bytes, at + 5, end, this.ordinal);
        return;
      case D:
        if (tuple !== 75 && tuple !== 79) throw new DecodeError("a delete without its row");
        this.ordinal += this.rows.remove(relation, bytes, at + 6, end, this.ordinal);
        return;
      default:
        throw new DecodeError(`a message of unknown type ${kind}`);
    }
  }

  private truncate(fields: Fields): void {
    const count = fields.int();
    fields.byte();
    for (let i = 0; i < count; i++) this.rows.truncate(this.known(fields.int()), this.ordinal++);
  }

  private known(oid: number): Relation {
    const relation = this.relations.get(oid);
    if (!relation) throw new DecodeError(`a change of table ${oid}, which was not described`);
    return relation;
  }

  private relation(fields: Fields): void {
    const described = readDescription(fields);
    if (!described.isFull && described.columns.every(({ type }) => this.types.knows(type))) this.describe(described);
    else this.pendingRelation = described;
  }

  private describe(described: RelationMessage): void {
    this.relations.set(described.oid, relationOf(described, this.types, this.isMirror));
    this.lastOid = -1;
  }

  private commit(fields: Fields): void {
    const lsn = readCommit(fields);
    if (!this.log.isOpen) throw new DecodeError("a commit without its transaction");
    const spool = this.overflow;
    if (!spool) return void this.log.commit(lsn);
    this.overflow = undefined;
    this.replay = { spool, lsn, ordinal: this.ordinal };
  }

  private startSegment(fields: Fields): void {
    const xid = fields.int();
    fields.byte();
    if (xid === 0 || this.log.isOpen) throw new DecodeError("unexpected stream segment");
    this.streamed = xid;
    if (!this.pieces.has(xid)) this.pieces.set(xid, this.spools.open());
  }

  /** In a stream segment, the message type is followed by the id of its transaction or subtransaction. */
  private spoolSegment(bytes: Buffer, at: number, end: number): void {
    const kind = bytes[at]!;
    if (kind === Y || kind === O || kind === M) return;
    if (kind !== I && kind !== U && kind !== D && kind !== T && kind !== R)
      throw new DecodeError(`a message of the kind ${kind} in a stream segment`);
    if (at + 5 > end) throw new DecodeError("truncated message");
    const xid = bytes.readUInt32BE(at + 1);
    // Keep Relation messages of aborted subtransactions, because the server does not repeat them.
    this.pieces.get(this.streamed)!.addWithout(kind === R ? 0 : xid, bytes, at, end);
  }

  private commitStreamed(fields: Fields): void {
    const xid = fields.int();
    const lsn = readCommit(fields);
    const spool = this.pieces.get(xid);
    if (!spool) throw new DecodeError("commit of an unknown streamed transaction");
    this.pieces.delete(xid);
    this.replay = { spool, lsn, ordinal: 0 };
  }

  private abort(fields: Fields): void {
    const xid = fields.int();
    const part = fields.int();
    const spool = this.pieces.get(xid);
    if (!spool) return;
    if (part !== xid) return void spool.exclude(part);
    this.pieces.delete(xid);
    void spool.discard();
  }
}

function readBegin(fields: Fields): void {
  fields.long();
  fields.long();
  fields.int();
}

/** Returns the end position of the commit. */
function readCommit(fields: Fields): bigint {
  fields.byte();
  fields.long();
  const lsn = fields.long();
  fields.long();
  return lsn;
}
