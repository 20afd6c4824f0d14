import { isUtf8 } from "node:buffer";
import {
  asBuffer,
  hashId,
  HeaderEncoder,
  type HeaderRules,
  idFromText,
  integerFormat,
  Message,
  type MessageProperty,
  type OpenContext,
  outgoingMetadata,
  PACKED_METADATA,
  SOURCE_PREFIX,
  tryParseJson,
  unpackMetadata,
} from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import type { Message as Delivery, Options } from "amqplib";
import { type Config, checkName, MAX_NAME_BYTES } from "./config.ts";
import { fieldToText, readTable, textToHeader } from "./field-table.ts";
import { type BinaryStrings, binaryStrings, rawHeaders } from "./raw-headers.ts";

/** A JSON object with the AMQP type of each header that is not a string. */
const HEADER_TYPES = "amqp_header_types";
/** A JSON object with the Base64 of each property or header name that is not UTF-8, by metadata key. */
const BINARY = "amqp_binary";
/** Set by `keep_routing_key`. It is never written as a header. */
export const ROUTING_KEY = "mqb.amqp.routing_key";
const MESSAGE_ID = "amqp_message_id";
const EXPIRATION = "amqp_expiration";
/** Prefixes the metadata key of a header whose own name is reserved for a property. */
const HEADER_PREFIX = "amqp_header.";
/** RabbitMQ closes the channel if a message expires later than in ten years. */
const MAX_EXPIRATION_MS = 315_360_000_000;
const REPLACEMENT_CHARACTER = "\ufffd";

const HEADER_RULES: HeaderRules = {
  // RabbitMQ would route the message to the queues that CC and BCC name, possibly back to its source.
  fit: (key) => (key === "CC" || key === "BCC" || checkName(key) ? "invalid" : "exact"),
  // amqplib encodes at most 64 KiB.
  maxBytes: 60_000,
};

interface Property {
  readonly name: keyof Options.Publish & keyof Delivery["properties"];
  /** Returns the property's value, or `undefined` if the broker would not accept the text. */
  parse(text: string, username: string | undefined): string | number | undefined;
}

const shortString = (text: string) => (checkName(text) ? undefined : text);
const unsigned = (text: string, max: number) =>
  /^\d{1,20}$/.test(text) && Number(text) <= max ? Number(text) : undefined;

/** Message properties by metadata key. */
const PROPERTIES = new Map<string, Property>([
  ["correlation_id", { name: "correlationId", parse: shortString }],
  ["reply_to", { name: "replyTo", parse: shortString }],
  [MESSAGE_ID, { name: "messageId", parse: shortString }],
  ["amqp_content_type", { name: "contentType", parse: shortString }],
  ["amqp_content_encoding", { name: "contentEncoding", parse: shortString }],
  ["amqp_type", { name: "type", parse: shortString }],
  ["amqp_app_id", { name: "appId", parse: shortString }],
  ["amqp_user_id", { name: "userId", parse: (text, username) => (text === username ? text : undefined) }],
  ["amqp_priority", { name: "priority", parse: (text) => unsigned(text, 255) }],
  ["amqp_timestamp", { name: "timestamp", parse: (text) => unsigned(text, 2 ** 63) }],
  [EXPIRATION, { name: "expiration", parse: (text) => unsigned(text, MAX_EXPIRATION_MS) }],
]);

const SHORT_STRING = { expects: `at most ${MAX_NAME_BYTES} bytes long`, parse: shortString };

/** The output options that set properties. */
export const PROPERTY_OPTIONS = {
  priority: { key: "amqp_priority", format: integerFormat(255) },
  expiration: { key: EXPIRATION, format: integerFormat(MAX_EXPIRATION_MS, "milliseconds") },
  timestamp: { key: "amqp_timestamp", format: integerFormat(99_999_999_999, "seconds since the epoch") },
  content_type: { key: "amqp_content_type", format: SHORT_STRING },
  content_encoding: { key: "amqp_content_encoding", format: SHORT_STRING },
  correlation_id: { key: "correlation_id", format: SHORT_STRING },
  reply_to: { key: "reply_to", format: SHORT_STRING },
  message_id: { key: MESSAGE_ID, format: SHORT_STRING },
  type: { key: "amqp_type", format: SHORT_STRING },
  app_id: { key: "amqp_app_id", format: SHORT_STRING },
} satisfies Record<string, MessageProperty>;

