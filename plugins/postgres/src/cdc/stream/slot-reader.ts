import { DecodeError, type LogReader, type StreamHost } from "@mqb/cdc";
import { type EndpointStatus, isMqbError, type OpenContext, sessionKey } from "@mqb/sdk";
import { quoteIdentifier } from "@mqb/sql/unstable";
import type pg from "pg";
import { errors } from "../../errors.ts";
import type { ValueForms } from "../../values/forms.ts";
import { Decoder } from "../decode/decoder.ts";
import type { RelationMessage } from "../decode/relation.ts";
import type { RepeatedMoves } from "../decode/repeated-moves.ts";
import { Spools } from "../decode/spool.ts";
import { classifyCdcError } from "../server/classify.ts";
import { formatLsn } from "../server/lsn.ts";
import { KeepAlive, type KeepAliveSetup } from "./keep-alive.ts";
import { Replication } from "./replication.ts";

/** The id of the server process that last held the slot. */
export const PROCESS = sessionKey<number>("WAL sender process");

/** The types of CopyData messages. */
const XLOG_DATA = 119; // w
const KEEPALIVE = 107; // k

export interface SlotReaderSetup extends KeepAliveSetup, Pick<OpenContext, "log" | "session"> {
  readonly client: pg.Client;
  /** The START_REPLICATION command. */
  readonly command: string;
  readonly slot: string;
  readonly publication: string;
  readonly types: ValueForms;
  /** Loads the column types of a table into `types` and returns it with its primary key, and any other relation that it changes. */
  readonly queryCatalog: (table: RelationMessage) => Promise<readonly RelationMessage[]>;
  readonly splitsKeyChange: boolean;
  readonly isMirror?: boolean;
  readonly moves?: RepeatedMoves | undefined;
  /** Drop the slot when the route ends with no unacked change. */
  readonly isTemporary: boolean;
}

/**
 * Decodes the stream of a slot, and confirms acked positions to the server. Reading pauses while the change log is full,
 * a spooled transaction is replayed, a spool is backlogged or the catalog is queried; each of those resumes it when it ends.
 */
export class SlotReader implements LogReader {
  private readonly setup: SlotReaderSetup;
  private readonly host: StreamHost;
  private readonly decoder: Decoder;
  private readonly spools: Spools;
  private stream!: Replication;
  private keepAlive!: KeepAlive;
  private isReplaying = false;
  private isDecoding = false;

  constructor(setup: SlotReaderSetup, host: StreamHost) {
    this.setup = setup;
    this.host = host;
    this.spools = new Spools({
      failed: (cause) =>
        host.fail(errors.SPOOL({ folder: this.spools.folder, reason: (cause as Error).message }, { cause })),
      drained: () => this.decodeAvailable(),
    });
    this.decoder = new Decoder(host.log, this.spools, setup.splitsKeyChange, setup.types, setup.isMirror, setup.moves);
  }

  get isResolving(): boolean {
    return this.decoder.pendingRelation !== undefined;
  }

  async start(): Promise<void> {
    const { setup, host } = this;
    try {
      this.stream = await Replication.start(setup.client, setup.command, setup.clock, {
        onData: () => this.decodeAvailable(),
        onError: (error) => host.fail(error),
      });
    } catch (error) {
      throw this.classify(error);
    }
    setup.session.set(PROCESS, this.stream.processId);
    this.keepAlive = new KeepAlive(setup, this.stream, host);
    if (!host.isStopped) this.keepAlive.begin();
    this.decodeAvailable();
  }

  resume(): void {
    if (!this.stream.isReading && !this.isBlocked) queueMicrotask(() => this.decodeAvailable());
  }

  requestPosition(): void {
    if (!this.isBlocked) this.keepAlive.confirm(true);
  }

  /** If the stream has failed, the next one resumes from the session. */
  confirm(): void {
    if (this.setup.stored) void this.keepAlive.storeAndConfirm();
    else this.keepAlive.confirm();
  }

  classify(error: unknown): Error {
    return classifyCdcError(error, this.setup.target, this.setup.slot);
  }

