import {
  AbortScope,
  ACCEPTED,
  type ConnectorContext,
  describeError,
  Destination,
  errors,
  failed,
  idFromText,
  kindOf,
  Message,
  type MessageId,
  type Outcome,
  replied,
  type Writer,
} from "@mqb/sdk";
import { REJECTION_PREFIX } from "@mqb/sdk/unstable";
import { callMetadata, type Channel, inParallel, MAX_PARALLEL_CALLS } from "./client.ts";
import { type Config, DEFAULT_MAX_MESSAGE_BYTES, isDynamic, requestTimeoutMs, topicName } from "./config.ts";
import { errorOutcome, fromNack, fromStatus } from "./error-reply.ts";
import { grpcErrors, rejection, tooLarge } from "./errors.ts";
import { loadMethod } from "./method.ts";
import { ACKED, bridgePath, fromMessage, toMessage, wire } from "./protocol.ts";
import { readTraceContext, type TraceContext, withTraceContext } from "./trace-context.ts";

type Context = ConnectorContext<Config, Channel>;

/** This is also how mq-bridge responds to a message above its size limit. */
const NO_RESPONSE =
  "the call ended without an ack; if the message exceeds the server's size limit, set max_encoding_message_size to that limit";

export interface Request {
  readonly id: MessageId;
  readonly bytes: Uint8Array;
  /** Only in dynamic mode. */
  readonly trace?: TraceContext | undefined;
}

export async function openWriter(context: Context): Promise<Writer<Request>> {
  return {
    // A message that may exceed the server's limit is sent alone, because it fails the whole call.
    limits: { bytes: DEFAULT_MAX_MESSAGE_BYTES, messageBytes: context.config.max_encoding_message_size ?? undefined },
    sizeOf: ({ bytes }) => bytes.length,
    ...(isDynamic(context.config) ? await dynamicWriter(context) : bridgeWriter(context)),
  };
}

function bridgeWriter(context: Context): Writer<Request> {
  const { client, config, target } = context;
  const topic = new Destination(topicName(config.topic), context, (name) =>
    name.trim() === "" ? "it is empty" : undefined,
  );
  const notAccepted = (reason: string): Outcome => {
    if (reason.startsWith(REJECTION_PREFIX)) return failed(errors.REJECTED({ target, reason }));
    const isUnrouted = /^No route for topic/.test(reason);
    return failed((isUnrouted ? errors.NOT_FOUND : errors.REQUEST_FAILED)({ target, reason }));
  };

  async function publish(records: readonly Request[], signal: AbortSignal): Promise<Outcome[]> {
    const requests = records.map(({ bytes }) => bytes);
    const options = { timeoutMs: config.overall_timeout_ms, signal };
    const { responses, error } = await client.exchange(bridgePath("PublishBatch"), requests, options);
    const oversized = tooLarge(error, requests, target);
    if (oversized) throw oversized;
    const outcomes = new Map<MessageId, Outcome>();
    let unanswered = error && failed(error);
    for (const response of responses) {
      const { result } = wire.response.decode(response);
      if (result.case === "error") unanswered ??= notAccepted(result.value);
      if (result.case === "reply")
        outcomes.set(idFromText(result.value.id), replied(toMessage(result.value, config.trust_metadata)));
      if (result.case === "ack") {
        const { id, status, reason } = result.value;
        const outcome = status === ACKED ? ACCEPTED : errorOutcome(fromNack(result.value));
        outcomes.set(idFromText(id), outcome ?? notAccepted(reason || "it was nacked"));
      }
    }
    return records.map(({ id }) => outcomes.get(id) ?? (unanswered ??= notAccepted(NO_RESPONSE)));
  }

  const blocksLater = (error: unknown): boolean => context.stopsAtFailure || kindOf(error, "retryable") !== "permanent";

  return {
    details: () => ({ mode: "client" }),
    toRecord: (batch, index) => ({
      id: batch.id(index),
      bytes: wire.message.encode(fromMessage(batch.at(index), topic.resolve(batch, index))),
    }),
    async write(records, signal) {
      await client.connect(signal);
      const outcomes: Outcome[] = [];
      let failure: Outcome | undefined;
      for (const run of withDistinctIds(records)) {
        const results = failure ? run.map(() => failure!) : await publish(run, signal);
        failure ??= results.find((result) => result.type === "failed" && blocksLater(result.error));
        for (const result of results) outcomes.push(result);
      }
      return outcomes;
    },
  };
}

