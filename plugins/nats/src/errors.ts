import { type Classifier, defineErrors, errorRow, errors, type MqbError } from "@mqb/sdk";
import type { ApiError, NatsError } from "nats";

/** Errors whose kind or meaning has no common code. */
export const natsErrors = defineErrors("MQB_NATS", {
  SUBJECT_MISMATCH: errorRow<{ pattern: string; reason: string }>({
    kind: "connection",
    message: (p) => `the message's own subject cannot be used for the target subject ${p.pattern}: ${p.reason}`,
    hint: "use a fixed subject, or a pattern that matches the metadata mqb.nats.subject, which a nats input with a wildcard sets",
  }),
  NO_STREAM: errorRow<{ subject: string }>({
    kind: "config",
    message: (p) => `no JetStream stream captures the subject ${p.subject}, so no messages are retained for it`,
    hint: "check the subject, or set no_jetstream=true and follow it to receive the messages that are published from now on",
  }),
  TERMINATED: errorRow<{ stream: string; sequence: number; failures: number }>({
    kind: "permanent",
    message: (p) =>
      `message ${p.sequence} of the stream ${p.stream} failed in ${p.failures} deliveries (max_deliveries)`,
    hint: "to keep such messages, use the route's max_attempts and dead_letter instead",
  }),
});

/** JetStream error codes (`err_code`). */
export const API_CODES = {
  consumerNotFound: 10_014,
  disabledForAccount: 10_039,
  messageTooLarge: 10_054,
  streamNameInUse: 10_058,
  streamNotFound: 10_059,
  disabled: 10_076,
  headersTooLarge: 10_097,
  workQueueHasConsumer: 10_099,
  workQueueFilterInUse: 10_100,
  streamSealed: 10_109,
  maxAckPendingTooHigh: 10_121,
} as const;

export function apiCode(error: unknown): number | undefined {
  return (error as Partial<NatsError> | undefined)?.api_error?.err_code;
}

/** An operation that the server's permissions do not allow. */
export interface Denial {
  readonly operation: "publish" | "subscribe";
  readonly subject: string;
}

export function toDenial({ operation, subject }: NonNullable<NatsError["permissionContext"]>): Denial {
  return { operation: operation === "publish" ? "publish" : "subscribe", subject: unquote(subject) };
}

/** The server escapes quotes, backslashes and unprintable characters in the subject of a denial, mostly as JSON does. */
function unquote(subject: string): string {
  try {
    return JSON.parse(`"${subject}"`) as string;
  } catch {
    return subject;
  }
}

export function permissionDenied(target: string, { operation, subject }: Denial): MqbError {
  const failure = { target, reason: `the user may not ${operation} to ${subject}` };
  if (operation === "publish" || !subject.startsWith("_INBOX")) return errors.PERMISSION_DENIED(failure);
  return errors.PERMISSION_DENIED(failure, {
    hint: "set inbox_prefix to the user's own inbox, or grant the permission",
  });
}

/** Whether the user may not send a request. A denied inbox does not count, because nothing works without one. */
export function isDeniedRequest(error: unknown): boolean {
  return (error as Partial<NatsError> | undefined)?.permissionContext?.operation === "publish";
}

export function jetStreamDisabled(target: string): MqbError {
  return errors.INVALID_CONFIG(
    { target, reason: "JetStream is not enabled" },
    { hint: "enable JetStream for the server and the account, or set no_jetstream: true" },
  );
}

export const classify: Classifier = (error, target) => {
  const { code, message, api_error: api, chainedError, permissionContext } = (error ?? {}) as Partial<NatsError>;
  if (api) return classifyApiError(api, target);
  switch (code) {
    case "AUTHORIZATION_VIOLATION":
    case "AUTHENTICATION_EXPIRED":
    case "ACCOUNT_EXPIRED":
    case "BAD_AUTHENTICATION":
    case "BAD_CREDS":
      return "AUTH_FAILED";
    case "PERMISSIONS_VIOLATION":
      return permissionContext ? permissionDenied(target, toDenial(permissionContext)) : "PERMISSION_DENIED";
    case "CONNECTION_REFUSED":
      return errors.CONNECT_FAILED({ target }, { cause: chainedError ?? error });
    case "CONNECTION_CLOSED":
    case "DISCONNECT":
      return "CONNECTION_LOST";
    case "TIMEOUT":
    case "CONNECTION_TIMEOUT":
      return "TIMEOUT";
    case "503":
      return errors.UNAVAILABLE({ target, reason: "JetStream does not respond" });
    case "SERVER_OPT_NA":
      return errors.INVALID_CONFIG({ target, reason: `the server does not support ${message}` });
    default:
      return undefined;
  }
};

function classifyApiError({ code: status, err_code: code, description }: ApiError, target: string): MqbError {
  const failure = { target, reason: `${description} (${code ?? status})` };
  if (code === API_CODES.disabled || code === API_CODES.disabledForAccount) return jetStreamDisabled(target);
  if (code === API_CODES.workQueueHasConsumer || code === API_CODES.workQueueFilterInUse)
    return errors.INVALID_CONFIG(failure, {
      hint: "a work queue has one consumer per subject; set durable to its name",
    });
  if (code === API_CODES.maxAckPendingTooHigh)
    return errors.INVALID_CONFIG(
      { target, reason: `prefetch_count is too high: ${failure.reason}` },
      { hint: "lower prefetch_count to the server's limit, or remove it" },
    );
  if (status === 404) return errors.NOT_FOUND(failure);
  return status >= 500 ? errors.UNAVAILABLE(failure) : errors.INVALID_CONFIG(failure);
}

/** Classifies the error in a stream's response to a publish. Only size limits are the message's fault. */
export function classifyPublishError(
  { code: status, err_code: code, description }: ApiError,
  target: string,
): MqbError {
  const failure = { target, reason: `${description} (${code ?? status})` };
  if (code === API_CODES.messageTooLarge || code === API_CODES.headersTooLarge)
    return errors.MESSAGE_TOO_LARGE(failure);
  return code === API_CODES.streamSealed ? errors.UNAVAILABLE(failure) : errors.THROTTLED(failure);
}
