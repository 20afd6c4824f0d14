import { isJsonObject, JsonNumber, type JsonValue, parseJson, writeJson } from "@mqb/json";
import { idFromText, type MessageId, type Metadata, SOURCE_PREFIX, savedMetadata } from "@mqb/sdk";

export interface Sidecar {
  readonly id?: MessageId | undefined;
  /** The sidecar has a `message_id` that cannot be converted to an id. */
  readonly hasInvalidId?: boolean;
  readonly metadata: Map<string, string>;
}

export function encodeSidecar(id: MessageId, metadata: Metadata): string {
  const members = savedMetadata(metadata).map(([name, value]) => `${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return `{"message_id":"${id}","metadata":{${members.join(",")}}}`;
}

/**
 * Metadata values that are not strings are kept as JSON text.
 * @throws If the sidecar or its `metadata` is not a JSON object.
 */
export function decodeSidecar(bytes: Uint8Array): Sidecar {
  const sidecar = parseJson(bytes);
  if (!isJsonObject(sidecar)) throw new TypeError("the sidecar is not a JSON object");
  const members = sidecar.get("metadata") ?? new Map<string, JsonValue>();
  if (!isJsonObject(members)) throw new TypeError("the metadata in the sidecar is not a JSON object");
  const metadata = new Map<string, string>();
  for (const [name, value] of members) {
    if (name.startsWith(SOURCE_PREFIX)) continue;
    metadata.set(name, typeof value === "string" ? value : writeJson(value).toString());
  }
  const written = sidecar.get("message_id") ?? null;
  const id = parseId(written);
  return { id, hasInvalidId: written !== null && id === undefined, metadata };
}

function parseId(value: JsonValue): MessageId | undefined {
  if (value instanceof JsonNumber) return /^\d+$/.test(value.text) ? idFromText(value.text) : undefined;
  if (typeof value === "string") return idFromText(value);
  const objectId = isJsonObject(value) ? value.get("$oid") : undefined;
  return typeof objectId === "string" ? idFromText(`0x${objectId}`) : undefined;
}
