import { defineErrors, errorRow } from "@mqb/sdk";

type None = Record<string, never>;

export const errors = defineErrors("MQB_STANDARD", {
  MEMORY_TOPIC_MODE: errorRow<{ topic: string; current: string; requested: string }>({
    kind: "config",
    message: (p) =>
      `the memory topic "${p.topic}" is a ${p.current} in this bridge and cannot also be a ${p.requested}`,
    hint: "use the same `subscribe_mode` on every input of the topic, or another topic",
  }),
  MEMORY_FULL: errorRow<{ topic: string; capacity: number }>({
    kind: "retryable",
    message: (p) => `stopped waiting for capacity in the memory topic "${p.topic}": its ${p.capacity} slots are full`,
    hint: "check that a route that reads the topic is running",
  }),
  MEMORY_STALE_COMMIT: errorRow<{ topic: string }>({
    kind: "connection",
    message: (p) => `a batch of the memory topic "${p.topic}" was committed after it was requeued`,
  }),
  IPC_UNREACHABLE: errorRow<{ target: string; reason: string }>({
    kind: "connection",
    message: (p) => `no consumer is available at ${p.target}: ${p.reason}`,
    hint: "start the route that reads it first: the input listens, the output connects",
  }),
  IPC_UNTRUSTED: errorRow<{ url: string; path: string; reason: string }>({
    kind: "config",
    message: (p) => `the socket ${p.path} of ${p.url} is not trusted: ${p.reason}`,
    hint: "use the absolute path (ipc:///path/to.sock) to connect to it anyway",
  }),
  IPC_DIRECTORY: errorRow<{ url: string; directory: string }>({
    kind: "config",
    message: (p) => `cannot create a socket for ${p.url}: the directory ${p.directory} is not usable`,
  }),
  IPC_NO_DIRECTORY: errorRow<{ url: string; tried: readonly string[] }>({
    kind: "config",
    message: (p) => `no usable directory for the socket of ${p.url}: ${p.tried.join(", ")}`,
    hint: "use an absolute path instead of a name: ipc:///path/to.sock",
  }),
  IPC_PATH_TOO_LONG: errorRow<{ url: string; path: string; bytes: number; limit: number }>({
    kind: "config",
    message: (p) =>
      `the socket of ${p.url} would be ${p.path}, which has ${p.bytes} bytes; the path of a socket has at most ${p.limit}`,
    hint: "choose a shorter name or path",
  }),
  IPC_NOT_A_SOCKET: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} exists and is not a socket; it was not replaced`,
  }),
  IPC_IN_USE: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `another consumer is listening on the socket ${p.path}`,
    hint: "a socket has one consumer and any number of publishers: use another address, or stop the other consumer",
  }),
  IPC_BUSY: errorRow<{ path: string; holder: string }>({
    kind: "connection",
    message: (p) => `the socket ${p.path} is being opened by ${p.holder}`,
  }),
  IPC_LISTEN: errorRow<{ path: string }>({
    kind: "connection",
    message: (p) => `cannot listen on the socket ${p.path}`,
  }),
  IPC_FRAME: errorRow<{ path: string; reason: string }>({
    kind: "permanent",
    message: (p) => `a publisher at ${p.path} sent an invalid frame: ${p.reason}; its connection is closed`,
  }),
  REQUEST_DUPLICATE: errorRow<{ topic: string; correlationId: string }>({
    kind: "permanent",
    message: (p) =>
      `a request with the correlation_id "${p.correlationId}" is already pending on the memory topic "${p.topic}"`,
  }),
  REQUEST_TIMEOUT: errorRow<{ topic: string; correlationId: string; ms: number }>({
    kind: "retryable",
    message: (p) =>
      `no reply to the request "${p.correlationId}" came from the memory topic "${p.topic}" within ${p.ms} ms`,
    hint: "raise `request_timeout_ms`, or check the route that reads the topic",
  }),
  REQUEST_NACKED: errorRow<{ topic: string; correlationId: string }>({
    kind: "retryable",
    message: (p) => `the request "${p.correlationId}" failed at the reader of the memory topic "${p.topic}"`,
  }),
  REF_UNKNOWN: errorRow<{ name: string; known: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `no endpoint is registered under the name "${p.name}"; registered names: ${p.known.join(", ") || "none"}`,
  }),
  SEQUENCE_MARKER: errorRow<{ id: string; text: string }>({
    kind: "config",
    message: (p) => `the checkpoint "sequence:${p.id}" is not a phase of this sequence: ${JSON.stringify(p.text)}`,
    hint: "clear it with `mqb checkpoint reset`, or use a new cursor_id",
  }),
  SEQUENCE_MISMATCH: errorRow<{ id: string; stored: string; configured: string }>({
    kind: "config",
    message: (p) =>
      `the phase under cursor_id "${p.id}" was stored for the endpoints ${p.stored}; the sequence now has ${p.configured}`,
    hint: "use a new cursor_id, or remove the marker with `mqb checkpoint reset`",
  }),
  SEQUENCE_POSITION: errorRow<{ value: string; last: number }>({
    kind: "config",
    message: (p) => `"${p.value}" is not a valid phase: expected int:0 to int:${p.last}`,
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
    hint: "the sink may have accepted part of the batch; increase `timeout.timeout_ms` if the sink is slow",
  }),
  BUFFER_CLOSED: errorRow<None>({
    kind: "retryable",
    message: () => "the buffer was closed before it had sent the messages",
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
  PACK_METADATA: errorRow<{ key: string }>({
    kind: "permanent",
    message: (p) =>
      `the message cannot be packed: its metadata ${JSON.stringify(p.key)} contains a lone surrogate, which cannot be encoded as UTF-8`,
  }),
  UNPACK_FAILED: errorRow<None>({
    kind: "permanent",
    message: () => "the payload cannot be unpacked",
    hint: "check that `unpack.format` and the input's middlewares match the sender's",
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
  JOIN_INCOMPLETE: errorRow<None>({
    kind: "permanent",
    message: () => "weak_join discarded a group that was incomplete at its timeout",
    hint: "raise timeout_ms, or set on_timeout: fire",
  }),
  JOIN_SUPERSEDED: errorRow<None>({
    kind: "permanent",
    message: () => "weak_join keeps only the last message of a branch, and this group had several",
  }),
  PART_OUTCOMES: errorRow<{ path: string; sent: number; got: number }>({
    kind: "connection",
    message: (p) => `${p.path} gave ${p.got} outcomes for ${p.sent} messages`,
    hint: "this is a bug in the connector; the messages will be resent",
  }),
  STREAM_NO_ID: errorRow<{ topic: string }>({
    kind: "permanent",
    message: (p) => `the message has no "correlation_id", which selects its stream in the buffer "${p.topic}"`,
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
  SCHEME_PARAM: errorRow<{ scheme: string; param: string; known: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `unrecognised query param '${p.param}' of a ${p.scheme}: URI; it takes: ${p.known.join(", ") || "none"}`,
  }),
  SCHEME_INVALID: errorRow<{ scheme: string; reason: string }>({
    kind: "config",
    message: (p) => `the ${p.scheme}: URI is invalid: ${p.reason}`,
  }),
});
