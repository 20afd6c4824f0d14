import { isUtf8 } from "node:buffer";
import { idFromBigInt, idFromText, type MessageId, type Metadata, NO_METADATA } from "@mqb/core/plugin";
import { readByteArray, tryParseJson } from "@mqb/json";
import { readBase64 } from "@mqb/sdk/tables";
import { PAYLOAD_BYTES } from "../format.ts";
import { hasLoneSurrogate, parseString, rewriteJson } from "../json/compact.ts";
import { isJson, skipSpace, skipString, skipValue } from "../json/scan.ts";
import type { MetadataReader } from "./metadata.ts";

export type EnvelopeFormat = "normal" | "json" | "text";

export interface ParsedEnvelope {
  readonly id: MessageId;
  readonly payload: Buffer;
  readonly metadata: Metadata;
}

/** The reason why a record is not an envelope. */
export type NonEnvelopeReason = "not_json" | "not_envelope";

interface Members {
  message_id?: Buffer;
  payload?: Buffer;
  payload_base64?: Buffer;
  metadata?: Buffer;
}

/** Parses an envelope in any member order and any form that mq-bridge accepts. */
export function parseEnvelope(
  record: Buffer,
  format: EnvelopeFormat,
  reader: MetadataReader,
): ParsedEnvelope | NonEnvelopeReason {
  if (!isUtf8(record) || !isJson(record, 0, record.length)) return "not_json";
  const members = splitMembers(record);
  if (members?.message_id === undefined) return "not_envelope";
  const id = readId(members.message_id);
  const metadata = members.metadata ? reader.read(members.metadata, 0, members.metadata.length) : NO_METADATA;
  if (id === undefined || metadata === undefined) return "not_envelope";
  const body = readBody(members, format, metadata);
  return body ? { id, ...body } : "not_envelope";
}

/** Extracts the envelope members. Returns undefined if the record is not an object, repeats one or has others. */
function splitMembers(record: Buffer): Members | undefined {
  const end = record.length;
  let at = skipSpace(record, 0, end);
  if (record[at] !== 123) return undefined;
  const members: Members = Object.create(null);
  at = skipSpace(record, at + 1, end);
  while (record[at] === 34) {
    const keyEnd = skipString(record, at, end);
    const key = JSON.parse(record.toString("utf8", at, keyEnd)) as string;
    const from = skipSpace(record, skipSpace(record, keyEnd, end) + 1, end);
    const to = skipValue(record, from, end);
    // A record with other fields is ordinary data, and unwrapping it would lose them.
    if (key !== "message_id" && key !== "payload" && key !== "payload_base64" && key !== "metadata") return undefined;
    if (members[key] !== undefined) return undefined;
    members[key] = record.subarray(from, to);
    at = skipSpace(record, to, end);
    if (record[at] === 44) at = skipSpace(record, at + 1, end);
  }
  return members;
}

function readId(json: Buffer): MessageId | undefined {
  if (json[0] === 34) {
    const text = parseString(json.toString());
    return text === undefined ? undefined : idFromText(text);
  }
  if (json[0] === 123) {
    const id = tryParseJson(json) as { $oid?: unknown } | undefined;
    const oid = id?.$oid;
    return typeof oid === "string" && /^[0-9a-f]{24}$/i.test(oid) ? idFromBigInt(BigInt(`0x${oid}`)) : undefined;
  }
  const text = json.toString("latin1");
  if (!/^\d{1,20}$/.test(text)) return undefined;
  const number = BigInt(text);
  return number < 1n << 64n ? idFromBigInt(number) : undefined;
}

function readBody(
  members: Members,
  format: EnvelopeFormat,
  metadata: Metadata,
): Omit<ParsedEnvelope, "id"> | undefined {
  const { payload: json, payload_base64: base64 } = members;
  if ((json === undefined) === (base64 === undefined)) return undefined;

  const marked = metadata.get(PAYLOAD_BYTES) === "1";
  const bytes = json?.[0] === 91 && (marked || format !== "json") ? readByteArray(json) : undefined;
  if (bytes) return { payload: bytes, metadata: marked ? withoutMark(metadata) : metadata };

  const payload = json ? readPayload(json, format) : readBase64Value(base64!);
  return payload && { payload, metadata };
}

/** Copies the metadata, because other records can share it. */
function withoutMark(metadata: Metadata): Metadata {
  return metadata.size > 1 ? new Map([...metadata].filter(([key]) => key !== PAYLOAD_BYTES)) : NO_METADATA;
}

function readBase64Value(json: Buffer): Buffer | undefined {
  return json[0] === 34 ? readBase64(JSON.parse(json.toString()) as string) : undefined;
}

function readPayload(json: Buffer, format: EnvelopeFormat): Buffer | undefined {
  if (format === "json") return Buffer.from(json);
  if (json[0] === 34) {
    const text = JSON.parse(json.toString()) as string;
    return hasLoneSurrogate(text) ? undefined : Buffer.from(text);
  }
  return rewriteJson(json);
}
