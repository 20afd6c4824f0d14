// An error reply is a NACK in the bridge protocol and a status in dynamic mode. In both, its message is the reason or the
// details, and the rest is metadata.

import type { ServiceError } from "@grpc/grpc-js";
import { encodeErrorReply, type ErrorReply, type Outcome, replied } from "@mqb/sdk";
import { ERROR_REPLY_KEY } from "@mqb/sdk/unstable";
import { type Ack, entryValue, NACKED } from "./protocol.ts";

const RETRYABLE_KEY = `${ERROR_REPLY_KEY}.retryable`;

export function toNack(id: string, { code, message, retryable }: ErrorReply): Ack {
  const metadata = [
    { key: ERROR_REPLY_KEY, value: code },
    { key: RETRYABLE_KEY, value: String(retryable) },
  ];
  return { id, status: NACKED, reason: message, metadata };
}

export function fromNack({ reason, metadata }: Ack): ErrorReply | undefined {
  return read(reason, (key) => entryValue(metadata, key));
}

export function fromStatus(error: unknown): ErrorReply | undefined {
  const { details, metadata } = (error ?? {}) as Partial<ServiceError>;
  return read(details, (key) => metadata?.get(key)[0]?.toString());
}

/** The runtime turns this outcome into a failure. */
export function errorOutcome(error: ErrorReply | undefined): Outcome | undefined {
  return error && replied(encodeErrorReply(error));
}

function read(message: string | undefined, metadata: (key: string) => string | undefined): ErrorReply | undefined {
  const code = metadata(ERROR_REPLY_KEY);
  return code ? { code, message: message ?? "", retryable: metadata(RETRYABLE_KEY) !== "false" } : undefined;
}
