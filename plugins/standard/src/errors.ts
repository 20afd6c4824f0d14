import { defineErrors, errorRow } from "@mqb/sdk";

type None = Record<string, never>;

export const errors = defineErrors("MQB_STANDARD", {
  IPC_IN_USE: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `another consumer is listening on the socket ${p.path}`,
    hint: "a socket has one consumer and any number of publishers: use another address, or stop the other consumer",
  }),
  IPC_FRAME: errorRow<{ path: string; reason: string }>({
    kind: "permanent",
    message: (p) => `a publisher at ${p.path} sent an invalid frame: ${p.reason}; its connection is closed`,
  }),
  REF_UNKNOWN: errorRow<{ name: string; known: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `no endpoint is registered under the name "${p.name}"; registered names: ${p.known.join(", ") || "none"}`,
    hint: "a configuration declares it at the top level: publishers: { NAME: ENDPOINT }",
  }),
  RETRIES_EXHAUSTED: errorRow<{ attempts: number }>({
    kind: "retryable",
    message: (p) => `Retries exhausted after ${p.attempts} attempts`,
  }),
  RETRY_DELAY_TOO_LONG: errorRow<{ ms: number; maxMs: number }>({
    kind: "retryable",
    message: (p) => `the server requested a retry delay of ${p.ms} ms, which exceeds the limit of ${p.maxMs} ms`,
    hint: "raise `max_retry_after_ms` of the retry middleware",
  }),
  SEND_TIMEOUT: errorRow<{ ms: number }>({
    kind: "retryable",
    message: (p) => `the send did not finish within ${p.ms} ms`,
    hint: "the target may have accepted part of the batch; increase `timeout.timeout_ms` if it is slow",
  }),
  ID_CONSTANT: errorRow<{ template: string }>({
    kind: "config",
    message: (p) => `the template "${p.template}" has no ${"${...}"} token: every message would get the same id`,
    hint: "derive the id from the message, as in ${payload:order_id}",
  }),
  FAULT: errorRow<{ text: string }>({
    kind: "retryable",
    message: (p) => p.text,
    hint: "this fault was injected by `random_panic`",
  }),
  FAULT_PERMANENT: errorRow<{ text: string }>({
    kind: "permanent",
    message: (p) => p.text,
    hint: "this fault was injected by `random_panic`",
  }),
  DLQ_BUDGET: errorRow<{ limit: number; last: string }>({
    kind: "config",
    message: (p) => `more than ${p.limit} messages failed permanently; the last one with: ${p.last}`,
    hint: "inspect the dead letters, or raise `stop_after` of the dlq",
  }),
  DLQ_FAILED: errorRow<{ original: string; dlq: string }>({
    kind: "retryable",
    message: (p) => `the dead-letter endpoint failed (${p.dlq}) for a message that had failed with: ${p.original}`,
  }),
  DLQ_UNREACHABLE: errorRow<{ original: string }>({
    kind: "connection",
    message: (p) => `the dead-letter endpoint is unreachable for a message that had failed with: ${p.original}`,
  }),
  DLQ_THRESHOLD: errorRow<{ threshold: number; window: number; last: string }>({
    kind: "config",
    message: (p) =>
      `more than ${p.threshold} of the last ${p.window} messages failed permanently; the last one with: ${p.last}`,
    hint: "inspect the dead letters, or raise `stop_threshold` of the dlq",
  }),
  UNPACK_FAILED: errorRow<None>({
    kind: "permanent",
    message: () => "the payload cannot be unpacked",
    hint: "check that `unpack.format` and the source's steps match the sender's",
  }),
  UNPACK_MALFORMED: errorRow<{ format: string; reason: string; offset: number }>({
    kind: "permanent",
    message: (p) => `invalid packed message of format ${p.format}: ${p.reason} (byte ${p.offset})`,
  }),
  UNPACK_VERSION: errorRow<{ version: number; flags?: number }>({
    kind: "permanent",
    message: (p) =>
      `packed by a newer version: format version ${p.version}${p.flags === undefined ? "" : ` with the flags ${p.flags}`}`,
    hint: "update mqb on the reading side",
  }),
  UNPACK_TOO_MANY: errorRow<{ count: number; limit: number }>({
    kind: "permanent",
    message: (p) => `it holds ${p.count} messages; \`unpack.max_messages\` allows ${p.limit}`,
  }),
  FILTER_FAILED: errorRow<{ expression: string }>({
    kind: "permanent",
    message: (p) => `the filter "${p.expression}" could not be evaluated`,
  }),
  FILTER_MIXED: errorRow<{ expression: string }>({
    kind: "config",
    message: (p) =>
      `the filter "${p.expression}" reads both columns and metadata of change events: columns select rows, and metadata selects events`,
    hint: "write one filter for each; for a condition on one table, use a switch on mqb.change.table with a filter in that case",
  }),
  FILTER_OMITTED: errorRow<{ columns: string; need: string }>({
    kind: "permanent",
    message: (p) => `the update omits the unchanged value of ${p.columns}, which ${p.need}`,
    hint: "set REPLICA IDENTITY FULL on the source table and copy it again from a new position, or remove the column before the filter",
  }),
  FILTER_NO_KEY: errorRow<None>({
    kind: "permanent",
    message: () =>
      "the update does not match the filter, and has neither a key nor an old row by which to delete its row",
    hint: "give the source table a primary key, or set old_values: true on the source",
  }),
  FILTER_KEY_CHANGE: errorRow<{ column: string }>({
    kind: "permanent",
    message: (p) => `the update changes the key column ${p.column}, which a step before the filter rewrites`,
    hint: "put the filter first, or set split_key_change: true on the source",
  }),
  JOIN_INCOMPLETE: errorRow<None>({
    kind: "permanent",
    message: () => "weak_join discarded a group that was incomplete at its timeout",
    hint: "raise timeout_ms, or set on_timeout: fire",
  }),
  JOIN_BINARY: errorRow<None>({
    kind: "permanent",
    message: () => "weak_join builds JSON, which cannot hold this payload: it is not valid UTF-8",
    hint: "decode or convert the payload in an earlier step",
  }),
  PART_OUTCOMES: errorRow<{ path: string; sent: number; got: number }>({
    kind: "connection",
    message: (p) => `${p.path} gave ${p.got} outcomes for ${p.sent} messages`,
    hint: "this is a bug in the connector; the messages will be resent",
  }),
  STREAM_DISCARDED: errorRow<{ stream: string }>({
    kind: "retryable",
    message: (p) => `the stream "${p.stream}" was full and was discarded, because it had no reader`,
    hint: "start a route that reads the stream, or increase `idle_ttl_secs`",
  }),
  READER_EMPTY: errorRow<{ path: string }>({
    kind: "retryable",
    message: (p) => `${p.path} had no message to reply with`,
  }),
  READER_FAILED: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} cannot be read any further`,
  }),
});
