import { isUtf8 } from "node:buffer";
import {
  asBuffer,
  errors,
  HeaderEncoder,
  type HeaderRules,
  idFromText,
  integerFormat,
  isRestorationKey,
  Message,
  type MessageProperty,
  type Metadata,
  type OpenContext,
  outgoingMetadata,
  PACKED_METADATA,
  SOURCE_PREFIX,
  tryParseJson,
  unpackMetadata,
} from "@mqb/sdk";
import { type Envelope, readBase64, readEnvelope } from "@mqb/sdk/tables";
import type { IPublishPacket } from "mqtt";
import * as z from "zod";
import type { Config } from "./config.ts";
import { DISALLOWED, MAX_FIELD_BYTES, stringProblem, topicProblem } from "./topic.ts";

type Properties = NonNullable<IPublishPacket["properties"]>;
type UserProperties = Record<string, string | string[]>;

const ID = "mq_bridge.message_id";
export const REPLY_TO = "reply_to";
export const CORRELATION_ID = "correlation_id";
const PREFIX = `${SOURCE_PREFIX}mqtt_`;
export const TOPIC = `${PREFIX}topic`;
/** The trail of a forwarded message; see loops.ts. */
export const HOPS = `${PREFIX}hops`;
const RETAIN = `${PREFIX}retain`;
/** Restoration metadata. An input sets it only from the properties of a packet, and an output turns it back into them. */
const OWN_PREFIX = "mqb.mqtt.";
/** `RETAIN` as `source_metadata` saves it. */
const SAVED_RETAIN = `${OWN_PREFIX}retain`;
export const CORRELATION_DATA = `${OWN_PREFIX}correlation_data`;
const CONTENT_TYPE = `${OWN_PREFIX}content_type`;
const PAYLOAD_FORMAT = `${OWN_PREFIX}payload_format`;
const MESSAGE_EXPIRY = `${OWN_PREFIX}message_expiry`;
/** The user properties that metadata cannot represent, as JSON pairs of a name and all its values. */
const USER_PROPERTIES = `${OWN_PREFIX}user_properties`;
/** The user property that carries `HOPS`. */
export const HOPS_PROPERTY = `${OWN_PREFIX}hops`;
const OWN_KEYS: ReadonlySet<string> = new Set([
  CORRELATION_DATA,
  CONTENT_TYPE,
  PAYLOAD_FORMAT,
  MESSAGE_EXPIRY,
  USER_PROPERTIES,
  HOPS_PROPERTY,
]);

/** The prototype of objects with arbitrary keys. V8 stores an object without a prototype as a slower dictionary. */
const NO_MEMBERS: object = Object.create(null);

const MAX_EXPIRY_SECONDS = 0xffff_ffff;
/** The space that is reserved in a packet for its topic, id and other properties. */
const PACKET_MARGIN_BYTES = 512;

const repeatedProperties = z.array(
  z.tuple([z.string(), z.array(z.string().refine((text) => !stringProblem(text))).min(1)]),
);

/** The variable parts of a PUBLISH packet. */
export interface Content {
  readonly payload: Buffer;
  readonly properties?: Properties | undefined;
}

export interface Received extends IPublishPacket {
  trail?: string | undefined;
}

export function toMessage(packet: Received, config: Config): Message {
  const message = config.protocol === "v5" ? fromProperties(packet) : fromPayload(packet.payload as Buffer, config);
  const { metadata } = message;
  metadata.set(TOPIC, packet.topic).set(`${PREFIX}qos`, String(packet.qos));
  if (packet.retain) metadata.set(RETAIN, "true");
  // A sender's user property must not pass for the flag or the topic.
  metadata.delete(SAVED_RETAIN);
  metadata.delete(`${OWN_PREFIX}topic`);
  if (config.source_metadata) {
    for (const [name, value] of metadata)
      if (name.startsWith(PREFIX)) metadata.set(OWN_PREFIX + name.slice(PREFIX.length), value);
  }
  if (packet.trail !== undefined) metadata.set(HOPS, packet.trail);
  return new Message(message.payload, metadata, message.id === undefined ? undefined : idFromText(message.id));
}

/**
 * Whether an MQTT input received the message with the retain flag, in this route or before it was saved. A sender on another
 * system can set the saved flag, so it counts only for an output that trusts the saved topic too.
 */
export function wasRetained(metadata: Metadata, { topic }: Config): boolean {
  const isRestored = !metadata.has(TOPIC) && topic?.includes(`${OWN_PREFIX}topic}`);
  return metadata.get(isRestored ? SAVED_RETAIN : RETAIN) === "true";
}

