import { type Classifier, describeError, type ErrorCode, errors, type MqbError } from "@mqb/sdk";

export const DUPLICATE_KEY = 11000;
export const IMMUTABLE_FIELD = 66;
export const UNAUTHORIZED = 13;
export const NAMESPACE_NOT_FOUND = 26;

const SERVER_CODES: [ErrorCode, number[]][] = [
  ["AUTH_FAILED", [391, 8000]],
  ["NOT_FOUND", [NAMESPACE_NOT_FOUND]],
  ["TIMEOUT", [50, 89, 262]],
  ["THROTTLED", [24, 46, 112, 462]],
  ["UNAVAILABLE", [6, 7, 43, 91, 133, 134, 175, 189, 9001, 10107, 11600, 11601, 11602, 13435, 13436]],
  // Internal errors, a missing index, a killed cursor, stale cluster state and a full disk.
  ["UNAVAILABLE", [1, 8, 27, 63, 150, 202, 211, 237, 291, 13388, 14031]],
  ["MESSAGE_TOO_LARGE", [10334, 17280, 17419, 17420]],
  // Invalid values, excessive nesting, schema validation, and values that an index cannot hold.
  ["REJECTED", [2, 9, 14, 15, 52, 53, 55, 56, 57, 61, IMMUTABLE_FIELD, 121, 171, DUPLICATE_KEY, 16755, 16766]],
];
const BY_CODE = new Map<unknown, ErrorCode>(SERVER_CODES.flatMap(([name, codes]) => codes.map((code) => [code, name])));

const BY_NAME = new Map<unknown, ErrorCode>([
  ["MongoNetworkError", "CONNECTION_LOST"],
  ["MongoPoolClearedError", "CONNECTION_LOST"],
  ["PoolClearedOnNetworkError", "CONNECTION_LOST"],
  ["MongoNetworkTimeoutError", "TIMEOUT"],
  ["MongoOperationTimeoutError", "TIMEOUT"],
  ["MongoServerSelectionError", "CONNECT_FAILED"],
  ["MongoMissingCredentialsError", "AUTH_FAILED"],
  ["MongoParseError", "INVALID_URL"],
]);

const AUTHENTICATION_FAILED = 18;
export const NOT_SUPPORTED_ON_VIEW = 166;
const NOT_A_REPLICA_SET = 40573;
const HISTORY_LOST: readonly unknown[] = [260, 280, 286];

export function codeOf(error: unknown): unknown {
  return (error as { code?: unknown } | undefined)?.code;
}

export const classify: Classifier = (cause, target) => {
  const code = codeOf(cause);
  if (code === AUTHENTICATION_FAILED) {
    const hint = "check the credentials; if the user belongs to another database, add authSource=DATABASE to the URL";
    return errors.AUTH_FAILED({ target }, { cause, hint });
  }
  if (code === UNAUTHORIZED) return permissionDenied(cause, target);
  if (code === NOT_SUPPORTED_ON_VIEW) {
    const reason = "a view supports only consume: snapshot and lookups";
    return errors.UNAVAILABLE({ target, reason }, { cause });
  }
  if (code === NOT_A_REPLICA_SET) {
    const hint = "start the server as a replica set, or set consume: snapshot or consume: delete";
    return errors.INVALID_CONFIG({ target, reason: "this consume mode needs a replica set" }, { cause, hint });
  }
  if (HISTORY_LOST.includes(code)) {
    const reason = "the change stream cannot resume, because its position is no longer in the oplog";
    const hint = "changes were missed: run mqb checkpoint reset, and copy the collection again with capture_all";
    return errors.INVALID_CONFIG({ target, reason }, { cause, hint });
  }
  return BY_CODE.get(code) ?? BY_NAME.get((cause as Error | undefined)?.name);
};

/** The server quotes the whole command, which can hold documents. The error names only the command and its collection. */
export function permissionDenied(cause: unknown, target: string, hint?: string): MqbError {
  const options = hint === undefined ? {} : { hint };
  const denied = /not authorized on (\S+) to execute command \{ (\w+): (?:"([^"]*)")?/.exec(describeError(cause));
  if (!denied) return errors.PERMISSION_DENIED({ target }, { cause, ...options });

  const [, database, command, collection] = denied;
  const namespace = collection === undefined ? database : `${database}.${collection}`;
  return errors.PERMISSION_DENIED({ target, reason: `the user may not run ${command} on ${namespace}` }, options);
}

/** Returns a `catch` handler that ignores the given server error codes. */
export function ignore(...codes: number[]): (error: unknown) => void {
  return (error) => {
    if (!codes.includes(codeOf(error) as number)) throw error;
  };
}
