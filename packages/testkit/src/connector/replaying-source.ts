import { batchOf, type Consumer, type Delivery, type EndpointStatus, endOfInput, type Message } from "@mqb/core/plugin";

/** An in-memory source that redelivers unacked messages in order, including after it is reopened. */
export class ReplayingSource implements Consumer {
  /** The number of acked messages. */
  acked = 0;
  private readonly queue: Message[];
  private readonly inFlight = new Set<Message>();
  private generation = 0;
  private allowed = Number.POSITIVE_INFINITY;

  private readonly draining: boolean;

  constructor(messages: readonly Message[], { draining = false } = {}) {
    this.draining = draining;
    this.queue = [...messages];
  }

  /** Limits the total number of distinct messages delivered. */
  allow(count: number): void {
    this.allowed = count;
  }

  async receive(max: number): Promise<Delivery> {
    if (this.draining && this.queue.length === 0) throw endOfInput();
    const capacity = Math.max(0, this.allowed - this.acked - this.inFlight.size);
    const messages = this.queue.splice(0, Math.min(max, capacity));
    const { generation } = this;
    for (const message of messages) this.inFlight.add(message);
    return {
      batch: batchOf(messages),
      commit: async (dispositions) => {
        if (generation !== this.generation) throw new Error("committed after close");
        const nacked = messages.filter((_, i) => dispositions?.[i]?.type === "nack");
        for (const message of messages) this.inFlight.delete(message);
        this.acked += messages.length - nacked.length;
        this.queue.unshift(...nacked);
      },
    };
  }

  async close(): Promise<void> {
    this.generation++;
    this.queue.unshift(...this.inFlight);
    this.inFlight.clear();
  }

  status(): EndpointStatus {
    return { healthy: true, target: "memory", pending: this.queue.length };
  }
}
