import { type TlsConfig, tlsFailure } from "@mqb/net";
import { codeOf, describeError, errors, isMqbError, MqbError } from "@mqb/sdk";
import { kafkaErrors } from "./errors.ts";

/** The Kafka protocol error codes that this package handles. */
export const CODE = {
  OFFSET_OUT_OF_RANGE: 1,
  CORRUPT_MESSAGE: 2,
  UNKNOWN_TOPIC_OR_PARTITION: 3,
  LEADER_NOT_AVAILABLE: 5,
  NOT_LEADER_OR_FOLLOWER: 6,
  REQUEST_TIMED_OUT: 7,
  REPLICA_NOT_AVAILABLE: 9,
  MESSAGE_TOO_LARGE: 10,
  COORDINATOR_LOAD_IN_PROGRESS: 14,
  COORDINATOR_NOT_AVAILABLE: 15,
  NOT_COORDINATOR: 16,
  INVALID_TOPIC: 17,
  RECORD_LIST_TOO_LARGE: 18,
  NOT_ENOUGH_REPLICAS: 19,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 20,
  INVALID_REQUIRED_ACKS: 21,
  ILLEGAL_GENERATION: 22,
  INCONSISTENT_GROUP_PROTOCOL: 23,
  INVALID_GROUP_ID: 24,
  UNKNOWN_MEMBER_ID: 25,
  INVALID_SESSION_TIMEOUT: 26,
  REBALANCE_IN_PROGRESS: 27,
  TOPIC_AUTHORIZATION_FAILED: 29,
  GROUP_AUTHORIZATION_FAILED: 30,
  CLUSTER_AUTHORIZATION_FAILED: 31,
  INVALID_TIMESTAMP: 32,
  UNSUPPORTED_VERSION: 35,
  TOPIC_ALREADY_EXISTS: 36,
  NOT_CONTROLLER: 41,
  INVALID_REQUEST: 42,
  UNSUPPORTED_FOR_MESSAGE_FORMAT: 43,
  POLICY_VIOLATION: 44,
  OUT_OF_ORDER_SEQUENCE: 45,
  DUPLICATE_SEQUENCE: 46,
  INVALID_PRODUCER_EPOCH: 47,
  INVALID_TXN_STATE: 48,
  INVALID_PRODUCER_ID_MAPPING: 49,
  INVALID_TRANSACTION_TIMEOUT: 50,
  CONCURRENT_TRANSACTIONS: 51,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 53,
  STORAGE_ERROR: 56,
  UNKNOWN_PRODUCER_ID: 59,
  FENCED_LEADER_EPOCH: 74,
  UNKNOWN_LEADER_EPOCH: 75,
  UNSUPPORTED_COMPRESSION: 76,
  OFFSET_NOT_AVAILABLE: 78,
  MEMBER_ID_REQUIRED: 79,
  GROUP_MAX_SIZE_REACHED: 81,
  FENCED_INSTANCE_ID: 82,
  INVALID_RECORD: 87,
  UNSTABLE_OFFSET_COMMIT: 88,
  PRODUCER_FENCED: 90,
  UNKNOWN_TOPIC_ID: 100,
  INCONSISTENT_TOPIC_ID: 103,
} as const;

const NAMES = new Map<number, string>(Object.entries(CODE).map(([name, code]) => [code, name]));

/** `NOT_LEADER_OR_FOLLOWER`, or `error 123`. */
export function errorName(code: number): string {
  return NAMES.get(code) ?? `error ${code}`;
}

/** The partition leader has changed. Nothing was written; refresh the metadata and retry. */
const LEADER_CHANGE_ERRORS: ReadonlySet<number> = new Set([
  CODE.UNKNOWN_TOPIC_OR_PARTITION,
  CODE.LEADER_NOT_AVAILABLE,
  CODE.NOT_LEADER_OR_FOLLOWER,
  CODE.REPLICA_NOT_AVAILABLE,
  CODE.STORAGE_ERROR,
  CODE.FENCED_LEADER_EPOCH,
  CODE.UNKNOWN_LEADER_EPOCH,
  CODE.OFFSET_NOT_AVAILABLE,
  CODE.UNKNOWN_TOPIC_ID,
  CODE.INCONSISTENT_TOPIC_ID,
]);

export function isLeaderChange(code: number): boolean {
  return LEADER_CHANGE_ERRORS.has(code);
}

/**
 * The producer's id, epoch or sequence no longer matches the broker's. Nothing was written; a new producer id fixes it.
 */
