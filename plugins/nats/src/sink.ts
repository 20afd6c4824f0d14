import {
  ACCEPTED,
  batchSink,
  type ConnectorContext,
  decodeErrorReply,
  DEDUPLICATED,
  Destination,
  describeError,
  errors,
  failed,
  hashId,
  Message,
  messageEditor,
  type MessageId,
  type Metadata,
  Notifier,
  type Outcome,
  PACKED_METADATA,
  type Publisher,
  replied,
  type Sink,
  type Writer,
  wrapPublisher,
} from "@mqb/sdk";
import type { ApiError, Msg } from "nats";
import type { NatsClient } from "./client.ts";
import { DEFAULTS, type NatsConfig, required } from "./config.ts";
import { DEDUP_HEADER, HeaderCodec, ID_HEADER, messageSize, originalSubject, quote, statusOf } from "./convert.ts";
import { classifyPublishError, natsErrors, permissionDenied } from "./errors.ts";
import { rawOf } from "./raw-headers.ts";
import { MAX_IN_FLIGHT, type Outgoing, publish, Requests } from "./requests.ts";
import { fromServiceError } from "./service-error.ts";
import { DENIED, Streams, unlessDenied } from "./streams.ts";
import { ALL_SUBJECTS, covers, hasWildcard, patternOf, untrustedSubjectProblem, withoutPrefix } from "./subjects.ts";

/** Marks the deletion of a key in a key-value bucket. */
const KV_OPERATION = "KV-Operation";
const PACKED_ID_WARNING = `the header ${DEDUP_HEADER} is stored inside ${PACKED_METADATA}, because the stream would discard messages by it; set deduplicate=true to send it as it is`;
const ACK_TIMEOUT_MS = 5000;
const MAX_WRITE_BYTES = 16 * 1024 * 1024;

type Context = ConnectorContext<NatsConfig, NatsClient>;

interface NatsRecord extends Outgoing {
  readonly id: MessageId;
}

interface PublishAck {
  readonly error?: ApiError;
  readonly stream?: unknown;
  readonly domain?: unknown;
  readonly seq?: unknown;
  readonly duplicate?: unknown;
}

/** The part of a writer that depends on how messages are confirmed. */
type Transport = Pick<Writer<NatsRecord>, "write" | "flush" | "details" | "close">;

/** The route gives a slow responder at least this many requests at a time. */
const CONCURRENT_REQUESTS = 64;

const publishing = batchSink<NatsConfig, NatsClient, NatsRecord>({
  capabilities: ({ no_jetstream, delayed_ack, request_reply }) => ({
    confirms: request_reply === true || (!no_jetstream && !delayed_ack),
    replies: request_reply === true,
    ordered: false,
  }),
  async open(context) {
    const { client, config } = context;
    const subject = required(config, "subject");
    const pattern = patternOf(subject);
    const destination = hasWildcard(subject)
      ? undefined
      : new Destination(subject, context, (name) => untrustedSubjectProblem(name, pattern));
    const usesStream = !config.request_reply && !config.no_jetstream;
    const checks = usesStream ? await openStream(context) : {};
    // The server may execute the headers that the configuration names.
    const configured = [...Object.keys(config.headers ?? {}), ...(config.msg_id == null ? [] : [DEDUP_HEADER])];
    const setsId = configured.includes(DEDUP_HEADER);
    const deduplicates = usesStream && config.deduplicate === true;
    const input = context.routeInput?.system;
    const mayReadOwnStream =
      input?.name === "nats" && (input.stream === undefined || (config.stream ?? input.stream) === input.stream);
    const copiesBucket = destination === undefined && subject.startsWith("$KV.");
    const codec = new HeaderCodec(context);
    const edit = messageEditor(context, { msg_id: { key: DEDUP_HEADER } });
    const transport = await openTransport(context, codec, checks);
    // A leaf node does not forward the subjects of buckets, except through the API of their domain.
    const bucketPrefix =
      usesStream && client.remoteDomain !== undefined && subject.startsWith("$KV.") ? `${client.apiPrefix}.` : "";
    return {
      ...transport,
      slowStep: config.request_reply ? context.slowStep(CONCURRENT_REQUESTS) : undefined,
      edit,
      limits: { messages: MAX_IN_FLIGHT, bytes: MAX_WRITE_BYTES, messageBytes: client.maxPayload },
      sizeOf: ({ payload, headers }) => messageSize(payload, headers),
      toRecord(batch, index) {
        const [id, metadata, payload] = [batch.id(index), batch.metadata(index), batch.payload(index)];
        const to = destination?.resolve(batch, index) ?? subjectOf(metadata, config)!;
        checks.subject?.(to);
        // The stream that holds the message has already seen its `Nats-Msg-Id`, and would discard the copy.
        const needsOwnId =
          mayReadOwnStream && !setsId && metadata.has(DEDUP_HEADER) && originalSubject(metadata) !== to;
        const commands = deduplicates && !needsOwnId ? [DEDUP_HEADER, ...configured] : [...configured];
        if (copiesBucket && payload.length === 0) commands.push(KV_OPERATION);
        if (usesStream && !deduplicates && !setsId && metadata.has(DEDUP_HEADER)) codec.warn(PACKED_ID_WARNING);
        const headers = codec.encode(metadata, client.maxPayload - payload.length, commands);
        headers[ID_HEADER] = [id.replaceAll("-", "")];
        if (deduplicates && needsOwnId) headers[DEDUP_HEADER] = [hashId(`${to} ${metadata.get(DEDUP_HEADER)}`)];
        else if (deduplicates && !headers[DEDUP_HEADER]?.[0]) headers[DEDUP_HEADER] = headers[ID_HEADER];
        return { id, subject: bucketPrefix + to, payload, headers };
      },
      details: () => ({ ...transport.details?.(), ...codec.details }),
    };
  },
});

