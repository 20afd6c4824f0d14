import type { Metadata } from "@mqb/sdk";

/** The metadata keys that are authenticated together with a payload. */
export class BoundMetadata {
  private readonly keys: readonly { readonly name: string; readonly bytes: Buffer }[];

  constructor(names: readonly string[]) {
    this.keys = names.map((name) => ({ name, bytes: withLength(name) }));
  }

  /**
   * The additional data of a version 2 envelope: `prefix` (header and nonce), then each key followed by 0 if it is
   * absent, or by 1 and its value.
   */
  additionalData(prefix: Uint8Array, metadata: Metadata): Buffer {
    const parts = [prefix];
    for (const { name, bytes } of this.keys) {
      const value = metadata.get(name);
      parts.push(bytes, ...(value === undefined ? [ABSENT] : [PRESENT, withLength(value)]));
    }
    return Buffer.concat(parts);
  }
}

const ABSENT = Buffer.of(0);
const PRESENT = Buffer.of(1);

/** UTF-8 with a 32-bit big-endian length prefix. */
function withLength(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(4 + Buffer.byteLength(text));
  bytes.write(text, bytes.writeUInt32BE(bytes.length - 4));
  return bytes;
}
