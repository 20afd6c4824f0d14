import { openUnpacker, type Packing } from "@mqb/formats";

/** Yields the decrypted and decompressed bytes of `chunks`, with text as UTF-8. `name` identifies them in errors. */
export async function* unpack(chunks: AsyncIterable<Buffer>, packing: Packing, name: string): AsyncGenerator<Buffer> {
  const unpacker = await openUnpacker(packing, name);
  if (!unpacker) return yield* chunks;
  const drain = async function* (): AsyncGenerator<Buffer> {
    for (let chunk = await unpacker.pull(); chunk; chunk = await unpacker.pull()) yield chunk;
  };
  try {
    for await (const chunk of chunks) {
      unpacker.push(chunk);
      yield* drain();
    }
    unpacker.finish();
    yield* drain();
  } finally {
    unpacker.close();
  }
}