const SEQUENCE_ERRORS: ReadonlySet<number> = new Set([
  CODE.OUT_OF_ORDER_SEQUENCE,
  CODE.UNKNOWN_PRODUCER_ID,
  CODE.INVALID_PRODUCER_EPOCH,
]);

export function isSequenceError(code: number): boolean {
  return SEQUENCE_ERRORS.has(code);
}

/** The broker may or may not have stored the records. */
const AMBIGUOUS_ERRORS: ReadonlySet<number> = new Set([
  CODE.REQUEST_TIMED_OUT,
  CODE.NOT_ENOUGH_REPLICAS,
  CODE.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
]);

export function isAmbiguous(code: number): boolean {
  return AMBIGUOUS_ERRORS.has(code);
}

/** Errors that a retry cannot fix. */
const FATAL_ERRORS: ReadonlySet<number> = new Set([
  CODE.INVALID_TOPIC,
  CODE.INVALID_REQUIRED_ACKS,
  CODE.UNSUPPORTED_VERSION,
  CODE.INVALID_REQUEST,
  CODE.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  CODE.POLICY_VIOLATION,
  CODE.INVALID_TRANSACTION_TIMEOUT,
  CODE.UNSUPPORTED_COMPRESSION,
]);

export function isFatal(code: number): boolean {
  return FATAL_ERRORS.has(code);
}

/** Another producer has taken over the transactional id, or the broker has aborted the transaction. */
export function isFenced(code: number): boolean {
  return code === CODE.INVALID_PRODUCER_EPOCH || code === CODE.PRODUCER_FENCED;
}

/** Returns a `config` error for an authorization failure, or undefined for any other code. */
export function authorizationError(code: number, resource: string): MqbError | undefined {
  const known: readonly number[] = [
    CODE.TOPIC_AUTHORIZATION_FAILED,
    CODE.GROUP_AUTHORIZATION_FAILED,
    CODE.CLUSTER_AUTHORIZATION_FAILED,
    CODE.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ];
  return known.includes(code) ? kafkaErrors.NOT_AUTHORIZED({ resource, reason: errorName(code) }) : undefined;
}

/** The error for a partition that a broker does not let this client read. */
export function readError(topic: string, partition: number, code: number): MqbError {
  return (
    authorizationError(code, `to read the topic "${topic}"`) ??
    errors.UNAVAILABLE({
      target: `partition ${partition} of "${topic}"`,
      reason: `it cannot be read: ${errorName(code)}`,
    })
  );
}

/**
 * Reclassifies a `config` error of an endpoint that has opened before. A missing topic, permission or certificate fails
 * the start of a route, but a running route keeps its messages and retries until the environment is repaired.
 */
export function asEnvironmentFault(error: unknown): unknown {
  if (!isMqbError(error) || error.kind !== "config") return error;
  const { code, message, hint } = error;
  if (code === kafkaErrors.TRANSACTION_INPUT.code || code === kafkaErrors.NO_OFFSET.code) return error;
  return new MqbError(code, "connection", message, { cause: error, ...(hint === undefined ? {} : { hint }) });
}

/** Whether a broker was unreachable or did not respond, as opposed to rejecting the request. */
export function isNetworkFailure(error: unknown): boolean {
  return [errors.CONNECT_FAILED, errors.CONNECTION_LOST, kafkaErrors.REQUEST_FAILED, kafkaErrors.NO_LEADER].some(
    ({ code }) => code === codeOf(error),
  );
}

export interface Peer {
  readonly target: string;
  readonly tls?: TlsConfig | undefined;
  readonly mechanism?: string | undefined;
}

/** Classifies a failure to connect or authenticate. */
export function connectFailure(error: unknown, peer: Peer): MqbError {
  if (isMqbError(error)) return error;
  const { target, mechanism } = peer;
  const handshake = tlsFailure(error, target, peer.tls);
  if (handshake) return handshake;
  const { name, type } = (error ?? {}) as { name?: unknown; type?: unknown };
  if (
    name === "KafkaJSSASLAuthenticationError" ||
    type === "UNSUPPORTED_SASL_MECHANISM" ||
    type === "SASL_AUTHENTICATION_FAILED"
  ) {
    const reason = describeError(error);
    return kafkaErrors.AUTH_FAILED({ target, mechanism: mechanism ?? "SASL", reason }, { cause: error });
  }
  return errors.CONNECT_FAILED(
    { target: `Kafka at ${target}`, reason: describeError(error) },
    {
      cause: error,
      hint: "check that the broker is running, and that the port, TLS and SASL settings match its listener",
    },
  );
}
