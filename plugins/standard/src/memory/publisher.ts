import {
  type EndpointStatus,
  errors,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { type BlockedSend, DONE, type Topic, topicTarget } from "./topic.ts";
import { type WaitingSend, WaitingSends } from "./waiting-sends.ts";

type Context = Pick<OpenContext, "clock" | "log">;

/** Sends batches to a topic, blocking while it is full. */
export class MemoryPublisher implements Publisher {
  readonly topic: Topic;
  private readonly waiting: WaitingSends<BlockedSend & WaitingSend>;
  private readonly context: Context;
  private warned = false;
  private closed = false;

  constructor(topic: Topic, context: Context) {
    this.topic = topic;
    this.context = context;
    this.waiting = new WaitingSends(context.clock, {
      aborted: (sends) => this.reject(sends, this.fullError()),
      checkStall: () => {
        this.warnIfUnread();
        return !this.warned;
      },
    });
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    if (this.closed) return Promise.reject(errors.CLOSED({ target: topicTarget(this.topic) }));
    if (batch.length === 0 || this.topic.offer(batch)) return DONE;
    if (signal.aborted) return Promise.reject(this.fullError());
    return new Promise((resolve, reject) => {
      const accepted = (): void => {
        this.waiting.delete(send);
        resolve(undefined);
      };
      const send = { batch, signal, accepted, reject };
      this.waiting.add(send);
      this.topic.block(send);
    });
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.reject(this.waiting.clear(), errors.CLOSED({ target: topicTarget(this.topic) }));
  }

  status(): EndpointStatus {
    const { name, messages, capacity, mode } = this.topic;
    return { healthy: !this.closed, target: name, pending: messages, details: { mode, capacity_batches: capacity } };
  }

  private warnIfUnread(): void {
    const { name, capacity, readers } = this.topic;
    if (this.warned || readers > 0) return;
    this.warned = true;
    this.context.log.warn(
      `the memory topic ${name} is full (${capacity} batches), and no route of this process reads it: waiting`,
    );
  }

  /** Rejects blocked sends without enqueuing their batches. */
  private reject(sends: readonly (BlockedSend & WaitingSend)[], error: Error): void {
    for (const send of sends) {
      this.topic.unblock(send);
      this.waiting.delete(send);
      send.reject(error);
    }
  }

  private fullError(): Error {
    return errors.THROTTLED(
      { target: topicTarget(this.topic), reason: `stopped waiting for one of its ${this.topic.capacity} slots` },
      { hint: "check that a route that reads the topic is running" },
    );
  }
}
