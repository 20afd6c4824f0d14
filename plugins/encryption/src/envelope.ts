import { TAG_BYTES } from "./cipher.ts";
import type { CipherName } from "./keys/key.ts";

/** Version 1 authenticates only the payload; version 2 also the header and additional data. */
export type Version = 1 | 2;

const CIPHERS: readonly CipherName[] = ["xchacha20poly1305", "aes256gcm"];
const NONCE_BYTES: Readonly<Record<CipherName, number>> = { xchacha20poly1305: 24, aes256gcm: 12 };
const FIXED_HEADER_BYTES = 3;

export function nonceBytes(cipher: CipherName): number {
  return NONCE_BYTES[cipher];
}

/** Creates an envelope header: version, cipher, key id length and key id. */
export function encodeHeader(version: Version, cipher: CipherName, id: Uint8Array): Buffer {
  return Buffer.from([version, CIPHERS.indexOf(cipher), id.length, ...id]);
}

/** The layout of an envelope. */
export interface Header {
  readonly version: Version;
  readonly cipher: CipherName;
  readonly id: Buffer;
  /** Bytes before the nonce. */
  readonly size: number;
  /** The envelope size for an empty payload. */
  readonly minSize: number;
}

/** Returns undefined if the bytes are not a complete envelope. */
export function parseHeader(bytes: Uint8Array, start: number, end: number): Header | undefined {
  if (end - start < FIXED_HEADER_BYTES) return undefined;
  const version = bytes[start];
  const cipher = CIPHERS[bytes[start + 1]!];
  if ((version !== 1 && version !== 2) || cipher === undefined) return undefined;
  const size = FIXED_HEADER_BYTES + bytes[start + 2]!;
  const minSize = size + NONCE_BYTES[cipher] + TAG_BYTES;
  if (end - start < minSize) return undefined;
  return { version, cipher, id: Buffer.from(bytes.subarray(start + FIXED_HEADER_BYTES, start + size)), size, minSize };
}
