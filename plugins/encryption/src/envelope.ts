import { randomFillSync } from "node:crypto";
import type { Metadata } from "@mqb/sdk";
import { TAG_BYTES } from "./cipher.ts";
import type { CipherName } from "./keyring.ts";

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

/**
 * A big-endian nonce counter with a random start. An instance never repeats a nonce, and two instances collide only if
 * their ranges overlap, which is no more likely than a collision of random nonces.
 */
export class Nonces {
  /** The next nonce. */
  readonly bytes: Buffer;

  constructor(size: number) {
    this.bytes = randomFillSync(Buffer.alloc(size));
  }

  advance(): void {
    for (let at = this.bytes.length - 1; at >= 0; at--) {
      this.bytes[at] = this.bytes[at]! + 1;
      if (this.bytes[at] !== 0) return;
    }
  }
}

/** The metadata keys that are authenticated together with a payload. */
export class BoundMetadata {
  private readonly keys: readonly { readonly name: string; readonly bytes: Buffer }[];

  constructor(names: readonly string[]) {
    this.keys = names.map((name) => ({ name, bytes: withLength(name) }));
  }

  differs(a: Metadata, b: Metadata): boolean {
    return a !== b && this.keys.some(({ name }) => a.get(name) !== b.get(name));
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
