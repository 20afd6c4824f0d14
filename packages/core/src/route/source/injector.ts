import { AbortScope } from "../../contract/abort.ts";
import { ACK, type Disposition, type Outcome } from "../../contract/disposition.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import { NO_POSITIONS } from "../../message/position.ts";
import { batchOf, type MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";
import { type Accounting, type AccountingSnapshot, type Settlement, SETTLEMENT_OF } from "../status/accounting.ts";

/** The result of an injected message. */
export type Injection = Disposition & {
  /** Absent if an input middleware replaced the message, and its successors cannot be told from other messages. */
  readonly settlement?: Settlement | undefined;
};

const ACKED: readonly Settlement[] = [...Object.values(SETTLEMENT_OF), "rejected", "dropped", "postponed", "merged"];

interface Injected {
  readonly message: Message;
  /** The route's counters when the message entered the input middlewares. */
  before?: AccountingSnapshot;
  /** Set if the input middlewares removed it. */
  removal?: Settlement | undefined;
  /** Set if it reached the output with its id. */
  outcome?: Settlement | undefined;
  settle(disposition: Disposition): void;
}

/**
 * Inserts messages between a route's source and its input middlewares, for one connection.
 *
 * A message is queued → received → settled. Queuing one interrupts the source's `receive`, and it then forms a batch of its own.
 *
 * Invariant: every message is settled, at the latest by `close`.
 */
export class Injector {
  private readonly queue: Injected[] = [];
  private readonly unsettled = new Set<Injected>();
  /** Interrupts the source's `receive`. Reused until it aborts, so that a batch costs no listener. */
  private reading: { readonly outer: AbortSignal; readonly scope: AbortScope } | undefined;
  private readonly accounting: Accounting;
  /** The injected message that the latest `receive` returned. */
  private latest: Injected | undefined;

  constructor(accounting: Accounting) {
    this.accounting = accounting;
  }

  /** Resolves with the disposition that the source would have received. A nacked message is not redelivered. */
  send(message: Message): Promise<Injection> {
    return new Promise((resolve) => {
      const settle = (disposition: Disposition): void => {
        this.unsettled.delete(injected);
        resolve({ ...disposition, settlement: this.settlementOf(injected, disposition) });
      };
      const injected: Injected = { message, settle };
      this.unsettled.add(injected);
      this.queue.push(injected);
      this.reading?.scope.abort();
    });
  }

  /** Whether a batch has only injected messages, whose sender waits for the result and retries by itself. */
  isInjected(batch: MessageBatch): boolean {
    if (this.latest && batch.positions === NO_POSITIONS) return true;
    return batch.length === 1 && [...this.unsettled].some(({ message }) => message.id === batch.id(0));
  }

  /** Looks for the injected messages in a batch that the output has processed. Of several parts, an undelivered one counts. */
  published(batch: MessageBatch, outcomes: readonly Outcome[] | undefined): void {
    if (this.unsettled.size === 0) return;
    for (const injected of this.unsettled) {
      for (let index = 0; injected.before && index < batch.length; index++) {
        if (batch.id(index) !== injected.message.id) continue;
        const type = outcomes?.[index]?.type ?? "accepted";
        if (type !== "failed" && (type !== "accepted" || !injected.outcome)) injected.outcome = SETTLEMENT_OF[type];
      }
    }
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
    if (this.latest) {
      // Check now whether a middleware has removed the previous message, before later ones change the counters.
      const counter = this.onlyIncrease(this.latest);
      if (counter === "filtered" || counter === "deduplicated" || counter === "merged") this.latest.removal = counter;
      this.latest = undefined;
    }
    if (this.queue.length === 0) {
      const interrupt = this.interruptible(signal);
      try {
        return await source.receive(max, interrupt);
      } catch (error) {
        if (signal.aborted || !interrupt.aborted || (error as Error | undefined)?.name !== "AbortError") throw error;
      }
    }
    this.latest = this.queue.shift()!;
    this.latest.before = this.accounting.snapshot();
    const { message, settle } = this.latest;
    const batch = Object.assign(batchOf([message]), { positions: NO_POSITIONS });
    return { batch, commit: async (dispositions) => settle(dispositions?.[0] ?? ACK) };
  }

  private settlementOf(injected: Injected, { type }: Disposition): Settlement | undefined {
    if (type === "nack") return "nacked";
    if (type === "reject") return "dropped";
    return injected.outcome ?? injected.removal ?? this.onlyIncrease(injected);
  }

  /** The counter that has increased since the message entered, if there is exactly one. */
  private onlyIncrease({ before }: Injected): Settlement | undefined {
    const increased = ACKED.filter((name) => before && this.accounting.get(name) > (before[name] ?? 0));
    return increased.length === 1 ? increased[0] : undefined;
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
