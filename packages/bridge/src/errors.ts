import { defineErrors, errorRow } from "@mqb/core/plugin";

export const errors = defineErrors("MQB_BRIDGE", {
  NOT_JSON: errorRow<{ id: string; reason: string }>({
    kind: "permanent",
    message: (p) => `the payload of message ${p.id} is not valid JSON: ${p.reason}`,
    hint: "pass a `parse` function to the handler for other formats",
  }),
  INVALID: errorRow<{ id: string; issues: readonly string[] }>({
    kind: "permanent",
    message: (p) => `the payload of message ${p.id} does not match its schema: ${p.issues.join("; ")}`,
  }),
  NO_MESSAGE: errorRow<{ what: string; where: string }>({
    kind: "permanent",
    message: (p) => `${p.where} provided ${p.what}, which cannot be converted to a message`,
    hint: "use a Message, a string, bytes, or a JSON-serializable value",
  }),
  WRONG_TYPE: errorRow<{ what: string; where: string }>({
    kind: "config",
    message: (p) => `${p.where} provided ${p.what}, which cannot be converted to a message`,
    hint: "use a Message, a string, bytes or plain JSON data; for several results, a handler returns an array that has only messages",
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
  ABANDONED: errorRow<{ ms: number }>({
    kind: "connection",
    message: (p) =>
      `the sender was closed, and this call did not finish within ${p.ms} ms; its messages may or may not have arrived`,
    hint: "check that the target can be reached, or pass a larger graceMs to close()",
  }),
  CLOSE_TIMEOUT: errorRow<{ step: string }>({
    kind: "connection",
    message: (p) => `the target of a sender did not ${p.step} in time, so the last messages may not be durable`,
    hint: "check that the target can be reached, or pass a larger graceMs to close()",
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
