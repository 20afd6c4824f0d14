import { realpath } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { datasetErrors, isPattern } from "@mqb/dataset";
import { type Consumer, errors, freshId, type OpenContext, type Shared, sessionKey } from "@mqb/sdk";
import { GroupCommit } from "@mqb/state";
import { deletes, type FileConfig, modeOf, pathOf } from "../config.ts";
import { isDirectoryError, notReadable } from "../errors.ts";
import { endOfLast, statIfExists } from "../fs-calls.ts";
import { pathLock } from "../paths.ts";
import { type CompactingReader, FileCompactor } from "./compactor.ts";
import { FileConsumer } from "./consumer.ts";
import { epochOf } from "./epoch.ts";
import { recover } from "./file-swap.ts";
import { MAX_KERNEL_BUFFERS } from "./follow/chunk-pool.ts";
import { DropFolder } from "./follow/drop-folder.ts";
import { FileTable, type TableOptions } from "./follow/file-table.ts";
import { FolderReader } from "./follow/folder-reader.ts";
import { Follower, type FollowerHooks, type RunState } from "./follow/follower.ts";
import { FileFormats } from "./follow/formats.ts";
import type { Selection } from "./follow/listing.ts";
import { isSamePosition, type Position } from "./follow/position.ts";
import { HEAD_BYTES, MAX_PREFIX_BYTES } from "./follow/prefix-checksum.ts";
import { Scanner } from "./follow/scanner.ts";
import { OffsetFile } from "./offset-file.ts";
import { migrate, type PositionStore, type StartPosition, type StoredPosition } from "./position-store.ts";
import { checkpointInStore, StoredOffset } from "./stored-offset.ts";

/** While more acks follow, the position of a table with more files is only saved at each scan. */
const LARGE_TABLE_FILES = 100;

/** Source state that survives reconnects. */
interface SourceState extends RunState {
  /** The position when the last table was closed. */
  position: Position | undefined;
  /** What the store held at the last load or save. */
  stored: StoredPosition | undefined;
}

export const STATE = sessionKey<SourceState>("file source");
export const SCANNER = sessionKey<Scanner>("file scanner");

/** Follows regular files. */
export function openFollower(config: FileConfig, selection: Selection, context: OpenContext): Promise<Consumer> {
  return new FileSource(config, selection, context).open();
}

/**
 * Connects a `Follower` to what its mode needs: a position store, the compactor or the deletion of files. The table stays in
 * the session during a reconnect, so files that are deleted during an outage are still read.
 */
class FileSource implements FollowerHooks {
  private readonly config: FileConfig;
  private readonly selection: Selection;
  private readonly path: string;
  private readonly context: OpenContext;
  private readonly state: SourceState;
  private readonly store: PositionStore | undefined;
  private readonly saves = new GroupCommit<void>(() => this.writePosition());
  private readonly isCompacting: boolean;
  private scanner: Scanner | undefined;
  private scannedRevision = -1;
  private hasUnsavedAcks = false;
  private dropFolder: DropFolder | undefined;
  private compactor: Shared<FileCompactor> | undefined;
  private compactingReader: CompactingReader | undefined;
  private group: { holder: FileSource | undefined } | undefined;

  constructor(config: FileConfig, selection: Selection, context: OpenContext) {
    this.config = config;
    this.selection = selection;
    this.path = pathOf(config, context);
    this.context = context;
    this.isCompacting = deletes(config) && !selection.filter;

    const checkpoint = checkpointInStore(config, context);
    if (checkpoint) this.store = new StoredOffset(checkpoint, config, selection.filter !== undefined, context);
    else if (modeOf(config) === "group_subscribe")
      this.store = new OffsetFile(`${this.path}.${config.group_id}.offset`, context.log);
    else if (!this.isCompacting) context.session.keepAsPosition(STATE);

    const startsAtZero = modeOf(config) === "consume" && !deletes(config) && !this.store;
    this.state = context.session.ensure(STATE, () => ({
      records: 0,
      epoch: startsAtZero ? undefined : epochOf(context),
      kernelBuffers: { left: MAX_KERNEL_BUFFERS },
      position: undefined,
      stored: undefined,
    }));
  }

  async open(): Promise<Consumer> {
    const { config, context, state } = this;
    const isReconnect = context.session.has(SCANNER);
    this.acquireGroup();
    try {
      if (this.isCompacting) await this.recover();
      const scanner = await this.openScanner(await this.store?.load());
      if (scanner.table.options.isDropFolder) this.dropFolder = new DropFolder(scanner.table, context);

      const follower = new Follower(scanner, config, context, state, this);
      await scanner.lock(async () => {
        await this.onScan();
        await follower.start();
        scanner.onScan = () => this.onScan();
      });
      // Store the position before the first ack. Otherwise a restart could miss a rotation, or skip records with `read_from_tail`.
      await this.savePosition();
      return new FileConsumer(follower, context);
    } catch (error) {
      await this.release(isReconnect).catch(() => {});
      throw error;
    }
  }

