import { isMap } from "@mqb/core/plugin";
import { heapLimits, isValidJson, partsOf, readByteArray, readStringBytes, tryParseJson } from "@mqb/json";
import { readBase64 } from "../tables/values/base64.ts";

/** A message as mq-bridge wraps it in JSON, for a transport that has no headers. */
export interface Envelope {
  readonly id: string;
  readonly payload: Buffer;
  readonly metadata: Readonly<Record<string, string>>;
}

const MEMBERS: ReadonlySet<unknown> = new Set(["message_id", "metadata", "payload", "payload_base64"]);
/** A message with its payload takes as much heap as this many parsed values, and each entry of its metadata one more. */
const VALUES_PER_MESSAGE = 4;
const OPEN_ARRAY = 0x5b;
const OPEN_OBJECT = 0x7b;
const SPACE = 0x20;

/**
 * Returns `undefined` unless the bytes are exactly an envelope, so that an application's JSON that resembles one keeps its
 * other fields. The payload is decoded outside the heap, so it may have any size.
 */
export function readEnvelope(json: Buffer): Envelope | undefined {
  if (json.find((byte) => byte > SPACE) !== OPEN_OBJECT || !isValidJson(json)) return undefined;

  const members = new Map<unknown, Buffer>();
  const parts = partsOf(json);
  for (const key of parts) {
    const name = tryParseJson(key);
    if (!MEMBERS.has(name)) return undefined;
    members.set(name, parts.next().value!);
  }

  const id = tryParseJson(members.get("message_id") ?? "null");
  const metadata = tryParseJson(members.get("metadata") ?? "{}");
  if (typeof id !== "string" || !isStringMap(metadata)) return undefined;

  const payload = readPayload(members.get("payload"), members.get("payload_base64"));
  return payload && { id, payload, metadata };
}

/** Reads one envelope or an array of them. Returns `undefined` for anything else, and for more than the heap can hold. */
export function readEnvelopes(json: Buffer): Envelope[] | undefined {
  const isList = json.find((byte) => byte > SPACE) === OPEN_ARRAY && isValidJson(json);
  const envelopes: Envelope[] = [];
  let values = 0;
  for (const item of isList ? partsOf(json) : [json]) {
    const envelope = readEnvelope(item);
    if (!envelope) return undefined;

    values += VALUES_PER_MESSAGE + Object.keys(envelope.metadata).length;
    if (values > heapLimits().values) return undefined;
    envelopes.push(envelope);
  }
  return envelopes;
}

function isStringMap(json: unknown): json is Record<string, string> {
  return isMap(json) && Object.values(json).every((value) => typeof value === "string");
}

function readPayload(plain: Buffer | undefined, base64: Buffer | undefined): Buffer | undefined {
  if (plain) return base64 ? undefined : (readStringBytes(plain) ?? readByteArray(plain));

  const digits = base64 && readStringBytes(base64);
  return digits && readBase64(digits.toString("latin1"));
}
