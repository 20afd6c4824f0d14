import { isUtf8 } from "node:buffer";
import { hash } from "node:crypto";
import type { FailedMessage, Progress, RouteStep } from "../../contract/failures.ts";
import { stripCredentials } from "../../util/secrets.ts";
import { describeError, isMqbError, kindOf } from "../../errors/mqb-error.ts";
import { idFromText } from "../../message/id.ts";
import { asBuffer, configuredValue, Message, type Metadata, RECEIVED_PREFIX } from "../../message/message.ts";
import { SOURCE_PREFIX } from "../../message/origin.ts";

/** The metadata keys of a dead letter. The `mq_bridge.*` keys are shared with mq-bridge. */
export const DEAD_LETTER = {
  error: "mq_bridge.dlq.error",
  route: "mq_bridge.dlq.route",
  /** Unix milliseconds. */
  time: "mq_bridge.dlq.timestamp_ms",
  /** The version of a letter, or of an entry in the journal of replays. Version 1 omits it, as mq-bridge does. */
  format: "mqb.dlq.format",
  /** The code of the root cause, if it has one. */
  code: "mqb.dlq.code",
  attempts: "mqb.dlq.attempts",
  /** The `mqb.src.*` metadata without its prefix, such as `kafka_partition=0 kafka_offset=7`, or else its location. */
  position: "mqb.dlq.position",
  /** The `mqb.src.*` metadata as a URL query. Most targets omit those keys, but steps and targets may need them in a replay. */
  source: "mqb.dlq.source",
  /** The keys whose values the sender chose, separated by spaces, so that a replay does not take them for configured. */
  received: "mqb.dlq.received",
  /** The `RouteStep` in which it failed. */
  step: "mqb.dlq.step",
  /** `source`, and then the ids of `Progress.passed`, separated by spaces. Absent if the progress is unknown. */
  passed: "mqb.dlq.passed",
  /** `handler` if `Progress.awaitsHandler` is set. */
  awaits: "mqb.dlq.awaits",
  /** The config path of the middleware that captured the message, or `dead_letter`. */
  path: "mqb.dlq.path",
  /** For a middleware: the SDK's `outputDigest` of the endpoint that rejected the message. */
  output: "mqb.dlq.output",
  /** The names of the metadata from which credentials were removed, separated by commas. */
  redacted: "mqb.dlq.redacted",
} as const;

/** The value of `DEAD_LETTER.format` that this release writes. */
export const LETTER_VERSION = 2;

/** A metadata key with its new value. `undefined` removes it. */
type Change = [key: string, value: string | undefined];

/** Where and when a letter is written. */
interface LetterOrigin {
  readonly route: string;
  readonly step: RouteStep;
  readonly progress: Progress | undefined;
  readonly path: string;
  readonly output: string | undefined;
  readonly time: number;
  readonly keepsCredentials: boolean;
  /** Masks secrets in the text of the error. */
  readonly redact: (text: string) => string;
}

/** Adds its failure to a message. The keys that a replay obeys are all set or removed, so a sender cannot choose them. */
export function toLetter({ message, error, attempts, location }: FailedMessage, origin: LetterOrigin): Message {
  const { progress } = origin;
  const original = message.metadata;
  const position = positionOf(original).map(([name, value]) => `${name.slice(SOURCE_PREFIX.length)}=${value}`);
  const received = [...original.keys()].filter((key) => configuredValue(original, key) === undefined);
  // A target that ignores the case of headers could let a sender's `MQB.DLQ.STEP` replace the real one.
  const lookalikes = [...original.keys()].filter((key) => /^mqb\.dlq\./i.test(key) && key !== DEAD_LETTER.redacted);

  const cleaned = origin.keepsCredentials ? [] : withoutCredentials(original);
  const ofSource = [...new Map([...original, ...cleaned])].filter(isSourceEntry);

  const metadata: Change[] = [
    ...cleaned,
    ...lookalikes.map((key): Change => [key, undefined]),
    [DEAD_LETTER.error, origin.redact(failureText(error))],
    [DEAD_LETTER.route, origin.route],
    [DEAD_LETTER.time, String(origin.time)],
    [DEAD_LETTER.format, String(LETTER_VERSION)],
    [DEAD_LETTER.code, rootCode(error)],
    [DEAD_LETTER.attempts, String(attempts)],
    [DEAD_LETTER.position, position.length > 0 ? position.join(" ") : location && origin.redact(location)],
    [DEAD_LETTER.source, ofSource.length > 0 ? new URLSearchParams(ofSource).toString() : undefined],
    [DEAD_LETTER.received, received.length > 0 ? received.join(" ") : undefined],
    [DEAD_LETTER.step, origin.step],
    // The first word keeps the value from being empty, because some stores omit an empty header.
    [DEAD_LETTER.passed, progress && ["source", ...progress.passed].join(" ")],
    [DEAD_LETTER.awaits, progress?.awaitsHandler ? "handler" : undefined],
    [DEAD_LETTER.path, origin.path],
    [DEAD_LETTER.output, origin.output],
  ];
  return message.with({ metadata });
}

function isSourceEntry(entry: Change): entry is [string, string] {
  const [key, value] = entry;
  return value !== undefined && key.startsWith(SOURCE_PREFIX) && !key.startsWith(RECEIVED_PREFIX);
}

/** Reads the source's metadata that {@link toLetter} has recorded. */
export function sourceMetadataOf(metadata: Metadata): [key: string, value: string][] {
  return [...new URLSearchParams(metadata.get(DEAD_LETTER.source))].filter(isSourceEntry);
}

