import type { Redactor } from "@mqb/config";
import { Message } from "@mqb/core/plugin";
import * as z from "zod";
import { hostErrors } from "../errors.ts";
import { verbatim } from "../operation.ts";
import { toMessageView } from "./message-view.ts";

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
  // Buffer.from silently skips invalid characters.
  if (encoding === "base64" && !z.base64().safeParse(payload).success)
    throw hostErrors.INVALID_INPUT({ message: "payload: invalid base64" });
  return new Message(Buffer.from(payload, encoding), metadata);
}
