import { realpath } from "node:fs/promises";
import { requireCodec } from "@mqb/codecs";
import { createStamp, decoderOptions, isPattern, Losses, openDecoder } from "@mqb/dataset";
import { CHUNK_HEADROOM, type CsvStreamHeader, headerEnd, openUnpacker } from "@mqb/formats";
import { type Consumer, errors, isMqbError, type OpenContext, type Shared, sessionKey, sleep } from "@mqb/sdk";
import {
  deletes,
  type FileConfig,
  MAX_HEADER_BYTES,
  modeOf,
  pathOf,
  type RecordSettings,
  recordSettings,
  type SourceMode,
} from "../config.ts";
import { fileErrors, isDirectoryError, systemCodeOf } from "../errors.ts";
import { readAt, statIfExists } from "../fs-calls.ts";
import { pathLock } from "../paths.ts";
import { type CompactingReader, FileCompactor } from "./compactor.ts";
import { FileConsumer, type OpenInput } from "./consumer.ts";
import { DecompressedInput } from "./decompressed-input.ts";
import { epochOf } from "./epoch.ts";
import { recover } from "./file-swap.ts";
import { identityOf, type Predecessor, readSizeOf } from "./identity.ts";
import type { ByteInput } from "./input.ts";
import { type LateReader, LateWrites, type OpenPredecessor } from "./late-writes.ts";
import { OffsetFile, storedIdentity } from "./offset-file.ts";
import { headerOf, openRegular, type Start, startOfRecord } from "./open-regular.ts";
import { openStream } from "./open-stream.ts";
import type { Acked } from "./record-queue.ts";
import { type KernelBuffers, MAX_KERNEL_BUFFERS, RegularInput } from "./regular-input.ts";
import { lossNotice, RotatedLog } from "./rotated-log.ts";
import { checkpointInStore, StoredOffset } from "./stored-offset.ts";
import { isStdin } from "./stream-input.ts";

/** Source state that survives reconnects. */
interface SourceState {
  acked: Acked | undefined;
  header: CsvStreamHeader | undefined;
  epoch: number;
  waitedForFile: boolean;
  readonly kernelBuffers: KernelBuffers;
}

export const STATE = sessionKey<SourceState>("file source");
const WAIT_FOR_FILE_MS = 250;

export async function openConsumer(config: FileConfig, context: OpenContext): Promise<Consumer> {
  await requireCodec(config.compression);

  const path = pathOf(config, context);
  // Also applies to a redirected file, which is read from its current position.
  if (isStdin(path)) return openStream(config, path, context);
  const stats = await statIfExists(path).catch(() => undefined);
  if (stats?.isDirectory()) throw isDirectoryError(config.path);
  if (stats && !stats.isFile()) {
    if (context.readOnly)
      throw fileErrors.NOT_READABLE({ path: config.path, reason: "a dry run would consume the pipe" });
    return openStream(config, path, context);
  }
  if (context.readOnly) return new FileSource({ ...config, delete: false }, path, context).open();
  if (deletes(config)) context.assertWritable?.(path);
  if (modeOf(config) === "group_subscribe" && config.checkpoint_store == null)
    context.assertWritable?.(`${path}.${config.group_id}.offset`);
  return new FileSource(config, path, context).open();
}

/**
 * Connects a `FileConsumer` to what its mode needs: the group's offset file, or the compactor. The file may be opened
 * later than the source. An acked position reaches the session before it is stored or compacted, so a reconnect resumes
 * there even if that fails.
 */
class FileSource {
  private readonly config: FileConfig;
  private readonly path: string;
  private readonly context: OpenContext;
  private readonly settings: RecordSettings;
  private readonly mode: SourceMode;
  private readonly state: SourceState;
  private readonly offsets: OffsetFile | StoredOffset | undefined;
  private readonly lateWrites: LateWrites;
  private compactor: Shared<FileCompactor> | undefined;
  private compactingReader: CompactingReader | undefined;
  private group: { holder: FileSource | undefined } | undefined;
  private warned = false;
  private warnedAboutHeader = false;

