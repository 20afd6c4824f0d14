import { posix } from "node:path";
import { Readable } from "node:stream";
import { createStamp, DatasetColumns, FileDecoder, reportOversize } from "@mqb/dataset";
import { type DecodedBatch, recordCount, recordsBefore, type Stamp } from "@mqb/formats";
import { type EndpointStatus, isMqbError, type MessageBatch, type OpenContext } from "@mqb/sdk";
import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import { deletes, type FileConfig, HELD_RECORD_MS, modeOf, QUIET_MS } from "../../config.ts";
import { notReadable, systemCodeOf } from "../../errors.ts";
import { close, readAt } from "../../fs-calls.ts";
import type { RecordSource } from "../consumer.ts";
import { epochOf } from "../epoch.ts";
import type { Records } from "../record-queue.ts";
import { ChunkPool, type KernelBuffers } from "./chunk-pool.ts";
import { IDLE_MS } from "./descriptors.ts";
import type { FileReader, FileRecords } from "./file-reader.ts";
import { type FileTable, logSkip } from "./file-table.ts";
import { type FollowedFile, openFile, versionOf } from "./followed-file.ts";
import { ParquetFileReader } from "./parquet-reader.ts";
import type { Progress } from "./position.ts";
import type { Scanner } from "./scanner.ts";
import { TextReader } from "./text-reader.ts";

/** A decoder holds a few MiB, so only the most recently read files keep theirs. */
const MAX_READERS = 8;
const BACKLOG_BATCHES = 8;

/** What the connections of one run share. */
export interface RunState {
  /** The number of acknowledged records. A single file's records are numbered across its rotations. */
  records: number;
  /** Undefined if record numbers are the same in each run. */
  readonly epoch: number | undefined;
  readonly kernelBuffers: KernelBuffers;
}

/** What the source's mode does with acknowledged records. */
export interface FollowerHooks {
  /** @param hasBacklog Whether more acks are about to follow, from other files or from batches in flight. */
  onAcked(hasBacklog: boolean): Promise<void>;
  /** Called before a drain ends, while the table is locked. */
  onDrained(): Promise<void>;
  /** Returns a failure that is retried without failing a commit, while it lasts. */
  problem(): string | undefined;
  close(): Promise<void>;
}

/** One file's turn to be read, up to the size that it had at the start. */
interface Turn {
  readonly file: FollowedFile;
  readonly reader: FileReader;
  readonly version: string;
  readonly addFields: (batch: MessageBatch, format: FileReader["format"]) => MessageBatch;
  hasAwaitedCompaction: boolean;
}

/** The result of a step that has no records. A function is to be called after the table is unlocked. */
type Pause = "again" | "idle" | "drained" | (() => Promise<void>);

/**
 * Reads the files of a table for one connection, in rounds. In a round, each file that is due gets one turn, in the order of
 * the table, so that a busy log cannot starve the others.
 */
export class Follower implements RecordSource {
  readonly isResumable = false;
  private readonly scanner: Scanner;
  private readonly table: FileTable;
  private readonly config: FileConfig;
  private readonly context: OpenContext;
  private readonly run: RunState;
  private readonly hooks: FollowerHooks;
  private readonly pool: ChunkPool;
  private readonly columns: DatasetColumns<FollowedFile>;
  private readonly isFileSet: boolean;
  /** Whether each file is read to its end once. A drain of a drop folder follows its files until they are quiet. */
  private readonly readsOnce: boolean;
  /** The files that are due in this round, last first, and the revision of the table that they were taken from. */
  private round: FollowedFile[] = [];
  private roundRevision = -1;
  private readonly visited = new Set<FollowedFile>();
  private hasReadInRound = false;
  private turn: Turn | undefined;
  private readonly drained = new WeakSet<FollowedFile>();
  private readonly skipped = new WeakSet<FollowedFile>();
  private readonly described = new WeakSet<FollowedFile>();
  /** The files that have a reader, most recently read last. */
  private readonly withReaders = new Set<FollowedFile>();
  /** The version of each file at which its withheld line was reported. */
  private readonly reported = new WeakMap<FollowedFile, string>();
  /** The number of records that this run has read. */
  private count: number;
  private isClosed = false;