  async onAcked(hasBacklog: boolean): Promise<void> {
    const { scanner, dropFolder } = this;
    if (dropFolder) await scanner?.lock(() => dropFolder.deleteFinished());
    await this.compactor?.value.advanced();

    // Wait for the store only if no further ack is about to follow, because a durable write can take longer than a batch.
    const isLarge = (scanner?.table.files.length ?? 0) > LARGE_TABLE_FILES;
    this.hasUnsavedAcks = hasBacklog && isLarge;
    if (!hasBacklog) await this.savePosition();
    else if (!isLarge) this.savePositionInBackground();
  }

  async onDrained(): Promise<void> {
    await this.dropFolder?.deleteFinished();
  }

  problem(): string | undefined {
    return this.compactor?.value.problem ?? this.dropFolder?.problem;
  }

  close(): Promise<void> {
    // Keep the table for a reconnect, unless the file is compacted: another reader could replace it in the meantime.
    return this.release(this.context.closing()?.reason === "reconnect" && !this.isCompacting);
  }

  /** @param keepsTable Whether the files stay open and are still scanned, for the next connection. */
  private async release(keepsTable: boolean): Promise<void> {
    const { scanner } = this;
    try {
      if (scanner) scanner.onScan = undefined;
      if (this.compactingReader) await this.compactor?.value.leave(this.compactingReader);
      await this.compactor?.release();
      await scanner?.lock(() => scanner.table.rewind());

      // The source may be closing because the store has failed.
      await this.savePosition().catch(() => {});
      if (!keepsTable) await this.disposeScanner();
    } finally {
      this.scanner = undefined;
      if (this.group?.holder === this) this.group.holder = undefined;
      await this.store?.close();
    }
  }

  /** Only one reader per bridge may use a group's position. */
  private acquireGroup(): void {
    const { config, context, path } = this;
    if (!this.store) return;
    const group = context.local<{ holder: FileSource | undefined }>(`file:group:${config.group_id}:${path}`, () => ({
      holder: undefined,
    }));
    if (group.holder) {
      const reason = `the group "${config.group_id}" already reads it, and two readers would overwrite each other's position`;
      throw errors.INVALID_CONFIG({ target: config.path, reason }, { hint: "give each its own group_id" });
    }
    group.holder = this;
    this.group = group;
  }

  /** Continues the table of the previous connection, unless another process or a command has changed the stored position. */
  private async openScanner(stored: StoredPosition | undefined): Promise<Scanner> {
    const { context, state } = this;
    const isUnchanged = isDeepStrictEqual(stored, asStored(state.stored));
    if (!isUnchanged) {
      await this.disposeScanner();
      state.position = undefined;
      state.stored = asStored(stored);
    }

    const previous = context.session.get(SCANNER);
    if (previous) {
      this.scanner = previous;
      // A failure that lasts is thrown by this scan.
      previous.takeFailure();
      await previous.lock(() => previous.scan());
      return previous;
    }

    const options = this.tableOptions();
    const start = state.position ?? (stored && (await migrate(stored, context.baseDir, options)));
    const table = new FileTable(start && "files" in start ? start : undefined, options);
    const scanner = new Scanner(table, () => {
      state.position = table.position;
    });
    context.session.set(SCANNER, scanner);
    try {
      await scanner.lock(() => this.startTable(scanner, start));
    } catch (error) {
      // The next connection starts over.
      const { position } = state;
      await this.disposeScanner();
      state.position = position;
      throw error;
    }
    this.scanner = scanner;
    return scanner;
  }

  private tableOptions(): TableOptions {
    const { config, context, selection, isCompacting } = this;
    const isDraining = context.drain !== undefined;
    // A drain without a position ends before a rotation matters, and only has to recognize its file after a reconnect.
    const isOneOff = isDraining && !this.store;
    const checksumLimit = isOneOff ? HEAD_BYTES : MAX_PREFIX_BYTES;
    return {
      selection,
      formats: new FileFormats(config, selection.filter !== undefined, context),
      folderReader: context.local("file folder reader", () => new FolderReader()),
      clock: context.clock,
      log: context.log,
      onLoss: (error) => context.reportDropped(freshId(), error),
      isDraining,
      isDropFolder: deletes(config) && !isCompacting,
      followsRotations: !deletes(config) && !isOneOff,
      // Compaction removes the bytes that a checksum would cover.
      checksumLimit: isCompacting ? 0 : checksumLimit,
    };
  }

