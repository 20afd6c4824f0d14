import type { IncomingHttpHeaders } from "node:http";
import { freshId, hashId, idFromText, type MessageId } from "@mqb/sdk";
import type { SourceSettings } from "./settings.ts";

const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const NUMBER = /^(0x[0-9a-f]{1,32}|[0-9]{1,38})$/i;

/** The id from the id header, or one derived from the idempotency key, or a new one. */
export function messageId(
  headers: IncomingHttpHeaders,
  { messageIdHeader, idempotencyHeader }: Pick<SourceSettings, "messageIdHeader" | "idempotencyHeader">,
): MessageId {
  const value = headers[messageIdHeader];
  if (typeof value === "string" && (UUID.test(value) || NUMBER.test(value))) return idFromText(value);
  const key = idempotencyHeader === undefined ? undefined : headers[idempotencyHeader];
  if (typeof key !== "string" || key === "") return freshId();
  return UUID.test(key) ? idFromText(key) : hashId(key);
}
