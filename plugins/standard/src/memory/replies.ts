import type { Message, Metadata } from "@mqb/sdk";

export const CORRELATION_ID = "correlation_id";

/** Callbacks of a request that waits for its reply. */
export interface PendingReply {
  replied(message: Message): void;
  /** The request was acked without a reply. */
  acknowledged(): void;
  /** The request failed and will not be redelivered. */
  nacked(): void;
}

/** The pending requests of a topic, by `correlation_id`. */
export class Replies {
  private readonly pending = new Map<string, PendingReply>();

  get size(): number {
    return this.pending.size;
  }

  /** Returns false if the id is already pending. */
  wait(correlationId: string, reply: PendingReply): boolean {
    if (this.pending.has(correlationId)) return false;
    this.pending.set(correlationId, reply);
    return true;
  }

  /** Removes a request without notifying it. */
  delete(correlationId: string): void {
    this.pending.delete(correlationId);
  }

  /** Removes and returns the pending request, so that it is notified once. */
  settle(request: Metadata): PendingReply | undefined {
    const id = request.get(CORRELATION_ID);
    if (id === undefined) return undefined;
    const reply = this.pending.get(id);
    if (reply) this.pending.delete(id);
    return reply;
  }
}
