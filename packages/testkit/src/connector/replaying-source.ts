import { batchOf, type Consumer, type Delivery, type EndpointStatus, endOfInput, type Message } from "@mqb/core/plugin";

/** An in-memory source that redelivers unacked messages in order, including after it is reopened. */
export class ReplayingSource implements Consumer {
  /** The number of acked messages. */
  acked = 0;
  private readonly waiting: Message[];
  private readonly taken = new Set<Message>();
  private opening = 0;
  private allowed = Number.POSITIVE_INFINITY;

  private readonly draining: boolean;

  constructor(messages: readonly Message[], { draining = false } = {}) {
    this.draining = draining;
    this.waiting = [...messages];
  }

  /** Limits the total number of distinct messages delivered. */
  allow(count: number): void {
    this.allowed = count;
  }

  async receive(max: number): Promise<Delivery> {
    if (this.draining && this.waiting.length === 0) throw endOfInput();
    const room = Math.max(0, this.allowed - this.acked - this.taken.size);
    const messages = this.waiting.splice(0, Math.min(max, room));
    const { opening } = this;
    for (const message of messages) this.taken.add(message);
    return {
      batch: batchOf(messages),
      commit: async (dispositions) => {
        if (opening !== this.opening) throw new Error("committed after close");
        const back = messages.filter((_, i) => dispositions?.[i]?.type === "nack");
        for (const message of messages) this.taken.delete(message);
        this.acked += messages.length - back.length;
        this.waiting.unshift(...back);
      },
    };
  }

  async close(): Promise<void> {
    this.opening++;
    this.waiting.unshift(...this.taken);
    this.taken.clear();
  }

  status(): EndpointStatus {
    return { healthy: true, target: "memory", pending: this.waiting.length };
  }
}
