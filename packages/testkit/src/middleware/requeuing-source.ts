import { batchOf, type Consumer, type Delivery, type EndpointStatus, endOfInput, type Message } from "@mqb/core/plugin";

/** A source that requeues nacked messages and ends when its queue is empty. */
export class RequeuingSource implements Consumer {
  /** The number of messages that were acked or replied to. */
  acked = 0;
  nacked = 0;
  /** Contract violations by the caller. */
  readonly violations: string[] = [];
  private readonly queue: Message[];
  private closed = false;

  constructor(messages: readonly Message[]) {
    this.queue = [...messages];
  }

  async receive(max: number): Promise<Delivery> {
    if (this.closed) this.violations.push("receive was called after close");
    if (this.queue.length === 0) throw endOfInput();
    const messages = this.queue.splice(0, max);
    let committed = false;
    return {
      batch: batchOf(messages),
      commit: async (dispositions) => {
        if (committed) this.violations.push("a delivery was committed twice");
        if (this.closed) this.violations.push("a delivery was committed after close");
        committed = true;
        if (dispositions && dispositions.length !== messages.length)
          this.violations.push(`${messages.length} messages were committed with ${dispositions.length} dispositions`);
        for (const [i, message] of messages.entries()) {
          if (dispositions?.[i]?.type === "nack") {
            this.nacked += 1;
            this.queue.push(message);
          } else this.acked += 1;
        }
      },
    };
  }

  async close(): Promise<void> {
    this.closed = true;
  }

  status(): EndpointStatus {
    return { healthy: true, target: "requeuing" };
  }
}