/** Reads the progress that {@link toLetter} has recorded. */
export function progressOf(metadata: Metadata): Progress | undefined {
  const passed = metadata.get(DEAD_LETTER.passed)?.split(" ").slice(1);
  return passed && { passed, awaitsHandler: metadata.has(DEAD_LETTER.awaits) };
}

/** Returns a message with its id and metadata as one line of JSON, in the `normal` format of files. */
export function toEnvelope({ id, metadata, payload }: Message): string {
  const bytes = asBuffer(payload);
  const body = isUtf8(bytes) ? { payload: bytes.toString() } : { payload_base64: bytes.toString("base64") };
  // `@mqb/file` writes the members in this order, and reads it fastest.
  return JSON.stringify({ message_id: id, ...body, metadata: Object.fromEntries(metadata) });
}

/** The inverse of {@link toEnvelope}, after `JSON.parse`. Throws for any other value. */
export function fromEnvelope({ message_id, metadata, payload, payload_base64 }: ReturnType<JSON["parse"]>): Message {
  const entries = Object.entries(metadata).map(([key, value]) => [key, String(value)] as const);
  return new Message(payload ?? Buffer.from(payload_base64, "base64"), new Map(entries), idFromText(message_id));
}

/**
 * Returns a dead letter as a JSON object of strings, which a table can store. The field `letter` has the whole message, and
 * the others repeat its failure for queries. The result has a new id, because a message can fail more than once.
 */
export function toLetterRecord(letter: Message): Message {
  const { metadata } = letter;
  const time = metadata.get(DEAD_LETTER.time);
  const record = {
    route: metadata.get(DEAD_LETTER.route),
    failed_at: time && new Date(Number(time)).toISOString(),
    // PostgreSQL stores neither NUL nor a lone surrogate. In `letter`, both are escaped.
    error: metadata.get(DEAD_LETTER.error)?.replace(/[\0\p{Surrogate}]/gu, "\uFFFD"),
    letter: toEnvelope(letter),
  };
  return new Message(JSON.stringify(record));
}

/** The inverse of {@link toLetterRecord}. Returns `undefined` for any other message. */
export function fromLetterRecord(record: Message): Message | undefined {
  try {
    const { letter } = JSON.parse(record.text());
    // A JSON column is read as an object.
    return fromEnvelope(typeof letter === "string" ? JSON.parse(letter) : letter);
  } catch {
    return undefined;
  }
}

export interface RedeliveryKeys {
  readonly byId: string;
  readonly byLocation: string | undefined;
}

/**
 * Identifies a message across redeliveries by its payload and its source position, or else its id. A dead letter that is
 * read as input has a different key, because it carries the time of its failure.
 */
export function redeliveryKey(message: Message): string {
  return redeliveryKeys(message).byId;
}

/** Like {@link redeliveryKey}. `byLocation` has `location` instead of the id, for a source that gives a new id at each read. */
export function redeliveryKeys(message: Message, location?: string): RedeliveryKeys {
  const { metadata } = message;
  const position = positionOf(metadata);
  const isUnique = position.some(([name]) => UNIQUE_KEYS.test(name));
  const payload = hash("sha1", message.payload, "base64");
  const rest = `${JSON.stringify(position.sort())} ${metadata.get(DEAD_LETTER.time) ?? ""} ${payload}`;

  const keyOf = (name: string): string => `${isUnique ? "" : name} ${rest}`;
  return { byId: keyOf(message.id), byLocation: location === undefined ? undefined : keyOf(location) };
}

/** Source metadata that differs for each message. A topic does not, so two equal payloads would count as one message. */
const UNIQUE_KEYS = /_(?:offset|lsn|record|chunk|stream_id|stream_sequence|sequence_number)$/;

/** Source metadata that is not a position: request credentials, sender marks and the subject. */
const NON_POSITION_KEYS = /^mqb\.src\.(?:http_|received\.|nats_subject$)/;

/** The metadata that identifies a message's position in its source. */
function positionOf(metadata: Metadata): [string, string][] {
  return [...metadata].filter(([name]) => name.startsWith(SOURCE_PREFIX) && !NON_POSITION_KEYS.test(name));
}

/** The innermost code, because a wrapper such as "retries exhausted" does not distinguish causes. */
function rootCode(error: unknown): string | undefined {
  return isMqbError(error) ? (rootCode(error.cause) ?? error.code) : undefined;
}

/** Describes each error of the cause chain, with the prefix that mq-bridge uses for its kind. */
function failureText(error: unknown): string {
  if (!isMqbError(error)) return label(error) + describeError(error);
  const text = label(error) + error.message;
  const { cause } = error;
  if (isMqbError(cause)) return `${text}: ${failureText(cause)}`;
  if (cause === undefined) return text;
  const reason = describeError(cause);
  return error.message.includes(reason) ? text : `${text}: ${reason}`;
}

function label(error: unknown): string {
  const kind = kindOf(error, "retryable");
  if (kind === "permanent") return "non-retryable error: ";
  return kind === "retryable" ? "retryable error: " : "";
}

/**
 * Returns the changes that remove credentials from the metadata of a dead letter. They are removed rather than masked,
 * because a replay would send the mask as a credential.
 */
function withoutCredentials(metadata: Metadata): Change[] {
  const changes: Change[] = [];
  for (const [key, value] of metadata) {
    const cleaned = stripCredentials(key, value);
    if (cleaned !== value) changes.push([key, cleaned]);
  }
  const names = changes.flatMap(([key]) => (key.startsWith(RECEIVED_PREFIX) ? [] : [key])).join();
  return [...changes, [DEAD_LETTER.redacted, names || undefined]];
}
