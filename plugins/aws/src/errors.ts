import { isNativeError } from "node:util/types";
import { type ErrorCode, errors, type MqbError } from "@mqb/sdk";

/** Matches the error names of both services, in their JSON and query protocols. */
const NAMES: readonly (readonly [RegExp, ErrorCode])[] = [
  [/^KMS\W?Throttl/i, "THROTTLED"],
  [/^KMS/i, "UNAVAILABLE"],
  [/Throttl|OverLimit/, "THROTTLED"],
  [/AccessDenied|AuthorizationError/, "PERMISSION_DENIED"],
  [/CredentialsProvider|InvalidClientTokenId|UnrecognizedClient|Signature|ExpiredToken|InvalidSecurity/, "AUTH_FAILED"],
  [/QueueDoesNotExist|NonExistentQueue|^NotFound/, "NOT_FOUND"],
  [/^TimeoutError$/, "TIMEOUT"],
  [/MissingParameter|UnsupportedOperation/, "UNAVAILABLE"],
  [/BatchRequestTooLong|MessageTooLong/, "MESSAGE_TOO_LARGE"],
  [/InvalidMessageContents/, "REJECTED"],
];

const CONTENT_TOO_LARGE = 413;

interface ServiceError {
  readonly $metadata: { readonly httpStatusCode?: number };
}

export function codeFor(error: unknown): ErrorCode | undefined {
  if (!isError(error)) return undefined;
  // The SDK also names a reset connection TimeoutError.
  if ("code" in error && error.code === "ECONNRESET") return "CONNECTION_LOST";
  if ((error as Partial<ServiceError>).$metadata?.httpStatusCode === CONTENT_TOO_LARGE) return "MESSAGE_TOO_LARGE";
  // ElasticMQ uses this name for most errors, with the actual one as the message.
  const name = error.name === "InvalidAttributeValue" ? error.message : error.name;
  const code = NAMES.find(([pattern]) => pattern.test(name))?.[1];
  if (code || !/InvalidParameter|ParameterValueInvalid/.test(name)) return code;
  // The same names report an invalid queue or topic, which is not the message's fault.
  if (/too long|shorter than/i.test(error.message)) return "MESSAGE_TOO_LARGE";
  return /message (\(user\) |system )?attribute/i.test(error.message) ? "REJECTED" : undefined;
}

/** An entry of a batch request that failed while others may have succeeded. */
export interface FailedEntry {
  readonly Id: string | undefined;
  readonly Code: string | undefined;
  readonly Message?: string | undefined;
  readonly SenderFault: boolean | undefined;
}

export function entryError({ Code = "Error", Message = "", SenderFault }: FailedEntry, target: string): MqbError {
  const code = codeFor(Object.assign(new Error(Message), { name: Code })) ?? (SenderFault ? "REJECTED" : "THROTTLED");
  return errors[code]({ target, reason: `${Code}: ${Message}` });
}

/** Unlike `instanceof` alone, also recognizes an error of another realm. Under Jest, all errors of Node.js itself are such. */
function isError(value: unknown): value is Error {
  return value instanceof Error || isNativeError(value);
}
