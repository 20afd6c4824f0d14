import { constants, fstatSync } from "node:fs";
import { Socket } from "node:net";
import type { Writable } from "node:stream";
import type { Compressor } from "@mqb/codecs";
import { warnOfDroppedField } from "@mqb/dataset";
import { CsvEncoder, createEncoder, openPacker, type RecordEncoder } from "@mqb/formats";
import {
  type EndpointStatus,
  encodeUntilFailure,
  errors,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  sleep,
} from "@mqb/sdk";
import { type FileConfig, type RecordSettings, recordSettings } from "../config.ts";
import { fileErrors, notRegularError, reasonOf, systemCodeOf } from "../errors.ts";
import { close, open, statIfExists, writeAll } from "../fs-calls.ts";
import { compressChunks, outcomesOf, WRITTEN_COLUMNS } from "./encode.ts";
import { SharedSync, SyncPolicy } from "./sync.ts";

const STDOUT = new Set(["/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"]);
const STDOUT_FD = 1;
const WAIT_FOR_READER_MS = 100;

export function isStdout(path: string): boolean {
  return STDOUT.has(path);
}

/** Opens standard output, a FIFO or a device. */
export async function openStreamPublisher(config: FileConfig, path: string, context: OpenContext): Promise<Publisher> {
  const settings = recordSettings(config, context);
  const compressor = await openPacker(settings.packing);
  return new StreamPublisher(config, settings, await openStreamTarget(config, path, context), compressor, context);
}

export async function openStreamTarget(config: FileConfig, path: string, context: OpenContext): Promise<Target> {
  if (config.fsync === "batch" || config.fsync === "periodic")
    throw notRegularError(config.path, `fsync: ${config.fsync}`);
  return isStdout(path) ? stdoutTarget(config, context) : await openTarget(config, path, context);
}

/** A byte stream. The chunks may be reused when `write` has resolved. */
interface Target {
  write(chunks: readonly Buffer[]): Promise<void>;
  close(): Promise<void>;
}

class StreamPublisher implements Publisher {
  private readonly config: FileConfig;
  private readonly target: Target;
  private readonly compressor: Compressor | undefined;
  private readonly encoder: RecordEncoder | undefined;
  private readonly rows: CsvEncoder | undefined;
  private readonly context: OpenContext;
  private columns: readonly string[] | undefined;
  private closed = false;

  constructor(
    config: FileConfig,
    settings: RecordSettings,
    target: Target,
    compressor: Compressor | undefined,
    context: OpenContext,
  ) {
    this.config = config;
    this.target = target;
    this.compressor = compressor;
    this.context = context;
    // Standard output keeps its reader when the route reconnects, so the header is not repeated.
    if (isStdout(config.path)) this.columns = context.session.get(WRITTEN_COLUMNS);
    const { format, delimiter, csv } = settings;
    if (format === "csv") {
      this.rows = new CsvEncoder({ csv, delimiter, onDroppedField: warnOfDroppedField(config.path, context) });
    } else this.encoder = createEncoder(format, delimiter, config.single_line_json === true);
  }

  async send(batch: MessageBatch): Promise<readonly Outcome[] | undefined> {
    if (this.closed) throw errors.CLOSED({ target: this.config.path });
    const { config, context, columns, rows: csv } = this;
    const state = { columns, empty: columns === undefined };
    const rows = csv && encodeUntilFailure(batch, context, config.path, (part) => csv.encode(part, state));
    const encoded = rows ?? encodeUntilFailure(batch, context, config.path, (part) => this.encoder!.encode(part));
    try {
      const chunks = await compressChunks(encoded.chunks, this.compressor);
      if (chunks.length > 0) await this.target.write(chunks);
      if (rows?.columns) {
        this.columns = rows.columns;
        this.context.session.set(WRITTEN_COLUMNS, rows.columns);
      }
      return outcomesOf(batch, encoded.rejected, this.context.drain !== undefined);
    } finally {
      (this.rows ?? this.encoder!).release(encoded.chunks);
    }
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    await this.target.close();
  }

  status(): EndpointStatus {
    return { healthy: !this.closed, target: this.config.path };
  }
}

function stdoutTarget(config: FileConfig, context: OpenContext): Target {
  const { path } = config;
  const { stdout } = process;
  // An unhandled `error` event would terminate the process; each write's callback receives the error too.
  if (!stdout.listeners("error").includes(ignore)) stdout.on("error", ignore);
  const write = (chunks: readonly Buffer[]) => writeToStream(stdout, chunks, path);
  // `bigint` uses another result buffer. After a plain stat of a pipe, Node stops resolving symbolic links, so imports fail under pnpm.
  if (!fstatSync(STDOUT_FD, { bigint: true }).isFile()) return { write, close: async () => {} };

  // The shell has redirected the stream to a file.
  const syncs = new SyncPolicy(config, context, new SharedSync(path, context.clock, () => STDOUT_FD));
  return { write: (chunks) => write(chunks).then(() => syncs.written()), close: () => syncs.close() };
}

async function openTarget(config: FileConfig, path: string, context: OpenContext): Promise<Target> {
  const stats = await statIfExists(path);
  if (stats?.isFIFO()) {
    const stream = new Socket({ fd: await openFifo(config, path, context), readable: false, writable: true });
    stream.on("error", ignore);
    return {
      write: (chunks) => writeToStream(stream, chunks, config.path),
      close: () =>
        new Promise((resolve) => {
          stream.once("close", () => resolve());
          stream.destroySoon();
        }),
    };
  }
  try {
    const fd = await open(path, constants.O_WRONLY | constants.O_APPEND);
    return { write: (chunks) => writeToDevice(fd, chunks, config.path), close: () => close(fd) };
  } catch (cause) {
    throw fileErrors.NOT_WRITABLE({ path: config.path, reason: reasonOf(cause) }, { cause });
  }
}

/** Waits for a reader without holding a thread: opening a FIFO blocks otherwise. */
async function openFifo(config: FileConfig, path: string, context: OpenContext): Promise<number> {
  for (;;) {
    try {
      return await open(path, constants.O_WRONLY | constants.O_NONBLOCK);
    } catch (cause) {
      if (systemCodeOf(cause) !== "ENXIO")
        throw fileErrors.NOT_WRITABLE({ path: config.path, reason: reasonOf(cause) }, { cause });
      if (!(await sleep(context.clock, WAIT_FOR_READER_MS, context.signal)))
        throw errors.UNAVAILABLE({ target: config.path, reason: "no process has opened the pipe for reading" });
    }
  }
}

function writeToStream(stream: Writable, chunks: readonly Buffer[], path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const bytes = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    stream.write(bytes, (cause) => {
      if (!cause) resolve();
      else reject(writeError(cause, path));
    });
  });
}

async function writeToDevice(fd: number, chunks: readonly Buffer[], path: string): Promise<void> {
  try {
    for (const chunk of chunks) await writeAll(fd, chunk);
  } catch (cause) {
    throw writeError(cause, path);
  }
}

function writeError(cause: unknown, path: string): Error {
  const code = systemCodeOf(cause);
  if (code === "EPIPE" || code === "ERR_STREAM_DESTROYED" || code === "ECONNRESET")
    return fileErrors.PIPE_CLOSED({ path }, { cause });
  return fileErrors.WRITE_FAILED({ path, reason: reasonOf(cause) }, { cause });
}

function ignore(): void {}
