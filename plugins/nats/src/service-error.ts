// The error headers of the NATS service protocol (ADR-32), which the official clients understand.

import { encodeErrorReply, ERROR_REPLIES, type ErrorReply, type Message } from "@mqb/sdk";
import type { Msg } from "nats";
import { toBytes, toText } from "./convert.ts";
import { type HeaderRecord, rawOf, readRawHeaders } from "./raw-headers.ts";

const DESCRIPTION = "Nats-Service-Error";
const STATUS = "Nats-Service-Error-Code";
/** Services use HTTP's statuses by convention. Only these blame the request. */
const PERMANENT_STATUSES = ["400", "404", "409", "413", "422"];

export function serviceErrorHeaders(error: ErrorReply): HeaderRecord {
  const description = error.message.replace(/\p{Cc}+/gu, " ").trim() || error.code;
  return { [DESCRIPTION]: [toBytes(description)], [STATUS]: [statusFor(error)] };
}

function statusFor({ code, retryable }: ErrorReply): string {
  if (code === ERROR_REPLIES.invalid.code) return "400";
  if (code === ERROR_REPLIES.timeout.code) return "504";
  return retryable ? "500" : "422";
}

/** Converts the error of a service that does not use mqb to an error reply. Returns `undefined` for any other response. */
export function fromServiceError(response: Msg, { metadata }: Message): Message | undefined {
  if (!metadata.has(STATUS) && !metadata.has(DESCRIPTION)) return undefined;

  // The metadata also has packed headers, which a responder may have echoed from the request.
  const headers = new Map(readRawHeaders(rawOf(response)));
  if (!headers.has(STATUS) && !headers.has(DESCRIPTION)) return undefined;

  const code = headers.get(STATUS) || "500";
  const message = toText(headers.get(DESCRIPTION) ?? "");
  return encodeErrorReply({ code, message, retryable: !PERMANENT_STATUSES.includes(code) });
}
