import { isUtf8 } from "node:buffer";
import { scryptSync } from "node:crypto";
import { inspect } from "node:util";
import { idFromText, Message, type WrappedEndpoint } from "@mqb/core/plugin";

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

/** How to read and append to the file, topic or table of an output. See `EndpointCommands.deadLetterStore`. */
export interface RetainedLog {
  /** The options of a source of the same type that reads from the oldest message, and whose acks store and remove nothing. */
  readonly input: Readonly<Record<string, unknown>>;
  /** The options of a sink of the same type that appends with confirmation. */
  readonly output: Readonly<Record<string, unknown>>;
  /** Whether an error from the source means that the log has not been created yet. */
  readonly isMissing?: (error: unknown) => boolean;
  /** It stores neither ids nor metadata, so it can hold only the results of {@link toLetterRecord}. */
  readonly payloadOnly?: boolean;
}

/**
 * How to read a queue that cannot be browsed without receiving. Both sources must fail to open if a receive counts toward a
 * limit at which the broker removes the message. See `EndpointCommands.deadLetterStore`.
 */
export interface ConsumingQueue extends Pick<RetainedLog, "isMissing"> {
  /** The options of a source of the same type that delivers each message once, and leaves all in the queue. */
  readonly peek: Readonly<Record<string, unknown>>;
  /** Like `peek`, but an ack removes the message. A rejected one stays. */
  readonly take: Readonly<Record<string, unknown>>;
  /** The side effect of reading, such as `their receive count grows`. */
  readonly effect: string;
}

/**
 * Returns a dead letter as a JSON object of strings, which a table can store. The field `letter` has the whole message, and
 * the others repeat its failure for queries. The result has a new id, because a message can fail more than once.
 */
export function toLetterRecord(letter: Message): Message {
  const { id, metadata } = letter;
  const bytes = Buffer.from(letter.payload);
  const payload = isUtf8(bytes) ? { payload: bytes.toString() } : { payload_base64: bytes.toString("base64") };
  const time = metadata.get(DEAD_LETTER.time);
  const record = {
    route: metadata.get(DEAD_LETTER.route),
    failed_at: time && new Date(Number(time)).toISOString(),
    // PostgreSQL stores neither NUL nor a lone surrogate. In `letter`, both are escaped.
    error: metadata.get(DEAD_LETTER.error)?.replace(/[\0\p{Surrogate}]/gu, "\uFFFD"),
    letter: JSON.stringify({ message_id: id, metadata: Object.fromEntries(metadata), ...payload }),
  };
  return new Message(JSON.stringify(record));
}

/** The inverse of {@link toLetterRecord}. Returns `undefined` for any other message. */
export function fromLetterRecord(record: Message): Message | undefined {
  try {
    const { letter } = JSON.parse(record.text());
    // A JSON column is read as an object.
    const { message_id, metadata, payload, payload_base64 } = typeof letter === "string" ? JSON.parse(letter) : letter;
    const entries = Object.entries(metadata).map(([key, value]) => [key, String(value)] as const);
    return new Message(payload ?? Buffer.from(payload_base64, "base64"), new Map(entries), idFromText(message_id));
  } catch {
    return undefined;
  }
}
