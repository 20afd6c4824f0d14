import { isUtf8 } from "node:buffer";
import { asBuffer, errors, idFromText, Message, type Metadata, outgoingMetadata, SOURCE_PREFIX } from "@mqb/sdk";
import type { IPublishPacket } from "mqtt";
import * as z from "zod";
import type { Config } from "./config.ts";
import { DISALLOWED, MAX_FIELD_BYTES, stringProblem, topicProblem } from "./topic.ts";

type Properties = NonNullable<IPublishPacket["properties"]>;

const ID = "mq_bridge.message_id";
export const REPLY_TO = "reply_to";
export const CORRELATION_ID = "correlation_id";
const PREFIX = `${SOURCE_PREFIX}mqtt_`;
export const RETAIN = `${PREFIX}retain`;
export const CORRELATION_DATA = `${PREFIX}correlation_data`;
const CONTENT_TYPE = `${PREFIX}content_type`;
const PAYLOAD_FORMAT = `${PREFIX}payload_format`;
const MESSAGE_EXPIRY = `${PREFIX}message_expiry`;
/** The user properties that metadata cannot represent, as JSON pairs of a name and all its values. */
const USER_PROPERTIES = `${PREFIX}user_properties`;

/** The user property that carries metadata with characters that MQTT forbids, as an ASCII-only JSON object. */
const ESCAPED = "mqb.escaped_metadata";

/** The variable parts of a PUBLISH packet. */
export interface Content {
  readonly payload: Buffer;
  readonly properties?: Properties;
}

export function toMessage(packet: IPublishPacket, config: Config): Message {
  const message = config.protocol === "v5" ? fromProperties(packet) : fromPayload(packet.payload as Buffer);
  const { metadata } = message;
  metadata.set(`${PREFIX}topic`, packet.topic).set(`${PREFIX}qos`, String(packet.qos));
  if (packet.retain) metadata.set(RETAIN, "true");
  if (config.source_metadata) {
    for (const [name, value] of metadata)
      if (name.startsWith(PREFIX)) metadata.set(`mqb.mqtt.${name.slice(PREFIX.length)}`, value);
  }
  return new Message(message.payload, metadata, message.id === undefined ? undefined : idFromText(message.id));
}

/**
 * Encodes a message. The payload is a copy, because the socket may write it after the batch was recycled.
 * @throws `REJECTED` if a metadata entry is too long for MQTT.
 */
export function toContent(message: Message, config: Config, target: string): Content {
  if (config.protocol === "v3") return { payload: toPayload(message) };
  return { payload: Buffer.from(message.payload), properties: toProperties(message, target) };
}

/** The size of the PUBLISH packet, overestimated by at most eight bytes. */
export function packetSize(topic: string, { payload, properties }: Content): number {
  const sizeOf = (value: string | Buffer): number => 2 + Buffer.byteLength(value);
  const size = 7 + sizeOf(topic) + payload.length;
  if (!properties) return size;
  let propertyBytes = 4;
  for (const value of [properties.responseTopic, properties.correlationData, properties.contentType])
    if (value !== undefined) propertyBytes += 1 + sizeOf(value);
  if (properties.payloadFormatIndicator) propertyBytes += 2;
  if (properties.messageExpiryInterval !== undefined) propertyBytes += 5;
  for (const [name, values] of Object.entries(properties.userProperties ?? {}))
    for (const value of asList(values)) propertyBytes += 1 + sizeOf(name) + sizeOf(value);
  return size + propertyBytes;
}

interface Decoded {
  readonly payload: Buffer;
  readonly metadata: Map<string, string>;
  readonly id?: string | undefined;
}

function fromProperties({ payload, properties = {} }: IPublishPacket): Decoded {
  const { userProperties = {}, responseTopic, correlationData, contentType, messageExpiryInterval } = properties;
  const metadata = new Map<string, string>();
  const received = Object.entries(userProperties)
    .filter(([name]) => !name.startsWith(SOURCE_PREFIX))
    .map(([name, values]) => [name, asList(values)] as const);
  for (const [name, values] of received) metadata.set(name, values.at(-1)!);
  const escaped = parseEscaped(metadata.get(ESCAPED));
  if (escaped) metadata.delete(ESCAPED);
  for (const [name, value] of escaped ?? []) if (!name.startsWith(SOURCE_PREFIX)) metadata.set(name, value);
  if (responseTopic !== undefined) metadata.set(REPLY_TO, responseTopic);
  if (correlationData) metadata.set(CORRELATION_ID, correlationData.toString());
  if (correlationData && !isUtf8(correlationData)) metadata.set(CORRELATION_DATA, correlationData.toString("base64"));
  if (contentType !== undefined) metadata.set(CONTENT_TYPE, contentType);
  if (properties.payloadFormatIndicator) metadata.set(PAYLOAD_FORMAT, "utf8");
  if (messageExpiryInterval !== undefined) metadata.set(MESSAGE_EXPIRY, String(messageExpiryInterval));
  const hidden = received.filter(
    ([name, values]) => name !== ESCAPED && (values.length > 1 || values[0] !== metadata.get(name)),
  );
  if (hidden.length > 0) metadata.set(USER_PROPERTIES, JSON.stringify(hidden));
  // A writer sends the message's own id first. A second value is metadata that was inherited from another message.
  const [id = ""] = asList(userProperties[ID] ?? []);
  return { payload: payload as Buffer, metadata, id: /^[0-9a-f]{32}$/i.test(id) ? id : undefined };
}

