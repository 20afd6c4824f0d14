import { asBuffer, idFromText, type Logger, Message, outgoingMetadata, SOURCE_PREFIX } from "@mqb/sdk";
import type { Message as Delivery, Options } from "amqplib";
import { checkName, MAX_NAME_BYTES } from "./config.ts";
import { fieldToText, readTable, textToHeader } from "./field-table.ts";
import { rawHeaders } from "./raw-headers.ts";

/** A JSON object with the AMQP type of each header that is not a string. */
const HEADER_TYPES = "amqp_header_types";
/** Prefixes the metadata key of a header whose own name is reserved for a property. */
const HEADER_PREFIX = "amqp_header.";
/** RabbitMQ closes the channel if a message expires later than in ten years. */
const MAX_EXPIRATION_MS = 315_360_000_000;

interface Property {
  readonly name: keyof Options.Publish & keyof Delivery["properties"];
  /** Returns the property's value, or `undefined` if the broker would not accept the text. */
  parse(text: string, message: Message, username: string | undefined): string | number | undefined;
}

const shortString = (text: string) => (checkName(text) ? undefined : text);
const unsigned = (text: string, max: number) =>
  /^\d{1,20}$/.test(text) && Number(text) <= max ? Number(text) : undefined;

/** Message properties by metadata key. */
const PROPERTIES = new Map<string, Property>([
  ["correlation_id", { name: "correlationId", parse: shortString }],
  ["reply_to", { name: "replyTo", parse: shortString }],
  [
    "amqp_message_id",
    { name: "messageId", parse: (text, { id }) => (!text || idFromText(text) === id ? shortString(text) : undefined) },
  ],
  ["amqp_content_type", { name: "contentType", parse: shortString }],
  ["amqp_content_encoding", { name: "contentEncoding", parse: shortString }],
  ["amqp_type", { name: "type", parse: shortString }],
  ["amqp_app_id", { name: "appId", parse: shortString }],
  ["amqp_user_id", { name: "userId", parse: (text, _message, username) => (text === username ? text : undefined) }],
  ["amqp_priority", { name: "priority", parse: (text) => unsigned(text, 255) }],
  ["amqp_timestamp", { name: "timestamp", parse: (text) => unsigned(text, 2 ** 63) }],
  ["amqp_expiration", { name: "expiration", parse: (text) => unsigned(text, MAX_EXPIRATION_MS) }],
]);

/** Converts a received message. */
export function toMessage({ content, fields, properties }: Delivery, sourceMetadata: boolean): Message {
  const metadata = new Map<string, string>();
  const types: [key: string, type: string][] = [];
  for (const [name, field] of readTable(rawHeaders(properties))) {
    if (name.startsWith(SOURCE_PREFIX)) continue;
    const reserved = PROPERTIES.has(name) || name === HEADER_TYPES || name.startsWith(HEADER_PREFIX);
    const key = reserved ? HEADER_PREFIX + name : name;
    metadata.set(key, fieldToText(field));
    if (field[0] !== "string") types.push([key, field[0]]);
  }
  if (types.length > 0) metadata.set(HEADER_TYPES, JSON.stringify(Object.fromEntries(types)));
  for (const [key, { name }] of PROPERTIES) {
    if (properties[name] !== undefined) metadata.set(key, String(properties[name]));
  }
  if (sourceMetadata) {
    metadata.set(`${SOURCE_PREFIX}amqp_exchange`, fields.exchange);
    metadata.set(`${SOURCE_PREFIX}amqp_routing_key`, fields.routingKey);
    metadata.set(`${SOURCE_PREFIX}amqp_delivery_tag`, String(fields.deliveryTag));
    metadata.set(`${SOURCE_PREFIX}amqp_redelivered`, String(fields.redelivered));
    metadata.set(`${SOURCE_PREFIX}amqp_delivery_mode`, String(properties.deliveryMode ?? 1));
  }
  return new Message(content, metadata, properties.messageId ? idFromText(properties.messageId) : undefined);
}

/** A message that is ready to be published. */
export interface Publication {
  readonly routingKey: string;
  readonly content: Buffer;
  readonly options: Options.Publish;
}

/** Converts messages for publishing. Metadata that is not a valid property becomes a header. */
export class Encoder {
  private readonly defaults: Options.Publish;
  private readonly username: string | undefined;
  private readonly log: Logger;
  private warned = false;

  constructor(defaults: Options.Publish, username: string | undefined, log: Logger) {
    this.defaults = defaults;
    this.username = username;
    this.log = log;
  }

  encode(message: Message, routingKey: string): Publication {
    const headers: Record<string, unknown> = Object.create(null);
    const options: Record<string, unknown> = { ...this.defaults, messageId: message.id, headers };
    const types = parseTypes(message.metadata.get(HEADER_TYPES));
    for (const [key, text] of outgoingMetadata(message.metadata)) {
      if (key === HEADER_TYPES && types) continue;
      const property = PROPERTIES.get(key);
      const value = property?.parse(text, message, this.username);
      const name = headerName(key);
      const type = types?.get(key);
      if (property && value !== undefined) options[property.name] = value;
      else if (checkName(name)) this.warnOmitted(message);
      else headers[name] = typeof type === "string" ? textToHeader(type, text) : text;
    }
    return { routingKey, content: asBuffer(message.payload), options };
  }

  private warnOmitted({ id }: Message): void {
    if (this.warned) return;
    this.warned = true;
    this.log.warn(`omitting metadata whose key is longer than ${MAX_NAME_BYTES} bytes, first in message ${id}`);
  }
}

function headerName(key: string): string {
  const name = key.startsWith(HEADER_PREFIX) ? key.slice(HEADER_PREFIX.length) : key;
  // RabbitMQ would route the message to the queues that these headers name, possibly back to its source.
  return name === "CC" || name === "BCC" ? `x-original-${name}` : name;
}

function parseTypes(text: string | undefined): Map<string, unknown> | undefined {
  try {
    return text?.startsWith("{") ? new Map(Object.entries(JSON.parse(text))) : undefined;
  } catch {
    return undefined;
  }
}
