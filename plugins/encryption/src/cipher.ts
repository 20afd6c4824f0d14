import { createCipheriv, createDecipheriv, createSecretKey } from "node:crypto";
import { createRequire } from "node:module";
import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";

export const TAG_BYTES = 16;

/** An AEAD cipher under one key. */
export interface Cipher {
  /** Writes the ciphertext and the tag to `into`, which is `TAG_BYTES` longer than `payload`. */
  seal(nonce: Uint8Array, additional: Uint8Array, payload: Uint8Array, into: Uint8Array): void;
  /** Writes the payload to `into`, which is `TAG_BYTES` shorter than `sealed`. Returns false if authentication fails. */
  open(nonce: Uint8Array, additional: Uint8Array, sealed: Uint8Array, into: Uint8Array): boolean;
}

export function aes256Gcm(bytes: Uint8Array): Cipher {
  const key = createSecretKey(bytes);
  const options = { authTagLength: TAG_BYTES };
  return {
    seal(nonce, additional, payload, into) {
      const cipher = createCipheriv("aes-256-gcm", key, nonce, options);
      if (additional.length > 0) cipher.setAAD(additional);
      into.set(cipher.update(payload));
      cipher.final();
      into.set(cipher.getAuthTag(), payload.length);
    },
    open(nonce, additional, sealed, into) {
      const decipher = createDecipheriv("aes-256-gcm", key, nonce, options);
      decipher.setAuthTag(sealed.subarray(into.length));
      if (additional.length > 0) decipher.setAAD(additional);
      const payload = decipher.update(sealed.subarray(0, into.length));
      if (!succeeds(() => decipher.final())) return false;
      into.set(payload);
      return true;
    },
  };
}

/** XChaCha20-Poly1305 from `sodium-native` if it is installed, otherwise from `@noble/ciphers`. */
export function xchacha(key: Uint8Array): Cipher {
  return sodiumXChaCha(key) ?? nobleXChaCha(key);
}

export function nobleXChaCha(key: Uint8Array): Cipher {
  return {
    seal: (nonce, additional, payload, into) => void xchacha20poly1305(key, nonce, additional).encrypt(payload, into),
    open: (nonce, additional, sealed, into) =>
      succeeds(() => xchacha20poly1305(key, nonce, additional).decrypt(sealed, into)),
  };
}

type Bytes = Uint8Array;

interface Sodium {
  crypto_aead_xchacha20poly1305_ietf_encrypt(c: Bytes, m: Bytes, ad: Bytes, nsec: null, npub: Bytes, k: Bytes): number;
  crypto_aead_xchacha20poly1305_ietf_decrypt(m: Bytes, nsec: null, c: Bytes, ad: Bytes, npub: Bytes, k: Bytes): number;
}

/** Returns `undefined` if the optional package is missing or has no binary for this platform. */
export function sodiumXChaCha(key: Uint8Array): Cipher | undefined {
  let sodium: Sodium;
  try {
    sodium = createRequire(import.meta.url)("sodium-native") as Sodium;
  } catch {
    return undefined;
  }
  return {
    seal: (nonce, additional, payload, into) =>
      void sodium.crypto_aead_xchacha20poly1305_ietf_encrypt(into, payload, additional, null, nonce, key),
    open: (nonce, additional, sealed, into) =>
      succeeds(() => sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(into, null, sealed, additional, nonce, key)),
  };
}

/** All three libraries report a failed authentication by throwing. */
function succeeds(decrypt: () => unknown): boolean {
  try {
    decrypt();
    return true;
  } catch {
    return false;
  }
}
