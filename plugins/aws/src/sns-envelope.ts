import type { MessageAttributeValue, Message as SqsMessage } from "@aws-sdk/client-sqs";
import { tryParseJson } from "@mqb/sdk";
import { readBase64 } from "@mqb/sdk/tables";
import * as z from "zod";

const envelope = z.object({
  Type: z.literal("Notification"),
  TopicArn: z.string(),
  Message: z.string(),
  MessageAttributes: z.record(z.string(), z.object({ Type: z.string(), Value: z.string() })).optional(),
});

const optional = z.unknown().optional();
/** An application's own JSON that resembles a notification must not lose its other fields. */
const exactEnvelope = z.strictObject({
  ...envelope.shape,
  TopicArn: z.string().startsWith("arn:"),
  MessageId: z.string(),
  Subject: optional,
  Timestamp: optional,
  SequenceNumber: optional,
  SignatureVersion: optional,
  Signature: optional,
  SigningCertURL: optional,
  UnsubscribeURL: optional,
});

/** A binary attribute that is not Base64 becomes a string, which keeps its text. */
function toAttribute(DataType: string, value: string): MessageAttributeValue {
  if (!DataType.startsWith("Binary")) return { DataType, StringValue: value };
  const BinaryValue = readBase64(value);
  return BinaryValue ? { DataType, BinaryValue } : { DataType: "String", StringValue: value };
}

/** Returns the message as SNS sends it with raw message delivery, or `undefined` if its body is not an SNS notification. */
export function unwrapSns(received: SqsMessage, isExact = false): SqsMessage | undefined {
  if (!received.Body?.includes('"TopicArn"')) return undefined;
  const { data } = (isExact ? exactEnvelope : envelope).safeParse(tryParseJson(received.Body));
  if (!data) return undefined;
  const attributes = Object.entries(data.MessageAttributes ?? {}).map(
    ([name, { Type, Value }]): [string, MessageAttributeValue] => [name, toAttribute(Type, Value)],
  );
  const subject = "Subject" in data && typeof data.Subject === "string" ? data.Subject : undefined;
  if (subject) attributes.unshift(["sns_subject", { DataType: "String", StringValue: subject }]);
  const MessageAttributes = { ...received.MessageAttributes, ...Object.fromEntries(attributes) };
  return { ...received, Body: data.Message, MessageAttributes };
}
