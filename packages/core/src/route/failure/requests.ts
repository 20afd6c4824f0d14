import type { RoutePlan } from "../../config/check-route.ts";
import { within } from "../../contract/abort.ts";
import type { InputCapabilities } from "../../contract/capabilities.ts";
import type { OpenContext } from "../../contract/context.ts";
import { ACK, type Disposition, NACK, reply } from "../../contract/disposition.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import type { Requests } from "../../contract/failures.ts";
import { classify } from "../../errors/classify.ts";
import { maskSecrets } from "../../errors/mask-secrets.ts";
import { codeOf, describeError, isExhausted } from "../../errors/mqb-error.ts";
import { chosenReply, errorReplyFor, isForRequester } from "../../errors/reply-error.ts";
import { encodeErrorReply, ERROR_REPLY_KEY } from "../../message/error-reply.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import { getOrCreate } from "../../util/get-or-create.ts";
import { applicationStack } from "./dead-letters.ts";

/** Each error code gets this many log entries per interval, because callers decide how often requests fail. */
const LOG_LIMIT = { entries: 10, intervalMs: 10_000 };
/** Timeout for the error replies that are sent while the source closes. */
const CLOSE_TIMEOUT_MS = 1000;

type Reporting = Pick<OpenContext, "clock" | "log" | "redact">;
type Dispositions = readonly (Disposition | undefined)[];

/** A delivery of the transport that is not committed. */
interface OpenDelivery {
  readonly delivery: Delivery;
  readonly isRequest: (index: number) => boolean;
  /** What the transport has been given so far. Each commit must repeat it. */
  settled: Dispositions;
  /** Whether all messages with an id are requests. It is built at the first failure. */
  requestsById?: Map<string, boolean>;
}

/** Whether a failure on the route can lead to an error reply. */
export function sendsErrorReplies({ input, output }: RoutePlan): boolean {
  const { replies, listener } = input.input;
  return replies && (listener || output.output.replies);
}

/**
 * The one implementation of error replies, for one connection.
 *
 * A failed request passes the input middlewares as a `reject`, so that none of them takes it for a success. The layer next to
 * the transport turns that into a `reply`. That layer also decides which messages are requests, because a middleware may add or
 * remove a reply address without changing whether a reply can be sent.
 */
export class RouteRequests implements Requests {
  readonly responds: boolean;
  private readonly plan: RoutePlan;
  private readonly input: InputCapabilities;
  private readonly bridge: Reporting;
  private readonly open = new Set<OpenDelivery>();
  private readonly logged = new Map<string | undefined, { count: number; since: number }>();

  constructor(plan: RoutePlan, bridge: Reporting) {
    const { replies, readOnly = false } = plan.output.output;
    this.responds = plan.responds || (replies && readOnly);
    this.plan = plan;
    this.input = plan.input.input;
    this.bridge = bridge;
  }

  isFinal(id: string, error: unknown): boolean {
    const failureClass = classify(error);
    if (failureClass === "config" || failureClass === "end" || failureClass === "skipped") return false;

    // Without redelivery, the requester is the one who retries, and would time out while the route did.
    const getsFirstFailure = this.responds || this.input.redelivery === "none";
    return (getsFirstFailure || this.returnsToCaller(error)) && this.isRequest(id);
  }

  deadLettered(id: string, error: unknown): Disposition {
    const { listener } = this.input;
    const isAnswered = listener ? this.isFinal(id, error) : this.isRequest(id);
    if (!isAnswered) return ACK;

    // As in mq-bridge, the caller need not repeat a message that a `dlq` has taken after its retries.
    const isTaken = classify(error) === "invalid" || (isExhausted(error) && !this.plan.deadLetter);
    return { type: "reject", error, failedRequest: listener && !isTaken ? "nack" : "ack" };
  }

  report(id: string, error: unknown): void {
    const { clock, log, redact = maskSecrets } = this.bridge;
    const now = clock.monotonic();
    const chosen = chosenReply(error);
    const code = chosen ? "ReplyError" : codeOf(error);

    const window = getOrCreate(this.logged, code, () => ({ count: 0, since: now }));
    if (now - window.since >= LOG_LIMIT.intervalMs) Object.assign(window, { count: 0, since: now });
    window.count += 1;
    if (window.count > LOG_LIMIT.entries) return;

    const answer = errorReplyFor(error);
    let text = `request ${id} was answered with ${answer.code}: ${redact(describeError(error))}`;
    if (window.count === LOG_LIMIT.entries) text += " (for a few seconds, further occurrences are not logged)";

    const isExpected = !answer.retryable && isForRequester(error);
    const stack = isExpected ? undefined : applicationStack(error);
    const fields = { code: chosen?.code ?? code, error, ...(stack && { stack: redact(stack) }) };
    log[chosen && isExpected ? "info" : "warn"](text, fields);
  }