  constructor(scanner: Scanner, config: FileConfig, context: OpenContext, run: RunState, hooks: FollowerHooks) {
    const { selection, isDraining, isDropFolder } = scanner.table.options;
    this.scanner = scanner;
    this.table = scanner.table;
    this.config = config;
    this.context = context;
    this.run = run;
    this.hooks = hooks;
    this.pool = new ChunkPool(run.kernelBuffers);
    this.columns = new DatasetColumns(config.path, config, context, (file, partitions) =>
      describeFile(file, partitions, context),
    );
    this.isFileSet = selection.filter !== undefined;
    this.readsOnce = isDraining && !isDropFolder;
    this.count = run.records;
  }

  /**
   * Notes the columns of the files. The table must be locked.
   * @throws If a single file cannot be decoded with the configuration, or in a drain cannot be read.
   */
  async start(): Promise<void> {
    const files = this.table.files.filter(({ presence, size }) => presence !== "lost" && size > 0);
    await this.columns.learnNames(files.filter(({ isComplete }) => isComplete));
    // A run that has nothing new still describes its data.
    if (files.every(({ isComplete }) => isComplete)) this.columns.addFiles(files.slice(-1));
    this.noteColumns();

    const [first] = this.table.files;
    if (first && !this.isFileSet && this.isDue(first)) await this.openReader(first);
  }

  async next(max: number): Promise<Records | undefined> {
    const { scanner } = this;
    while (!this.isClosed) {
      const { signals } = scanner;
      const result = await scanner.lock(() => this.step(max));

      if (typeof result === "object") return result;
      if (result === "drained") break;
      if (result === "idle") await scanner.waitForSignal(signals);
      else if (result !== "again") await result();
    }
    return undefined;
  }

  onAcked(unackedBatches: number): Promise<void> {
    return this.hooks.onAcked(this.round.length > 0 || unackedBatches >= BACKLOG_BATCHES);
  }

  describe(): Promise<TableDescription[]> {
    return this.columns.describe();
  }

  status(): EndpointStatus {
    const files = this.table.files.filter(({ presence }) => presence !== "lost");
    const sum = (count: (file: FollowedFile) => number): number => files.reduce((all, file) => all + count(file), 0);
    const total = sum(({ size }) => size);
    const position = sum(ackedBytes);
    const unterminatedBytes = sum(({ state, withheldBytes }) => (state === "withheld" ? withheldBytes : 0));

    const details: Record<string, unknown> = {};
    if (unterminatedBytes > 0) details["unterminatedBytes"] = unterminatedBytes;
    if (this.isFileSet) Object.assign(details, { files: files.length, files_done: sum((file) => +file.isComplete) });
    else if (files.length === 0) details["waiting"] = "the file does not exist yet";
    else Object.assign(details, { offset: files.at(-1)!.delivered.offset, pendingBytes: total - position });

    const error = this.hooks.problem();
    // An empty folder is only idle, and so is a path whose file is deleted after it was read.
    const mayBeEmpty = this.isFileSet || deletes(this.config);
    const isMissing = mayBeEmpty ? this.table.folders.size === 0 : files.length === 0;
    const status = { healthy: error === undefined, target: this.config.path, details, ...(isMissing && { isMissing }) };
    return { ...status, ...(error !== undefined && { error }), ...(total > 0 && { progress: { position, total } }) };
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.scanner.signal();
    try {
      await this.hooks.close();
    } finally {
      this.pool.close();
    }
  }

  private async step(max: number): Promise<Records | Pause> {
    if (this.isClosed) return "again";
    const failure = this.scanner.takeFailure();
    if (failure) throw failure;

    const { turn } = this;
    if (!turn) return await this.beginTurn();

    // A scan has closed the reader, because the file has moved or was rewritten.
    if (turn.file.reader !== turn.reader) return this.repeatTurn(turn.file);

    try {
      const records = await turn.reader.next(max, this.stampFor(turn.file));
      return records ? this.deliver(turn, records) : await this.endTurn(turn);
    } catch (error) {
      throw isMqbError(error) ? error : notReadable(turn.file.label, error);
    }
  }

