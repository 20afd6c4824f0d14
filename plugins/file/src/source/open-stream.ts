import {
  checkHead,
  createStamp,
  decoderOptions,
  describeCsv,
  localCsvOptions,
  openDecoder,
  reportOversize,
  withOrigin,
} from "@mqb/dataset";
import { type DecodedBatch, openUnpacker, type RecordDecoder, recordCount, SNIFF_BYTES } from "@mqb/formats";
import { type Consumer, type EndpointStatus, type OpenContext, sessionKey } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { within } from "@mqb/sdk/unstable";
import { deletes, type FileConfig, HELD_RECORD_MS, modeOf, type RecordSettings, recordSettings } from "../config.ts";
import { notRegularError } from "../errors.ts";
import { ChunkDecoder } from "./chunk-decoder.ts";
import { FileConsumer, type RecordSource } from "./consumer.ts";
import { DecompressedInput } from "./decompressed-input.ts";
import { epochOf } from "./epoch.ts";
import type { ByteInput, Chunk } from "./input.ts";
import type { Records } from "./record-queue.ts";
import { StreamInput } from "./stream-input.ts";

/** Stream state that survives reconnects, because a stream cannot be reread. */
interface StreamSession extends AsyncDisposable {
  readonly input: StreamInput;
  readonly consumer: FileConsumer;
}

const STREAM = sessionKey<StreamSession>("file stream");
/** That of the current connection. */
const DEFERRED_ACKS = sessionKey<OpenContext["acks"]["deferredAcks"]>("file stream acks");

/** Opens a pipe, a FIFO, a terminal or standard input. */
export async function openStream(config: FileConfig, path: string, context: OpenContext): Promise<Consumer> {
  if (modeOf(config) === "group_subscribe") throw notRegularError(config.path, "mode: group_subscribe");
  if (deletes(config)) throw notRegularError(config.path, "delete: true");
  context.session.set(DEFERRED_ACKS, context.acks.deferredAcks);
  const existing = context.session.get(STREAM);
  if (existing) {
    await existing.input.resume();
    existing.consumer.resume();
    return existing.consumer;
  }

  const input = new StreamInput(path, context.clock);
  await input.resume();
  const consumer = new FileConsumer(await StreamRecords.open(input, config, context), context);
  const dispose = async (): Promise<void> => input.dispose();
  context.session.set(STREAM, { input, consumer, [Symbol.asyncDispose]: dispose });
  return consumer;
}

/** The records of a stream. Closing only pauses the stream, and decoding continues after a reconnect. */
class StreamRecords implements RecordSource {
  readonly isResumable = true;
  private readonly stream: StreamInput;
  private readonly decoder: RecordDecoder;
  private readonly chunks: ChunkDecoder;
  private readonly config: FileConfig;
  private readonly context: OpenContext;
  private readonly stamp: ReturnType<typeof createStamp>;
  /** The number of records so far. */
  private count = 0;

  static async open(stream: StreamInput, config: FileConfig, context: OpenContext): Promise<StreamRecords> {
    const settings = recordSettings(config, context);
    const unpacker = await openUnpacker(settings.packing, config.path);
    const { compression, cipher } = settings.packing;
    const stored = compression || cipher ? stream : new SniffedInput(stream, config.path, settings);
    const bytes = unpacker ? new DecompressedInput(stored, unpacker, 0) : stored;
    const decoding = decoderOptions(config, settings, context);
    const decoder = openDecoder({ ...decoding, ...(await localCsvOptions(decoding, context)), offset: 0 });
    return new StreamRecords(stream, bytes, decoder, config, context);
  }

  private constructor(
    stream: StreamInput,
    bytes: ByteInput,
    decoder: RecordDecoder,
    config: FileConfig,
    context: OpenContext,
  ) {
    this.stream = stream;
    this.decoder = decoder;
    this.chunks = new ChunkDecoder(bytes, decoder);
    this.config = config;
    this.context = context;
    const positions = config.source_metadata === true || context.positions;
    this.stamp = createStamp({ path: config.path, positions, epoch: epochOf(context), offsets: false });
    void this.chunks.readAhead();
  }

  async next(max: number): Promise<Records | undefined> {
    const { chunks, decoder, stamp } = this;
    for (;;) {
      const first = this.count;
      const decoded = chunks.take(max, stamp && ((index, offset, into) => stamp(first + index, offset, into)));
      if (decoded) return this.toRecords(decoded);
      if (chunks.hasEnded) return undefined;

      if (await this.pausesWithinRecord()) decoder.flush?.();
      else if (!(await chunks.fill())) await chunks.end();
    }
  }

  onUnsettledEnd(): void {
    this.context.session.get(DEFERRED_ACKS)?.demand();
  }

  async describe(): Promise<TableDescription[]> {
    const { format, csv } = this.config;
    return format === "csv" ? [describeCsv(this.decoder.layout?.columns, csv)] : [];
  }

  status(): EndpointStatus {
    const { path } = this.config;
    const details = { offset: this.decoder.offset };
    return { healthy: true, target: path, details };
  }

  close(): Promise<void> {
    return this.stream.close();
  }

  /** With `record_start` or at the start of CSV, waits for the next chunk, and returns whether the last record has ended by that timeout. */
  private async pausesWithinRecord(): Promise<boolean> {
    const { record_start: recordStart, format } = this.config;
    if ((recordStart == null && format !== "csv") || !this.decoder.holdsRecord) return false;
    return !(await within(this.context.clock, HELD_RECORD_MS, this.chunks.readAhead()));
  }

  private toRecords(decoded: DecodedBatch): Records {
    const { batch, oversize, numbers, release } = decoded;
    const { path } = this.config;
    const first = this.count;
    this.count += recordCount(decoded);
    if (oversize) reportOversize(path, oversize, this.context);
    if (batch.length === 0) return { batch };

    return {
      batch: withOrigin(batch, path === "/dev/stdin" ? "standard input" : path, first, false, numbers),
      release,
    };
  }
}

/** Checks the first bytes of a stream that is configured as uncompressed and unencrypted. */
class SniffedInput implements ByteInput {
  private readonly inner: ByteInput;
  private readonly path: string;
  private readonly settings: RecordSettings;
  private isChecked = false;

  constructor(inner: ByteInput, path: string, settings: RecordSettings) {
    this.settings = settings;
    this.inner = inner;
    this.path = path;
  }

  async next(): Promise<Chunk | "end"> {
    const chunk = await this.inner.next();
    if (chunk !== "end" && !this.isChecked) {
      this.isChecked = true;
      const { bytes, start, end } = chunk;
      checkHead(
        bytes.subarray(start, Math.min(end, start + SNIFF_BYTES)),
        Number.MAX_SAFE_INTEGER,
        this.path,
        this.settings,
      );
    }
    return chunk;
  }
}
