import { redactUri } from "@mqb/config/uri";
import { defineErrors, describeError, errorRow, kindOf, MqbError, type Outcome, outageOf } from "@mqb/core/plugin";

export const errors = defineErrors("MQB_BRIDGE", {
  INVALID: errorRow<{ id: string; issues: readonly string[] }>({
    kind: "permanent",
    message: (p) => `the payload of message ${p.id} does not match its schema: ${p.issues.join("; ")}`,
  }),
  RESULT_LOST: errorRow<{ wrapper: string }>({
    kind: "config",
    message: (p) => `the handler wrapper ${p.wrapper} did not return the result of the handler`,
    hint: "return the promise of next(), or its value",
  }),
  NO_REPLY: errorRow<{ id: string }>({
    kind: "retryable",
    message: (p) => `the request ${p.id} was accepted without a reply`,
    hint: "use an endpoint that replies; a memory topic needs `request_reply: true`, and a reader that replies",
  }),
  CLOSED: errorRow<{ what: string }>({
    kind: "connection",
    message: (p) => `this ${p.what} is closed`,
  }),
  SEND_FAILED: errorRow<{ target: string; reason: string }>({
    kind: "retryable",
    message: (p) => `cannot send to ${p.target}: ${p.reason}`,
  }),
  NO_TARGET: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "it is missing or names no endpoint",
    hint: 'pass a URI or an endpoint configuration; to discard messages, pass "null:"',
  }),
  OPEN_TIMEOUT: errorRow<{ ms: number }>({
    kind: "connection",
    message: (p) => `the target did not open within ${p.ms} ms`,
    hint: "check that the target can be reached",
  }),
  STOPPED: errorRow<Record<string, never>>({
    kind: "connection",
    message: () => "the bridge has stopped",
    hint: "stop the code that sends, such as your HTTP server, before you call bridge.stop()",
  }),
  ABANDONED: errorRow<{ ms: number }>({
    kind: "connection",
    message: (p) =>
      `the bridge has stopped, and this call did not finish within ${p.ms} ms; its messages may or may not have arrived`,
    hint: "check that the target can be reached, or pass a larger graceMs to stop()",
  }),
  NOT_FLUSHED: errorRow<{ target: string; step: string }>({
    kind: "connection",
    message: (p) => `${p.target} did not ${p.step}, so messages that it has accepted may not be durable`,
    hint: "check that the target can be reached, or pass a larger graceMs to stop()",
  }),
  NO_METHOD: errorRow<{ endpoint: string; side: string; method: string }>({
    kind: "config",
    message: (p) =>
      `the endpoint "${p.endpoint}" cannot be an ${p.side}: the object from its factory has no ${p.method}`,
  }),
  NO_OBJECT: errorRow<{ name: string; what: string }>({
    kind: "config",
    message: (p) => `the factory of "${p.name}" returned ${p.what}, not an object`,
  }),
  NO_LIST: errorRow<{ endpoint: string; what: string }>({
    kind: "config",
    message: (p) => `receiveBatch of "${p.endpoint}" must return an array of messages, but returned ${p.what}`,
    hint: "wrap a single message in an array",
  }),
  TOO_MANY: errorRow<{ endpoint: string; max: number; got: number }>({
    kind: "config",
    message: (p) => `receiveBatch of "${p.endpoint}" returned ${p.got} messages, but the maximum was ${p.max}`,
  }),
  WRONG_COUNT: errorRow<{ name: string; method: string; expected: number; got: string }>({
    kind: "config",
    message: (p) =>
      `${p.method} of "${p.name}" must return an array of ${p.expected}, one entry per message, but returned ${p.got}`,
  }),
  END_OF_STREAM: errorRow<Record<string, never>>({
    kind: "end",
    message: () => "the source is finished",
  }),
  UNKNOWN_KIND: errorRow<{ kind: string | undefined; known: readonly string[] }>({
    kind: "permanent",
    message: (p) =>
      p.kind === undefined
        ? `the message has no "kind" metadata`
        : `there is no handler for messages of kind "${p.kind}"`,
    hint: (p) => `handlers: ${p.known.join(", ")}; add a fallback, or set onUnknownKind`,
  }),
});

/**
 * Creates the error of a failed send. It has the kind of its cause, so that a handler that lets it propagate is retried
 * only if that can help. There are two exceptions, because a route would apply these kinds to its own endpoints: a lost
 * connection becomes an outage instead of a reconnect, and a target that has ended fails the route instead of completing it.
 */
export function sendFailed(target: string, cause: unknown, redact = (text: string) => text): MqbError {
  const { code, message } = errors.SEND_FAILED({ target, reason: redactUri(describeError(cause)) });
  const kind = kindOf(cause, "retryable");

  if (kind !== "connection") return new MqbError(code, kind === "end" ? "config" : kind, redact(message), { cause });
  return new MqbError(code, "retryable", redact(message), { cause, outage: outageOf(cause) ?? "unreachable" });
}

/** The error of `sendBatch`. Its code is `MQB_BRIDGE_SEND_FAILED`. */
export class SendBatchError extends MqbError {
  /** One per message, by index. Each message whose `type` is not `failed` has arrived. */
  readonly outcomes: readonly Outcome[];

  constructor(failure: MqbError, outcomes: readonly Outcome[]) {
    const count = outcomes.filter(({ type }) => type === "failed").length;
    const message = `${count} of ${outcomes.length} messages failed: ${failure.message}`;
    super(failure.code, failure.kind, message, { ...failure, cause: failure.cause });
    this.outcomes = outcomes;
  }
}