  private async beginTurn(): Promise<Pause> {
    const file = this.nextDue();
    if (!file) return await this.endRound();

    const { revision } = this.table;
    this.visited.add(file);
    file.isTouched = false;
    const reader = await this.openReader(file);
    if (!reader) return this.table.revision === revision ? "again" : this.repeatTurn(file);

    this.noteColumns([file]);
    file.input.limit = file.size;
    const addFields = this.columns.fieldAdder(file.label, this.folderOf(file));
    this.turn = { file, reader, version: versionOf(file.stats!), addFields, hasAwaitedCompaction: false };
    this.hasReadInRound = true;
    return "again";
  }

  private repeatTurn(file: FollowedFile): Pause {
    this.turn = undefined;
    this.visited.delete(file);
    this.roundRevision = -1;
    return "again";
  }

  private nextDue(): FollowedFile | undefined {
    const { files, revision } = this.table;
    if (this.roundRevision !== revision) this.noteColumns();
    if (this.roundRevision !== revision || this.visited.size === 0) {
      // A rotation gets another turn, so that its last lines precede those of the log that has replaced it.
      const isWaiting = (file: FollowedFile): boolean => file.isRotated || !this.visited.has(file);
      this.round = files.filter((file) => this.isDue(file) && isWaiting(file)).reverse();
      this.roundRevision = revision;
    }
    return this.round.pop();
  }

  private async endRound(): Promise<Pause> {
    const { hasReadInRound } = this;
    this.visited.clear();
    this.hasReadInRound = false;
    if (hasReadInRound) return "again";

    this.reportWithheldLines();
    if (!this.table.options.isDraining || !this.table.files.every((file) => this.isDrained(file))) return "idle";

    await this.hooks.onDrained();
    return "drained";
  }

  private isDue(file: FollowedFile): boolean {
    // This runs for every file in every round, so the test that most files fail comes first.
    return (file.isTouched || this.hasWork(file)) && file.presence !== "lost" && !this.drained.has(file);
  }

  private hasWork(file: FollowedFile): boolean {
    if (file.state === "held" && file.quietMs >= HELD_RECORD_MS) return true;
    if (file.state === "held" || file.state === "withheld") return this.isFinished(file);
    return file.state === "unread";
  }

  /** Whether a file is taken to have ended, so that a last line without a line break is a whole record. */
  private isFinished(file: FollowedFile): boolean {
    if (this.readsOnce) return true;
    if (this.awaitsUpload(file)) return file.watchedQuietMs >= IDLE_MS;
    if (file.presence === "gone") return file.quietMs >= HELD_RECORD_MS;
    // A timestamp from another machine's clock is no reason to delete a file.
    if (this.table.options.isDropFolder) return file.watchedQuietMs >= QUIET_MS;

    const isLog = file.hasGrown || /\.log$/i.test(file.name);
    const mayContinue = isLog && !file.isRotated && file.format.config.format !== "parquet";
    return !mayContinue && file.quietMs >= QUIET_MS;
  }

  /** Whether a file of a drop folder ends within a line. Compressed data and JSON documents show their own end. */
  private awaitsUpload({ withheldBytes, format: { config, settings } }: FollowedFile): boolean {
    const { isDropFolder, isDraining } = this.table.options;
    const { compression, cipher } = settings.packing;
    const hasOwnEnd =
      (compression ?? cipher) !== undefined || config.format === "json_array" || config.format === "parquet";
    return isDropFolder && !isDraining && withheldBytes > 0 && !hasOwnEnd;
  }

  private isDrained(file: FollowedFile): boolean {
    if (file.presence === "lost" || file.state === "skipped" || this.drained.has(file)) return true;
    return file.state === "read" && this.isFinished(file);
  }