function toProperties(message: Message, target: string): Properties {
  const { metadata } = message;
  const user: Record<string, string | string[]> = Object.create(null);
  for (const [name, value] of outgoingMetadata(metadata)) user[name] = value;
  const properties: Properties = { userProperties: user };

  const replyTo = metadata.get(REPLY_TO);
  if (replyTo !== undefined && !topicProblem(replyTo)) properties.responseTopic = replyTo;
  const correlationData = correlationDataOf(metadata);
  if (correlationData && correlationData.length <= MAX_FIELD_BYTES) {
    properties.correlationData = correlationData;
    if (!isUtf8(correlationData) || stringProblem(correlationData.toString())) delete user[CORRELATION_ID];
  }
  const contentType = metadata.get(CONTENT_TYPE);
  if (contentType !== undefined && !stringProblem(contentType)) properties.contentType = contentType;
  if (metadata.has(PAYLOAD_FORMAT) && isUtf8(message.payload)) properties.payloadFormatIndicator = true;
  if (metadata.has(MESSAGE_EXPIRY)) properties.messageExpiryInterval = Number(metadata.get(MESSAGE_EXPIRY)) >>> 0;
  for (const [name, values] of JSON.parse(metadata.get(USER_PROPERTIES) ?? "[]") as [string, string[]][]) {
    const wasShadowed = metadata.has(name) && (name === REPLY_TO || name === CORRELATION_ID);
    if (wasShadowed || values.at(-1) === metadata.get(name)) user[name] = values;
  }
  escapeForbidden(user);
  const id = message.id.replaceAll("-", "");
  user[ID] = [id, ...asList(user[ID] ?? []).filter((value) => value !== id)];

  for (const [name, values] of Object.entries(user)) {
    const problem = stringProblem(name) ?? asList(values).map(stringProblem).find(Boolean);
    if (!problem) continue;
    const reason = `metadata ${JSON.stringify(name.slice(0, 100))} is not a valid user property: ${problem}`;
    throw errors.REJECTED({ target, reason }, { hint: "remove or encode this metadata before the output" });
  }
  return properties;
}

/** Moves the properties that contain a forbidden character into the `ESCAPED` property. */
function escapeForbidden(user: Record<string, string | string[]>): void {
  const forbidden = Object.entries(user).filter(
    ([name, value]) =>
      typeof value === "string" && (name === ESCAPED || DISALLOWED.test(name) || DISALLOWED.test(value)),
  );
  if (forbidden.length === 0) return;
  for (const [name] of forbidden) delete user[name];
  const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  user[ESCAPED] = JSON.stringify(Object.fromEntries(forbidden)).replace(/[^ -~]/g, escapeUnit);
}

function parseEscaped(text: string | undefined): [string, string][] | undefined {
  try {
    const pairs = text?.startsWith("{") ? Object.entries<string>(JSON.parse(text)) : undefined;
    return pairs?.every(([, value]) => typeof value === "string") ? pairs : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the original bytes of binary correlation data, unless the route has changed `correlation_id`. */
function correlationDataOf(metadata: Metadata): Buffer | undefined {
  const text = metadata.get(CORRELATION_ID);
  if (text === undefined) return undefined;
  const original = Buffer.from(metadata.get(CORRELATION_DATA) ?? "", "base64");
  return original.toString() === text ? original : Buffer.from(text);
}

/** MQTT 3.1.1 has no properties, so mq-bridge wraps a message that has metadata in this JSON object. */
const common = { message_id: z.guid(), metadata: z.record(z.string(), z.string()).optional() };
const envelope = z.union([
  z.strictObject({ ...common, payload: z.union([z.string(), z.array(z.int().min(0).max(255))]) }),
  z.strictObject({ ...common, payload_base64: z.base64() }),
]);

/** Only an exact envelope is unwrapped: an application's JSON that resembles one must not lose its other fields. */
function parseEnvelope(payload: Buffer): z.output<typeof envelope> | undefined {
  if (!payload.includes('"message_id"') || !isUtf8(payload)) return undefined;
  try {
    // Validated but not copied by zod, which would omit the metadata key `__proto__`.
    const json = JSON.parse(payload.toString()) as z.output<typeof envelope>;
    return envelope.safeParse(json).success ? json : undefined;
  } catch {
    return undefined;
  }
}

function fromPayload(payload: Buffer): Decoded {
  const json = parseEnvelope(payload);
  if (!json) return { payload, metadata: new Map() };
  const pairs = Object.entries(json.metadata ?? {}).filter(([name]) => !name.startsWith(SOURCE_PREFIX));
  return {
    payload: "payload" in json ? Buffer.from(json.payload) : Buffer.from(json.payload_base64, "base64"),
    metadata: new Map(pairs.map(([name, value]) => [name, String(value)])),
    id: json.message_id,
  };
}

function toPayload(message: Message): Buffer {
  const payload = asBuffer(message.payload);
  const metadata = outgoingMetadata(message.metadata);
  // A payload that is itself an envelope is wrapped too, or else the reader would unwrap it.
  if (metadata.length === 0 && !parseEnvelope(payload)) return Buffer.from(payload);
  const body = isUtf8(payload) ? { payload: payload.toString() } : { payload_base64: payload.toString("base64") };
  return Buffer.from(JSON.stringify({ message_id: message.id, ...body, metadata: Object.fromEntries(metadata) }));
}

function asList(values: string | string[]): string[] {
  return typeof values === "string" ? [values] : values;
}
