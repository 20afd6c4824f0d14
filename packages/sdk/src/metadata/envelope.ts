import { isMap } from "@mqb/core/plugin";
import { isValidJson, partsOf, readByteArray, readStringBytes, tryParseJson } from "@mqb/json";
import { readBase64 } from "../tables/values/base64.ts";

/** A message as mq-bridge wraps it in JSON, for a transport that has no headers. */
export interface Envelope {
  readonly id: string;
  readonly payload: Buffer;
  readonly metadata: Readonly<Record<string, string>>;
}

const MEMBERS: ReadonlySet<unknown> = new Set(["message_id", "metadata", "payload", "payload_base64"]);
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

/** Whether parsed JSON is an object that has only strings. */
export function isStringMap(json: unknown): json is Record<string, string> {
  return isMap(json) && Object.values(json).every((value) => typeof value === "string");
}

function readPayload(plain: Buffer | undefined, base64: Buffer | undefined): Buffer | undefined {
  if (plain) return base64 ? undefined : (readStringBytes(plain) ?? readByteArray(plain));

  const digits = base64 && readStringBytes(base64);
  return digits && readBase64(digits.toString("latin1"));
}