const STRING = { expects: "valid MQTT text", parse: (text: string) => (stringProblem(text) ? undefined : text) };

/** The output options that set MQTT 5 properties. */
export const PROPERTY_OPTIONS = {
  content_type: { key: CONTENT_TYPE, format: STRING },
  correlation_data: { key: CORRELATION_ID, format: STRING },
  message_expiry: { key: MESSAGE_EXPIRY, format: integerFormat(MAX_EXPIRY_SECONDS, "seconds") },
  response_topic: {
    key: REPLY_TO,
    format: { expects: "a topic without wildcards", parse: (text) => (topicProblem(text) ? undefined : text) },
  },
} satisfies Record<string, MessageProperty>;

interface EncoderContext extends Pick<OpenContext, "log" | "route" | "routeInput"> {
  readonly config: Config;
  readonly target: string;
  readonly client: { readonly maxPacketBytes: number };
}

/** Converts messages for publishing. */
export class Encoder {
  private readonly context: EncoderContext;
  private readonly headers: HeaderEncoder;

  constructor(context: EncoderContext) {
    this.context = context;
    this.headers = new HeaderEncoder(context);
  }

  /**
   * The payload is a copy, because the socket may write it after the batch was recycled.
   * @throws `REJECTED` if a metadata entry is too long for MQTT.
   */
  encode(message: Message): Content {
    const { format, protocol } = this.context.config;
    if (format === "raw") return this.bare(message, "format: raw sends only payloads");
    if (protocol === "v5") return { payload: Buffer.from(message.payload), properties: this.properties(message) };
    const payload = asBuffer(message.payload);
    const metadata = outgoingMetadata(message.metadata);
    // A payload that is itself an envelope is wrapped too, or else the reader would unwrap it.
    if (metadata.every(([name]) => isRestorationKey(name)) && !parseEnvelope(payload))
      return this.bare(message, "MQTT 3.1.1 has no properties");
    const body = isUtf8(payload) ? { payload: payload.toString() } : { payload_base64: payload.toString("base64") };
    const wrapped = { message_id: message.id, ...body, metadata: Object.fromEntries(metadata) };
    return { payload: Buffer.from(JSON.stringify(wrapped)) };
  }

  private bare({ payload, metadata }: Message, reason: string): Content {
    this.headers.omitted.reportAll(metadata, reason);
    return { payload: Buffer.from(payload) };
  }

  private properties(message: Message): Properties {
    const { metadata, payload } = message;
    const properties: Properties = {};
    let entries = outgoingMetadata(metadata).filter(([name]) => !OWN_KEYS.has(name));
    const replyTo = metadata.get(REPLY_TO);
    if (replyTo !== undefined && !topicProblem(replyTo)) properties.responseTopic = replyTo;
    const correlationData = correlationDataOf(metadata);
    if (correlationData && correlationData.length <= MAX_FIELD_BYTES) {
      properties.correlationData = correlationData;
      if (!isUtf8(correlationData) || stringProblem(correlationData.toString()))
        entries = entries.filter(([name]) => name !== CORRELATION_ID);
    }
    const contentType = metadata.get(CONTENT_TYPE);
    if (contentType !== undefined && !stringProblem(contentType)) properties.contentType = contentType;
    if (metadata.has(PAYLOAD_FORMAT) && isUtf8(payload)) properties.payloadFormatIndicator = true;
    const expiry = this.expiry(metadata.get(MESSAGE_EXPIRY));
    if (expiry !== undefined) properties.messageExpiryInterval = expiry;
    properties.userProperties = this.userProperties(message, entries);
    return properties;
  }

  private expiry(text: string | undefined): number | undefined {
    if (text === undefined || !/^\d+$/.test(text) || Number(text) > MAX_EXPIRY_SECONDS) return undefined;
    const { config, routeInput } = this.context;
    if (config.message_expiry != null) return Number(text);
    const isAllowed = config.preserve_expiration ?? routeInput?.system?.name === "mqtt";
    if (!isAllowed && typeof config.preserve_expiration !== "boolean")
      this.headers.omitted.report(MESSAGE_EXPIRY, "set preserve_expiration: true to let senders expire messages");
    return isAllowed ? Number(text) : undefined;
  }