  /** Runs the first scan, and applies a bare offset or `read_from_tail` to the file at the path. */
  private async startTable(scanner: Scanner, start: StartPosition | undefined): Promise<void> {
    const { config, context } = this;
    const { table } = scanner;
    await scanner.scan();

    const file = table.files.find(({ presence }) => presence === "present");
    if (!file) return await this.reportMissing(start === undefined);

    const startsAtEnd = modeOf(config) === "subscribe" || (this.store !== undefined && config.read_from_tail === true);
    if (start && "offset" in start) file.startAt(start.offset);
    else if (!start && startsAtEnd && file.isOpen) {
      // Start after the last delimiter, never within a record.
      const { bytes, size, format } = file;
      file.startAt(context.drain ? size : ((await endOfLast(bytes.fd, format.settings.delimiter, 0, size)) ?? 0));
    }
  }

  /** A continuous route waits for its files. A drain fails, unless it may have read or deleted them all before. */
  private async reportMissing(isFirstStart: boolean): Promise<void> {
    const { config, context, selection } = this;
    const { path } = config;
    if (selection.filter) {
      if (!context.drain && isFirstStart) context.log.warn(`${path} has no files yet; waiting for them`);

      const hasFolder = (this.scanner ?? context.session.get(SCANNER))?.table.folders.size !== 0;
      const mayBeEmpty = hasFolder && (!isFirstStart || deletes(config));
      if (context.drain && !mayBeEmpty) throw datasetErrors.NO_FILES({ path });
      return;
    }

    if ((await statIfExists(this.path).catch(() => undefined))?.isDirectory()) throw isDirectoryError(path);
    const cause = await realpath(this.path).then(
      () => undefined,
      (error: NodeJS.ErrnoException) => error,
    );
    if (!cause) return;
    if (context.drain) throw notReadable(this.path, cause);

    const hint = isPattern(path) ? ". If it is a pattern, add a * to it or use --drain" : "";
    context.log.warn(`${path} cannot be opened yet (${cause.code}); waiting for it${hint}`);
  }

  private async disposeScanner(): Promise<void> {
    const { session } = this.context;
    await session.get(SCANNER)?.[Symbol.asyncDispose]();
    session.delete(SCANNER);
  }

  /** Runs while the table is locked. */
  private async onScan(): Promise<void> {
    await this.dropFolder?.deleteFinished();

    const revision = this.scanner?.table.revision ?? -1;
    if (revision === this.scannedRevision && !this.hasUnsavedAcks) return;
    this.scannedRevision = revision;
    this.hasUnsavedAcks = false;
    if (this.isCompacting) await this.joinCompactor();
    this.savePositionInBackground();
  }

  /** A failure reaches the route at its next read. */
  private savePositionInBackground(): void {
    this.savePosition().catch((error: unknown) => this.scanner?.fail(error));
  }

  private async savePosition(): Promise<void> {
    if (this.store && !this.context.readOnly) await this.saves.add();
  }

  private async writePosition(): Promise<void> {
    const position = this.scanner?.table.position;
    if (!position) return;

    const { stored } = this.state;
    const isUnchanged = stored && "since" in stored && "files" in stored && isSamePosition(position, stored);
    if (!isUnchanged) await this.store?.save(position);
    this.state.stored = position;
  }

  private async recover(): Promise<void> {
    const { context } = this;
    const real = await realpath(this.path).catch(() => undefined);
    if (real !== undefined) await pathLock(context, real).run(() => recover(real, context.clock, context.log));
  }

  /** Lets the compactor work on the file that is at the path now. */
  private async joinCompactor(): Promise<void> {
    const { context, scanner, compactingReader } = this;
    const file = scanner?.table.files.findLast(({ presence }) => presence === "present");
    if (!scanner || !file || file === compactingReader?.file) return;

    if (compactingReader) {
      compactingReader.file = file;
      compactingReader.retained = 0;
      return;
    }

    const lock = pathLock(context, file.path);
    this.compactor = await context.share(
      `file:compactor:${file.path}`,
      async () => new FileCompactor(file.path, lock, context.clock, context.log),
      async () => {},
    );
    this.compactingReader = {
      scanner,
      file,
      // Records that precede a subscription are retained.
      retained: modeOf(this.config) === "subscribe" ? file.acked.offset : 0,
      headerLength: () => this.headerLength(),
    };
    this.compactor.value.join(this.compactingReader);
  }

  /** Uses the decoder's header length, because a different parse could split the header. */
  private headerLength(): number | undefined {
    const { format, layout, hasDelivered } = this.compactingReader!.file;
    if (format.settings.format !== "csv") return 0;
    return hasDelivered ? layout?.start.offset : undefined;
  }
}

/** Copies a position through JSON, which drops the undefined fields as a store does. */
function asStored(position: StoredPosition | undefined): StoredPosition | undefined {
  return position && JSON.parse(JSON.stringify(position));
}
