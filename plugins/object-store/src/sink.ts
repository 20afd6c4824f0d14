import { statusOf } from "@mqb/dataset";
import {
  CoveredRanges,
  type EncodedBatch,
  formatErrors,
  type PartPlan,
  type PartRange,
  type PlannedPart,
  parsePartName,
  partExtension,
  partName,
  planParts,
} from "@mqb/formats";
import {
  ACCEPTED,
  batchSink,
  type ColumnDescription,
  type ConnectorContext,
  classifyError,
  DEDUPLICATED,
  Destination,
  encodeUntilFailure,
  errors,
  failed,
  freshId,
  hasTokens,
  type MessageBatch,
  type Outcome,
  type TableDescription,
  type Writer,
} from "@mqb/sdk";
import { namesByPosition } from "./check.ts";
import type { Client } from "./client.ts";
import { type Config, configuredNaming } from "./config.ts";
import { ObjectCodec } from "./convert.ts";
import { classify } from "./errors.ts";
import { constantPrefix, directoryOf } from "./location.ts";

/** The parts of one batch that are uploaded at the same time. */
const PARALLEL_PARTS = 8;
/** Leaves room for the date and the name within the 1,024 bytes of a key. */
const MAX_PREFIX_BYTES = 640;

interface Item {
  readonly batch: MessageBatch;
  readonly index: number;
  readonly prefix: string;
}

/** One call of `write`. */
interface Upload {
  readonly batch: MessageBatch;
  readonly directory: string;
  readonly outcomes: Outcome[];
  readonly signal: AbortSignal;
}

export const sink = batchSink<Config, Client, Item>({
  capabilities: (config, context) => ({
    confirms: true,
    ordered: false,
    ...(namesByPosition(config, context) && {
      idempotent: { key: ["position"] },
      requiresPositions: "name_by: source_position",
    }),
  }),
  // Each batch is one object, and small Parquet files are slow to query.
  hints: ({ format }) => (format === "parquet" ? { defaultBatchSize: 16_384 } : {}),
  async open(context) {
    const codec = new ObjectCodec(context);
    return new ObjectWriter(context, codec, await codec.encoder(), await codec.packer());
  },
});

/**
 * Writes each batch as one immutable object, or as one per run of consecutive source positions.
 *
 * With names by position, `covered` holds the ranges that are known to be stored and `uploading` those in flight, so that
 * no position is written twice. `covered` is complete only after `listing` has resolved.
 */
class ObjectWriter implements Writer<Item> {
  readonly limits = { bytes: 256 * 1024 * 1024 };
  private readonly context: ConnectorContext<Config, Client>;
  private readonly codec: ObjectCodec;
  private readonly encode: (batch: MessageBatch, columns?: readonly ColumnDescription[]) => EncodedBatch;
  private readonly pack: (chunks: readonly Buffer[]) => Promise<Buffer>;
  private readonly destination: Destination;
  private readonly extension: string;
  private readonly byPosition: boolean;
  private readonly covered = new CoveredRanges();
  private readonly uploading = new Map<Promise<unknown>, readonly PartRange[]>();
  /** Cleared by a failed upload, which may have been stored nevertheless. */
  private listing: Promise<void> | undefined;
  private input: Promise<readonly TableDescription[]> | undefined;
  private columns: readonly ColumnDescription[] | undefined;
  private isListingDenied = false;
  private alreadyStored = 0;

  constructor(
    context: ConnectorContext<Config, Client>,
    codec: ObjectCodec,
    encode: ObjectWriter["encode"],
    pack: ObjectWriter["pack"],
  ) {
    const { config, client, declared } = context;
    const { prefix } = client.location;
    this.context = context;
    this.codec = codec;
    this.encode = encode;
    this.pack = pack;
    this.destination = new Destination(prefix, context, (name) => prefixProblem(name, prefix));
    this.extension = config.extension?.replace(/^\./, "") ?? partExtension(config.format, codec.packing);
    this.byPosition = declared?.requiresPositions !== undefined || configuredNaming(config) === "source_position";
  }

  toRecord(batch: MessageBatch, index: number): Item {
    return { batch, index, prefix: this.destination.resolve(batch, index) };
  }

