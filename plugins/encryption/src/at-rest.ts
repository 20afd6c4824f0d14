import type { Decompressor } from "@mqb/codecs";
import { InputQueue } from "@mqb/codecs";
import type { AtRestCipher, AtRestEncryption } from "@mqb/formats";
import { type Cipher, TAG_BYTES } from "./cipher.ts";
import { headerOf, nonceBytes, parseHeader } from "./envelope.ts";
import { errors } from "./errors.ts";
import type { Key } from "./keys/key.ts";
import { checkKeys, type Keyring, openKeyring } from "./keys/keyring.ts";
import { Nonces } from "./nonces.ts";
import { keyOf, unknownKey } from "./opener.ts";

/** Maximum frame size. A frame must be buffered completely before it can be authenticated. */
const FRAME_MAX = 1024 * 1024 * 1024;
const LENGTH_BYTES = 8;
const NOTHING = Buffer.alloc(0);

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
    const { cipher, own } = keyring;
    this.keyring = keyring;
    this.header = headerOf(1, cipher, own.idBytes);
    this.nonces = new Nonces(nonceBytes(cipher));
    this.cipher = own.cipher(cipher);
  }

  seal(bytes: Uint8Array): Buffer {
    const { header, nonces } = this;
    const nonceAt = LENGTH_BYTES + header.length;
    const body = nonceAt + nonces.bytes.length;
    const frame = Buffer.allocUnsafeSlow(body + bytes.length + TAG_BYTES);
    frame.writeBigUInt64BE(BigInt(frame.length - LENGTH_BYTES));
    frame.set(header, LENGTH_BYTES);
    frame.set(nonces.bytes, nonceAt);
    this.cipher.seal(nonces.bytes, NOTHING, bytes, frame.subarray(body));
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
    const held = this.input.length;
    if (held === 0) return;
    const whole = LENGTH_BYTES + (this.length() ?? 0);
    throw errors.FRAME_CUT({ source: this.source, offset: this.input.offset, missing: whole - held });
  }

  close(): void {
    this.input = new InputQueue();
  }

  /** Undefined until the length prefix is complete. */
  private length(): number | undefined {
    const length = this.input.peek(LENGTH_BYTES)?.readBigUInt64BE();
    if (length === undefined) return undefined;
    if (length <= FRAME_MAX) return Number(length);
    throw errors.FRAME_LENGTH({ source: this.source, offset: this.input.offset, limit: FRAME_MAX });
  }

  private open(envelope: Buffer): Buffer {
    const what = `${this.source}, byte ${this.input.offset}: the frame`;
    const header = parseHeader(envelope, 0, envelope.length);
    if (!header) throw errors.NOT_SEALED({ what });
    if (header.version === 2) throw errors.METADATA_BOUND({ what });
    const key = keyOf(this.keys, header);
    if (!key) throw unknownKey(what, header);
    const body = header.size + nonceBytes(header.cipher);
    const bytes = Buffer.allocUnsafeSlow(envelope.length - header.minSize);
    const nonce = envelope.subarray(header.size, body);
    if (key.cipher(header.cipher).open(nonce, NOTHING, envelope.subarray(body), bytes)) return bytes;
    throw errors.NOT_AUTHENTIC({ what, metadata: false });
  }
}
