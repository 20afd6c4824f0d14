import { aes256Gcm, type Cipher, xchacha } from "../cipher.ts";

export type CipherName = "xchacha20poly1305" | "aes256gcm";

/** A named key. Its bytes are private, so inspecting or logging it reveals nothing. */
export class Key {
  readonly id: string;
  readonly idBytes: Buffer;
  readonly #bytes: Buffer;
  readonly #ciphers: Partial<Record<CipherName, Cipher>> = {};

  constructor(id: string, bytes: Buffer) {
    this.id = id;
    this.idBytes = Buffer.from(id);
    this.#bytes = bytes;
  }

  cipher(name: CipherName): Cipher {
    return (this.#ciphers[name] ??= name === "aes256gcm" ? aes256Gcm(this.#bytes) : xchacha(this.#bytes));
  }
}