  constructor(config: FileConfig, path: string, context: OpenContext) {
    this.config = config;
    this.path = path;
    this.context = context;
    this.settings = recordSettings(config, context);
    this.mode = modeOf(config);
    this.state = context.session.ensure(STATE, () => ({
      acked: undefined,
      header: undefined,
      epoch: epochOf(context),
      waitedForFile: false,
      kernelBuffers: { left: MAX_KERNEL_BUFFERS },
    }));
    this.lateWrites = new LateWrites({
      draining: context.drain !== undefined,
      openReader: (file) => this.openLateReader(file),
      warn: (event, offset) => context.log.warn(`a renamed file of ${path} ${event}; ${lossNotice(offset)}`),
    });
    const checkpoint = checkpointInStore(config, context);
    if (checkpoint) this.offsets = new StoredOffset(checkpoint, config, context);
    else if (this.mode === "group_subscribe")
      this.offsets = new OffsetFile(`${path}.${config.group_id}.offset`, context.log);
    else if (!deletes(config)) context.session.keepAsPosition(STATE);
  }

  async open(): Promise<Consumer> {
    const { config, context, settings, state } = this;
    this.acquireGroup();
    let opened: OpenInput | undefined;
    try {
      // A reconnect does not load the position, but needs the lease too.
      if (this.offsets instanceof StoredOffset) await this.offsets.checkUsable();
      opened = await this.openInput();
    } catch (error) {
      await this.offsets?.close().catch(() => {});
      this.releaseGroup();
      throw error;
    }
    const startsAtZero = this.mode === "consume" && !deletes(config) && !this.offsets;
    return new FileConsumer(
      {
        path: config.path,
        draining: context.drain !== undefined,
        log: context.log,
        clock: context.clock,
        accounting: context.accounting,
        losses: new Losses(config.path, context),
        decoder: decoderOptions(config, settings, context),
        lateWrites: this.lateWrites,
        records: state.acked?.records ?? 0,
        stamp: createStamp({
          path: config.path,
          positions: config.source_metadata === true || context.positions,
          epoch: startsAtZero ? undefined : state.epoch,
          offsets: this.mode === "group_subscribe",
        }),
        open: () => this.openInput(),
        waitForFile: async (signal) => {
          await sleep(context.clock, WAIT_FOR_FILE_MS, signal);
        },
        reopen: (regular) => this.wrap(regular, 0),
        acked: (acked, header) => this.acked(acked, header),
        problem: () => this.compactor?.value.problem,
        closed: () => this.close(),
      },
      opened,
    );
  }