/** What could not be verified for all messages when the output opened. */
interface StreamChecks {
  /** Throws for a subject of another stream. */
  readonly subject?: (subject: string) => void;
  /** Returns the error for a message that this stream has stored, if it should not have. */
  readonly storedIn?: (stream: string) => Error | undefined;
}

/** Finds or creates the stream. */
async function openStream(context: Context): Promise<StreamChecks> {
  const { config, target } = context;
  const streams = await Streams.of(context);
  if (!(await streams.ensureForOutput(context))) return withoutInspection(context, streams);
  const needsStorage = config.strict_stream ?? context.drain !== undefined;
  const subjects = needsStorage ? await unlessDenied(streams.requireStorage()) : undefined;
  if (subjects === DENIED) return withoutInspection(context, streams);

  const pattern = patternOf(required(config, "subject"));
  if (!subjects || subjects.some((captured) => covers(captured, pattern))) return {};
  const requireCaptured = (subject: string): void => {
    if (subjects.some((captured) => covers(captured, subject))) return;
    const reason = `the stream ${config.stream} captures ${subjects.join(", ")}, but not ${quote(subject)}`;
    throw errors.REJECTED(
      { target, reason },
      { hint: "add the subject to the stream, or read only matching subjects" },
    );
  };
  return { subject: requireCaptured };
}

/** For a user who may only publish, the acks show whether a stream stores the messages, and which one. */
function withoutInspection({ config, log, target }: Context, streams: Streams): StreamChecks {
  const { stream: expected, strict_stream: isStrict, delayed_ack: isDelayed } = config;
  const permissions = expected == null ? `${streams.infoSubject("*")} and STREAM.NAMES` : streams.infoSubject(expected);
  const unknown = `cannot inspect the stream of ${target} without permission for ${permissions}`;
  if (isDelayed) log.warn(`${unknown}; with delayed_ack, messages are lost if no stream stores them`);
  else if (isStrict) log.warn(`${unknown}; if it has interest retention and no consumer, it discards the messages`);
  if (expected == null) return {};

  let hasWarned = false;
  return {
    storedIn(stream) {
      if (stream === expected) return undefined;
      const reason = `a message was stored in the stream ${stream}, not in ${expected}`;
      if (isStrict)
        return errors.INVALID_CONFIG({ target, reason }, { hint: `use another subject, or set stream=${stream}` });
      if (!hasWarned) log.warn(reason);
      hasWarned = true;
      return undefined;
    },
  };
}

export const sink: Sink<NatsConfig, NatsClient> = {
  ...publishing,
  async open(config, context, connect) {
    const subject = required(config, "subject");
    const publisher = await publishing.open(config, context, connect);
    return hasWildcard(subject) ? withSubjectCheck(publisher, subject, config) : publisher;
  },
};

