import { isUtf8 } from "node:buffer";
import { asBuffer, Message } from "@mqb/core/plugin";
import * as z from "zod";
import { hostErrors } from "../errors.ts";

const encodingSchema = z.enum(["utf8", "base64"]);

/** A message in the result of an operation. */
export const messageSchema = z.object({
  id: z.string(),
  metadata: z.record(z.string(), z.string()),
  payload: z.string(),
  encoding: encodingSchema,
});

/** A message in the input of an operation. */
export const messageInput = z.strictObject({
  payload: z.string(),
  encoding: encodingSchema.default("utf8").describe("The encoding of `payload`"),
  metadata: z.record(z.string(), z.string()).default({}),
});

export function toData({ id, metadata, payload }: Message): z.output<typeof messageSchema> {
  const encoding = isUtf8(payload) ? "utf8" : "base64";
  return {
    id,
    metadata: Object.fromEntries([...metadata].filter(([key]) => key !== "__proto__")),
    payload: asBuffer(payload).toString(encoding),
    encoding,
  };
}

export function toMessage({ payload, encoding, metadata }: z.output<typeof messageInput>): Message {
  // Buffer.from silently skips invalid characters.
  if (encoding === "base64" && !z.base64().safeParse(payload).success)
    throw hostErrors.INVALID_INPUT({ message: "payload: invalid base64" });
  return new Message(Buffer.from(payload, encoding), metadata);
}