  /** Only one reader per bridge may use a group's position. */
  private acquireGroup(): void {
    const { config, context, path } = this;
    if (!this.offsets) return;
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

  private releaseGroup(): void {
    if (this.group?.holder === this) this.group.holder = undefined;
  }

  /** Undefined when a live source has to wait for the file; a drain fails with the reason. */
  private async openInput(): Promise<OpenInput | undefined> {
    const { path, settings, context } = this;
    if (deletes(this.config)) await this.recover();
    const start = await this.start();
    let file: Awaited<ReturnType<typeof openRegular>>;
    try {
      file = await openRegular(path, start, settings, context.log, context.drain !== undefined);
    } catch (error) {
      const code = systemCodeOf((error as { cause?: unknown }).cause);
      if (isMqbError(error) && error.code === fileErrors.ROTATED.code) throw error;
      if (context.drain || (code !== "ENOENT" && code !== "EACCES" && code !== "ENOTDIR")) throw error;
      if (!this.warned) {
        const hint = isPattern(this.config.path) ? ". If it is a pattern, add a * to it or use --drain" : "";
        context.log.warn(`${this.config.path} cannot be opened yet (${code}); waiting for it${hint}`);
      }
      this.warned = true;
      // All records of a file that appears later are new, also after a reconnect or a restart.
      this.state.waitedForFile = true;
      if (start.at === "end" && !context.readOnly) await this.offsets?.store(0, undefined);
      return undefined;
    }
    const regular = new RegularInput(file.fd, file.identity, settings.isPacked ? 0 : file.offset, {
      path,
      draining: context.drain !== undefined,
      clock: context.clock,
      log: context.log,
      requiresUnread: this.requiresUnread,
      predecessors: () => this.lateWrites.positions,
      headroom: CHUNK_HEADROOM,
      kernelBuffers: this.state.kernelBuffers,
    });
    try {
      const earlier = this.state.acked?.generation;
      const continues = regular.position > 0 && earlier?.identity.ino === regular.ino;
      await regular.rememberPrefix(continues ? earlier.readBytes : undefined);

      const header = await this.headerAt(file.fd, file.offset);
      if (start.at === "offset") await this.openPredecessors(regular, start.identity?.predecessors ?? []);
      await this.storeStart(regular, file.offset);
      if (deletes(this.config)) await this.joinCompactor(regular, file.offset);
      return { input: await this.wrap(regular, file.offset), regular, offset: file.offset, header };
    } catch (error) {
      await this.lateWrites.close();
      await regular.close();
      throw error;
    }
  }

  private async openPredecessors({ generation }: RegularInput, known: readonly Predecessor[]): Promise<void> {
    const rotated = new RotatedLog(this.path, this.context.log);
    const claimed = new Set<bigint>();
    const files: OpenPredecessor[] = [];
    const wasRotated = String((await statIfExists(this.path))?.ino) !== generation.identity.ino;
    try {
      // Newest first, so that files that start alike are matched by their distance from the current one.
      for (const position of known.toReversed()) {
        const fd = await rotated.openPredecessor(position, generation.identity, claimed);
        // A rotation routinely deletes older files, long after their writers have closed them.
        const mayHaveExpired = wasRotated && position !== known.at(-1);
        const mayHaveUnread = !mayHaveExpired || position.seen.size > readSizeOf(position);
        if (fd === "gone" && mayHaveUnread)
          this.context.log.warn(`a renamed file of ${this.path} is gone; ${lossNotice(position.offset)}`);
        if (typeof fd === "string") continue;

        files.unshift({ fd, position });
        // A decompressed file has another inode.
        position.identity = { ...(await identityOf(fd)), head: position.identity.head };
      }
    } finally {
      for (const file of files) this.lateWrites.add(file);
    }
    generation.predecessors = this.lateWrites.positions;
  }

  private async openLateReader({ fd, position, header: known }: OpenPredecessor): Promise<LateReader> {
    const { config, context, path, settings } = this;
    const offset = await startOfRecord({ fd, offset: position.offset }, path, settings, context.log);
    const regular = new RegularInput(fd, position.identity, settings.isPacked ? 0 : offset, {
      path,
      draining: true,
      clock: context.clock,
      log: context.log,
      requiresUnread: false,
      headroom: CHUNK_HEADROOM,
    });
    await regular.rememberPrefix();

    const header = (offset > 0 ? known : undefined) ?? (await this.headerAt(fd, offset));
    const decoder = openDecoder({ ...decoderOptions(config, settings, context), offset, ...(header && { header }) });
    return { input: await this.wrap(regular, offset), decoder };
  }

  private async recover(): Promise<void> {
    const { context } = this;
    const real = await realpath(this.path).catch(() => undefined);
    if (real !== undefined) await pathLock(context, real).run(() => recover(real, context.clock, context.log));
  }

  private async start(): Promise<Start> {
    const { acked, waitedForFile } = this.state;
    if (acked?.generation) {
      const { generation, offset } = acked;
      return { at: "offset", offset: offset - generation.shift, identity: storedIdentity(generation) };
    }
    if (this.offsets) {
      await this.offsets.checkUsable();
      const stored = await this.offsets.load();
      if (stored) return { at: "offset", ...stored };
      return { at: this.config.read_from_tail === true && !waitedForFile ? "end" : "start" };
    }
    // A file that is created after the subscription is read from its start.
    return { at: this.mode === "subscribe" && !waitedForFile ? "end" : "start" };
  }

  /** Stores the start position, so that a restart before the first ack does not skip unacked records. */
  private async storeStart(regular: RegularInput, offset: number): Promise<void> {
    const { generation } = regular;
    this.state.acked ??= { generation, offset, records: 0 };
    if (this.context.readOnly) return;
    // Even offset 0: a log may be rotated meanwhile, and with `read_from_tail` a group without a position starts at the end.
    await this.offsets?.store(offset, generation);
  }

  private async headerAt(fd: number, offset: number): Promise<CsvStreamHeader | undefined> {
    const { settings } = this;
    if (settings.format !== "csv" || offset === 0) return undefined;
    return settings.isPacked ? this.state.header : headerOf(fd, this.config.path, settings);
  }

  private async wrap(regular: RegularInput, skip: number): Promise<ByteInput> {
    const unpacker = await openUnpacker(this.settings.packing, this.config.path);
    return unpacker ? new DecompressedInput(regular, unpacker, skip) : regular;
  }

  private async joinCompactor(regular: RegularInput, start: number): Promise<void> {
    const { context } = this;
    const real = await realpath(this.path);
    const lock = pathLock(context, real);
    this.compactor = await context.share(
      `file:compactor:${real}`,
      async () => new FileCompactor(real, lock, context.clock, context.log),
      async () => {},
    );
    const { generation } = regular;
    this.compactingReader = {
      input: regular,
      acked: { generation, offset: start },
      // Records that precede a subscription are retained.
      before: { generation, length: this.mode === "subscribe" ? start : 0 },
      headerLength: (fd) => this.headerLength(fd),
    };
    this.compactor.value.join(this.compactingReader);
  }

  /** Uses the decoder's header length, because a different parse could split the header. */
  private async headerLength(fd: number): Promise<number | undefined> {
    const { csv, delimiter, format } = this.settings;
    if (format !== "csv") return 0;
    const separator = this.state.header?.separator;
    const head = await readAt(fd, 0, MAX_HEADER_BYTES);
    const end = separator === undefined ? undefined : headerEnd({ ...csv, separator }, delimiter, head);
    if (end !== undefined || this.warnedAboutHeader) return end;
    this.warnedAboutHeader = true;
    const path = this.config.path;
    this.context.log.warn(
      `${path}: no records are removed, because its CSV header does not end within ${MAX_HEADER_BYTES} bytes`,
    );
    return undefined;
  }

  private async acked(acked: Acked, header: CsvStreamHeader | undefined): Promise<void> {
    this.state.acked = acked;
    this.state.header = header;
    const { generation, offset } = acked;
    if (this.offsets) await this.offsets.store(offset, generation!);
    if (!this.compactingReader) return;
    this.compactingReader.acked = { generation: generation!, offset };
    await this.compactor!.value.advanced();
  }

  /** Not in a drain, whose file is often rewritten on purpose, to repair the record at which it has stopped. */
  private get requiresUnread(): boolean {
    return this.offsets !== undefined && !this.context.drain && !this.context.readOnly;
  }

  /** Notes records that were seen but not acked, so that the next start fails if they are gone. */
  private async storeUnread(): Promise<void> {
    const { generation, offset = 0 } = this.state.acked ?? {};
    const seenUntil = generation?.seenUntil ?? 0;
    if (!this.requiresUnread || !generation || seenUntil <= offset) return;

    generation.identity = { ...generation.identity, seenUntil };
    // The source may be closing because the store has failed. The position itself is unchanged.
    await this.offsets?.store(offset, generation).catch(() => {});
  }

  private async close(): Promise<void> {
    if (this.compactingReader) await this.compactor!.value.leave(this.compactingReader);
    await this.compactor?.release();
    try {
      await this.lateWrites.close();
      await this.storeUnread();
      await this.offsets?.close();
    } finally {
      this.releaseGroup();
    }
  }
}
