import { errors } from "@mqb/sdk";
import {
  type CopyDefinition,
  type CopyRequest,
  type CopySource,
  type EndpointTraits,
  type Example,
  type RawConfig,
  withAbsoluteTimes,
} from "@mqb/sdk/commands";
import { ALL_SUBJECTS, covers, hasWildcard, patternOf, withoutPrefix } from "./subjects.ts";

const ENDS = "the last message that existed at the start";

export function traits(written: RawConfig): EndpointTraits {
  return { replies: written["request_reply"] === true };
}

export const copy: CopyDefinition = {
  source(written, request) {
    if (written["subject"] == null && (written["stream"] == null || written["no_jetstream"] === true))
      throw invalid("it names no subject", "use nats://host/SUBJECT, or nats://host?stream=NAME for a whole stream");
    return written["no_jetstream"] === true
      ? coreSource(written, request)
      : streamSource(withAbsoluteTimes(written), request);
  },
  target(written, request) {
    const config = written["subject"] == null ? { ...written, subject: defaultSubject(written, request) } : written;
    return { config: withStorage(config) };
  },
  deadLetter: (written) => ({ config: written["subject"] == null ? written : withStorage(written) }),
};

/** Adds the defaults with which a stream keeps every message that it acknowledges. */
function withStorage(config: RawConfig): RawConfig {
  if (config["no_jetstream"] === true || config["request_reply"] === true) return config;
  return { strict_stream: true, ...newStream(config), ...config };
}

export const examples: readonly Example[] = [
  { description: "Print a stream without changing it", command: 'mqb copy "$NATS?stream=orders" - --drain' },
  { description: "Print the five newest messages of a subject", command: 'mqb copy "$NATS/orders.new" - --last 5' },
  { description: "Publish to the stream that has the subject", command: 'mqb copy orders.jsonl "$NATS/orders.new"' },
  {
    description: "Consume through a durable consumer",
    command: 'mqb copy "$NATS?stream=orders&durable=export" taken.jsonl --drain',
  },
];

function streamSource(written: RawConfig, { peek, last, resume, filtered }: CopyRequest): CopySource {
  const { durable, subscriber_mode: isSubscriber = durable == null && resume !== true } = written;
  const hasStart = written["start_from"] != null || written["deliver_policy"] != null;
  if (last !== undefined && (!isSubscriber || hasStart))
    throw invalid("--last reads the newest messages of the stream", "remove durable, start_from and deliver_policy");
  const config: RawConfig = {
    subject: ALL_SUBJECTS,
    ...(isSubscriber === true && { subscriber_mode: true, peek: true }),
    // The retention is known only at the server. In a work queue, a filter would delete the messages that it omits.
    ...(filtered && !isSubscriber && !peek && { allow_work_queue: false }),
    ...written,
    ...(peek && { peek: true }),
    ...(last !== undefined && { start_from: -last }),
  };
  const first = hasStart ? "the configured position" : "the oldest retained message";
  const endsByDefault = written["until"] != null;
  if (isSubscriber) return { config, starts: first, ends: ENDS, honorsLast: true, endsByDefault };
  const consumer = durable == null ? "a durable consumer" : `the durable consumer "${durable}"`;
  return {
    config,
    starts: `the consumer's position; for a new consumer, ${first}`,
    ends: ENDS,
    endsByDefault,
    isQueue: true,
    effect: `acknowledges the messages through ${consumer}, which removes them from a work-queue or interest stream`,
    ...(config["peek"] === true && { notice: `starts at the first message that ${consumer} has not acknowledged` }),
  };
}

function coreSource(written: RawConfig, { peek, drain, resume }: CopyRequest): CopySource {
  if (resume === true || (peek && drain !== false))
    throw invalid("core NATS retains no messages", "remove --peek, --last and --resume, or no_jetstream");
  return {
    // With no_jetstream, `stream` names a queue group.
    config: { ...(written["stream"] == null && { subscriber_mode: true }), ...written },
    starts: "the next message that is published",
    ends: "the messages that have arrived, because nothing is retained",
    effect: "takes messages from the other members of its queue group",
    deletes: true,
  };
}

/** A stream that a copy creates captures its subject. */
function newStream({ stream, subject }: RawConfig): RawConfig {
  if (stream == null) return {};
  const pattern = patternOf(String(subject));
  const isCaptured = hasWildcard(pattern) || covers(`${stream}.>`, pattern);
  return isCaptured ? {} : { stream_subject: subject };
}

/** A target without a subject keeps the subjects of a NATS source or of saved envelopes, or else uses the name of its stream. */
function defaultSubject({ url, stream, strip_prefix }: RawConfig, { peer, sameType: source }: CopyRequest): unknown {
  if (!source) {
    if (stream != null) return peer.content === "envelopes" ? ALL_SUBJECTS : stream;
    throw invalid(
      "the target names no subject",
      "add one, as in nats://host/orders.new, or name a stream with ?stream=NAME",
    );
  }
  if (typeof strip_prefix === "string") return withoutPrefix(String(source["subject"]), strip_prefix);
  if (source["url"] !== url) return source["subject"];
  const reason = "on the same server, a message that keeps its subject returns to its own stream";
  throw invalid(reason, "add a subject of the target stream, as in nats://host/SUBJECT");
}

function invalid(reason: string, hint: string): Error {
  return errors.INVALID_CONFIG({ target: "NATS", reason }, { hint });
}
