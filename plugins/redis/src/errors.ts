import { tlsFailure } from "@mqb/net";
import { type Classifier, type ErrorCode, errors } from "@mqb/sdk";
import { isError } from "@mqb/sdk/unstable";

const TOO_LARGE = /^ERR (?:Protocol error: invalid bulk length|Elements are too large)/;
const NO_CLUSTER = "Redis Cluster is not supported; connect to a standalone server or a cluster proxy";

/** By the start of the error message. Any other error is an environment fault. */
const ERRORS: readonly (readonly [RegExp, ErrorCode, hint?: string])[] = [
  [/^(?:NOAUTH|WRONGPASS|ERR invalid password)/, "AUTH_FAILED"],
  [
    /^(?:NOPERM|ERR ACL failure|ERR The user executing)/,
    "PERMISSION_DENIED",
    "allow the command and key with ACL SETUSER",
  ],
  [/^(?:NOGROUP|UNBLOCKED)/, "UNAVAILABLE", "the group is created again when the route reconnects"],
  [/^WRONGTYPE/, "UNAVAILABLE", "delete or rename the key, or configure another one"],
  [/^READONLY/, "UNAVAILABLE", "connect to the primary instead of a replica"],
  [/^OOM/, "UNAVAILABLE", "raise maxmemory, or trim the streams"],
  [/^(?:MOVED|ASK|CROSSSLOT)/, "UNAVAILABLE", NO_CLUSTER],
  [/^ERR DB index/, "INVALID_URL", "use a database number that the server has"],
  [TOO_LARGE, "MESSAGE_TOO_LARGE"],
  [/^(?:Connection is closed|Stream isn't writeable|Command aborted)/, "CONNECTION_LOST"],
];

export const classify: Classifier = (error, target) => {
  if (!isError(error)) return undefined;
  const match = ERRORS.find(([pattern]) => pattern.test(error.message));
  if (!match && error.name !== "ReplyError") return tlsFailure(error, target);
  const [, code = "UNAVAILABLE", hint] = match ?? [];
  // The original error holds the command's arguments, which include passwords and payloads.
  const cause = new Error(error.message.replace(/, with args beginning.*/s, ""));
  return errors[code]({ target }, { cause, ...(hint && { hint }) });
};

/** Returns a rejection handler that resolves with `undefined` if the server's error starts with `prefix`. */
export function ignore(prefix: string): (error: unknown) => undefined {
  return (error) => {
    if (isError(error) && error.message.startsWith(prefix)) return undefined;
    throw error;
  };
}

export function isTooLarge(error: Error): boolean {
  return TOO_LARGE.test(error.message);
}
