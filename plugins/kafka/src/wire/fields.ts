import { createHash } from "node:crypto";
import { idFromBytes, type MessageId, type Metadata } from "@mqb/sdk";
import { idFromBigInt, idFromHex } from "@mqb/sdk/unstable";
import type { RecordChunk } from "./chunk.ts";
import { headerCount } from "./header-metadata.ts";
import { FOREIGN_ID_HEADER, ID_HEADER } from "./names.ts";
import type { FieldOptions, RecordOrigin } from "./record-entries.ts";
import { RecordMetadata } from "./record-metadata.ts";
import { Cursor } from "./record-reader.ts";

const ID_NAMES = [Buffer.from(ID_HEADER), Buffer.from(FOREIGN_ID_HEADER)];
const WORD = 2 ** 32;
const idBytes = new Uint8Array(16);
const idWords = new DataView(idBytes.buffer);

/** Decodes the id and metadata of one partition's records on demand. */
export class RecordFields implements RecordOrigin {
  readonly topic: string;
  readonly partition: number;
  readonly options: FieldOptions;
  readonly topicId: string | undefined;
  private idPrefix: Buffer | undefined;

  constructor(topic: string, partition: number, options: FieldOptions, topicId?: string) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.options = options;
  }

  /** The first id header, else the position. Unlike in mq-bridge, a 16-byte key is not an id: many records share a key. */
  id({ bytes, offsets, headers, timestamps }: RecordChunk, at: number): MessageId {
    const cursor = new Cursor(bytes, headers[at]!);
    for (let left = headerCount(cursor); left > 0; left--) {
      const nameSize = cursor.varint();
      const name = cursor.at;
      cursor.at += nameSize;
      const size = cursor.varint();
      const value = cursor.at;
      if (size > 0) cursor.at += size;
      if (size <= 0 || !ID_NAMES.some((known) => equals(bytes, name, nameSize, known))) continue;
      const id = parseId(bytes.toString("latin1", value, value + size));
      if (id !== undefined) return id;
    }
    this.idPrefix ??= createHash("sha256")
      .update(`${this.topicId ?? this.topic}/${this.partition}`)
      .digest();
    // The timestamp distinguishes records that reuse an offset: in a truncated log, or in a recreated topic without an id.
    idWords.setInt32(0, this.idPrefix.readInt32BE(0) ^ Math.floor(timestamps[at]! / WORD));
    idWords.setInt32(4, this.idPrefix.readInt32BE(4) ^ timestamps[at]!);
    idWords.setUint32(8, offsets[at]! / WORD);
    idWords.setUint32(12, offsets[at]!);
    return idFromBytes(idBytes);
  }

  metadata(chunk: RecordChunk, at: number): Metadata {
    return new RecordMetadata(this, chunk, at);
  }

  locate(offset: number): string {
    return `offset ${offset} of partition ${this.partition} of "${this.topic}"`;
  }
}

function equals(bytes: Buffer, at: number, size: number, name: Buffer): boolean {
  return size === name.length && bytes.compare(name, 0, size, at, at + size) === 0;
}

const HYPHENATED = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
const HEX = /^[0-9a-f]{32}$/i;
const MAX = (1n << 128n) - 1n;

/** UUID, 32 hex digits, `0x` hex or decimal digits; undefined for anything else. */
export function parseId(input: string): MessageId | undefined {
  if (HEX.test(input)) return idFromHex(input.toLowerCase());
  const lower = input.toLowerCase();
  if (HYPHENATED.test(lower)) return lower;
  if (/^0x[0-9a-f]{1,32}$/.test(lower) || /^[0-9]{1,39}$/.test(lower)) {
    const value = BigInt(lower);
    return value <= MAX ? idFromBigInt(value) : undefined;
  }
  return undefined;
}