  /** @param capabilities Those of the transport, before the middlewares change them. */
  wrap(transport: Consumer, capabilities: InputCapabilities): Consumer {
    const isRequest = (batch: MessageBatch, index: number): boolean => {
      if (capabilities.listener) return true;
      const metadata = batch.metadata(index);
      return transport.isRequest?.(metadata) ?? Boolean(metadata.get("reply_to"));
    };

    const receive: Consumer["receive"] = async (max, signal) => {
      const delivery = await transport.receive(max, signal);
      if (delivery.batch.length === 0) return delivery;
      const entry = { delivery, settled: [], isRequest: (index: number) => isRequest(delivery.batch, index) };
      return this.track(entry, capabilities);
    };

    const close = async (): Promise<void> => {
      if (capabilities.redelivery === "none") await this.answerAbandoned(capabilities);
      await transport.close();
    };

    const layer: Consumer = { receive, close };
    if (transport.status) layer.status = transport.status.bind(transport);
    if (transport.stopReceiving) layer.stopReceiving = transport.stopReceiving.bind(transport);
    return layer;
  }

  /**
   * Whether a listener returns this error whatever its output is. It does not return a transient one if it keeps the
   * message itself.
   */
  private returnsToCaller(error: unknown): boolean {
    const { listener, redelivery } = this.input;
    return listener && isForRequester(error) && (redelivery === "durable" || classify(error) === "invalid");
  }

  /**
   * Whether the message with this id is a request. Senders choose ids and middlewares change them, so several received messages
   * may be meant. All of them must then be requests, because mistaking another message for one would lose it.
   */
  private isRequest(id: string): boolean {
    if (this.input.listener) return this.open.size > 0;

    const indexes = Array.from(this.open, (entry) => (entry.requestsById ??= indexRequests(entry)));
    let candidates = indexes.flatMap((index) => index.get(id) ?? []);
    if (candidates.length === 0) candidates = indexes.flatMap((index) => [...index.values()]);
    return candidates.length > 0 && candidates.every(Boolean);
  }

  private track(entry: OpenDelivery, capabilities: InputCapabilities): Delivery {
    const { delivery } = entry;
    this.open.add(entry);

    const convert = (disposition: Disposition, index: number): Disposition =>
      entry.settled[index] ?? this.forTransport(disposition, entry, index, capabilities);

    const commitPart = async (dispositions: Dispositions): Promise<void> => {
      entry.settled = dispositions.map((disposition, index) => disposition && convert(disposition, index));
      await delivery.commitPart?.(entry.settled);
    };

    return {
      batch: delivery.batch,
      commit: (dispositions) => {
        this.open.delete(entry);
        return delivery.commit(dispositions?.map(convert));
      },
      commitPart: delivery.commitPart && commitPart,
      unsafeRecycle: () => delivery.unsafeRecycle?.(),
      unsafeDetach: () => {
        const ack = delivery.unsafeDetach?.();
        if (ack) this.open.delete(entry);
        return ack;
      },
    };
  }

  private forTransport(
    disposition: Disposition,
    entry: OpenDelivery,
    index: number,
    source: InputCapabilities,
  ): Disposition {
    if (disposition.type === "ack") return disposition;
    if (disposition.type === "reply") {
      // An untrusted source needs no check, because it has removed all `mqb.*` metadata from the request.
      const isFiltered = "untrusted" in source && source.untrusted === true;
      const message = isFiltered || !entry.isRequest(index) ? disposition.message : withoutMarker(disposition.message);
      return message === disposition.message ? disposition : reply(message);
    }

    const failedRequest = disposition.type === "reject" ? disposition.failedRequest : undefined;
    const isGivenUp = source.listener ? this.responds : disposition.type === "reject" || source.redelivery === "none";
    if (!failedRequest && !(isGivenUp && entry.isRequest(index))) return disposition;

    const { error } = disposition;
    const failure = { type: failedRequest ?? disposition.type, error };
    return { type: "reply", message: encodeErrorReply(errorReplyFor(error)), failure };
  }

  /**
   * Sends error replies for the uncommitted requests. The source loses them when it closes, and their senders would
   * wait until they time out.
   */
  private async answerAbandoned(capabilities: InputCapabilities): Promise<void> {
    const commits = Array.from(this.open, async (entry) => {
      const dispositions = Array.from(
        { length: entry.delivery.batch.length },
        (_, index) => entry.settled[index] ?? this.forTransport(NACK, entry, index, capabilities),
      );
      if (dispositions.some(({ type }) => type === "reply")) await entry.delivery.commit(dispositions);
    });
    this.open.clear();
    if (commits.length > 0) await within(this.bridge.clock, CLOSE_TIMEOUT_MS, Promise.allSettled(commits));
  }
}

function indexRequests({ delivery: { batch }, isRequest }: OpenDelivery): Map<string, boolean> {
  const requestsById = new Map<string, boolean>();
  for (let index = 0; index < batch.length; index++) {
    const id = batch.id(index);
    requestsById.set(id, requestsById.get(id) !== false && isRequest(index));
  }
  return requestsById;
}

/**
 * Removes the error marker from a reply. It often inherits the metadata of its request, with which a requester could
 * disguise it as an error.
 */
function withoutMarker(original: Message): Message {
  let message = original;
  for (const key of original.metadata.keys()) {
    if (key.trim().toLowerCase() === ERROR_REPLY_KEY) message = message.with({ metadata: [[key, undefined]] });
  }
  return message;
}