  private userProperties(message: Message, entries: readonly [string, string][]): UserProperties {
    const { client, target } = this.context;
    const rules: HeaderRules = {
      fit: (name, value) => (DISALLOWED.test(name) || DISALLOWED.test(value) ? "invalid" : "exact"),
      maxBytes: Math.min(MAX_FIELD_BYTES, client.maxPacketBytes - message.payload.length - PACKET_MARGIN_BYTES),
    };
    const user: UserProperties = Object.create(NO_MEMBERS);
    for (const [name, value] of this.headers.encode(entries, rules)) user[name] = value;
    restoreRepeated(user, message.metadata);
    const id = message.id.replaceAll("-", "");
    const inherited = asList(user[ID] ?? []).filter((value) => value !== id);
    user[ID] = inherited.length === 0 ? id : [id, ...inherited];
    for (const [name, values] of Object.entries(user)) {
      const problem = stringProblem(name) ?? asList(values).map(stringProblem).find(Boolean);
      if (!problem) continue;
      const reason = `metadata ${JSON.stringify(name.slice(0, 100))} is not a valid user property: ${problem}`;
      throw errors.REJECTED({ target, reason }, { hint: "remove or encode this metadata before the target" });
    }
    return user;
  }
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
    .filter(([name]) => !isReserved(name))
    .map(([name, values]) => [name, asList(values)] as const);
  for (const [name, values] of received) metadata.set(name, values.at(-1)!);
  unpackMetadata(metadata, isReserved);
  if (responseTopic !== undefined) metadata.set(REPLY_TO, responseTopic);
  if (correlationData) metadata.set(CORRELATION_ID, correlationData.toString());
  if (correlationData && !isUtf8(correlationData)) metadata.set(CORRELATION_DATA, correlationData.toString("base64"));
  if (contentType !== undefined) metadata.set(CONTENT_TYPE, contentType);
  if (properties.payloadFormatIndicator) metadata.set(PAYLOAD_FORMAT, "utf8");
  if (messageExpiryInterval !== undefined) metadata.set(MESSAGE_EXPIRY, String(messageExpiryInterval));
  const hidden = received.filter(
    ([name, values]) => name !== PACKED_METADATA && (values.length > 1 || values[0] !== metadata.get(name)),
  );
  if (hidden.length > 0) metadata.set(USER_PROPERTIES, JSON.stringify(hidden));
  // A writer sends the message's own id first. A second value is metadata that was inherited from another message.
  const [id = ""] = asList(userProperties[ID] ?? []);
  return { payload: payload as Buffer, metadata, id: /^[0-9a-f]{32}$/i.test(id) ? id : undefined };
}

/** Restores repeated user properties, unless the route has changed their metadata. */
function restoreRepeated(user: UserProperties, metadata: Metadata): void {
  const json = metadata.get(USER_PROPERTIES);
  if (json === undefined) return;
  for (const [name, values] of repeatedProperties.safeParse(tryParseJson(json)).data ?? []) {
    if (!metadata.has(name) || isReserved(name) || name === PACKED_METADATA || stringProblem(name)) continue;
    if (name === REPLY_TO || name === CORRELATION_ID || values.at(-1) === metadata.get(name)) user[name] = values;
  }
}

/** Returns the original bytes of binary correlation data, unless the route has changed `correlation_id`. */
function correlationDataOf(metadata: Metadata): Buffer | undefined {
  const text = metadata.get(CORRELATION_ID);
  if (text === undefined) return undefined;
  const original = readBase64(metadata.get(CORRELATION_DATA) ?? "");
  return original?.toString() === text ? original : Buffer.from(text);
}

const uuid = z.guid();

/** MQTT 3.1.1 has no properties, so mq-bridge wraps a message that has metadata in a JSON object. */
function parseEnvelope(payload: Buffer): Envelope | undefined {
  const envelope = payload.includes('"message_id"') ? readEnvelope(payload) : undefined;
  return envelope && uuid.safeParse(envelope.id).success ? envelope : undefined;
}

function fromPayload(payload: Buffer, { format }: Config): Decoded {
  const envelope = format === "raw" ? undefined : parseEnvelope(payload);
  if (!envelope) return { payload, metadata: new Map() };

  const pairs = Object.entries(envelope.metadata).filter(([name]) => !isReserved(name));
  return { payload: envelope.payload, metadata: new Map(pairs), id: envelope.id };
}

function isReserved(name: string): boolean {
  return name.startsWith(SOURCE_PREFIX) || OWN_KEYS.has(name);
}

function asList(values: string | string[]): string[] {
  return typeof values === "string" ? [values] : values;
}
