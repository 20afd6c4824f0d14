import { scryptSync } from "node:crypto";
import { inspect } from "node:util";

/** The metadata keys of a dead letter. The `mq_bridge.*` keys are shared with mq-bridge. */
export const DEAD_LETTER = {
  error: "mq_bridge.dlq.error",
  route: "mq_bridge.dlq.route",
  /** Unix milliseconds. */
  time: "mq_bridge.dlq.timestamp_ms",
  /** The code of the root cause, if it has one. */
  code: "mqb.dlq.code",
  attempts: "mqb.dlq.attempts",
  /** The `mqb.src.*` metadata without its prefix, such as `kafka_partition=0 kafka_offset=7`. */
  position: "mqb.dlq.position",
  /** The keys whose values the sender chose, separated by spaces, so that a replay does not take them for configured. */
  received: "mqb.dlq.received",
  /** The config path of the middleware that captured the message. */
  path: "mqb.dlq.path",
  /** The {@link outputDigest} of the endpoint that rejected the message. */
  output: "mqb.dlq.output",
  /** The names of the metadata from which credentials were removed, separated by commas. */
  redacted: "mqb.dlq.redacted",
} as const;

/**
 * Identifies an output wherever it is in the route, as `ENDPOINT-MIDDLEWARES`: one hash for the endpoint's options, and
 * one for those of the middlewares. Options may contain a password, so this is a slow password hash: cache the result.
 */
export function outputDigest(route: string, { type, config, middlewares }: WrappedEndpoint): string {
  const complete = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Number.POSITIVE_INFINITY };
  const hash = (value: unknown): string =>
    scryptSync(inspect(value, { ...complete, compact: true, sorted: true }), route, 8, { cost: 2048 }).toString("hex");
  return `${hash([type, config])}-${hash(middlewares.map((one) => [one.name, one.config]))}`;
}

/** How to read and append to the file, topic or stream of an output. See `EndpointDefinition.retainedLog`. */
export interface RetainedLog {
  /** The options of a source of the same type that reads from the oldest message, and stores and removes nothing. */
  readonly input: Readonly<Record<string, unknown>>;
  /** The options of a sink of the same type that appends with confirmation. */
  readonly output: Readonly<Record<string, unknown>>;
  /** Whether an error from the source means that the log has not been created yet. */
  isMissing?(error: unknown): boolean;
}

/** An endpoint with its validated options and some of its middlewares, innermost first. */
export interface WrappedEndpoint {
  readonly type: string;
  readonly config: unknown;
  readonly middlewares: readonly { readonly name: string; readonly config: unknown }[];
}
