import {
  defineErrors,
  type Diagnostic,
  type ErrorKind,
  errorRow,
  findMqbError,
  isMqbError,
  type MqbError,
} from "@mqb/core/plugin";

/** Parameters of every common error. */
export interface Failure {
  /** The server and the queue, topic or table, without credentials. */
  readonly target: string;
  /** Details that the error's cause does not already provide. */
  readonly reason?: string | undefined;
}

function common(kind: ErrorKind, message: (target: string) => string, hint?: string) {
  return errorRow<Failure>({
    kind,
    message: ({ target, reason }) => (reason === undefined ? message(target) : `${message(target)}: ${reason}`),
    ...(hint === undefined ? {} : { hint }),
  });
}

/**
 * Errors shared by all connectors. The code implies the kind: only `MESSAGE_TOO_LARGE`, `INVALID_RESPONSE` and the rejections
 * fail the message. The `REQUEST_*` codes concern one request, and unlike `TIMEOUT` and `UNAVAILABLE` cause no reconnect.
 * @example
 * throw errors.NOT_FOUND({ target, reason: "the queue does not exist" }, { cause, hint: "create the queue" });
 */
export const errors = defineErrors("MQB", {
  INVALID_URL: common("config", (target) => `invalid URL for ${target}`),
  INVALID_CONFIG: common("config", (target) => `invalid configuration for ${target}`),
  CONNECT_FAILED: common(
    "connection",
    (target) => `cannot connect to ${target}`,
    "check the address and that the server is running",
  ),
  AUTH_FAILED: common("connection", (target) => `authentication failed for ${target}`, "check the credentials"),
  PERMISSION_DENIED: common(
    "connection",
    (target) => `permission denied for ${target}`,
    "grant the missing permission",
  ),
  NOT_FOUND: common("connection", (target) => `${target} was not found`, "create it, or check its name"),
  CONNECTION_LOST: common("connection", (target) => `lost the connection to ${target}`),
  UNAVAILABLE: common("connection", (target) => `${target} is unavailable`),
  TIMEOUT: common("connection", (target) => `${target} did not respond in time`),
  THROTTLED: common("retryable", (target) => `${target} is busy or full`),
  REQUEST_TIMEOUT: common("retryable", (target) => `a request to ${target} timed out`),
  REQUEST_FAILED: common("retryable", (target) => `a request to ${target} failed`),
  INVALID_RESPONSE: common("permanent", (target) => `invalid response from ${target}`),
  MESSAGE_TOO_LARGE: common("permanent", (target) => `the message is too large for ${target}`),
  REJECTED: common("permanent", (target) => `the message was rejected by ${target}`),
  NOT_ATTEMPTED: common("connection", (target) => `not written to ${target}, because an earlier message failed`),
  LOOKUP_WRITE_REJECTED: common("permanent", (target) => `the write of a lookup was rejected by ${target}`),
  MESSAGES_LOST: common("permanent", (target) => `${target} has lost messages that were not delivered`),
  ABORTED: common("retryable", (target) => `the operation on ${target} was aborted`),
  CLOSED: common("connection", (target) => `${target} is closed`),
  FINISHED: common("end", (target) => `${target} was read completely`),
});

export type ErrorCode = keyof typeof errors;

