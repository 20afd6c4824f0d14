import { isUtf8 } from "node:buffer";
import type { Redactor } from "@mqb/config";
import { Message, type Metadata, RECEIVED_PREFIX, stripCredentials } from "@mqb/core/plugin";
import { readBase64 } from "@mqb/sdk/tables";
import * as z from "zod";
import { hostErrors } from "../errors.ts";
import { verbatim } from "../operation.ts";
import { MAX_PAYLOAD_BYTES, REDACTION_MARGIN } from "../supervisor/tap.ts";

export const messageViewSchema = z.object({
  payload: verbatim(z.string()),
  encoding: z.enum(["utf8", "base64"]),
  size: z.number().describe("The length of the complete payload in bytes"),
  truncated: z.boolean(),
  metadata: z.record(z.string(), z.string()),
});

/**
 * Prepares a message for display: truncated, and with known secrets and credential headers redacted.
 * @param size The length of the payload, if `payload` is only its start.
 */
export function toMessageView(
  payload: Uint8Array,
  metadata: Metadata,
  redactor: Redactor,
  size = payload.length,
  maxBytes = MAX_PAYLOAD_BYTES,
): z.input<typeof messageViewSchema> {
  const truncated = size > maxBytes + REDACTION_MARGIN;
  let bytes = Buffer.from(payload.subarray(0, maxBytes + REDACTION_MARGIN));
  const text = bytes.toString();
  const redacted = redactor.text(text);
  // A binary payload that contains a secret is shown as text, because the secret was found in its decoded form.
  if (redacted !== text) bytes = Buffer.from(redacted);
  if (truncated) bytes = bytes.subarray(0, characterStart(bytes, Math.max(0, bytes.length - REDACTION_MARGIN)));
  const encoding = isUtf8(bytes) ? "utf8" : "base64";
  const entries = [...metadata].filter(([key]) => key !== "__proto__" && !isRepetition(key, metadata));
  return {
    payload: bytes.toString(encoding),
    encoding,
    size,
    truncated,
    metadata: Object.fromEntries(entries.map(([key, value]) => [key, stripCredentials(key, value) ?? "***"])),
  };
}

/** The mark of a sender's value repeats that value. */
function isRepetition(key: string, metadata: Metadata): boolean {
  return key.startsWith(RECEIVED_PREFIX) && metadata.get(key) === metadata.get(key.slice(RECEIVED_PREFIX.length));
}

/** Moves `offset` back over UTF-8 continuation bytes. */
function characterStart(bytes: Uint8Array, offset: number): number {
  let start = offset;
  while (start > 0 && offset - start < 3 && (bytes[start]! & 0xc0) === 0x80) start -= 1;
  return start;
}

const encodingSchema = z.enum(["utf8", "base64"]);

/** A message in the result of an operation. */
export const messageSchema = z.object({
  id: z.string(),
  metadata: z.record(z.string(), z.string()),
  payload: verbatim(z.string()),
  encoding: encodingSchema,
});

/** A message in the input of an operation. */
export const messageInput = z.strictObject({
  payload: z.string(),
  encoding: encodingSchema.default("utf8").describe("The encoding of `payload`"),
  metadata: z.record(z.string(), z.string()).default({}),
});

/** The complete message, with known secrets and credential headers redacted. */
export function toData(message: Message, redactor: Redactor): z.output<typeof messageSchema> {
  const size = message.payload.length;
  const { metadata, payload, encoding } = toMessageView(message.payload, message.metadata, redactor, size, size);
  return { id: message.id, metadata, payload, encoding };
}

export function toMessage({ payload, encoding, metadata }: z.output<typeof messageInput>): Message {
  const bytes = encoding === "base64" ? readBase64(payload) : Buffer.from(payload);
  if (!bytes) throw hostErrors.INVALID_INPUT({ message: "payload: invalid base64" });
  return new Message(bytes, metadata);
}

/** JSON parsers round such integers before an operation sees them. */
function hasRoundedInteger(value: unknown): boolean {
  if (typeof value === "number") return Number.isInteger(value) && !Number.isSafeInteger(value);
  return typeof value === "object" && value !== null && Object.values(value).some(hasRoundedInteger);
}

/** Rejects a JSON value whose numbers may have lost digits. */
export function exact<Schema extends z.ZodType>(schema: Schema): Schema {
  return schema.refine((value) => !hasRoundedInteger(value), "an integer beyond 2^53 would be rounded: use a string");
}

export const objectInput = exact(z.record(z.string(), z.unknown()));