/** Responses are matched by id, so a repeated id starts a new call. */
function* withDistinctIds(records: readonly Request[]): Generator<Request[]> {
  const run = new Map<MessageId, Request>();
  for (const record of records) {
    if (run.has(record.id)) {
      yield [...run.values()];
      run.clear();
    }
    run.set(record.id, record);
  }
  yield [...run.values()];
}

async function dynamicWriter(context: Context): Promise<Writer<Request>> {
  const { client, config, target, clock } = context;
  const configured = callMetadata(config, target);
  const method = await loadMethod(context);
  const step = method.streams ? undefined : context.slowStep(MAX_PARALLEL_CALLS);
  const blame = (error: unknown, requests: readonly Uint8Array[]) =>
    tooLarge(error, requests, target) ?? rejection(error, target);
  const toOutcomes = (records: readonly Request[], response: Buffer): Outcome[] => {
    try {
      const payload = method.response.toJson(response);
      return records.map(({ id }) => replied(new Message(payload, undefined, id)));
    } catch (error) {
      // Permanent, because a retry would repeat a call that the server has executed.
      const reason = `the server executed it, but its response cannot be decoded: ${describeError(error)}`;
      return records.map(() => failed(grpcErrors.CALL_FAILED({ target, reason }, { hint: "update the descriptors" })));
    }
  };

  async function callOnce(records: readonly Request[], signal: AbortSignal): Promise<Outcome[]> {
    const requests = records.map(({ bytes }) => bytes);
    const metadata = withTraceContext(configured, records);
    const options = { metadata, signal, timeoutMs: config.overall_timeout_ms ?? requestTimeoutMs(config) };
    try {
      return toOutcomes(records, await client.clientStream(method.path, requests, options));
    } catch (error) {
      throw blame(error, requests) ?? error;
    }
  }

  async function callEach(records: readonly Request[], parent: AbortSignal): Promise<Outcome[]> {
    const scope = new AbortScope(parent);
    const { signal } = scope;
    const deadline = clock.monotonic() + (config.overall_timeout_ms ?? Infinity);
    const outcomes = new Array<Outcome>(records.length);
    let transient: Outcome | undefined;
    let skipped: Outcome | undefined;
    const slice = step?.begin();
    await inParallel(records, async (record, index) => {
      if (slice?.isOver(index) || (transient && context.retries)) {
        outcomes[index] = skipped ??= failed(errors.NOT_ATTEMPTED({ target }));
        return;
      }

      const metadata = withTraceContext(configured, [record]);
      const timeoutMs = Math.max(1, Math.min(requestTimeoutMs(config), Math.ceil(deadline - clock.monotonic())));
      try {
        outcomes[index] =
          transient ??
          toOutcomes([record], await client.unary(method.path, record.bytes, { metadata, signal, timeoutMs }))[0]!;
      } catch (error) {
        const permanent = blame(error, [record.bytes]);
        outcomes[index] =
          errorOutcome(fromStatus(error)) ?? (permanent ? failed(permanent) : (transient = failed(error)));
      }
    }).finally(() => scope.release());
    slice?.end();
    return outcomes;
  }

  return {
    details: () => ({ mode: "dynamic-client" }),
    toRecord(batch, index) {
      const trace = readTraceContext((key) => batch.metadata(index).get(key));
      try {
        return { id: batch.id(index), bytes: method.request.fromJson(batch.payload(index)), trace };
      } catch (cause) {
        throw errors.REJECTED(
          { target, reason: `the payload is not a valid ${method.request.type.typeName}` },
          { cause },
        );
      }
    },
    async write(records, signal) {
      await client.connect(signal);
      return (method.streams ? callOnce : callEach)(records, signal);
    },
  };
}