/** The errors of `FieldWatch`. */
export const fieldErrors = defineErrors("MQB_FIELD", {
  UNKNOWN: errorRow<{ problem: string }>({
    kind: "config",
    message: (p) => p.problem,
    hint: "correct the name; in a filter, text needs quotes",
    copyHint: "if the name is right and only some messages have it, pass --allow-missing-fields",
  }),
  MISSPELLED: errorRow<{ subject: string; name: string; found: string }>({
    kind: "permanent",
    message: (p) => `${p.subject} names "${p.name}", but the message spells that field ${JSON.stringify(p.found)}`,
    hint: "correct the name, or name both spellings if messages differ",
  }),
  NOT_IN_FILE: errorRow<{ subject: string; name: string; file: string; other: string }>({
    kind: "config",
    message: (p) =>
      `${p.subject} names "${p.name}", which ${p.file} lacks; that file has the new column ${JSON.stringify(p.other)}`,
    hint: (p) =>
      `if that is the same column, start with the step edit?rename.${p.other}=${p.name}; otherwise, with edit?expect=${p.name}`,
  }),
  UNRELATED_FILE: errorRow<{ subject: string; name: string; file: string }>({
    kind: "config",
    message: (p) => `${p.subject} names "${p.name}", but the first line of ${p.file} has no column of the other files`,
    hint: "make the header the first line of that file, or move the file out of the folder",
  }),
  NOT_NUMERIC: errorRow<{ subject: string; name: string }>({
    kind: "config",
    message: (p) => `${p.subject} uses "${p.name}" as a number, but that BIT column arrives as one character per byte`,
    hint: (p) => `select ${p.name} + 0 AS ${p.name} with the option query, or use a generated column with that value`,
  }),
  NOT_HIDDEN: errorRow<{ problem: string }>({
    kind: "config",
    message: (p) => p.problem,
    hint: "correct the name in hash, mask or remove, and list the fields that may pass in keep, because unread changes can still have the old column",
  }),
});

/** Errors thrown by `readChangeEvent`, `changeToApply` and mirrors. */
export const changeErrors = defineErrors("MQB_CHANGE", {
  INVALID: errorRow<{ key: string; expected: string }>({
    kind: "permanent",
    message: (p) => `invalid change event: metadata ${p.key} must be ${p.expected}`,
    hint: "forward the mqb.change.* metadata of the CDC source unmodified",
  }),
  NOT_ENABLED: errorRow<Record<string, never>>({
    kind: "permanent",
    message: () => "the message is a change event, but the source is not a change stream and apply_changes is not set",
    hint: "set apply_changes: true on the target if every sender may delete data, or apply_changes: false to append events",
  }),
  WERE_APPLIED: errorRow<{ target: string; evidence: string }>({
    kind: "config",
    message: (p) =>
      `${p.target} holds the current rows of a change stream (${p.evidence}), but without apply_changes each event would be inserted as a new record`,
    hint: "set apply_changes: true on the output to keep applying updates and deletes, or apply_changes: false to store a log of events",
  }),
  NOT_APPENDED: errorRow<{ operation: string; reason: string }>({
    kind: "permanent",
    message: (p) => `without apply_changes, the ${p.operation} is inserted as a new record, which failed: ${p.reason}`,
    hint: "set apply_changes: true on the output to apply updates and deletes, or apply_changes: false to store a log of events",
  }),
  RECOPY: errorRow<{ table: string; reason: string }>({
    kind: "config",
    message: (p) =>
      `${p.table} must be copied again (${p.reason}), which would first delete everything in its target; nothing was deleted`,
    hint: "to allow that, set empty_target_on_recopy=true on the source; the route keeps its position",
  }),
  UNORDERED: errorRow<{ operation: string; table: string; reason: string }>({
    kind: "permanent",
    message: (p) =>
      `cannot apply the ${p.operation} event: the changes of ${p.table} are divided among several partitions, so ${p.reason}`,
    hint: "capture the table again into a new topic, either with one partition or with an mqb output that sets neither key, partition_key nor partition",
  }),
});

/** Errors thrown by a source from `openScan`. */
export const scanErrors = defineErrors("MQB_SCAN", {
  INTERRUPTED: errorRow<{ target: string; rows: number }>({
    kind: "permanent",
    message: (p) => `reading ${p.target} failed after ${p.rows} rows, and starting over would repeat them`,
    hint: "run the copy again into an empty target; for a table, set cursor_column to the primary key to make it resumable",
  }),
});

