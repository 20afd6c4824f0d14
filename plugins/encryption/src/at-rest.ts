import type { Decompressor } from "@mqb/codecs";
import { InputQueue } from "@mqb/codecs";
import type { AtRestCipher, AtRestEncryption } from "@mqb/formats";
import { type Cipher, TAG_BYTES } from "./cipher.ts";
import { encodeHeader, Nonces, nonceBytes, parseHeader } from "./envelope.ts";
import { errors } from "./errors.ts";
import type { Key } from "./keyring.ts";
import { checkKeys, type Keyring, openKeyring } from "./keyring.ts";
import { findKey, unknownKey } from "./payloads.ts";

/** Maximum frame size. A frame must be buffered completely before it can be authenticated. */
const MAX_FRAME_BYTES = 1024 * 1024 * 1024;
const LENGTH_BYTES = 8;
const NO_ADDITIONAL_DATA = Buffer.alloc(0);

/** Encryption at rest. Each frame is a 64-bit big-endian length followed by a version 1 envelope. */
export const atRest: AtRestEncryption = {
  check: checkKeys,
  open: (settings, baseDir) => new FrameCipher(openKeyring(settings, baseDir)),
};

class FrameCipher implements AtRestCipher {
  private readonly keyring: Keyring;
  private readonly header: Buffer;
  private readonly nonces: Nonces;
  private readonly cipher: Cipher;

  constructor(keyring: Keyring) {
    const { cipher, primary } = keyring;
    this.keyring = keyring;
    this.header = encodeHeader(1, cipher, primary.idBytes);
    this.nonces = new Nonces(nonceBytes(cipher));
    this.cipher = primary.cipher(cipher);
  }

  seal(bytes: Uint8Array): Buffer {
    const { header, nonces } = this;
    const nonceAt = LENGTH_BYTES + header.length;
    const body = nonceAt + nonces.bytes.length;
    const frame = Buffer.allocUnsafeSlow(body + bytes.length + TAG_BYTES);
    frame.writeBigUInt64BE(BigInt(frame.length - LENGTH_BYTES));
    frame.set(header, LENGTH_BYTES);
    frame.set(nonces.bytes, nonceAt);
    this.cipher.seal(nonces.bytes, NO_ADDITIONAL_DATA, bytes, frame.subarray(body));
    nonces.advance();
    return frame;
  }

  unseal(source: string): Decompressor {
    return new FrameReader(this.keyring.all, source);
  }
}

/** Returns the plaintext of each frame after authenticating it. */
class FrameReader implements Decompressor {
  private readonly keys: readonly Key[];
  private readonly source: string;
  private input = new InputQueue();

  constructor(keys: readonly Key[], source: string) {
    this.keys = keys;
    this.source = source;
  }

  push(bytes: Buffer): void {
    this.input.push(bytes);
  }

  async pull(): Promise<Buffer | undefined> {
    for (;;) {
      const length = this.length();
      const frame = length === undefined ? undefined : this.input.peek(LENGTH_BYTES + length);
      if (!frame) return undefined;
      const bytes = this.open(frame.subarray(LENGTH_BYTES));
      this.input.drop(frame.length);
      if (bytes.length > 0) return bytes;
    }
  }

  finish(): void {
    const buffered = this.input.length;
    if (buffered === 0) return;
    const frameSize = LENGTH_BYTES + (this.length() ?? 0);
    throw errors.FRAME_TRUNCATED({ source: this.source, offset: this.input.offset, missing: frameSize - buffered });
  }

  close(): void {
    this.input = new InputQueue();
  }

  /** Undefined until the length prefix is complete. */
  private length(): number | undefined {
    const length = this.input.peek(LENGTH_BYTES)?.readBigUInt64BE();
    if (length === undefined) return undefined;
    if (length <= MAX_FRAME_BYTES) return Number(length);
    throw errors.FRAME_LENGTH({ source: this.source, offset: this.input.offset, limit: MAX_FRAME_BYTES });
  }

  private open(envelope: Buffer): Buffer {
    const subject = `${this.source}, byte ${this.input.offset}: the frame`;
    const header = parseHeader(envelope, 0, envelope.length);
    if (!header) throw errors.NOT_SEALED({ subject });
    if (header.version === 2) throw errors.METADATA_BOUND({ subject });
    const key = findKey(this.keys, header);
    if (!key) throw unknownKey(subject, header);
    const body = header.size + nonceBytes(header.cipher);
    const bytes = Buffer.allocUnsafeSlow(envelope.length - header.minSize);
    const nonce = envelope.subarray(header.size, body);
    if (key.cipher(header.cipher).open(nonce, NO_ADDITIONAL_DATA, envelope.subarray(body), bytes)) return bytes;
    throw errors.NOT_AUTHENTIC({ subject, metadata: false });
  }
}
