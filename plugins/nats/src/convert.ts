import {
  freshId,
  HeaderEncoder,
  type HeaderRules,
  idFromBytes,
  idFromText,
  Message,
  type MessageId,
  type Metadata,
  type OpenContext,
  PACKED_METADATA,
  SOURCE_PREFIX,
  tryParseJson,
  unpackMetadata,
} from "@mqb/sdk";
import type { Msg } from "nats";
import * as z from "zod";
import { type HeaderRecord, type RawMessage, rawOf, readRawHeaders } from "./raw-headers.ts";

/** The message id as 32 hexadecimal digits. */
export const ID_HEADER = "mq_bridge.message_id";
export const DEDUP_HEADER = "Nats-Msg-Id";
export const REPLY_TO = "reply_to";
/** Metadata with the subject of a message that was read through a wildcard. */
const SUBJECT_METADATA = "mqb.nats.subject";
const SOURCE_SUBJECT = `${SOURCE_PREFIX}nats_subject`;
/** Metadata with the repeated, empty and binary headers, as JSON with one character per byte: `[[name, [value, …]], …]`. */
const EXACT_HEADERS = "mqb.nats.headers";

const HEADER_NAME = /^[!-9;-~]+$/;
/** The server executes these headers: `Nats-Rollup`, for example, purges the stream. */
const COMMAND = /^(?:Nats-|KV-Operation$)/;
/** JetStream rejects a larger header block. The margin is for the id headers. */
const MAX_HEADER_BYTES = 0xffff;
const HEADER_MARGIN_BYTES = 256;
const NON_ASCII = /[\u0080-\uffff]/;
/** Of repeated values, the first counts. */
const HEX_ID = /^[0-9a-f]{32}(?:,|$)/i;
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
const MAX_WARNINGS = 16;
const DOT = 0x2e;
const ZERO = 0x30;
const exactSchema = z.array(z.tuple([z.string(), z.array(z.string())]));

/** Converts between metadata and headers. A name that cannot be read is counted, and logged once. */
export class HeaderCodec {
  private readonly context: Pick<OpenContext, "log">;
  private readonly warnings = new Set<string>();
  private readonly encoder: HeaderEncoder;
  private losses = 0;

  constructor(context: Pick<OpenContext, "log">) {
    this.context = context;
    this.encoder = new HeaderEncoder(context);
  }

  /** Fields for the endpoint's status. */
  get details(): Record<string, number> {
    return this.losses > 0 ? { unconvertedHeaders: this.losses } : {};
  }

  /**
   * Omits the id header, which the caller sets. Headers that the server would execute are packed.
   * @param maxBytes The space that the payload leaves for headers.
   * @param commands The command headers that the configuration allows for this message.
   */
  encode(metadata: Metadata, maxBytes = MAX_HEADER_BYTES, commands: readonly string[] = []): HeaderRecord {
    const headers = Object.create(null) as HeaderRecord;
    if (metadata.size === 0) return headers;
    const exact = unchangedHeaders(metadata);
    const entries = [...metadata];
    for (const name of exact.keys()) if (!metadata.has(name)) entries.push([name, ""]);
    const rules: HeaderRules = {
      maxBytes: Math.min(maxBytes, MAX_HEADER_BYTES) - HEADER_MARGIN_BYTES,
      fit(name, value) {
        if (!HEADER_NAME.test(name) || /[\r\n]/.test(value)) return "invalid";
        if (COMMAND.test(name) && !commands.includes(name)) return "invalid";
        return exact.has(name) || !/^$|^\s|\s$/.test(value) ? "exact" : "altered";
      },
    };
    const outgoing = entries.filter(([name]) => name !== ID_HEADER && !isReserved(name));
    for (const [name, value] of this.encoder.encode(outgoing, rules))
      headers[name] = exact.get(name) ?? [toBytes(value)];
    return headers;
  }

  /** Like mq-bridge, omits empty values and joins repeated ones with commas. `EXACT_HEADERS` keeps the originals. */
  decode(raw: RawMessage): Map<string, string> {
    const headers = readRawHeaders(raw);
    const metadata = new Map<string, string>();
    // Distinct names and non-empty ASCII values need no conversion.
    for (const [name, value] of headers)
      if (value !== "" && !NON_ASCII.test(name) && !NON_ASCII.test(value) && !isReserved(name))
        metadata.set(name, value);
    if (metadata.size < headers.length) return this.decodeExact(headers);
    unpackMetadata(metadata, isReserved);
    return metadata;
  }

