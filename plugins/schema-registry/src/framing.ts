/** Where a record has its schema id: in a Kafka header, or else before the data. */
import { asBuffer, type Message, type Metadata, tryParseJson } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import * as z from "zod";
import type { SchemaId } from "./client.ts";
import { conversionErrors } from "./errors.ts";

/** A zero byte, and the schema id as a big-endian 32-bit integer. */
const ID_BYTES = 5;
/** The byte 1, and the 16 bytes of a GUID. */
const GUID_BYTES = 17;

/** Metadata is text, so the Kafka source lists the bytes of binary headers under this key. */
const EXACT_HEADERS = "mqb.kafka.headers";
const binaryHeader = z.tuple([z.string(), z.object({ b64: z.string() })]);

export type Part = "key" | "value";

export interface Frame {
  readonly id: SchemaId;
  /** What follows the id: for Protobuf the message indexes, and then the data. */
  readonly body: Uint8Array;
}

export function idHeader(part: Part): string {
  return part === "key" ? "__key_schema_id" : "__value_schema_id";
}

export function prefixOf(id: number): Uint8Array {
  const prefix = Buffer.alloc(ID_BYTES);
  prefix.writeUInt32BE(id, 1);
  return prefix;
}

/** @throws A `permanent` error if the message has no valid schema id. */
export function readFrame(payload: Uint8Array, metadata: Metadata, part: Part): Frame {
  const header = headerBytes(metadata, idHeader(part));
  const bytes = header ? Buffer.concat([header, payload]) : asBuffer(payload);
  const { length } = header ?? payload;
  if (bytes[0] === 0 && length >= ID_BYTES) return { id: bytes.readUInt32BE(1), body: bytes.subarray(ID_BYTES) };
  if (!header) throw conversionErrors.NOT_FRAMED({});
  if (bytes[0] !== 1 || length < GUID_BYTES) throw conversionErrors.INVALID_HEADER({ header: idHeader(part) });
  const id = bytes.toString("hex", 1, GUID_BYTES).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  return { id, body: bytes.subarray(GUID_BYTES) };
}

/** Removes the id header of a converted part. A consumer would prefer it to the id before the data. */
export function withoutIdHeader(message: Message, part: Part): Message {
  const name = idHeader(part);
  if (!message.metadata.has(name)) return message;
  const others = exactHeaders(message.metadata).filter((entry) => (Array.isArray(entry) ? entry[0] : entry) !== name);
  const exact = others.some(Array.isArray) ? JSON.stringify(others) : undefined;
  return message.with({ metadata: { [name]: undefined, [EXACT_HEADERS]: exact } });
}

function headerBytes(metadata: Metadata, name: string): Buffer | undefined {
  const text = metadata.get(name);
  if (!text) return undefined;
  if (!text.includes("\ufffd")) return Buffer.from(text);
  const last = exactHeaders(metadata).findLast((entry) => Array.isArray(entry) && entry[0] === name);
  // Without its exact form the header is damaged, and must not be read as another id.
  return readBase64(binaryHeader.safeParse(last).data?.[1].b64 ?? "") ?? Buffer.alloc(0);
}

function exactHeaders(metadata: Metadata): readonly unknown[] {
  const list = tryParseJson(metadata.get(EXACT_HEADERS) ?? "[]");
  return Array.isArray(list) ? list : [];
}