/** The original subject. A message without one that is copied to a whole stream gets the name of the stream. */
function subjectOf(
  metadata: Metadata,
  { subject, stream, strict_stream, strip_prefix }: NatsConfig,
): string | undefined {
  const original = originalSubject(metadata);
  if (original !== undefined) return strip_prefix == null ? original : withoutPrefix(original, strip_prefix);
  return subject === ALL_SUBJECTS && strict_stream ? (stream ?? undefined) : undefined;
}

/** Passes on the messages whose original subject matches `pattern`. A mismatch must not block the rest of the batch. */
function withSubjectCheck(inner: Publisher, pattern: string, config: NatsConfig): Publisher {
  return wrapPublisher(inner, {
    async send(batch, signal) {
      const allowed: number[] = [];
      const outcomes = Array.from({ length: batch.length }, (_, index): Outcome => {
        const subject = subjectOf(batch.metadata(index), config);
        const reason = subject === undefined ? "it has none" : untrustedSubjectProblem(subject, pattern);
        // The pattern may be wrong, so the message is dead-lettered or nacked, but never dropped.
        if (reason) return failed(natsErrors.SUBJECT_MISMATCH({ pattern, reason }, { exhausted: true }));
        allowed.push(index);
        return ACCEPTED;
      });
      if (allowed.length === batch.length) return await inner.send(batch, signal);
      const sent = await inner.send(batch.select(Uint32Array.from(allowed)), signal);
      for (const [i, outcome] of sent?.entries() ?? []) outcomes[allowed[i]!] = outcome;
      return outcomes;
    },
  });
}

function toReply(response: Msg, codec: HeaderCodec, id: MessageId): Message {
  const reply = new Message(response.data, codec.decode(rawOf(response)), id);
  return decodeErrorReply(reply) ? reply : (fromServiceError(response, reply) ?? reply);
}

/** A missing responder is an outage, like HTTP 503, unless the message chose the subject and may be at fault. */
function noResponder(subject: string, configuredSubject: string | null | undefined): Error {
  return errors.REQUEST_FAILED(
    { target: subject, reason: "no responder is subscribed" },
    subject === configuredSubject ? { outage: "overloaded" } : {},
  );
}

async function openTransport(context: Context, codec: HeaderCodec, checks: StreamChecks): Promise<Transport> {
  const { config, target } = context;
  if (config.request_reply) {
    const ms = config.request_timeout_ms ?? DEFAULTS.requestTimeoutMs;
    return confirmed(
      context,
      new Requests<NatsRecord>(context, {
        timeoutMs: ms,
        isIdleTimeout: false,
        timeoutError: ({ subject }) =>
          errors.REQUEST_TIMEOUT(
            { target: subject, reason: `no response within ${ms} ms` },
            { hint: "raise request_timeout_ms, or check the responder" },
          ),
        toOutcome: (response, { subject, id }) =>
          statusOf(response) === 503
            ? failed(noResponder(subject, config.subject))
            : replied(toReply(response, codec, id)),
      }),
    );
  }
  if (config.no_jetstream) return unconfirmed(context);
  if (config.delayed_ack) return delayedAcks(context, checks);
  return confirmed(
    context,
    new Requests<NatsRecord>(context, {
      timeoutMs: ACK_TIMEOUT_MS,
      isIdleTimeout: true,
      timeoutError: ({ subject }) =>
        errors.TIMEOUT({ target, reason: `the stream sent no ack for ${ACK_TIMEOUT_MS} ms` }, streamHint(subject)),
      toOutcome: (response, { subject }) => ackOutcome(response, context, checks, subject),
    }),
  );
}

/**
 * The subjects of a template or wildcard cannot all be checked when the output opens. For one without a stream, the server
 * responds with "no responders", or not at all if a core subscriber received the message.
 */
function streamHint(subject: string | undefined): { readonly hint: string } {
  const name = subject === undefined ? "the subject" : `the subject ${quote(subject)}`;
  return { hint: `check that a stream captures ${name}; for core subscribers only, set no_jetstream=true` };
}

/**
 * Returns `undefined` for a response that is not from the stream: core subscribers of the subject can reply too, and so can a
 * stream in another domain.
 */
