import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { codecOfPath, csvConfig, formatExtension } from "@mqb/formats";
import {
  type ColumnDescription,
  type Consumer,
  type Delivery,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  errors,
  firstNack,
  isEndOfInput,
  Notifier,
  type OpenContext,
  once,
  Session,
  sessionKey,
  type TableDescription,
} from "@mqb/sdk";
import { deletes, type FileConfig, modeOf, pathOf } from "../config.ts";
import { fileErrors, reasonOf } from "../errors.ts";
import { formatOfPath, LOSSLESS_CSV } from "../extensions.ts";
import { LOSS_COUNTS, Losses } from "../losses.ts";
import { openParquetConsumer, openParquetFile } from "../parquet/source.ts";
import { outputPaths } from "../paths.ts";
import { listFiles } from "./file-list.ts";
import { openConsumer } from "./open.ts";

/** A file of the listing. It is kept in the route's session, so a reconnect does not repeat acked records. */
interface Member {
  readonly config: FileConfig;
  readonly size: number;
  /** Created when the file is opened, and removed when all of it is acked. */
  session?: Session | undefined;
  isDone: boolean;
}

interface Reader {
  readonly member: Member;
  readonly consumer: Consumer;
  uncommitted: number;
  nacks: number;
  /** The value of `nacks` when the consumer last reported its end. */
  endedAt: number | undefined;
}

const MAX_UNACKED_FILES = 128;
const MEMBERS = sessionKey<Member[]>("listed files");

/** Opens a file, a stream, a directory or a glob pattern. */
export async function openSource(config: FileConfig, context: OpenContext): Promise<Consumer> {
  const members = context.session.get(MEMBERS) ?? (await membersOf(config, context));
  if (!members) {
    // A misspelled directory is reported as missing, not as a file of unknown format.
    if (config.infer_format && formatExtension(config.path) === "")
      await stat(pathOf(config, context)).catch((cause: unknown) => {
        throw fileErrors.NOT_READABLE({ path: config.path, reason: reasonOf(cause) }, { cause });
      });
    return openFile(configOf(config, config.path), context);
  }
  context.session.set(MEMBERS, members);
  return new MultiFileConsumer(config.path, members, context);
}

async function openFile(config: FileConfig, context: OpenContext): Promise<Consumer> {
  if (config.format === "parquet") return await openParquetConsumer(config, context);
  return Object.assign(await openConsumer(config, context), { describe: () => describeFiles([config], context) });
}

/** Describes what all files have in common. */
async function describeFiles(files: readonly FileConfig[], context: OpenContext): Promise<TableDescription[]> {
  if (files.every(({ format }) => format === "csv")) return [{ columns: [], primaryKey: [], untyped: true }];
  if (files.some(({ format }) => format !== "parquet")) return [];
  let common: readonly ColumnDescription[] | undefined;
  for (const config of files) {
    const file = await openParquetFile(pathOf(config, context), config.path);
    await file.close();
    const { columns } = file.reader.description;
    common = (common ?? columns).filter((column) => columns.some((other) => isDeepStrictEqual(column, other)));
  }
  return [{ columns: common ?? [], primaryKey: [] }];
}

/** The configuration for one file of a source. */
function configOf(config: FileConfig, path: string): FileConfig {
  if (!config.infer_format) return { ...config, path };
  const { format, csv } = formatOfPath(path);
  const compression = format === "parquet" ? "none" : (codecOfPath(path) ?? "none");
  return {
    ...config,
    path,
    format,
    compression,
    csv: csvConfig.parse({ ...LOSSLESS_CSV.input, ...csv, ...config.csv }),
  };
}

async function membersOf(config: FileConfig, context: OpenContext): Promise<Member[] | undefined> {
  const files = await listFiles(config, context);
  if (!files) return undefined;
  const { path } = config;
  if (modeOf(config) !== "consume" || deletes(config)) {
    const field = deletes(config) ? "delete" : `mode: ${config.mode}`;
    throw fileErrors.WRONG_TYPE(
      { path, found: "a directory or a pattern", reason: `${field} requires a single file` },
      { hint: "use the dir_spool endpoint to process and remove files as they arrive" },
    );
  }
  const outputs = outputPaths(context);
  const inputs = files.filter((file) => !outputs.has(resolve(context.baseDir, file.path)));
  if (inputs.length === 0) throw fileErrors.NO_FILES({ path });
  if (!context.draining) context.log.info(`${path}: reading ${inputs.length} file(s) once; new files are not followed`);
  // Empty files, such as Spark's _SUCCESS, need no known format.
  return inputs
    .filter(({ size }) => size > 0)
    .map((file) => ({ config: configOf(config, file.path), size: file.size, isDone: false }));
}

