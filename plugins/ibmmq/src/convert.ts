import { errors, hashId, Message, type Metadata, SOURCE_PREFIX } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import type { Descriptor } from "./mqi.ts";
import type { MqMessage } from "./session.ts";

const PREFIX = `${SOURCE_PREFIX}ibmmq_`;
/** Metadata: the MQRFH2 headers, which hold the message properties, as Base64. */
const HEADERS = `${PREFIX}rfh2`;
/** Metadata: the reason code of a failed conversion. */
export const CONVERSION_ERROR = `${PREFIX}conversion_error`;
export const CCSID = `${PREFIX}ccsid`;
const RFH2_FORMAT = "MQHRF2";
const RFH2_FIXED_LENGTH = 36;

const fromHex = (text: string): Buffer => Buffer.from(text, "hex");

/** The metadata name of each descriptor field, and the parser of those that an output restores. */
const FIELDS: readonly (readonly [keyof Descriptor, string, ((text: string) => unknown)?])[] = [
  ["Format", "format", String],
  ["Encoding", "encoding", Number],
  ["CodedCharSetId", "ccsid", Number],
  ["MsgType", "message_type", Number],
  ["Priority", "priority", Number],
  ["Persistence", "persistence", Number],
  ["Expiry", "expiry", Number],
  ["Feedback", "feedback", Number],
  ["MsgId", "message_id", fromHex],
  ["CorrelId", "correlation_id", fromHex],
  ["ReplyToQ", "reply_to_queue", String],
  ["ReplyToQMgr", "reply_to_queue_manager", String],
  ["GroupId", "group_id", fromHex],
  ["MsgSeqNumber", "sequence_number", Number],
  ["MsgFlags", "flags", Number],
  ["Offset", "offset", Number],
  ["OriginalLength", "original_length", Number],
  ["Report", "report"],
  ["BackoutCount", "backout_count"],
  ["UserIdentifier", "user"],
  ["PutApplName", "application"],
  ["PutDate", "put_date"],
  ["PutTime", "put_time"],
];

const isSet = (bytes: Buffer | undefined): bytes is Buffer => bytes?.some((byte) => byte !== 0) ?? false;

function fieldText(value: unknown): string {
  if (!Buffer.isBuffer(value)) return String(value).trimEnd();
  return isSet(value) ? value.toString("hex") : "";
}

export function toMessage({ descriptor, data, conversionError }: MqMessage, queue: string): Message {
  const metadata = new Map([[`${PREFIX}queue`, queue]]);
  for (const [field, name] of FIELDS) {
    const text = fieldText(descriptor[field] ?? "");
    if (text !== "") metadata.set(PREFIX + name, text);
  }
  if (conversionError) metadata.set(CONVERSION_ERROR, conversionError);
  const length = headerLength(descriptor, data);
  if (length > 0) metadata.set(HEADERS, data.toString("base64", 0, length));
  return new Message(data.subarray(length), metadata, isSet(descriptor.MsgId) ? hashId(descriptor.MsgId) : undefined);
}

/**
 * Restores the descriptor and the properties of a message from an IBM MQ input.
 * @throws `REJECTED` if the properties are not Base64.
 */
export function toMqMessage(payload: Uint8Array, metadata: Metadata): MqMessage {
  const descriptor: Record<string, unknown> = {};
  for (const [field, name, parse] of FIELDS) {
    const text = metadata.get(PREFIX + name);
    if (parse && text !== undefined) descriptor[field] = parse(text);
  }

  const headers = readBase64(metadata.get(HEADERS) ?? "");
  if (!headers)
    throw errors.REJECTED(
      { target: "the IBM MQ output", reason: `the metadata ${HEADERS} is not Base64` },
      { hint: "remove that key, or leave it as the IBM MQ input set it" },
    );
  return { descriptor, data: Buffer.concat([headers, payload]) };
}

/** The length of the chain of MQRFH2 headers before the payload. Each names the encoding and format of what follows. */
function headerLength({ Format: format = "", Encoding: encoding = 0 }: Partial<Descriptor>, data: Buffer): number {
  let offset = 0;
  while (String(format).trimEnd() === RFH2_FORMAT && offset + RFH2_FIXED_LENGTH <= data.length) {
    const isLittleEndian = (encoding & 0xf) === 2;
    const integer = (at: number) => (isLittleEndian ? data.readUInt32LE(offset + at) : data.readUInt32BE(offset + at));
    const length = integer(8);
    if (length < RFH2_FIXED_LENGTH || offset + length > data.length) break;
    encoding = integer(12);
    format = data.toString("latin1", offset + 20, offset + 28);
    offset += length;
  }
  return offset;
}