function ackOutcome(
  response: Msg,
  { config, target }: Context,
  checks: StreamChecks,
  subject?: string,
): Outcome | undefined {
  if (statusOf(response) === 503)
    return failed(
      errors.UNAVAILABLE(
        { target, reason: "no stream captures the subject, or the stream has no leader" },
        streamHint(subject),
      ),
    );
  try {
    const { error, stream, domain, seq, duplicate } = response.json<PublishAck>();
    if (error) return typeof error.code === "number" ? failed(classifyPublishError(error, target)) : undefined;
    if (typeof stream !== "string" || typeof seq !== "number") return undefined;
    if (config.domain != null && domain !== config.domain) return undefined;
    const misplaced = checks.storedIn?.(stream);
    if (misplaced) return failed(misplaced);
    return duplicate === true ? DEDUPLICATED : ACCEPTED;
  } catch {
    return undefined;
  }
}

/** A write completes when every message has a response. */
async function confirmed({ client, target }: Context, requests: Requests<NatsRecord>): Promise<Transport> {
  try {
    await requests.verifyInbox();
  } catch (error) {
    requests.close();
    throw error;
  }

  const stopListening = client.onDenied((denial) => {
    if (denial.operation !== "publish") return false;
    return requests.failWhere(permissionDenied(target, denial), ({ subject }) => subject === denial.subject);
  });
  return {
    write: (records, signal) => requests.send(records, signal),
    close() {
      stopListening();
      requests.close();
    },
  };
}

/** A write completes when the server has read the messages. */
function unconfirmed({ client, target }: Context, reply?: string): Transport {
  return {
    async write(records) {
      const denied = new Set<string>();
      let written: Set<string> | undefined;
      const stopListening = client.onDenied(({ operation, subject }) => {
        if (operation !== "publish") return false;
        denied.add(subject);
        written ??= new Set(records.map((record) => record.subject));
        return written.has(subject);
      });
      try {
        for (const record of records) publish(client, record, reply);
        await client.flush();
      } finally {
        stopListening();
      }
      if (denied.size === 0) return undefined;

      // A denial names a subject after the server has mapped it, so one that no endpoint knows may concern any message.
      const unknown = [...denied].find((subject) => !written?.has(subject) && !client.isClaimed(subject));
      return records.map((record) => {
        const subject = denied.has(record.subject) ? record.subject : unknown;
        return subject === undefined ? ACCEPTED : failed(permissionDenied(target, { operation: "publish", subject }));
      });
    },
  };
}

/** Does not wait for the stream's acks, but reports the messages that it rejects or never acknowledges. */
function delayedAcks(context: Context, checks: StreamChecks): Transport {
  const { client, clock, log, target } = context;
  const inbox = client.createInbox();
  const transport = unconfirmed(context, inbox);
  const allAcked = new Notifier(clock);
  let unacked = 0;
  let rejected = 0;
  let duplicates = 0;
  let inboxError: Error | undefined;
  const subscription = client.connection.subscribe(inbox, {
    callback(error, response) {
      inboxError ??= error ?? undefined;
      const outcome = error ? undefined : ackOutcome(response, context, checks);
      if (outcome?.type === "deduplicated" && duplicates++ === 0)
        log.warn(`${target} discarded a message sent with delayed_ack as a duplicate`);
      if (outcome?.type === "failed")
        log.error(`a message sent with delayed_ack is lost: ${describeError(outcome.error)}`, {
          lost: ++rejected,
        });
      if (outcome && --unacked <= 0) allAcked.notify();
    },
  });
  return {
    async write(records, signal) {
      if (inboxError) throw inboxError;
      unacked += records.length;
      const outcomes = (await transport.write(records, signal)) ?? undefined;
      unacked -= outcomes?.filter(({ type }) => type === "failed").length ?? 0;
      return outcomes;
    },
    async flush() {
      if (unacked > 0) await allAcked.wait(client.closed, ACK_TIMEOUT_MS);
    },
    details: () => ({
      unacknowledged: unacked,
      ...(rejected > 0 && { rejected }),
      ...(duplicates > 0 && { duplicates }),
    }),
    close() {
      subscription.unsubscribe();
      allAcked.notify();
      if (unacked > 0) log.warn(`${unacked} messages sent with delayed_ack were not acknowledged and may be lost`);
    },
  };
}