  /** Returns `undefined` if the file has nothing to read now. */
  private async openReader(file: FollowedFile): Promise<FileReader | undefined> {
    const { table, context, pool } = this;
    const { checksumLimit } = table.options;
    try {
      if (!(await table.prepare(file))) {
        await this.scanner.scan();
        return undefined;
      }
      if (!this.hasWork(file) || (await table.awaitsCopy(file))) return undefined;

      if (file.format.config.format === "parquet") file.reader ??= new ParquetFileReader(file, checksumLimit);
      file.reader ??= await TextReader.open(file, { context, pool, checksumLimit });
    } catch (cause) {
      const error = isMqbError(cause) ? cause : notReadable(file.label, cause);
      const isDenied = systemCodeOf(cause) === "EACCES";
      const isOtherFormat = isMqbError(cause) && cause.kind === "config" && (this.isFileSet || file.isRotated);
      if (table.options.isDraining || !(isDenied || isOtherFormat)) throw error;

      await this.skip(file, error);
      return undefined;
    }

    await this.closeOldestReader(file);
    return file.reader;
  }

  private async closeOldestReader(current: FollowedFile): Promise<void> {
    this.withReaders.delete(current);
    this.withReaders.add(current);
    const [oldest] = this.withReaders;
    if (!oldest || this.withReaders.size <= MAX_READERS) return;

    this.withReaders.delete(oldest);
    await oldest.closeReader();
  }

  /** Leaves a file out until it changes. The warning is given once. */
  private async skip(file: FollowedFile, error: Error): Promise<void> {
    if (!this.skipped.has(file)) logSkip(this.context.log, error);
    this.skipped.add(file);
    file.state = "skipped";
    await file.closeReader();
  }

  /** Decides what becomes of the end of the file. The turn continues if that releases a record. */
  private async endTurn(turn: Turn): Promise<Pause> {
    const { file, reader } = turn;
    if (file.input.isRewritten) {
      this.turn = undefined;
      await this.scanner.scan();
      return "again";
    }

    if (this.readsOnce && file.finishCompaction && !turn.hasAwaitedCompaction) {
      turn.hasAwaitedCompaction = true;
      return file.finishCompaction;
    }

    await file.observeDescriptor();
    const hasChanged = versionOf(file.stats!) !== turn.version;
    const isOpenEnded = reader.holdsRecord || reader.needsEnd;
    file.withheldBytes = reader.pendingBytes;

    if (!hasChanged && !reader.hasEnded) {
      if (isOpenEnded && this.isFinished(file)) return await this.endFile(turn);
      if (reader.holdsRecord && file.quietMs >= HELD_RECORD_MS) {
        reader.flush();
        return "again";
      }
    }

    if (hasChanged) file.state = "unread";
    else if (reader.hasEnded || !isOpenEnded) file.state = "read";
    else file.state = reader.holdsRecord ? "held" : "withheld";

    // A drain follows a single file until it has caught up, but gives each of several only one turn, so that it ends.
    if (this.readsOnce && (file.state === "read" || this.isFileSet)) this.drained.add(file);
    if (!reader.isReusable || this.drained.has(file)) await file.closeReader();
    this.turn = undefined;
    return "again";
  }

  private async endFile({ file, reader }: Turn): Promise<Pause> {
    try {
      await reader.end();
    } catch (error) {
      // The compressed data is incomplete. Its writer may continue it, or was stopped by a rotation.
      if (this.table.options.isDraining && !file.isRotated) throw error;
      await this.skip(file, error as Error);
      this.turn = undefined;
    }
    return "again";
  }

  private deliver({ file, reader, addFields }: Turn, records: FileRecords): Records {
    const { oversize, numbers, release, end } = records;
    const { run } = this;
    const first = this.count;
    const firstInFile = file.delivered.records;
    this.count += recordCount(records);
    file.deliver(end);

    const onAcked = acknowledging(file, end, run, this.count);
    if (oversize) reportOversize(file.label, oversize, this.context);
    if (records.batch.length === 0) return { batch: records.batch, onAcked };

    const batch = addFields(records.batch, reader.format);
    batch.locate = locating(file.label, firstInFile, records.offsetAfter, numbers);
    const onPartAcked = (count: number): void =>
      acknowledging(file, records.progressAfter(count), run, first + recordsBefore(numbers, count - 1) + 1)();
    return { batch, release, onAcked, onPartAcked };
  }

