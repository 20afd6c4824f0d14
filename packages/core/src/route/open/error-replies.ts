import { failed, type Outcome } from "../../contract/disposition.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import { receivedError } from "../../errors/reply-error.ts";
import { decodeErrorReply } from "../../message/error-reply.ts";
import { withSend } from "./ordering.ts";

/** Turns the error replies that a sink returns into failures, so that no caller takes one for data. */
export function withErrorReplies(inner: Publisher, label: string): Publisher {
  const convert = (outcome: Outcome): Outcome => {
    const errorReply = outcome?.type === "replied" && decodeErrorReply(outcome.message);
    return errorReply ? failed(receivedError(errorReply, label)) : outcome;
  };

  return withSend(inner, async (batch, signal) => {
    const outcomes = await inner.send(batch, signal);
    // The caller reports malformed outcomes.
    return Array.isArray(outcomes) ? outcomes.map(convert) : outcomes;
  });
}
