import { formatPath } from "../util/path.ts";
import type { Problem } from "./diagnostic.ts";
import type { ErrorKind } from "./mqb-error.ts";
import { defineErrors, type ErrorRow } from "./table.ts";

type ProblemSummary = Pick<Problem, "path" | "message" | "hint">;

function formatProblems(problems: readonly ProblemSummary[]): string {
  const at = ({ path }: ProblemSummary): string => (path.length > 0 ? `${formatPath(path)}: ` : "");
  const hintSuffix = ({ hint }: ProblemSummary): string => (hint === undefined ? "" : ` (${hint})`);
  return problems.map((one) => at(one) + one.message + hintSuffix(one)).join("; ");
}

function kind(kind: ErrorKind) {
  return <P>(message: ErrorRow<P>["message"], hint?: ErrorRow<P>["hint"]): ErrorRow<P> =>
    hint === undefined ? { kind, message } : { kind, message, hint };
}

const [config, connection, permanent, retryable] = [
  kind("config"),
  kind("connection"),
  kind("permanent"),
  kind("retryable"),
];

/** Every error that core itself throws or reports. */
export const coreErrors = defineErrors("MQB_CORE", {
  NOT_READ_ONLY: config<{ what: string; reason: string | undefined }>(
    (p) => `${p.what} cannot run without side effects: ${p.reason ?? "its plugin does not declare that it can"}`,
    "use mqb test, which needs no server, or tap the running route",
  ),
  NOT_A_PLUGIN: config<{ what: string }>(
    (p) => `${p.what} is not an mqb plugin`,
    "its default export must be created with definePlugin from @mqb/sdk",
  ),
  API_VERSION: config<{ plugin: string; offered: unknown; wanted: string }>(
    (p) => `plugin ${p.plugin} requires plugin API version ${p.offered}; this mqb supports ${p.wanted}`,
    (p) => `install versions of ${p.plugin} and mqb that belong together; to port a plugin, see the changelog of mqb`,
  ),
  DUPLICATE_NAME: config<{ what: string; name: string; first: string; second: string }>(
    (p) => `the ${p.what} "${p.name}" is provided by two plugins: ${p.first} and ${p.second}`,
    "remove one of them, or list the one you want under `plugins`",
  ),
  BAD_PLUGIN: config<{ plugin: string; reason: string }>((p) => `plugin ${p.plugin} cannot be registered: ${p.reason}`),
  BAD_MANIFEST: config<{ package: string; reason: string }>(
    (p) => `the "mqb" field in the package.json of ${p.package} is not usable: ${p.reason}`,
  ),
  INVALID_ROUTE: config<{ route: string; problems: readonly ProblemSummary[] }>(
    (p) => `route "${p.route}" cannot start: ${formatProblems(p.problems)}`,
  ),
  INVALID_ENDPOINT: config<{ problems: readonly ProblemSummary[] }>(
    (p) => `the endpoint cannot be opened: ${formatProblems(p.problems)}`,
  ),
  MESSAGE_FAILED: permanent<{ record: string; hint: string | undefined }>(
    (p) => `stopped at ${p.record}`,
    (p) => p.hint,
  ),
  LOAD_DISCARDED: permanent<{ reason: string }>(
    (p) => `the load was discarded, and its target is unchanged: ${p.reason}`,
  ),
  LOAD_NOT_CONFIRMED: permanent<object>(() => "the load failed at its commit"),
  ROUTE_EXISTS: config<{ route: string }>(
    (p) => `there is a route named "${p.route}" already`,
    "stop it first, or choose another name",
  ),
  NO_ROUTE: config<{ route: string; known: readonly string[] }>(
    (p) => `no route named "${p.route}"; available: ${p.known.join(", ") || "none"}`,
  ),
  CANNOT_INJECT: config<{ route: string; reason: string }>(
    (p) => `cannot send a message into route "${p.route}": ${p.reason}`,
  ),
  ALREADY_STARTED: config<{ route: string }>(
    (p) => `route "${p.route}" has already been started`,
    "create a new route to run it again",
  ),
  START_TIMEOUT: {
    ...connection<{ ms: number; waitingFor: string }>(
      (p) => `${p.waitingFor} was not connected within ${p.ms} ms`,
      "if it can be reached but is slow, raise startup_timeout_ms",
    ),
    copyHint: "if it can be reached but is slow, raise --startup-timeout",
  },
  END_OF_INPUT: kind("end")<object>(() => "the input has no more messages"),
  STOPPED: connection<{ route: string }>((p) => `route "${p.route}" is stopping`),
  GRACE_OVER: connection<{ ms: number }>(
    (p) => `the route was aborted: it did not finish within its grace period of ${p.ms} ms`,
  ),
  FLUSH_FAILED: permanent<object>(() => "the target could not be flushed, so the last messages may not be durable"),
  CANNOT_RUN: config<{ route: string; reason: string }>((p) => `route "${p.route}" cannot be run now: ${p.reason}`),
  ERROR_REPLY: retryable<{ target: string; code: string }>((p) => `${p.target} replied with the error ${p.code}`),
  HANDLER_FAILED: retryable<object>(() => "the handler failed"),
  DEAD_LETTER_FAILED: connection<object>(() => "a dead letter could not be written", "check the route's dead_letter"),
  LETTER_FILE_FAILED: connection<{ path: string }>(
    (p) => `a failed message could not be saved in ${p.path}`,
    "make that folder writable, or give the route a dead_letter",
  ),
  BATCH_RESULT: config<{ what: string; count: number }>(
    (p) => `the batch handler returned ${p.what} for ${p.count} messages`,
    "return nothing, or an array with one entry per message; null publishes nothing for its message",
  ),
  RETURNED: connection<object>(() => "the message was returned to the source before it was finished"),
  NOT_DELIVERED: connection<object>(() => "the route stopped or reconnected before it had delivered the message"),
  SKIPPED_ALL: connection<object>(() => "the target has attempted none of the messages"),
  UNREADABLE: connection<object>(() => "a received message cannot be read", "this is a bug in the connector"),
  KEEPS_FAILING: retryable<{ record: string }>((p) => `${p.record} keeps failing`),
  TARGET_BROKEN: retryable<{ count: number }>(
    (p) => `${p.count} messages in a row have failed at their last attempt`,
    "fix the cause; after 100 in a row, the route dead-letters or nacks only one a minute until a message succeeds",
  ),
  RETRY_REMOVED: config<{ file: string }>(
    (p) => `messages of this route wait in the store that ${p.file} names, but the route no longer has that store`,
    "restore `retry` and its `store` until no message waits; to abandon the messages, delete that file",
  ),
  NOT_JSON: permanent<{ id: string; reason: string }>(
    (p) => `the payload of message ${p.id} is not valid JSON: ${p.reason}`,
    "for another format, read message.text() or message.payload, or give the typed handler a parse function",
  ),
  NO_MESSAGE: permanent<{ what: string; where: string }>(
    (p) => `${p.where} provided ${p.what}, which cannot be converted to a message`,
    "use a Message, a string, bytes, or a JSON-serializable value",
  ),
  WRONG_TYPE: config<{ what: string; where: string }>(
    (p) => `${p.where} provided ${p.what}, which cannot be converted to a message`,
    "use a Message, a string, bytes or plain JSON data; for several results, a handler returns an array that has only messages",
  ),
  CANNOT_LOAD_HANDLER: config<{ file: string }>(
    (p) => `the handler ${p.file} is a module, which only the mqb command loads`,
    "in a program, import the function and pass it as the handler",
  ),
  SEVERAL_REPLIES: config<{ count: number }>(
    (p) => `the handler returned ${p.count} messages, but a request has one reply`,
    "return one message whose payload is a list",
  ),
  HANDLER_TIMEOUT: retryable<{ ms: number }>(
    (p) => `the handler timed out after ${p.ms} ms`,
    "if it needs more time, raise the handler's timeout_ms",
  ),
  NOT_BYTES: permanent<{ what: string }>((p) => `a message payload must be bytes or a string, not ${p.what}`),
  OUTCOME_COUNT: connection<{ endpoint: string; sent: number; got: number }>(
    (p) => `${p.endpoint} returned ${p.got} outcomes for ${p.sent} messages`,
    "this is a bug in the connector; the messages will be resent",
  ),
  INPUT_UNRESPONSIVE: connection<{ source: string; ms: number }>(
    (p) => `the source ${p.source} did not respond within ${p.ms} ms after its read was aborted`,
  ),
  DRAIN_GAVE_UP: connection<{ reconnects: number }>(
    (p) => `the source was not drained after ${p.reconnects} reconnects`,
  ),
  GUARANTEE: config<{ required: string; level: string; reason: string; remedy?: string | undefined }>(
    (p) => `required_delivery is ${p.required}, but this route is ${p.level}: ${p.reason}`,
    (p) => `${p.remedy ?? `ask for ${p.level}`}, or remove required_delivery`,
  ),
  NO_STORE: config<{ scheme: string; known: readonly string[]; install?: string }>(
    (p) => `no state store for "${p.scheme}:" URLs; available: ${p.known.join(", ") || "none"}`,
    (p) =>
      p.install
        ? `install ${p.install}`
        : "check the URL's scheme, or register its plugin, such as @mqb/standard for files",
  ),
  NO_EXPRESSIONS: config<{ path: string }>(
    (p) => `${p.path} needs the expression language, which is not installed`,
    "install @mqb/expression",
  ),
  ASYNC_SCHEMA: config<{ what: string }>(
    (p) => `the configuration schema of ${p.what} returned a promise; it must be synchronous`,
  ),
});
