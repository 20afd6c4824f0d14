import { GrowingBuffer } from "@mqb/sdk/unstable";
import type { Codec, EncodeHints } from "../src/formats/codec.ts";

/** Output of an earlier message, which is not UTF-8. It fills the buffer almost, so that a codec must grow it. */
const EARLIER = Buffer.alloc(1020, 0xff);

function appended(write: (out: GrowingBuffer) => void): Buffer {
  const out = new GrowingBuffer();
  out.put(EARLIER);
  write(out);
  return out.written(EARLIER.length);
}

export function decodeWith(codec: Codec, body: Uint8Array): { json: Buffer; type: string | undefined } {
  let type: string | undefined;
  const json = appended((out) => {
    type = codec.decode(body, out);
  });
  return { json, type };
}

export function encodeWith(codec: Codec, json: Uint8Array, hints?: EncodeHints): Buffer {
  return appended((out) => codec.encode(json, out, hints));
}
