import { randomUUID } from "node:crypto";
import {
  AbortScope,
  ACCEPTED,
  batchOf,
  type Clock,
  type EndpointStatus,
  errors,
  failed,
  type Message,
  type MessageBatch,
  type OpenContext,
  orAborted,
  type Outcome,
  type Publisher,
  replied,
  type SlowStep,
} from "@mqb/sdk";
import { allFailed } from "../composite.ts";
import type { MemoryPublisher } from "./publisher.ts";
import { CORRELATION_ID, type Topic, topicTarget } from "./topic.ts";

/** The route gives a slow responder at least this many requests at a time. */
const CONCURRENT_REQUESTS = 64;
const TIMED_OUT = Symbol("timed out");

/** Sends to a topic and waits for a reply to every message. */
export class RequestPublisher implements Publisher {
  private readonly inner: MemoryPublisher;
  private readonly timeoutMs: number;
  private readonly clock: Clock;
  private readonly step: SlowStep;
  private readonly closing = new AbortScope();

  constructor(inner: MemoryPublisher, timeoutMs: number, context: OpenContext) {
    this.inner = inner;
    this.timeoutMs = timeoutMs;
    this.clock = context.clock;
    this.step = context.slowStep(CONCURRENT_REQUESTS);
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (batch.length === 0) return undefined;
    if (this.closing.signal.aborted) return allFailed(batch, errors.CLOSED({ target: topicTarget(this.inner.topic) }));
    const slice = this.step.begin();
    const requests = new Requests(batch, this.inner.topic);
    // The timeout also covers waiting for topic capacity.
    const scope = new AbortScope(signal, this.closing.signal).abortAfter(this.clock, this.timeoutMs, () => TIMED_OUT);
    let isBlocked = true;
    this.inner.send(requests.batch, scope.signal).then(
      () => (isBlocked = false),
      (error: unknown) => {
        if (!scope.signal.aborted) requests.fail(error);
      },
    );
    try {
      await orAborted(requests.done, scope.signal);
    } catch (reason) {
      if (reason === TIMED_OUT) requests.timeOut(this.timeoutMs);
      else requests.abortSend();
    }
    slice.end();
    scope.release();
    // Withdraws a batch that still waits for capacity.
    if (isBlocked) scope.abort();
    return await requests.done;
  }

  async close(): Promise<void> {
    await this.inner.close();
    this.closing.abort();
  }

  status(): EndpointStatus {
    return this.inner.status();
  }
}

/** The requests of one batch. */
class Requests {
  /** The messages with their `correlation_id`, excluding those whose id is already pending. */
  readonly batch: MessageBatch;
  /** Resolves when all requests are settled. */
  readonly done: Promise<readonly Outcome[] | undefined>;
  private readonly topic: Topic;
  private readonly outcomes: (Outcome | undefined)[];
  private readonly waiting = new Map<number, string>();
  private finish!: (outcomes: readonly Outcome[] | undefined) => void;

  constructor(batch: MessageBatch, topic: Topic) {
    this.topic = topic;
    this.outcomes = new Array<Outcome | undefined>(batch.length);
    this.done = new Promise((resolve) => {
      this.finish = resolve;
    });
    const sent: Message[] = [];
    for (let i = 0; i < batch.length; i++) {
      const id = batch.metadata(i).get(CORRELATION_ID) ?? randomUUID();
      const registered = topic.replies.wait(id, {
        replied: (message) => this.settle(i, replied(message)),
        acknowledged: () => this.settle(i, ACCEPTED),
        nacked: () => {
          const reason = `its reader nacked the request "${id}"`;
          this.settle(i, failed(errors.REQUEST_FAILED({ target: topicTarget(topic), reason })));
        },
      });
      if (!registered) {
        const reason = `a request with the correlation_id "${id}" is already pending`;
        this.outcomes[i] = failed(errors.REJECTED({ target: topicTarget(topic), reason }));
        continue;
      }
      this.waiting.set(i, id);
      const request = batch.at(i).with({ metadata: { [CORRELATION_ID]: id } });
      topic.replies.requests.add(request.metadata);
      sent.push(request);
    }
    this.batch = batchOf(sent);
    if (sent.length === 0) this.end();
  }

  timeOut(ms: number): void {
    this.failEach((correlationId) =>
      errors.REQUEST_TIMEOUT(
        { target: topicTarget(this.topic), reason: `no reply to "${correlationId}" within ${ms} ms` },
        { hint: "raise `request_timeout_ms`, or check the route that reads the topic" },
      ),
    );
  }

  abortSend(): void {
    this.failEach((correlationId) =>
      errors.ABORTED({
        target: topicTarget(this.topic),
        reason: `the request "${correlationId}" has no reply yet`,
      }),
    );
  }

  fail(error: unknown): void {
    this.failEach(() => error);
  }

  private failEach(error: (correlationId: string) => unknown): void {
    for (const [index, id] of this.waiting) {
      this.topic.replies.delete(id);
      this.outcomes[index] = failed(error(id));
    }
    this.waiting.clear();
    this.end();
  }

  private settle(index: number, outcome: Outcome): void {
    if (!this.waiting.delete(index)) return;
    this.outcomes[index] = outcome;
    if (this.waiting.size === 0) this.end();
  }

  private end(): void {
    const outcomes = this.outcomes as readonly Outcome[];
    this.finish(outcomes.every((outcome) => outcome === ACCEPTED) ? undefined : outcomes);
  }
}