/** Converts a received message. */
export function toMessage(
  { content, fields, properties }: Delivery,
  sourceMetadata: boolean,
  keepsRoutingKey = false,
): Message {
  const metadata = new Map<string, string>();
  const types: [key: string, type: string][] = [];
  for (const [name, field] of readTable(rawHeaders(properties))) {
    if (name.startsWith(SOURCE_PREFIX)) continue;
    const key = isReserved(name) ? HEADER_PREFIX + name : name;
    metadata.set(key, fieldToText(field));
    if (field[0] !== "string") types.push([key, field[0]]);
  }
  unpackMetadata(metadata, isOwnKey);
  if (types.length > 0) metadata.set(HEADER_TYPES, JSON.stringify(Object.fromEntries(types)));
  for (const [key, { name }] of PROPERTIES) {
    if (properties[name] !== undefined) metadata.set(key, String(properties[name]));
  }
  const binary = hasReplacements(metadata) ? binaryStrings(properties) : undefined;
  if (binary?.size) metadata.set(BINARY, serializeBinary(binary));
  // A sender's header must not pass for the routing key.
  if (keepsRoutingKey) metadata.set(ROUTING_KEY, fields.routingKey);
  else metadata.delete(ROUTING_KEY);
  if (sourceMetadata) {
    metadata.set(`${SOURCE_PREFIX}amqp_exchange`, fields.exchange);
    metadata.set(`${SOURCE_PREFIX}amqp_routing_key`, fields.routingKey);
    metadata.set(`${SOURCE_PREFIX}amqp_delivery_tag`, String(fields.deliveryTag));
    metadata.set(`${SOURCE_PREFIX}amqp_redelivered`, String(fields.redelivered));
    metadata.set(`${SOURCE_PREFIX}amqp_delivery_mode`, String(properties.deliveryMode ?? 1));
  }
  const id = properties.messageId ? idOf(properties.messageId, binary?.get("messageId")) : undefined;
  return new Message(content, metadata, id);
}

function idOf(messageId: string, bytes: Buffer | undefined): string {
  return bytes ? hashId(bytes) : idFromText(messageId);
}

function hasReplacements(metadata: ReadonlyMap<string, string>): boolean {
  for (const [key, value] of metadata)
    if (key.includes(REPLACEMENT_CHARACTER) || value.includes(REPLACEMENT_CHARACTER)) return true;
  return false;
}

function serializeBinary(strings: BinaryStrings): string {
  const keyOf = (name: string) => [...PROPERTIES].find(([, property]) => property.name === name)?.[0] ?? name;
  return JSON.stringify(
    Object.fromEntries([...strings].map(([name, bytes]) => [keyOf(name), bytes.toString("base64")])),
  );
}

/** Keeps the valid entries whose metadata was not changed since it was read. */
function parseBinary(metadata: ReadonlyMap<string, string>): Map<string, Buffer> | undefined {
  const entries = parseObject(metadata.get(BINARY));
  if (!entries) return undefined;
  const strings = new Map<string, Buffer>();
  for (const [key, base64] of entries) {
    const property = PROPERTIES.get(key);
    const bytes = typeof base64 === "string" ? readBase64(base64) : undefined;
    if (!bytes || isUtf8(bytes) || bytes.length > MAX_NAME_BYTES) continue;
    if (property && property.parse !== shortString) continue;
    if (bytes.toString() === (property ? metadata.get(key) : key)) strings.set(property?.name ?? key, bytes);
  }
  return strings;
}

/** A message that is ready to be published. */
export interface Publication {
  readonly routingKey: string;
  readonly content: Buffer;
  readonly options: Options.Publish;
  readonly binary?: BinaryStrings | undefined;
}

type Header = readonly [key: string, text: string];
type Defaults = Pick<Options.Publish, "mandatory" | "persistent">;

interface EncoderContext extends Pick<OpenContext, "log" | "route" | "routeInput"> {
  readonly config: Pick<Config, "preserve_expiration" | "expiration" | "message_id">;
  readonly client: { readonly username: string | undefined };
}

