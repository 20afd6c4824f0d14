import { isUtf8 } from "node:buffer";
import type { Metadata } from "@mqb/core/plugin";
import { headersOf as recordHeaders } from "../src/sink/outgoing-record.ts";
import { ChunkBuilder } from "../src/wire/chunk.ts";
import { RecordFields } from "../src/wire/fields.ts";
import { ByteRange, RecordWriter } from "../src/wire/record-writer.ts";

export type Header = readonly [name: string | Buffer, value: Buffer | null];

/** The metadata of a record with these headers. */
export function metadataOf(headers: readonly Header[], onInexactHeaders = (): void => {}): Metadata {
  const parts = headers.map(([name, value]) => Buffer.concat([counted(Buffer.from(name)), counted(value)]));
  const bytes = Buffer.concat([varint(headers.length), ...parts]);
  const builder = new ChunkBuilder(1);
  builder.add(0, -1, 0, 0, 0, 0, -1);
  const fields = new RecordFields("t", 0, { ...FIELDS, onInexactHeaders });
  return withoutRecordFields(fields.metadata(builder.build(bytes, 1, bytes.length), 0));
}

export const FIELDS = { addsSourceMetadata: false, exposesPositions: false, onInexactHeaders(): void {} };

/** Metadata without the record's key, timestamp and position. */
export function withoutRecordFields(metadata: Iterable<readonly [string, string]>): Metadata {
  return new Map([...metadata].filter(([name]) => !/^mqb\.kafka\.(?!tombstone|headers)/.test(name)));
}

/** The record headers for this metadata, without the id header. */
export function headersOf(metadata: Metadata): Header[] {
  const writer = new RecordWriter();
  const id = new ByteRange().set(new Uint8Array(16));
  writer.record({ id, key: new ByteRange(), value: new ByteRange(), headers: recordHeaders(metadata, true) });
  const bytes = writer.written();
  let at = 0;
  const number = (): number => {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = bytes[at++]!;
      value += (byte & 127) * factor;
      if (byte < 128) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
    }
  };
  const part = (): Buffer | null => {
    const size = number();
    if (size < 0) return null;
    at += size;
    return Buffer.from(bytes.subarray(at - size, at));
  };
  number();
  at += 2;
  number();
  part();
  part();
  const textOrBytes = (name: Buffer) => (isUtf8(name) ? name.toString() : name);
  const headers = Array.from({ length: number() }, (): Header => [textOrBytes(part()!), part()]);
  if (at !== bytes.length) throw new Error(`${bytes.length - at} bytes follow the record`);
  return headers.slice(1);
}

function counted(bytes: Buffer | null): Buffer {
  return bytes === null ? Buffer.of(1) : Buffer.concat([varint(bytes.length), bytes]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let left = value * 2;
  for (; left > 127; left = Math.floor(left / 128)) bytes.push((left & 127) | 128);
  return Buffer.from([...bytes, left]);
}
