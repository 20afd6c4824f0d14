import { randomUUID } from "node:crypto";
import { link, mkdir, readdir, rename, unlink } from "node:fs/promises";
import { join } from "node:path";
import type { Compressor } from "@mqb/codecs";
import {
  CoveredRanges,
  createEncoder,
  formatErrors,
  openPacker,
  type PlannedPart,
  parsePartName,
  partExtension,
  partName,
  planParts,
  type RecordEncoder,
} from "@mqb/formats";
import {
  ACCEPTED,
  DEDUPLICATED,
  type EndpointStatus,
  errors,
  failed,
  fileModes,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { type FileConfig, recordSettings } from "../config.ts";
import { fileErrors, reasonOf, systemCodeOf } from "../errors.ts";
import { close, open, statIfExists, sync, syncDirectory, writeAll } from "../fs-calls.ts";
import { Losses } from "../losses.ts";
import { compressChunks } from "./encode.ts";

const STAGING_PREFIX = ".stage-";
const STALE_MS = 60_000;
/** Maximum number of parts written concurrently. */
const MAX_CONCURRENT_PARTS = 8;

/** Opens a directory of part files. */
export async function openPartPublisher(config: FileConfig, path: string, context: OpenContext): Promise<Publisher> {
  try {
    await mkdir(path, { recursive: true, mode: fileModes(context).directory });
  } catch (cause) {
    throw fileErrors.PART_DIRECTORY({ path: config.path, reason: reasonOf(cause) }, { cause });
  }
  const { format, delimiter, packing } = recordSettings(config, context);
  if (format === "csv") throw new TypeError("csv has no part files");
  await removeStale(path, context);
  return new PartPublisher(
    config.path,
    path,
    partExtension(format, packing),
    createEncoder(format, delimiter, new Losses(config.path, context).add, config.single_line_json === true),
    await openPacker(packing),
    context,
  );
}

/**
 * Writes each range of consecutive source positions as an immutable file named after the range. Positions covered by
 * existing parts are skipped, regardless of batch boundaries.
 */
class PartPublisher implements Publisher {
  private readonly target: string;
  private readonly directory: string;
  private readonly extension: string;
  private readonly encoder: RecordEncoder;
  private readonly compressor: Compressor | undefined;
  private readonly context: OpenContext;
  private readonly covered = new CoveredRanges();
  private listed = false;
  private closed = false;
  /** Number of messages that existing parts already covered. */
  private duplicates = 0;

  constructor(
    target: string,
    directory: string,
    extension: string,
    encoder: RecordEncoder,
    compressor: Compressor | undefined,
    context: OpenContext,
  ) {
    this.target = target;
    this.directory = directory;
    this.extension = extension;
    this.encoder = encoder;
    this.compressor = compressor;
    this.context = context;
  }

  async send(batch: MessageBatch): Promise<readonly Outcome[] | undefined> {
    if (this.closed) throw errors.CLOSED({ target: this.target });
    if (!this.listed) await this.list();
    const plan = planParts(batch, this.covered);
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    for (const index of plan.withoutPosition) outcomes[index] = failed(formatErrors.POSITION_MISSING({}));
    for (const index of plan.covered) outcomes[index] = DEDUPLICATED;
    if (plan.covered.length > 0) this.reportDuplicates(plan.covered.length);
    const pending = [...plan.parts];
    const written: PlannedPart[] = [];
    const worker = async (): Promise<void> => {
      for (let part = pending.shift(); part; part = pending.shift()) {
        if (await this.writePart(batch, part, outcomes)) written.push(part);
      }
    };
    await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_PARTS, pending.length) }, worker));
    await this.makeDurable(written, outcomes);
    for (const [index, first] of plan.repeated) {
      const isCopy = Buffer.compare(batch.payload(first), batch.payload(index)) === 0;
      outcomes[index] = isCopy ? outcomes[first]! : failed(formatErrors.POSITION_REPEATED({}));
    }
    return outcomes.some((outcome) => outcome !== ACCEPTED) ? outcomes : undefined;
  }

  async close(): Promise<void> {
    this.closed = true;
  }

  status(): EndpointStatus {
    const details = { duplicates: this.duplicates, ...new Losses(this.target, this.context).counts };
    return { healthy: !this.closed, target: this.target, details };
  }

  /** Logs skipped records, because a redelivery is indistinguishable from a rewritten source that reuses positions. */
  private reportDuplicates(count: number): void {
    if (this.duplicates === 0)
      this.context.log.warn(
        `${this.target}: records whose positions are already in part files are skipped; if the source has been rewritten, use another directory`,
        { records: count },
      );
    this.duplicates += count;
  }

  /** A failed listing is retried with the next batch; until then, only identical part names are detected. */
  private async list(): Promise<void> {
    try {
      for (const name of await readdir(this.directory)) {
        const range = parsePartName(name);
        if (range) this.covered.add(range);
      }
      this.listed = true;
    } catch (error) {
      this.context.log.warn(`the parts in ${this.target} cannot be listed: ${reasonOf(error)}`);
    }
  }

  private async writePart(batch: MessageBatch, part: PlannedPart, outcomes: Outcome[]): Promise<boolean> {
    const name = partName(part, this.extension);
    try {
      const { chunks, rejected } = this.encoder.encode(batch.select(part.indices));
      for (const { index, error } of rejected) outcomes[part.indices[index]!] = failed(error);
      if (chunks.length === 0) return false;
      await this.publish(await compressChunks(chunks, this.compressor), join(this.directory, name));
      this.encoder.release(chunks);
      return true;
    } catch (cause) {
      const path = join(this.target, name);
      const error =
        systemCodeOf(cause) === "ENAMETOOLONG"
          ? fileErrors.NOT_WRITABLE({ path, reason: "the name of the part is too long for the file system" }, { cause })
          : fileErrors.WRITE_FAILED({ path, reason: reasonOf(cause) }, { cause });
      fail(outcomes, part, error);
      return false;
    }
  }

  /** Writes a staging file and links it to its final name, unless that exists. */
  private async publish(chunks: readonly Buffer[], path: string): Promise<void> {
    const staging = join(this.directory, `${STAGING_PREFIX}${randomUUID()}`);
    try {
      const fd = await open(staging, "wx", fileModes(this.context).file);
      try {
        for (const chunk of chunks) await writeAll(fd, chunk);
        await sync(fd);
      } finally {
        await close(fd);
      }
      await linkIfAbsent(staging, path);
    } finally {
      await unlink(staging).catch(() => {});
    }
  }

  private async makeDurable(written: readonly PlannedPart[], outcomes: Outcome[]): Promise<void> {
    if (written.length === 0) return;
    try {
      await syncDirectory(this.directory);
      for (const part of written) this.covered.add(part);
    } catch (cause) {
      const error = fileErrors.SYNC_FAILED({ path: this.target, reason: reasonOf(cause) }, { cause });
      for (const part of written) fail(outcomes, part, error);
    }
  }
}

function fail(outcomes: Outcome[], part: PlannedPart, error: unknown): void {
  for (const index of part.indices) if (outcomes[index]!.type !== "failed") outcomes[index] = failed(error);
}

/** Never overwrites an existing part. */
async function linkIfAbsent(staging: string, path: string): Promise<void> {
  try {
    await link(staging, path);
  } catch (error) {
    const code = systemCodeOf(error);
    if (code === "EEXIST") return;
    // File systems without hard links.
    if (code !== "EPERM" && code !== "ENOTSUP" && code !== "EOPNOTSUPP" && code !== "ENOSYS") throw error;
    if ((await statIfExists(path)) === undefined) await rename(staging, path);
  }
}

/** Removes the staging files of crashed processes. */
async function removeStale(directory: string, context: OpenContext): Promise<void> {
  const names = await readdir(directory).catch(() => []);
  for (const name of names) {
    if (!name.startsWith(STAGING_PREFIX)) continue;
    const path = join(directory, name);
    const stats = await statIfExists(path).catch(() => undefined);
    if (stats && context.clock.now() - Number(stats.mtimeMs) > STALE_MS) await unlink(path).catch(() => {});
  }
}