  status(): Pick<EndpointStatus, "target" | "details"> {
    const { target, slot, publication } = this.setup;
    const end = this.keepAlive.serverEnd;
    const { confirmed, position } = this.host.log;
    return {
      target: `${target} ${publication}`,
      details: {
        slot,
        publication,
        confirmed_lsn: formatLsn(confirmed),
        received_lsn: formatLsn(position),
        server_lsn: formatLsn(end),
        lag_bytes: end > confirmed ? Number(end - confirmed) : 0,
        ...(this.spools.written > 0 ? { spooled_bytes: this.spools.written } : {}),
      },
    };
  }

  stop(): void {
    this.keepAlive?.stop();
  }

  async close(isSettled: boolean): Promise<void> {
    const { target, slot, isTemporary, log } = this.setup;
    this.stop();
    if (isSettled) await this.keepAlive.storeAndConfirm();
    this.keepAlive.confirm();
    // A reconnect needs the slot.
    const drops = isSettled && isTemporary;
    const isDropped = await this.stream.close(drops ? `DROP_REPLICATION_SLOT ${quoteIdentifier(slot)}` : undefined);
    if (drops && !isDropped)
      log.warn(
        `${target} did not confirm that the replication slot "${slot}" was dropped; if it still exists, it retains the log until you run SELECT pg_drop_replication_slot('${slot}')`,
      );
    await this.spools.close();
  }

  /** Decodes the received messages while the log has capacity. */
  private decodeAvailable(): void {
    const { stream, decoder, keepAlive } = this;
    if (!keepAlive || this.isDecoding || this.host.isStopped) return;
    this.isDecoding = true;
    try {
      while (!this.isBlocked && stream.next()) {
        const { bytes, start, end } = stream.frames;
        if (bytes[start] === XLOG_DATA) {
          if (end - start < 25) throw new DecodeError("truncated data message");
          keepAlive.onData(bytes.readUInt32BE(start + 9), bytes.readUInt32BE(start + 13));
          decoder.message(bytes, start + 25, end);
          if (decoder.replay) void this.replay();
          else if (decoder.pendingRelation) void this.resolveRelation();
        } else if (bytes[start] === KEEPALIVE) {
          keepAlive.onKeepalive(bytes.readBigUInt64BE(start + 1), bytes[start + 17] === 1);
        }
      }
    } catch (error) {
      this.host.fail(error);
    } finally {
      this.isDecoding = false;
    }
    if (this.host.isStopped) return;
    if (this.isBlocked) stream.pause();
    else stream.resume();
    this.host.decoded();
  }

  private get isBlocked(): boolean {
    const { decoder, spools } = this;
    return (
      this.isReplaying ||
      decoder.replay !== undefined ||
      decoder.pendingRelation !== undefined ||
      this.host.log.isFull ||
      spools.isBacklogged
    );
  }

  /** Delivers a spooled transaction block by block. */
  private async replay(): Promise<void> {
    const { decoder } = this;
    const { log } = this.host;
    const replay = decoder.replay!;
    this.isReplaying = true;
    try {
      decoder.beginReplay(replay);
      for await (const { bytes, ranges } of replay.spool.messages()) {
        for (let i = 0; i < ranges.length; i += 2) {
          decoder.replayed(bytes, ranges[i]!, ranges[i + 1]!);
          if (decoder.pendingRelation) await this.queryCatalog();
        }
        log.release(replay.lsn);
        this.host.decoded();
        if (log.isFull) await this.host.waitForCapacity();
        if (this.host.isStopped) return;
      }
      decoder.endReplay(replay);
      this.host.decoded();
    } catch (error) {
      const { folder } = this.spools;
      this.host.fail(
        error instanceof DecodeError || isMqbError(error)
          ? error
          : errors.SPOOL({ folder, reason: (error as Error).message }, { cause: error }),
      );
    } finally {
      this.isReplaying = false;
    }
    // All rows of the transaction may have been rolled back or already acked.
    this.keepAlive.confirmNew();
    this.decodeAvailable();
  }

  /** Resolves a relation that needs a catalog query. */
  private async resolveRelation(): Promise<void> {
    try {
      await this.queryCatalog();
    } catch (error) {
      this.host.fail(error);
    }
    this.decodeAvailable();
  }

  private async queryCatalog(): Promise<void> {
    const { decoder } = this;
    decoder.resolveRelation(await this.setup.queryCatalog(decoder.pendingRelation!));
  }
}
