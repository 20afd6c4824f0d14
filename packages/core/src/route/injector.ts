import { AbortScope } from "../contract/abort.ts";
import { ACK, type Disposition } from "../contract/disposition.ts";
import type { Consumer, Delivery } from "../contract/endpoint.ts";
import { NO_POSITIONS } from "../contract/position.ts";
import { batchOf } from "../message/batch.ts";
import type { Message } from "../message/message.ts";

interface Injected {
  readonly message: Message;
  settle(disposition: Disposition): void;
}

/** Inserts messages between a route's source and its input middlewares, for one connection. */
export class Injector {
  private readonly queue: Injected[] = [];
  private readonly unsettled = new Set<Injected>();
  /** Interrupts the source's `receive`. Reused until it aborts, so that a batch costs no listener. */
  private reading: { readonly outer: AbortSignal; readonly scope: AbortScope } | undefined;

  /** Resolves with the disposition that the source would have received. A nacked message is not redelivered. */
  send(message: Message): Promise<Disposition> {
    return new Promise((resolve) => {
      const settle = (disposition: Disposition): void => {
        this.unsettled.delete(injected);
        resolve(disposition);
      };
      const injected = { message, settle };
      this.unsettled.add(injected);
      this.queue.push(injected);
      this.reading?.scope.abort();
    });
  }

  /** Nacks the messages that have not been settled. */
  close(error: unknown): void {
    for (const injected of this.unsettled) injected.settle({ type: "nack", error });
  }

  wrap(source: Consumer): Consumer {
    return {
      receive: (max, signal) => this.receive(source, max, signal),
      close: () => source.close(),
      ...(source.status && { status: () => source.status!() }),
    };
  }

  private async receive(source: Consumer, max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.queue.length === 0) {
      const interrupt = this.interruptible(signal);
      try {
        return await source.receive(max, interrupt);
      } catch (error) {
        if (signal.aborted || !interrupt.aborted || (error as Error | undefined)?.name !== "AbortError") throw error;
      }
    }
    const { message, settle } = this.queue.shift()!;
    const batch = Object.assign(batchOf([message]), { positions: NO_POSITIONS });
    return { batch, commit: async (dispositions) => settle(dispositions?.[0] ?? ACK) };
  }

  private interruptible(outer: AbortSignal): AbortSignal {
    if (outer.aborted) return outer;
    if (this.reading?.outer !== outer || this.reading.scope.signal.aborted) {
      this.reading?.scope.release();
      this.reading = { outer, scope: new AbortScope(outer) };
    }
    return this.reading.scope.signal;
  }
}
