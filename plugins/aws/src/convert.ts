import { isUtf8 } from "node:buffer";
import type { MessageAttributeValue, Message as SqsMessage } from "@aws-sdk/client-sqs";
import {
  asBuffer,
  errors,
  type HeaderEncoder,
  type HeaderRules,
  idFromText,
  Message,
  outgoingMetadata,
  SOURCE_PREFIX,
  unpackMetadata,
} from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";

const BINARY_MARKER = "aws_binary_encoded";
export const GROUP_ID = `${SOURCE_PREFIX}sqs_message_group_id`;
export const TRACE_HEADER = `${SOURCE_PREFIX}sqs_trace_header`;
/** Metadata: the data types of attributes other than `String`, as `name=type` pairs in URL encoding. */
const ATTRIBUTE_TYPES = "mqb.sqs.attribute_types";
/** Unlike `GROUP_ID`, this metadata passes through other systems. */
export const RESTORED_GROUP_ID = "mqb.sqs.message_group_id";

export const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The limit of SNS and of many queues. */
const COMMON_MESSAGE_BYTES = 256 * 1024;
const MARKER_BYTES = 32;
/** The limit of SQS. SNS accepts more, but then discards the message for each raw SQS subscription. */
const MAX_ATTRIBUTES = 10;

const SYSTEM_ATTRIBUTES = [
  ["MessageGroupId", GROUP_ID],
  ["MessageGroupId", RESTORED_GROUP_ID],
  ["MessageDeduplicationId", `${SOURCE_PREFIX}sqs_message_deduplication_id`],
  ["SequenceNumber", `${SOURCE_PREFIX}sqs_sequence_number`],
  ["SentTimestamp", `${SOURCE_PREFIX}sqs_sent_timestamp`],
  ["ApproximateReceiveCount", `${SOURCE_PREFIX}sqs_receive_count`],
  ["AWSTraceHeader", TRACE_HEADER],
] as const;

/** SQS allows only the characters of XML 1.0. */
const INVALID_CHARACTER = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u;
/** `__proto__` is valid in SQS, but the AWS SDK cannot serialize it. */
const ATTRIBUTE_NAME = /^(?!aws\.|amazon\.|__proto__$)(?=.{1,256}$)[\w-]+(\.[\w-]+)*$/i;

const DATA_TYPE = /^(?=.{1,256}$)(?:String|Number|Binary)(?:\.[!-\-/-~]+)*$/;
const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const [MIN_NUMBER, MAX_NUMBER] = [1e-128, 1e126];

const fit: HeaderRules["fit"] = (name, value) =>
  value === "" || name === BINARY_MARKER || !ATTRIBUTE_NAME.test(name) || INVALID_CHARACTER.test(value)
    ? "invalid"
    : "exact";

function isReserved(name: string): boolean {
  return name.startsWith(SOURCE_PREFIX) || name === ATTRIBUTE_TYPES || name === RESTORED_GROUP_ID;
}

export interface Content {
  readonly body: string;
  readonly attributes: Record<string, MessageAttributeValue>;
  /** The size that counts toward the limits of the service. */
  readonly bytes: number;
}

export function toMessage(received: SqsMessage, warn: (text: string) => void): Message {
  const metadata = new Map<string, string>();
  const types = new URLSearchParams();
  for (const [name, attribute] of Object.entries(received.MessageAttributes ?? {})) {
    if (isReserved(name)) continue;
    const { DataType = "String", StringValue = "", BinaryValue } = attribute;
    metadata.set(name, BinaryValue ? asBuffer(BinaryValue).toString("base64") : StringValue);
    if (DataType !== "String") types.set(name, DataType);
  }
  if (types.size > 0) metadata.set(ATTRIBUTE_TYPES, types.toString());
  for (const [name, key] of SYSTEM_ATTRIBUTES) {
    const value = received.Attributes?.[name];
    if (value) metadata.set(key, value);
  }
  const body = received.Body ?? "";
  const isEncoded = metadata.get(BINARY_MARKER) === "true";
  const decoded = isEncoded ? readBase64(body) : undefined;
  if (decoded) metadata.delete(BINARY_MARKER);
  else if (isEncoded) warn(`message ${received.MessageId} has ${BINARY_MARKER} but is not Base64; it is not decoded`);
  unpackMetadata(metadata, isReserved);
  return new Message(decoded ?? body, metadata, idFromText(received.MessageId!));
}

export interface ContentOptions {
  readonly binary: boolean;
  /** The attributes that are packed last, because a subscription's filter policy cannot read packed ones. */
  readonly preferred: ReadonlySet<string>;
  readonly target: string;
  readonly encoder: HeaderEncoder;
}

/** @throws `REJECTED` if SQS and SNS cannot represent the payload. */
export function toContent(message: Message, { binary, preferred, target, encoder }: ContentOptions): Content {
  const reject = (reason: string, hint?: string) => errors.REJECTED({ target, reason }, { ...(hint && { hint }) });
  const payload = asBuffer(message.payload);
  if (payload.length === 0) throw reject("the payload is empty");
  const body = payload.toString(binary ? "base64" : "utf8");
  if (!binary && (!isUtf8(payload) || INVALID_CHARACTER.test(body)))
    throw reject("the payload is not UTF-8 or contains control characters", "set binary_payload_mode: true");

  let bytes = Buffer.byteLength(body);
  const marker = binary ? [[BINARY_MARKER, "true"] as const] : [];
  const entries = outgoingMetadata(message.metadata).filter(([name]) => !isReserved(name));
  if (entries.length >= MAX_ATTRIBUTES - marker.length)
    entries.sort(([a], [b]) => Number(preferred.has(b)) - Number(preferred.has(a)));
  const headers = encoder.encode(entries, {
    fit,
    maxCount: MAX_ATTRIBUTES - marker.length,
    maxBytes: (bytes > COMMON_MESSAGE_BYTES ? MAX_MESSAGE_BYTES : COMMON_MESSAGE_BYTES) - bytes - MARKER_BYTES,
  });
  const types = new URLSearchParams(message.metadata.get(ATTRIBUTE_TYPES));
  const attributes: Content["attributes"] = {};
  for (const [name, value] of [...headers, ...marker]) {
    const attribute = toAttribute(value, (name !== BINARY_MARKER && types.get(name)) || "String");
    attributes[name] = attribute;
    bytes += name.length + attribute.DataType!.length + (attribute.BinaryValue?.length ?? Buffer.byteLength(value));
  }
  return { body, attributes, bytes };
}

/** Restores the type that an SQS input recorded, unless a middleware has changed the value to one that does not fit. */
function toAttribute(value: string, type: string): MessageAttributeValue {
  const DataType = DATA_TYPE.test(type) ? type : "String";
  const BinaryValue = DataType.startsWith("Binary") ? readBase64(value) : undefined;
  if (BinaryValue) return { DataType, BinaryValue };
  const fits = DataType.startsWith("String") || (DataType.startsWith("Number") && isNumber(value));
  return { DataType: fits ? DataType : "String", StringValue: value };
}

function isNumber(text: string): boolean {
  const magnitude = Math.abs(Number(text));
  return NUMBER.test(text) && (magnitude === 0 || (magnitude >= MIN_NUMBER && magnitude <= MAX_NUMBER));
}