  groupBy({ prefix }: Item): string {
    return prefix;
  }

  details(): Record<string, unknown> {
    const naming = this.byPosition ? "source_position" : "write_time";
    return { ...this.codec.losses, name_by: naming, already_stored: this.alreadyStored };
  }

  async write(items: readonly Item[], signal: AbortSignal): Promise<readonly Outcome[]> {
    if (this.context.config.format === "parquet") {
      // Concurrent writes share the promise, so they continue in order. A failure reconnects the route.
      const tables = await (this.input ??= this.context.describeInput());
      this.columns = tables.length === 1 ? tables[0]!.columns : undefined;
    }
    const { batch: whole, prefix } = items[0]!;
    const batch = items.length === whole.length ? whole : whole.select(Uint32Array.from(items, (item) => item.index));
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    const upload = { batch, directory: directoryOf(prefix), outcomes, signal };
    if (this.byPosition) await this.writeByPosition(upload);
    else await this.writeByTime(upload, undefined);
    return outcomes;
  }

  /** @param indices The messages to write; `undefined` for all. */
  private async writeByTime({ batch, directory, outcomes, signal }: Upload, indices: Uint32Array | undefined) {
    // Named before the first await, so that names sort in the order of the sends.
    const key = `${directory}${this.byPosition ? "" : this.datePartition()}${freshId()}.${this.extension}`;
    const { context, columns } = this;
    const selected = indices ? batch.select(indices) : batch;
    const encode = (part: MessageBatch): EncodedBatch => this.encode(part, columns);
    const { chunks, rejected } = encodeUntilFailure(selected, context, context.target, encode);
    for (const { index, error } of rejected) outcomes[indices?.[index] ?? index] = failed(error);
    if (chunks.length > 0) await this.context.client.bucket.write(key, await this.pack(chunks), null, signal);
  }

  private datePartition(): string {
    const { config, clock } = this.context;
    if (config.date_partition === false) return "";
    const [year, month, day] = new Date(clock.now()).toISOString().slice(0, 10).split("-");
    return config.date_partition_style === "hive"
      ? `year=${year}/month=${month}/day=${day}/`
      : `${year}/${month}/${day}/`;
  }

  private async writeByPosition(upload: Upload): Promise<void> {
    for (;;) {
      const listing = (this.listing ??= this.listParts(upload.signal));
      await listing;
      if (listing !== this.listing) continue;
      const plan = planParts(upload.batch, this.covered);
      // A redelivery can overlap an upload that is still in flight, with other batch boundaries.
      const [rival] = [...this.uploading].find(([, ranges]) => overlap(ranges, plan.parts)) ?? [];
      if (rival) {
        await rival;
        continue;
      }
      this.reportStored(plan.covered.length);
      for (const index of plan.covered) upload.outcomes[index] = DEDUPLICATED;
      const queue = plan.parts.values();
      const worker = async (): Promise<void> => {
        for (const part of queue) await this.writePart(upload, part);
      };
      const done = Promise.all(Array.from({ length: Math.min(PARALLEL_PARTS, plan.parts.length) }, worker));
      this.uploading.set(done, plan.parts);
      await done.finally(() => this.uploading.delete(done));
      return await this.writeUnplaced(upload, plan.withoutPosition, plan.repeated);
    }
  }

  /** Never rejects. A part's name covers only the records in it, so a rejected record splits the part. */
  private async writePart(upload: Upload, part: PlannedPart): Promise<void> {
    const { batch, directory, outcomes, signal } = upload;
    try {
      const { chunks, rejected } = this.encode(batch.select(part.indices), this.columns);
      if (rejected.length === 0) {
        const key = directory + partName(part, this.extension);
        await this.context.client.bucket.write(key, await this.pack(chunks), null, signal);
        return this.covered.add(part);
      }
      for (const { index, error } of rejected) outcomes[part.indices[index]!] = failed(error);
      let from = 0;
      for (const to of [...rejected.map(({ index }) => index), part.indices.length]) {
        const range = { start: part.start + BigInt(from), end: part.start + BigInt(to - 1) };
        if (to > from) await this.writePart(upload, { ...part, ...range, indices: part.indices.subarray(from, to) });
        from = to + 1;
      }
    } catch (error) {
      this.listing = undefined;
      for (const index of part.indices) outcomes[index] = failed(error);
    }
  }

