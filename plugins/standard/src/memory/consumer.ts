import {
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  type EndpointStatus,
  errors,
  type Logger,
  type MessageBatch,
  type Metadata,
  type OpenContext,
  onAbort,
} from "@mqb/sdk";
import { range } from "../batch/join.ts";
import type { BatchSource, Slot, Waiter } from "./queue.ts";
import { CORRELATION_ID, DONE, type Topic, topicTarget } from "./topic.ts";

/** After this many consecutive nacks, a message is requeued at the back so that it cannot block the others. */
const MAX_FRONT_REQUEUES = 3;

interface MemoryConsumerSettings {
  readonly enableNack: boolean;
  readonly log: Logger;
  /** While the route closes, nacked messages are kept for `close`, which requeues all deliveries in their order. */
  readonly closing?: OpenContext["closing"];
  /** Nacked messages always return to the front. */
  readonly keepsOrder?: boolean | undefined;
  /** Called for each reply without a pending request. Default: log at debug level. */
  readonly onUnmatchedReply?: () => void;
}

/** The part of a topic that a consumer uses. */
type ReadTopic = Pick<Topic, "name" | "capacity" | "replies" | "readers"> & { readonly mode: string };

/**
 * Reads a topic. Batches are delivered as sent, and split only if they exceed the requested size.
 *
 * At most one `receive` waits, and the source hands it a batch synchronously, so no other consumer can take that batch
 * in between. With `enableNack`, a delivery is in `outstanding` until it is settled, or requeued by `close`.
 */
export class MemoryConsumer implements Consumer, Waiter {
  private readonly topic: ReadTopic;
  private readonly source: BatchSource;
  private readonly settings: MemoryConsumerSettings;
  /** Unsettled deliveries in order; tracked only if they can be requeued. */
  private readonly outstanding: Map<MemoryDelivery, Slot> | undefined;
  private waiting: ((delivery: Delivery) => void) | undefined;
  private max = 0;
  private signal: AbortSignal | undefined;
  private removeListener: (() => void) | undefined;
  private closed = false;

  constructor(topic: ReadTopic, source: BatchSource, settings: MemoryConsumerSettings) {
    this.topic = topic;
    this.source = source;
    this.settings = settings;
    this.outstanding = settings.enableNack ? new Map() : undefined;
    topic.readers += 1;
  }

  receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.closed) return Promise.reject(errors.CLOSED({ target: topicTarget(this.topic) }));
    const slot = this.source.take(max);
    if (slot) return Promise.resolve(this.deliver(slot));
    if (signal.aborted) return Promise.resolve(EMPTY_DELIVERY);
    this.watch(signal);
    return new Promise((resolve) => {
      this.max = max;
      this.waiting = resolve;
      this.source.addWaiter(this);
    });
  }

  wake(): void {
    if (!this.waiting) return;
    const slot = this.source.take(this.max);
    if (slot) this.resolveReceive(this.deliver(slot));
    else this.source.addWaiter(this);
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.topic.readers -= 1;
    this.watch(undefined);
    this.stopWaiting();
    if (this.outstanding)
      this.source.restore([...this.outstanding].flatMap(([delivery, slot]) => delivery.unsettledOf(slot)));
    this.outstanding?.clear();
    this.source.detach();
  }

  status(): EndpointStatus {
    return {
      healthy: !this.closed,
      target: this.topic.name,
      pending: this.source.messages,
      details: { mode: this.topic.mode, capacity_batches: this.topic.capacity },
    };
  }

  isRequest(metadata: Metadata): boolean {
    return this.topic.replies.requests.has(metadata);
  }

  /** @param isPart Whether the delivery stays open for the messages without a disposition. */
  settle(
    delivery: MemoryDelivery,
    dispositions: readonly (Disposition | undefined)[] | undefined,
    isPart = false,
  ): Promise<void> {
    if (this.outstanding && this.outstanding.get(delivery) !== delivery.slot) {
      const reason = "a batch was committed after it was requeued";
      return Promise.reject(errors.CLOSED({ target: `the consumer of ${topicTarget(this.topic)}`, reason }));
    }
    const { batch } = delivery;
    if (dispositions) {
      if (dispositions.length !== batch.length) {
        return Promise.reject(new TypeError(`${dispositions.length} dispositions for a batch of ${batch.length}`));
      }
      this.settleEach(delivery, dispositions);
    } else if (this.topic.replies.size > 0 && this.source.exclusive) {
      for (let i = 0; i < batch.length; i++) this.topic.replies.settle(batch.metadata(i))?.acknowledged();
    }
    if (isPart) delivery.settled = dispositions?.slice();
    else if (this.outstanding?.get(delivery) === delivery.slot) this.outstanding.delete(delivery);
    return DONE;
  }

  private settleEach(delivery: MemoryDelivery, dispositions: readonly (Disposition | undefined)[]): void {
    const { batch } = delivery;
    const { replies } = this.topic;
    const nacked: number[] = [];
    for (let i = 0; i < dispositions.length; i++) {
      const disposition = dispositions[i];
      if (!disposition || delivery.settled?.[i]) continue;
      if (disposition.type === "nack") nacked.push(i);
      else if (disposition.type === "reply") this.reply(batch, i, disposition);
      else if (replies.size > 0 && this.source.exclusive) replies.settle(batch.metadata(i))?.acknowledged();
    }
    if (nacked.length === 0) return;
    if (this.outstanding) this.requeue(delivery, nacked);
    else this.discard(batch, nacked);
  }

  private reply(batch: MessageBatch, index: number, { message }: Extract<Disposition, { type: "reply" }>): void {
    const request = batch.metadata(index);
    const waiting = this.topic.replies.settle(request);
    if (!waiting) {
      const { log, onUnmatchedReply } = this.settings;
      if (onUnmatchedReply) onUnmatchedReply();
      else log.debug(`no request is waiting for a reply on the memory topic ${this.topic.name}`);
      return;
    }
    const id = request.get(CORRELATION_ID)!;
    const metadata = message.metadata.has(CORRELATION_ID) ? {} : { [CORRELATION_ID]: id };
    waiting.replied(message.with({ metadata, id: batch.id(index) }));
  }

  private requeue(delivery: MemoryDelivery, nacked: readonly number[]): void {
    const { batch } = delivery;
    const nackCount = delivery.slot.nackCount + 1;
    const part = nacked.length === batch.length ? batch : batch.select(Uint32Array.from(nacked));
    const slot: Slot = { batch: part, from: 0, nackCount };
    if (this.settings.closing?.()?.stoppedReading) this.outstanding!.set(delivery, slot);
    else if (this.settings.keepsOrder || nackCount < MAX_FRONT_REQUEUES) this.source.restore([slot]);
    else this.source.append(slot);
  }

  private discard(batch: MessageBatch, nacked: readonly number[]): void {
    if (this.topic.replies.size === 0) return;
    for (const index of nacked) this.topic.replies.settle(batch.metadata(index))?.nacked();
  }

  private deliver(slot: Slot): MemoryDelivery {
    const delivery = new MemoryDelivery(slot, this);
    this.outstanding?.set(delivery, slot);
    return delivery;
  }

  private resolveReceive(delivery: Delivery): void {
    const resolve = this.waiting;
    this.waiting = undefined;
    resolve?.(delivery);
  }

  private stopWaiting(): void {
    this.source.cancel(this);
    this.resolveReceive(EMPTY_DELIVERY);
  }

  /** A route reuses its signal, so the listener is registered once instead of per call. */
  private watch(signal: AbortSignal | undefined): void {
    if (signal === this.signal) return;
    this.removeListener?.();
    this.removeListener = onAbort(signal, () => this.stopWaiting());
    this.signal = signal;
  }
}

class MemoryDelivery implements Delivery {
  readonly batch: MessageBatch;
  readonly slot: Slot;
  /** The argument of the last `commitPart`. */
  settled: readonly (Disposition | undefined)[] | undefined;
  private readonly consumer: MemoryConsumer;

  constructor(slot: Slot, consumer: MemoryConsumer) {
    this.batch = slot.batch;
    this.slot = slot;
    this.consumer = consumer;
  }

  commit(dispositions?: readonly Disposition[]): Promise<void> {
    return this.consumer.settle(this, dispositions);
  }

  commitPart(dispositions: readonly (Disposition | undefined)[]): Promise<void> {
    return this.consumer.settle(this, dispositions, true);
  }

  /** Removes the settled messages from the outstanding slot. One that a commit has replaced has only nacked messages. */
  unsettledOf(slot: Slot): Slot[] {
    const { settled } = this;
    if (!settled || slot !== this.slot) return [slot];
    const indexes = range(0, this.batch.length).filter((index) => !settled[index]);
    return indexes.length > 0 ? [{ ...slot, batch: this.batch.select(indexes) }] : [];
  }
}
