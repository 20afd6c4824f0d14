import type { MessageBatch } from "@mqb/sdk";
import { fieldsFrom, slabBatch } from "@mqb/sdk/unstable";
import { BoundMetadata } from "./bound-metadata.ts";
import { type Cipher, TAG_BYTES } from "./cipher.ts";
import { encodeHeader, nonceBytes } from "./envelope.ts";
import type { Keyring } from "./keys/keyring.ts";
import { Nonces } from "./nonces.ts";

const NO_ADDITIONAL_DATA = Buffer.alloc(0);

/** Encrypts the payloads of a batch into one buffer. */
export class Sealer {
  private readonly cipher: Cipher;
  private readonly bound: BoundMetadata | undefined;
  private readonly header: Buffer;
  private readonly nonces: Nonces;

  /** @param authenticate The metadata keys that are bound to each payload. */
  constructor({ cipher, primary }: Keyring, authenticate: readonly string[]) {
    this.cipher = primary.cipher(cipher);
    this.bound = authenticate.length > 0 ? new BoundMetadata(authenticate) : undefined;
    this.header = encodeHeader(this.bound ? 2 : 1, cipher, primary.idBytes);
    this.nonces = new Nonces(nonceBytes(cipher));
  }

  seal(batch: MessageBatch): MessageBatch {
    const { header, nonces } = this;
    const prefix = header.length + nonces.bytes.length;
    const starts = new Uint32Array(batch.length);
    const ends = new Uint32Array(batch.length);
    const bytes = Buffer.allocUnsafeSlow(batch.byteLength + batch.length * (prefix + TAG_BYTES));
    let at = 0;
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      const body = at + prefix;
      bytes.set(header, at);
      bytes.set(nonces.bytes, at + header.length);
      const additional =
        this.bound?.additionalData(bytes.subarray(at, body), batch.metadata(index)) ?? NO_ADDITIONAL_DATA;
      starts[index] = at;
      ends[index] = at = body + payload.length + TAG_BYTES;
      this.cipher.seal(nonces.bytes, additional, payload, bytes.subarray(body, at));
      nonces.advance();
    }
    return slabBatch({ bytes, starts, ends }, fieldsFrom(batch), batch.shared);
  }
}