/** Converts messages for publishing. Metadata that is not a valid property becomes a header. */
export class Encoder {
  private readonly defaults: Defaults;
  private readonly context: EncoderContext;
  private readonly headers: HeaderEncoder;
  private readonly readsAmqp: boolean;
  /** The last message whose `message_id` was restored. */
  private restored: { readonly id: string; readonly messageId: string } | undefined;
  /** The last header table that had only strings. */
  private recent: { readonly entries: readonly Header[]; readonly table: object } | undefined;

  constructor(defaults: Defaults, context: EncoderContext) {
    this.defaults = defaults;
    this.context = context;
    this.headers = new HeaderEncoder(context);
    this.readsAmqp = context.routeInput?.system?.name === "amqp";
  }

  encode(message: Message, routingKey: string): Publication {
    const { id, metadata } = message;
    const { mandatory, persistent } = this.defaults;
    const options: Record<string, unknown> = { mandatory, persistent, messageId: id, headers: undefined };
    const types = parseObject(metadata.get(HEADER_TYPES));
    const binary = parseBinary(metadata);
    const entries: Header[] = [];
    for (const [key, text] of outgoingMetadata(metadata)) {
      if ((key === HEADER_TYPES && types) || (key === BINARY && binary) || key === ROUTING_KEY) continue;
      const property = PROPERTIES.get(key);
      const bytes = property && binary?.get(property.name);
      let value = bytes ? text : property?.parse(text, this.context.client.username);
      if (key === MESSAGE_ID && !this.ownsMessageId(id, text, bytes)) value = undefined;
      if (key === EXPIRATION && value !== undefined && !this.mayExpire()) continue;
      if (property && value !== undefined) options[property.name] = value;
      else entries.push([key, text]);
    }
    options["headers"] = this.tableOf(entries, types);
    return { routingKey, content: asBuffer(message.payload), options, binary };
  }

  /** amqplib makes each table the prototype of another object, which is slow, so consecutive equal ones are shared. */
  private tableOf(entries: readonly Header[], types: ReadonlyMap<string, unknown> | undefined): object {
    const { recent } = this;
    const isRepeated = ([key, text]: Header, i: number): boolean => key === entries[i]![0] && text === entries[i]![1];
    if (!types && recent?.entries.length === entries.length && recent.entries.every(isRepeated)) return recent.table;
    const table: Record<string, unknown> = Object.create(null);
    for (const [key, text] of this.headers.encode(entries, HEADER_RULES)) {
      const type = key === PACKED_METADATA ? undefined : types?.get(key);
      table[headerName(key)] = typeof type === "string" ? textToHeader(type, text) : text;
    }
    if (!types) this.recent = { entries, table };
    return table;
  }

  /**
   * Split parts and handler results inherit `amqp_message_id`, but must not share it. After a hop through a system that
   * assigns its own ids, only a repetition reveals them.
   */
  private ownsMessageId(id: string, messageId: string, bytes: Buffer | undefined): boolean {
    if (this.context.config.message_id != null) return true;
    if (messageId === "" || idOf(messageId, bytes) === id) return true;
    if (this.readsAmqp || !this.context.routeInput) return false;
    if (this.restored?.messageId === messageId) return this.restored.id === id;
    this.restored = { id, messageId };
    return true;
  }

  private mayExpire(): boolean {
    const { expiration, preserve_expiration: configured } = this.context.config;
    if (expiration != null) return true;
    if (typeof configured === "boolean") return configured;
    if (!this.readsAmqp)
      this.headers.omitted.report(EXPIRATION, "set preserve_expiration: true to let senders expire messages");
    return this.readsAmqp;
  }
}

function isOwnKey(key: string): boolean {
  return PROPERTIES.has(key) || key === HEADER_TYPES || key === BINARY;
}

/** Whether the metadata key of a header needs `HEADER_PREFIX`. */
function isReserved(name: string): boolean {
  return isOwnKey(name.replace(/^(?:amqp_header\.)+/, ""));
}

function headerName(key: string): string {
  return key.startsWith(HEADER_PREFIX) && isReserved(key) ? key.slice(HEADER_PREFIX.length) : key;
}

function parseObject(text: string | undefined): Map<string, unknown> | undefined {
  // Valid JSON that starts with a brace is an object.
  const json = text?.startsWith("{") ? tryParseJson(text) : undefined;
  return json ? new Map(Object.entries(json)) : undefined;
}