  private decodeExact(raw: readonly (readonly [name: string, value: string])[]): Map<string, string> {
    const headers = new Map<string, string[]>();
    for (const [bytes, value] of raw) {
      const name = toText(bytes);
      if (toBytes(name) !== bytes) this.report(`invalid UTF-8 in the NATS header name ${quote(name)} is replaced`);
      if (!headers.get(name)?.push(value) && !isReserved(name)) headers.set(name, [value]);
    }
    const metadata = new Map<string, string>();
    const exact = new Map<string, string[]>();
    for (const [name, values] of headers) {
      const text = joinValues(values);
      if (text !== undefined) metadata.set(name, text);
      if (values.length > 1 || text === undefined || toBytes(text) !== values[0]) exact.set(name, values);
    }
    for (const name of unpackMetadata(metadata, isReserved)) exact.delete(name);
    if (exact.size > 0) metadata.set(EXACT_HEADERS, JSON.stringify([...exact]));
    return metadata;
  }

  private report(warning: string): void {
    this.losses += 1;
    this.warn(warning);
  }

  /** Logs each distinct warning once. */
  warn(warning: string): void {
    if (this.warnings.has(warning) || this.warnings.size >= MAX_WARNINGS) return;
    this.warnings.add(warning);
    this.context.log.warn(warning);
  }
}

export function quote(untrusted: string): string {
  return JSON.stringify(untrusted.slice(0, 100));
}

/** The entries of `EXACT_HEADERS` that are valid, and whose metadata was not changed or removed since they were read. */
function unchangedHeaders(metadata: Metadata): ReadonlyMap<string, string[]> {
  // A character above 0xFF in a forged entry would be truncated to any byte, including a line break.
  const isValid = (value: string): boolean => !/[\r\n\u0100-\uffff]/.test(value);
  const entries = parseExact(metadata.get(EXACT_HEADERS)).filter(
    ([name, values]) => name !== PACKED_METADATA && values.every(isValid) && metadata.get(name) === joinValues(values),
  );
  return new Map(entries);
}

/** Metadata that is never mapped to or from a header, so that a publisher cannot forge it. */
function isReserved(name: string): boolean {
  return name === SUBJECT_METADATA || name === EXACT_HEADERS || name.startsWith(SOURCE_PREFIX);
}

function parseExact(json: string | undefined): [name: string, values: string[]][] {
  if (json === undefined) return [];
  return exactSchema.safeParse(tryParseJson(json)).data ?? [];
}

function joinValues(values: readonly string[]): string | undefined {
  return toText(values.filter((value) => value !== "").join(",")) || undefined;
}

export function toBytes(text: string): string {
  return NON_ASCII.test(text) ? Buffer.from(text).toString("latin1") : text;
}

export function toText(bytes: string): string {
  return NON_ASCII.test(bytes) ? Buffer.from(bytes, "latin1").toString() : bytes;
}

/** The size that the server compares with `max_payload`. */
export function messageSize(payload: Uint8Array, headers: HeaderRecord): number {
  let size = payload.length + "NATS/1.0\r\n\r\n".length;
  for (const name in headers) for (const value of headers[name]!) size += name.length + value.length + 4;
  return size;
}

/** The code of a status message from the server, such as 503 for "no responders"; otherwise 0. */
export function statusOf(msg: Msg): number {
  try {
    return msg.data.length === 0 ? (msg.headers?.code ?? 0) : 0;
  } catch {
    return 0;
  }
}

/** The subject from which a message was read, if it is known. */
export function originalSubject(metadata: Metadata): string | undefined {
  return metadata.get(SUBJECT_METADATA) ?? metadata.get(SOURCE_SUBJECT);
}

/** The JetStream metadata of a delivery. */
export interface DeliveryInfo {
  readonly deliveries: number;
  readonly sequence: number;
  /** Nanoseconds since the epoch. */
  readonly storedAt: bigint;
  /** Messages that the consumer has yet to deliver. */
  readonly pending: number;
}

/** Scratch memory for `deliveryInfo`: each token of the subject as a decimal number, and its end. */
const tokenValues: number[] = [];
const tokenEnds: number[] = [];