  /** Handles messages without a position of their own. Only an exact copy of another message is omitted. */
  private async writeUnplaced(
    upload: Upload,
    withoutPosition: readonly number[],
    repeated: PartPlan["repeated"],
  ): Promise<void> {
    const { batch, outcomes } = upload;
    const rest: number[] = [];
    for (const index of withoutPosition) {
      if (configuredNaming(this.context.config) === "auto") rest.push(index);
      else outcomes[index] = failed(formatErrors.POSITION_MISSING({}));
    }
    for (const [index, first] of repeated) {
      if (Buffer.compare(batch.payload(first), batch.payload(index)) === 0) outcomes[index] = outcomes[first]!;
      else rest.push(index);
    }
    if (rest.length === 0) return;
    const { log, target } = this.context;
    log.warn(`${target}: ${rest.length} message(s) have no unique source position and are named by write time`);
    await this.writeByTime(upload, Uint32Array.from(rest).sort());
  }

  /** Loads the positions that are stored already. Without them, a replay with other batch boundaries writes duplicates. */
  private async listParts(signal: AbortSignal): Promise<void> {
    const { client, target, log } = this.context;
    await Promise.all(this.uploading.keys());
    if (this.isListingDenied) return;
    try {
      const directory = directoryOf(constantPrefix(client.location.prefix));
      for await (const { key } of client.bucket.list(directory, undefined, signal)) {
        const range = parsePartName(key.slice(key.lastIndexOf("/") + 1));
        if (range && this.isOwn(key)) this.covered.add(range);
      }
    } catch (cause) {
      if (statusOf(cause) === "ENOENT") return;
      const error = classifyError(cause, target, classify);
      if (error.code !== errors.PERMISSION_DENIED.code) {
        this.listing = undefined;
        throw error;
      }
      this.isListingDenied = true;
      log.warn(`cannot list ${target}, so a replay can write duplicates; grant the permission to list`, { error });
    }
  }

  /** Whether this sink could have written a key. Other routes may archive the same source next to it. */
  private isOwn(key: string): boolean {
    const segments = key.split("/").slice(0, -1);
    const { prefix } = this.context.client.location;
    const patterns = prefix === "" ? [] : prefix.split("/");
    const matches = (pattern: string, index: number): boolean =>
      hasTokens(pattern)
        ? segments[index]!.startsWith(pattern.slice(0, pattern.indexOf("${"))) &&
          segments[index]!.endsWith(pattern.slice(pattern.lastIndexOf("}") + 1))
        : segments[index] === pattern;
    return key.endsWith(`.${this.extension}`) && segments.length === patterns.length && patterns.every(matches);
  }

  private reportStored(count: number): void {
    const { log, target } = this.context;
    if (count > 0 && this.alreadyStored === 0)
      log.warn(
        `${target} already has objects for these source positions, so their records are not written again; if the source was recreated, use another prefix or name_by: write_time`,
      );
    this.alreadyStored += count;
  }
}

function overlap(some: readonly PartRange[], others: readonly PartRange[]): boolean {
  return some.some((a) =>
    others.some((b) => a.start <= b.end && b.start <= a.end && a.partition === b.partition && a.topic === b.topic),
  );
}

/** A value from a message must stay within its path segment. */
function prefixProblem(prefix: string, template: string): string | undefined {
  if (template === "") return undefined;
  const segments = prefix.split("/");
  if (segments.length !== template.split("/").length) return "a value contains a slash";
  if (segments.some((segment) => /^\.{0,2}$/.test(segment))) return 'a path segment is empty, "." or ".."';
  if (/[\\\p{Cc}]/u.test(prefix)) return "it contains a backslash or a control character";
  const isTooLong =
    Buffer.byteLength(prefix) > MAX_PREFIX_BYTES || segments.some((one) => Buffer.byteLength(one) > 255);
  return isTooLong ? "it is too long" : undefined;
}
