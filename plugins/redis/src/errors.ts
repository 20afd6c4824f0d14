import { isNativeError } from "node:util/types";
import { tlsFailure } from "@mqb/net";
import { type Classifier, type ErrorCode, errors } from "@mqb/sdk";

const TOO_LARGE = /^ERR (?:Protocol error: invalid bulk length|Elements are too large)/;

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
  [/^READONLY/, "UNAVAILABLE", "connect to the primary; a redis+sentinel:// URL follows a failover"],
  [/^OOM/, "UNAVAILABLE", "raise maxmemory, or trim the streams"],
  [/^(?:MOVED|ASK|CROSSSLOT)/, "UNAVAILABLE", "connect to a node of the cluster, and not through a TCP proxy"],
  [/^Too many Cluster redirections/, "UNAVAILABLE", "grant +asking, and run redis-cli --cluster check"],
  [/^CLUSTERDOWN/, "UNAVAILABLE", "wait for the failover, or run redis-cli --cluster check"],
  [/^ERR SELECT is not allowed/, "INVALID_URL", "a cluster has only database 0; remove the number from the URL"],
  [/^ERR DB index/, "INVALID_URL", "use a database number that the server has"],
  [TOO_LARGE, "MESSAGE_TOO_LARGE"],
  [
    /^(?:Connection is closed|Stream isn't writeable|Command aborted|Cluster is (?:ended|disconnect))/,
    "CONNECTION_LOST",
  ],
];

export const classify: Classifier = (error, target) => {
  if (!isError(error)) return undefined;
  const match = ERRORS.find(([pattern]) => pattern.test(error.message));
  if (!match && !isReply(error)) return tlsFailure(error, target);
  const [, code = "UNAVAILABLE", hint] = match ?? [];
  // The original error holds the command's arguments, which include passwords and payloads.
  const cause = new Error(error.message.replace(/, with args beginning.*/s, ""));
  return errors[code]({ target }, { cause, ...(hint && { hint }) });
};

/** Returns a rejection handler that resolves with `undefined` if the server's error starts with one of `prefixes`. */
export function ignore(...prefixes: string[]): (error: unknown) => undefined {
  return (error) => {
    if (isError(error) && prefixes.some((prefix) => error.message.startsWith(prefix))) return undefined;
    throw error;
  };
}

/** Whether the server has rejected a command, as opposed to a failure of the connection. */
export function isReply(error: unknown): error is Error & { readonly name: "ReplyError" } {
  return isError(error) && error.name === "ReplyError";
}

export function isTooLarge(error: Error): boolean {
  return TOO_LARGE.test(error.message);
}

/** Unlike `instanceof` alone, also recognizes an error of another realm. Under Jest, all errors of Node.js itself are such. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || isNativeError(value);
}