/** Parses `$JS.ACK.[<domain>.<account>.]<stream>.<consumer>.<deliveries>.<sequence>.<consumer sequence>.<time>.<pending>`. */
export function deliveryInfo(ackSubject: string): DeliveryInfo & { readonly consumerSequence: number } {
  let count = 0;
  let value = 0;
  for (let at = 0; at <= ackSubject.length; at++) {
    const code = at < ackSubject.length ? ackSubject.charCodeAt(at) : DOT;
    if (code !== DOT) value = 10 * value + (code - ZERO);
    else {
      tokenValues[count] = value;
      tokenEnds[count++] = at;
      value = 0;
    }
  }

  const first = count === 9 ? 4 : 6;
  return {
    deliveries: tokenValues[first]!,
    sequence: tokenValues[first + 1]!,
    consumerSequence: tokenValues[first + 2]!,
    storedAt: BigInt(ackSubject.slice(tokenEnds[first + 2]! + 1, tokenEnds[first + 3])),
    pending: tokenValues[first + 4]!,
  };
}

export interface ReadOptions {
  readonly codec: HeaderCodec;
  /** Add the `mqb.src.*` metadata. */
  readonly sourceMetadata: boolean;
  /** The input reads several subjects, so each message carries its own. */
  readonly multipleSubjects: boolean;
}

/** Converts a core NATS message. */
export function toMessage(msg: Msg, options: ReadOptions): Message {
  const metadata = options.codec.decode(rawOf(msg));
  if (msg.reply && !metadata.has(REPLY_TO)) metadata.set(REPLY_TO, msg.reply);
  addSubject(metadata, msg.subject, options);
  return new Message(msg.data, metadata, messageId(metadata, undefined));
}

/** Converts a message of a stream. Its headers are decoded when its metadata or its id is first read. */
export function toStreamMessage(
  raw: RawMessage,
  origin: Pick<Msg, "subject">,
  options: ReadOptions,
  info: DeliveryInfo,
): Message {
  const subject = options.multipleSubjects || options.sourceMetadata ? origin.subject : "";
  return Message.in(new StreamParts(raw, subject, options, info), 0);
}

/** The parts of one message of a stream. */
class StreamParts implements RawMessage {
  readonly bytes: Uint8Array;
  readonly headerBytes: number;
  readonly sequence: number;
  readonly storedAt: bigint;
  private readonly subject: string;
  private readonly options: ReadOptions;
  private decoded: Metadata | undefined;

  constructor({ bytes, headerBytes }: RawMessage, subject: string, options: ReadOptions, info: DeliveryInfo) {
    this.bytes = bytes;
    this.headerBytes = headerBytes;
    this.sequence = info.sequence;
    this.storedAt = info.storedAt;
    this.subject = subject;
    this.options = options;
  }

  payload(): Uint8Array {
    return this.headerBytes > 0 ? this.bytes.subarray(this.headerBytes) : this.bytes;
  }

  id(): MessageId {
    return messageId(this.metadata(), this);
  }

  metadata(): Metadata {
    if (this.decoded) return this.decoded;

    const metadata = this.options.codec.decode(this);
    addSubject(metadata, this.subject, this.options);
    if (this.options.sourceMetadata) metadata.set(`${SOURCE_PREFIX}nats_stream_sequence`, `${this.sequence}`);
    return (this.decoded = metadata);
  }
}

function addSubject(metadata: Map<string, string>, subject: string, options: ReadOptions): void {
  if (options.multipleSubjects) metadata.set(SUBJECT_METADATA, subject);
  if (options.sourceMetadata) metadata.set(SOURCE_SUBJECT, subject);
}

type StoredPlace = Pick<DeliveryInfo, "sequence" | "storedAt">;

function messageId(metadata: Metadata, info: StoredPlace | undefined): MessageId {
  const own = metadata.get(ID_HEADER);
  if (own && HEX_ID.test(own)) return hyphenate(own.toLowerCase());
  if (info) return storedId(info);
  const dedup = metadata.get(DEDUP_HEADER);
  return dedup && UUID.test(dedup) ? idFromText(dedup) : freshId();
}

/** Formats the first 32 hex digits as an id. `idFromText` would validate them again, which doubles the cost. */
function hyphenate(hex: string): MessageId {
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20, 32)}`;
}

/** Reused for every message, because `idFromBytes` does not keep its argument. */
const idBytes = new Uint8Array(16);
const idWords = new DataView(idBytes.buffer);

/** Combines the storage time and the sequence. The sequence alone repeats in other streams and in a recreated stream. */
function storedId({ storedAt, sequence }: StoredPlace): MessageId {
  idWords.setBigUint64(0, storedAt);
  idWords.setBigUint64(8, BigInt(sequence));
  return idFromBytes(idBytes);
}