/**
 * Reads files one after another. A file is unopened, has a reader, or is done. It keeps its reader until it has reported
 * its end, with no nack since and no delivery uncommitted, so that it can redeliver its records. Earlier files are read first.
 */
class MultiFileConsumer implements Consumer {
  private readonly target: string;
  private readonly members: readonly Member[];
  private readonly context: OpenContext;
  private readonly losses: Losses;
  private readonly committed: Notifier;
  private readonly readers = new Set<Reader>();
  private next = 0;
  private closed = false;

  constructor(target: string, members: readonly Member[], context: OpenContext) {
    this.target = target;
    this.members = members;
    this.context = context;
    this.losses = new Losses(target, context);
    this.committed = new Notifier(context.clock);
  }

  readonly describe = once(() =>
    describeFiles(
      this.members.map(({ config }) => config),
      this.context,
    ),
  );

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    while (!this.closed && !signal.aborted) {
      const reader = [...this.readers].find(({ endedAt, nacks }) => endedAt !== nacks);
      if (reader) {
        const { nacks } = reader;
        try {
          return this.track(reader, await reader.consumer.receive(max, signal));
        } catch (error) {
          if (!isEndOfInput(error)) throw error;
          reader.endedAt = nacks;
          await this.closeIfDone(reader);
        }
      } else if (this.next < this.members.length) await this.openNext();
      else if (this.context.draining) throw endOfInput();
      else if (this.readers.size === 0) throw errors.FINISHED({ target: this.target });
      else await this.committed.wait(signal);
    }
    return EMPTY_DELIVERY;
  }

  readonly close = once(async () => {
    this.closed = true;
    this.committed.notify();
    await Promise.all(Array.from(this.readers, ({ consumer }) => consumer.close()));
  });

  status(): EndpointStatus {
    const sizeOf = (members: readonly Member[]): number => members.reduce((sum, { size }) => sum + size, 0);
    const done = this.members.filter(({ isDone }) => isDone);
    let position = sizeOf(done);
    for (const { consumer } of this.readers) position += consumer.status?.().progress?.position ?? 0;
    return {
      healthy: !this.closed,
      target: this.target,
      progress: { position, total: sizeOf(this.members) },
      details: { ...this.losses.counts, files: this.members.length, files_done: done.length },
    };
  }

  private async openNext(): Promise<void> {
    const member = this.members[this.next]!;
    if (!member.isDone) {
      const session = (member.session ??= new Session());
      session.set(LOSS_COUNTS, this.losses.counts);
      const consumer = await openFile(member.config, { ...this.context, draining: true, session });
      if (this.closed) await consumer.close();
      else this.readers.add({ member, consumer, uncommitted: 0, nacks: 0, endedAt: undefined });
    }
    this.next += 1;
  }

  private track(reader: Reader, delivery: Delivery): Delivery {
    reader.uncommitted += 1;
    // A file stays open until all of its records are acked.
    if (this.readers.size >= MAX_UNACKED_FILES) this.context.deferredAcks?.demand();
    return {
      ...delivery,
      commit: this.counted(reader, (dispositions) => delivery.commit(dispositions)),
      unsafeDetach: () => {
        const ack = delivery.unsafeDetach?.();
        return ack && this.counted(reader, ack);
      },
    };
  }

  private counted(reader: Reader, commit: Delivery["commit"]): Delivery["commit"] {
    return async (dispositions) => {
      await commit(dispositions);
      reader.uncommitted -= 1;
      if (firstNack(dispositions) !== undefined) reader.nacks += 1;
      await this.closeIfDone(reader);
      this.committed.notify();
    };
  }

  private async closeIfDone(reader: Reader): Promise<void> {
    if (reader.uncommitted > 0 || reader.endedAt !== reader.nacks) return;
    reader.member.isDone = true;
    reader.member.session = undefined;
    this.readers.delete(reader);
    await reader.consumer.close();
  }
}
