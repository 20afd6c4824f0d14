import type { CodecName, Compressor, Decompressor } from "@mqb/codecs";
import { openCompressor, openDecompressor } from "@mqb/codecs";
import type { AtRestCipher } from "./at-rest.ts";
import { Transcoder } from "./text.ts";

/** How records are stored: encoded as text, then compressed, then encrypted. */
export interface Packing {
  /** For a source whose text is not UTF-8. */
  readonly encoding?: string | undefined;
  readonly compression: CodecName | undefined;
  readonly cipher: AtRestCipher | undefined;
}

/** Loads the codec and returns a packer, or undefined if the data is stored unchanged. */
export async function openPacker({ compression, cipher }: Packing): Promise<Compressor | undefined> {
  const compressor = compression && (await openCompressor(compression));
  return cipher ? new EncryptingCompressor(compressor, cipher) : compressor;
}

/** The inverse of `openPacker`, which yields UTF-8. `source` names the data in errors. */
export async function openUnpacker(
  { encoding, compression, cipher }: Packing,
  source: string,
): Promise<Decompressor | undefined> {
  const steps = [
    cipher?.unseal(source),
    compression && (await openDecompressor(compression, source)),
    encoding === undefined ? undefined : new Transcoder(encoding, source),
  ];
  return steps.reduce((first, second) => (first && second ? new Chain(first, second) : (first ?? second)));
}

/** Encrypts all compressed members of one write as one frame. */
class EncryptingCompressor implements Compressor {
  private readonly inner: Compressor | undefined;
  private readonly cipher: AtRestCipher;

  constructor(inner: Compressor | undefined, cipher: AtRestCipher) {
    this.inner = inner;
    this.cipher = cipher;
  }

  async compress(bytes: Uint8Array): Promise<readonly Uint8Array[]> {
    if (!this.inner) return [this.cipher.seal(bytes)];
    const members = await this.inner.compress(bytes);
    return [this.cipher.seal(members.length === 1 ? members[0]! : Buffer.concat(members))];
  }
}

/** Pipes the first decompressor into the second. */
class Chain implements Decompressor {
  private readonly first: Decompressor;
  private readonly second: Decompressor;
  /** Set from `finish` until the second one has received all that the first one withheld. */
  private isFinishing = false;

  constructor(first: Decompressor, second: Decompressor) {
    this.first = first;
    this.second = second;
  }

  push(bytes: Buffer): void {
    this.first.push(bytes);
  }

  async pull(): Promise<Buffer | undefined> {
    for (;;) {
      const chunk = await this.second.pull();
      if (chunk) return chunk;
      const intermediate = await this.first.pull();
      if (intermediate) this.second.push(intermediate);
      else if (this.isFinishing) {
        this.isFinishing = false;
        this.second.finish();
      } else return undefined;
    }
  }

  finish(): void {
    this.first.finish();
    this.isFinishing = true;
  }

  close(): void {
    this.first.close();
    this.second.close();
  }
}