  /** Numbers the next records within the run for a single file, and within their file for a folder or pattern. */
  private stampFor(file: FollowedFile): Stamp | undefined {
    const { config, context, isFileSet } = this;
    const positions = config.source_metadata === true || context.positions;
    if (positions && isFileSet) file.epoch ??= epochOf(context);

    const epoch = isFileSet ? file.epoch : this.run.epoch;
    const stamp = createStamp({ path: file.name, positions, epoch, offsets: modeOf(config) === "group_subscribe" });
    const first = isFileSet ? (file.delivered.records ?? 0) : this.count;
    return stamp && ((index, offsetAfter, into) => stamp(first + index, offsetAfter, into));
  }

  /** Adds the files that have something to read to the description, each once. */
  private noteColumns(files: readonly FollowedFile[] = this.table.files): void {
    const added = files.filter((file) => file.presence !== "lost" && file.size > 0 && !this.described.has(file));
    if (added.length === 0) return;

    for (const file of added) this.described.add(file);
    this.columns.addFiles(added.filter(({ isComplete }) => !isComplete));
    this.columns.addFolders(added.map((file) => this.folderOf(file)));
  }

  private folderOf({ name }: FollowedFile): string {
    return this.isFileSet ? posix.dirname(name) : "";
  }

  /** A line without its line break may still be growing, so it is withheld; the operator should know. */
  private reportWithheldLines(): void {
    const { isDropFolder, isDraining } = this.table.options;
    if (isDropFolder && isDraining) return;

    for (const file of this.table.files) {
      const isStuck = file.state === "withheld" && file.withheldBytes > 0 && file.watchedQuietMs >= QUIET_MS;
      if (!isStuck || file.presence !== "present" || this.reported.get(file) === versionOf(file.stats!)) continue;

      this.reported.set(file, versionOf(file.stats!));
      const withheld = `the last ${file.withheldBytes} bytes, from byte ${file.delivered.offset},`;
      const { log } = this.context;
      if (!isDropFolder)
        log.warn(`${file.label}: ${withheld} are not delivered until a delimiter follows or the route drains`);
      else if (this.awaitsUpload(file))
        log.info(`${file.label}: ${withheld} wait for a delimiter, for up to five minutes`);
    }
  }
}

// These closures are created outside `deliver`, because they would keep the batch's buffers alive there.

function acknowledging(file: FollowedFile, progress: Progress, run: RunState, records: number): () => void {
  return () => {
    file.acknowledge(progress);
    run.records = records;
  };
}

function locating(
  name: string,
  first: number | undefined,
  offsetAfter: (index: number) => number,
  numbers: DecodedBatch["numbers"],
) {
  if (first === undefined) return (index: number) => `the record before byte ${offsetAfter(index)} of ${name}`;
  return (index: number) => `record ${first + recordsBefore(numbers, index) + 1} of ${name}`;
}

/** Where offsets do not count the bytes of the file, the share of acknowledged records gives an estimate. */
function ackedBytes({ isComplete, size, acked, delivered, shift, format, input }: FollowedFile): number {
  if (isComplete) return size;
  if (acked.offset > 0 && !format.settings.isPacked) return Math.min(size, acked.offset - shift);
  return Math.min(size, Math.round((input.position * (acked.records ?? 0)) / Math.max(1, delivered.records ?? 0)));
}

/** Reads the header or schema through a descriptor of its own. A file that cannot be read is reported in its turn. */
async function describeFile(
  { name, path, format }: FollowedFile,
  partitions: readonly ColumnDescription[],
  context: OpenContext,
): Promise<TableDescription | undefined> {
  const opened = await openFile(path).catch(() => undefined);
  if (!opened) return undefined;

  const { fd, stats } = opened;
  const read = async (_: unknown, start: number, end: number) => Readable.from([await readAt(fd, start, end - start)]);
  const object = { name, key: path, folder: "", size: Number(stats.size), version: "", modifiedMs: 0 };
  try {
    return await new FileDecoder({ read }, format.config, context).describe(object, partitions);
  } catch {
    return undefined;
  } finally {
    await close(fd);
  }
}