/** Errors thrown while reading or writing a checkpoint. */
export const checkpointErrors = defineErrors("MQB_CHECKPOINT", {
  SOURCE_CHANGED: errorRow<{ route: string; stored: string; source: string }>({
    kind: "config",
    message: (p) =>
      `the position of route "${p.route}" was stored for ${p.stored}, but the route now reads ${p.source}`,
    hint: (p) =>
      `to start over, run mqb checkpoint reset --route ${p.route}, or rename the route; if only the address has changed, confirm the position with mqb checkpoint show and mqb checkpoint set`,
  }),
  OTHER_HOST: errorRow<{ option: string; id: string }>({
    kind: "config",
    message: () => "a position is stored for the same copy under another host name",
    hint: (p) =>
      `to continue from it, use the former host name or add ${p.option}=${p.id} to the source; to start over, run mqb checkpoint reset with the same source, target and filter`,
  }),
  WRONG_SOURCE: errorRow<{ id: string; stored: string; source: string }>({
    kind: "config",
    message: (p) => `the checkpoint "${p.id}" belongs to ${p.stored}, not to ${p.source}`,
    hint: "use another cursor_id, or delete the position with mqb checkpoint reset",
  }),
  INVALID: errorRow<{ id: string; reason: string }>({
    kind: "config",
    message: (p) => `the checkpoint "${p.id}" is invalid: ${p.reason}`,
    hint: "replace it with mqb checkpoint set, or delete it with mqb checkpoint reset",
  }),
  IN_USE: errorRow<{ id: string; route: string; host: string; pid: number }>({
    kind: "config",
    message: (p) => `the checkpoint "${p.id}" is in use by the route ${p.route} (process ${p.pid} on ${p.host})`,
    hint: "stop that process, or use another cursor_id to read independently",
  }),
  NOT_STORED: errorRow<{ id: string }>({
    kind: "connection",
    message: (p) => `the checkpoint "${p.id}" cannot be written, so a restart or a standby would repeat messages`,
    hint: "check that the checkpoint's store is reachable and writable",
  }),
  LEASE_LOST: errorRow<{ id: string }>({
    kind: "connection",
    message: (p) => `another process has taken over or changed the checkpoint "${p.id}"`,
  }),
});

/** Maps a client library's error to a common code or a complete error. Return `undefined` for unknown errors. */
export type Classifier = (error: unknown, target: string) => ErrorCode | MqbError | undefined;

const SOCKET_ERRORS: ReadonlyMap<unknown, ErrorCode> = new Map([
  ["ECONNREFUSED", "CONNECT_FAILED"],
  ["ENOTFOUND", "CONNECT_FAILED"],
  ["EAI_AGAIN", "CONNECT_FAILED"],
  ["EHOSTUNREACH", "CONNECT_FAILED"],
  ["ENETUNREACH", "CONNECT_FAILED"],
  ["ECONNRESET", "CONNECTION_LOST"],
  ["EPIPE", "CONNECTION_LOST"],
  ["ETIMEDOUT", "TIMEOUT"],
]);

/**
 * Converts any error to an mqb error. Errors that are already classified are returned unchanged.
 * @param fallback The code for an unknown error. The default is an environment fault, so that no message is dropped.
 */
export function classifyError(
  error: unknown,
  target: string,
  classify?: Classifier,
  fallback: ErrorCode = "UNAVAILABLE",
): MqbError {
  if (isMqbError(error)) return error;
  const result =
    classify?.(error, target) ??
    findMqbError(error, () => true) ??
    SOCKET_ERRORS.get((error as { code?: unknown } | undefined)?.code) ??
    fallback;
  return typeof result === "string" ? errors[result]({ target }, { cause: error }) : result;
}

/**
 * Converts an error that was caught in a component's `check` to a diagnostic at `path`.
 * @throws The error itself if it is not an mqb error, because that is a bug and not a problem of the configuration.
 */
export function diagnosticOf(path: Diagnostic["path"], error: unknown): Diagnostic {
  if (!isMqbError(error)) throw error;
  const { code, message, hint } = error;
  return { level: "error", path, code, message, ...(hint === undefined ? {} : { hint }) };
}

/** The errors for stored state that this release must neither read nor change. */
export const storeErrors = defineErrors("MQB_STORE", {
  NEWER: errorRow<{ store: string; found: number; supported: number }>({
    kind: "config",
    message: (p) =>
      `${p.store} was written by a newer mqb: it has format version ${p.found}, and this release reads version ${p.supported}`,
    hint: "it was not changed; run the newer release again, or restore a backup from before the upgrade",
  }),
  HEADER_LOST: errorRow<{ store: string }>({
    kind: "config",
    message: (p) => `${p.store} has no valid header: it is empty, damaged or in an unknown format`,
    hint: "it was not changed; restore it from a backup, or start without it, which can repeat or lose messages: move the file away, or delete the row or key",
  }),
});
