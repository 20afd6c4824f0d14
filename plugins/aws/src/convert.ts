import { isUtf8 } from "node:buffer";
import type { MessageAttributeValue, Message as SqsMessage } from "@aws-sdk/client-sqs";
import { asBuffer, errors, idFromText, Message, outgoingMetadata, SOURCE_PREFIX } from "@mqb/sdk";

const BINARY_MARKER = "aws_binary_encoded";
export const GROUP_ID = `${SOURCE_PREFIX}sqs_message_group_id`;
export const TRACE_HEADER = `${SOURCE_PREFIX}sqs_trace_header`;
/** Metadata: the data types of attributes other than `String`, as `name=type` pairs in URL encoding. */
const ATTRIBUTE_TYPES = `${SOURCE_PREFIX}sqs_attribute_types`;

const SYSTEM_ATTRIBUTES = [
  ["MessageGroupId", GROUP_ID],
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
    if (name.startsWith(SOURCE_PREFIX)) continue;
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
  const decoded = isEncoded ? decodeBase64(body) : undefined;
  if (decoded) metadata.delete(BINARY_MARKER);
  else if (isEncoded) warn(`message ${received.MessageId} has ${BINARY_MARKER} but is not Base64; it is not decoded`);
  return new Message(decoded ?? body, metadata, idFromText(received.MessageId!));
}

/**
 * @param onOmitted Called with the key of metadata that cannot be an attribute.
 * @throws `REJECTED` if SQS and SNS cannot represent the payload or a metadata value.
 */
export function toContent(
  message: Message,
  binary: boolean,
  target: string,
  onOmitted: (key: string) => void,
): Content {
  const reject = (reason: string, hint?: string) => errors.REJECTED({ target, reason }, { ...(hint && { hint }) });
  const payload = asBuffer(message.payload);
  if (payload.length === 0) throw reject("the payload is empty");
  const body = payload.toString(binary ? "base64" : "utf8");
  if (!binary && (!isUtf8(payload) || INVALID_CHARACTER.test(body)))
    throw reject("the payload is not UTF-8 or contains control characters", "set binary_payload_mode: true");
  if (!binary && message.metadata.get(BINARY_MARKER) === "true" && decodeBase64(body))
    throw reject(`its metadata ${BINARY_MARKER} would make consumers decode it`, "set binary_payload_mode: true");

  const metadata = new Map(outgoingMetadata(message.metadata));
  if (binary) metadata.set(BINARY_MARKER, "true");
  const types = new URLSearchParams(message.metadata.get(ATTRIBUTE_TYPES));
  const attributes: Content["attributes"] = {};
  let bytes = Buffer.byteLength(body);
  for (const [name, value] of metadata) {
    if (value === "" || !ATTRIBUTE_NAME.test(name)) {
      onOmitted(name);
      continue;
    }
    if (INVALID_CHARACTER.test(value)) throw reject(`the metadata ${name} contains a character that AWS forbids`);
    const attribute = toAttribute(value, types.get(name) ?? "String");
    attributes[name] = attribute;
    bytes += name.length + attribute.DataType!.length + (attribute.BinaryValue?.length ?? Buffer.byteLength(value));
  }
  return { body, attributes, bytes };
}

/** Restores the type that an SQS input recorded, unless a middleware has changed the value to one that does not fit. */
function toAttribute(value: string, DataType: string): MessageAttributeValue {
  const BinaryValue = DataType.startsWith("Binary") ? decodeBase64(value) : undefined;
  if (BinaryValue) return { DataType, BinaryValue };
  const fits = DataType.startsWith("String") || (DataType.startsWith("Number") && Number.isFinite(Number(value)));
  return { DataType: fits ? DataType : "String", StringValue: value };
}

function decodeBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, "base64");
  return bytes.toString("base64") === text ? bytes : undefined;
}
