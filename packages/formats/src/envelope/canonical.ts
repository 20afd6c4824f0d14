import type { MessageId, Metadata } from "@mqb/core/plugin";
import { NO_METADATA } from "@mqb/core/plugin";
import type { MetadataReader } from "./metadata.ts";

const HEAD = Buffer.from('{"message_id":"');
const ID_LENGTH = 36;
const PAYLOAD = Buffer.from('","payload":');
const PAYLOAD_BASE64 = Buffer.from('","payload_base64":');
const METADATA = Buffer.from(',"metadata":{');
/** The offset of the `payload` value in a canonical record. */
export const VALUE_AT = HEAD.length + ID_LENGTH + PAYLOAD.length;
/** The offset of the `payload_base64` value. */
export const BASE64_AT = HEAD.length + ID_LENGTH + PAYLOAD_BASE64.length;

const HEX_OR_HYPHEN = new Uint8Array(256);
for (const char of "0123456789abcdef-") HEX_OR_HYPHEN[char.charCodeAt(0)] = 1;

/**
 * Recognizes the layout that this package writes without parsing it:
 * `{"message_id":"<uuid>","payload":<value>[,"metadata":{"k":"v"}]}`, or the same with `payload_base64`.
 * `parseEnvelope` handles all other records.
 */
export class CanonicalReader {
  /** The end of the payload value in the last matched record. */
  valueEnd = 0;
  private metadata: Metadata = NO_METADATA;
  /** The length of the last metadata object. That of the next record is often the same. */
  private lastLength = 0;
  private readonly reader: MetadataReader;

  constructor(reader: MetadataReader) {
    this.reader = reader;
  }

  /** Whether `bytes[start .. end)` is canonical. The payload value is not inspected. */
  match(bytes: Buffer, start: number, end: number): boolean {
    return this.matchEnvelope(bytes, start, end, PAYLOAD);
  }

  /** The same for a record with `payload_base64`. */
  matchBase64(bytes: Buffer, start: number, end: number): boolean {
    return this.matchEnvelope(bytes, start, end, PAYLOAD_BASE64);
  }

  /** The metadata of the last matched record. */
  metadataOfLast(): Metadata {
    return this.metadata;
  }

  private matchEnvelope(bytes: Buffer, start: number, end: number, label: Buffer): boolean {
    const value = start + HEAD.length + ID_LENGTH + label.length;
    if (end - value < 2 || bytes[end - 1] !== 125) return false;
    for (let i = 0; i < HEAD.length; i++) if (bytes[start + i] !== HEAD[i]) return false;
    const id = start + HEAD.length;
    for (let i = 0; i < ID_LENGTH; i++) if (HEX_OR_HYPHEN[bytes[id + i]!] === 0) return false;
    for (let i = 0; i < label.length; i++) if (bytes[id + ID_LENGTH + i] !== label[i]) return false;
    if (bytes[end - 2] === 125) return this.matchMetadata(bytes, value, end);
    this.valueEnd = end - 1;
    this.metadata = NO_METADATA;
    return true;
  }

  private matchMetadata(bytes: Buffer, value: number, end: number): boolean {
    // Find the opening brace after `"metadata":`. Strings cannot contain this sequence with unescaped quotes.
    let brace = end - 1 - this.lastLength;
    if (!this.isMember(bytes, value, brace)) {
      brace = end - 1;
      do brace = bytes.lastIndexOf(123, brace - 1);
      while (brace > value && !this.isMember(bytes, value, brace));
    }

    const metadata = brace > value ? this.reader.read(bytes, brace, end - 1) : undefined;
    if (!metadata) return false;
    this.lastLength = end - 1 - brace;
    this.metadata = metadata;
    return true;
  }

  private isMember(bytes: Buffer, value: number, brace: number): boolean {
    const start = brace + 1 - METADATA.length;
    if (start <= value || !endsWith(bytes, brace + 1, METADATA)) return false;
    this.valueEnd = start;
    return true;
  }
}

/** The id of a canonical record. */
export function canonicalId(bytes: Buffer, start: number): MessageId {
  return bytes.toString("latin1", start + HEAD.length, start + HEAD.length + ID_LENGTH);
}

export function copyId(bytes: Buffer, start: number, into: Uint8Array, at: number): void {
  const id = start + HEAD.length;
  for (let i = 0; i < ID_LENGTH; i++) into[at + i] = bytes[id + i]!;
}

/** Whether an ID of hex digits and hyphens has the layout of a UUID. */
export function isUuid(bytes: Buffer, start: number): boolean {
  const id = start + HEAD.length;
  if (bytes[id + 8] !== 45 || bytes[id + 13] !== 45 || bytes[id + 18] !== 45 || bytes[id + 23] !== 45) return false;
  let hyphens = 0;
  for (let i = 0; i < ID_LENGTH; i++) if (bytes[id + i] === 45) hyphens++;
  return hyphens === 4;
}

function endsWith(bytes: Buffer, end: number, suffix: Buffer): boolean {
  const start = end - suffix.length;
  for (let i = suffix.length - 1; i >= 0; i--) if (bytes[start + i] !== suffix[i]) return false;
  return true;
}
