import { checkHead, createStamp, decoderOptions, Losses } from "@mqb/dataset";
import { openUnpacker, SNIFF_BYTES } from "@mqb/formats";
import { type Consumer, type OpenContext, sessionKey } from "@mqb/sdk";
import { deletes, type FileConfig, modeOf, recordSettings } from "../config.ts";
import { notRegularError } from "../errors.ts";
import { FileConsumer } from "./consumer.ts";
import { DecompressedInput } from "./decompressed-input.ts";
import { epochOf } from "./epoch.ts";
import type { ByteInput, Chunk } from "./input.ts";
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
  const consumer = await createConsumer(config, input, context);
  const dispose = async (): Promise<void> => input.dispose();
  context.session.set(STREAM, { input, consumer, [Symbol.asyncDispose]: dispose });
  return consumer;
}

async function createConsumer(config: FileConfig, stream: StreamInput, context: OpenContext): Promise<FileConsumer> {
  const settings = recordSettings(config, context);
  const unpacker = await openUnpacker(settings.packing, config.path);
  const bytes = unpacker ? new DecompressedInput(stream, unpacker, 0) : new SniffedInput(stream, config.path);
  // Closing only pauses the stream; decoding continues after a reconnect.
  const input: ByteInput = {
    next: () => bytes.next(),
    finish: async () => ("finish" in bytes ? bytes.finish() : "end"),
    close: () => stream.close(),
  };
  return new FileConsumer(
    {
      path: config.path,
      draining: context.drain !== undefined,
      log: context.log,
      clock: context.clock,
      accounting: context.accounting,
      losses: new Losses(config.path, context),
      decoder: decoderOptions(config, settings, context),
      records: 0,
      onStreamEnd: () => context.session.get(DEFERRED_ACKS)?.demand(),
      stamp: createStamp({
        path: config.path,
        positions: config.source_metadata === true || context.positions,
        epoch: epochOf(context),
        offsets: false,
      }),
      open: async () => undefined,
      waitForFile: async () => {},
      reopen: async () => input,
      acked: async () => {},
      closed: async () => {},
    },
    { input, regular: undefined, offset: 0, header: undefined },
  );
}

/** Checks the first bytes of a stream that is configured as uncompressed and unencrypted. */
class SniffedInput implements Pick<ByteInput, "next"> {
  private readonly inner: ByteInput;
  private readonly path: string;
  private isChecked = false;

  constructor(inner: ByteInput, path: string) {
    this.inner = inner;
    this.path = path;
  }

  async next(): Promise<Chunk | "end"> {
    const chunk = await this.inner.next();
    if (chunk !== "end" && !this.isChecked) {
      this.isChecked = true;
      const { bytes, start, end } = chunk;
      checkHead(bytes.subarray(start, Math.min(end, start + SNIFF_BYTES)), Number.MAX_SAFE_INTEGER, this.path);
    }
    return chunk;
  }
}
