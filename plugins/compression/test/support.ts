import { type CodecName, openPayloadCodec } from "@mqb/codecs";
import type { Consumer, Message, Publisher } from "@mqb/core/plugin";
import { CollectingPublisher, fakeContext, ScriptedConsumer } from "@mqb/testkit";
import type { CompressionConfig } from "../src/index.ts";
import plugin from "../src/index.ts";

export const CODECS: readonly CodecName[] = ["gzip", "lz4", "zstd"];
export const NEVER = new AbortController().signal;
const compression = plugin.middlewares!["compression"]!;

/** Wraps a scripted source in the middleware. `wrap` can decorate the source first. */
export async function decompressedSource(
  config: CompressionConfig = {},
  wrap: (source: ScriptedConsumer) => Consumer = (source) => source,
) {
  const source = new ScriptedConsumer();
  const context = fakeContext();
  const consumer: Consumer = await compression.input!(wrap(source), config, context);
  return { source, context, consumer };
}

/** The middleware around a collecting sink. */
export async function compressedSink(config: CompressionConfig = {}) {
  const sink = new CollectingPublisher();
  const publisher: Publisher = await compression.output!(sink, config, fakeContext({ side: "output" }));
  return { sink, publisher };
}

/** Compresses messages as a sender with this codec would. */
export async function compressedMessages(codec: CodecName, messages: readonly Message[]): Promise<Message[]> {
  const payloadCodec = await openPayloadCodec(codec);
  const compressed: Message[] = [];
  for (const message of messages) {
    const { length } = message.payload;
    const { bytes } = await payloadCodec.compress({
      bytes: Buffer.from(message.payload),
      starts: Uint32Array.of(0),
      ends: Uint32Array.of(length),
      count: 1,
    });
    compressed.push(message.with({ payload: bytes }));
  }
  return compressed;
}
