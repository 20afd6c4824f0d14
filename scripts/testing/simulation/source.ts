import {
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  endOfInput,
  type InputCapabilities,
  type Message,
  type MessageBatch,
  Notifier,
  type OpenContext,
  type SourceBacklog,
} from "@mqb/sdk";
import { integer } from "@mqb/testkit";
import type { Process, World } from "./world.ts";

/** A message in a broker. */
export interface Entry {
  /** Numbers the messages in the order of their arrival. */
  readonly id: number;
  readonly partition: number;
  /** When it reaches the broker, relative to `START`. */
  readonly arrival: number;
}

export interface SourceSettings {
  /** Only a log uses these two. The lag is how long it takes to commit an acknowledged offset. */
  readonly partitions: number;
  readonly commitLagMs: number;
  messageOf(id: number): Message;
  /** Called when a route acknowledges a message, even if the broker then ignores that. */
  onAck?(id: number): void;
}

/** The side of a broker that serves one connection. */
export interface Subscription {
  /** Returns `undefined` if it has nothing now, and `"end"` if it has delivered all of its messages. */
  take(max: number): Delivery | "end" | undefined;
  close(): void;
}

/** A broker, which outlives processes and connections. */
export abstract class SimulatedSource {
  abstract readonly capabilities: Partial<InputCapabilities>;
  protected readonly world: World;
  protected readonly settings: SourceSettings;
  /** The waiting reads. */
  private readonly readers = new Set<() => void>();

  constructor(world: World, settings: SourceSettings) {
    this.world = world;
    this.settings = settings;
  }

  abstract append(entry: Entry): void;
  /** @param process The one that asks. */
  abstract backlog(process?: Process): SourceBacklog & { readonly messages: number };
  protected abstract subscribe(process: Process, context: OpenContext): Subscription;

  /** Only a log has a group and partitions. */
  rebalance(): void {}
  stall(_ms: number): void {}

  open(process: Process, context: OpenContext): Consumer {
    const subscription = this.subscribe(process, context);
    const changed = new Notifier(process);
    const wake = (): void => changed.notify();
    let isClosed = false;
    this.readers.add(wake);

    return {
      receive: async (max, signal) => {
        while (!signal.aborted && !isClosed) {
          const taken = subscription.take(Math.min(max, integer(this.world.random, 1, 6)));
          if (taken === "end" && context.drain) throw endOfInput();
          if (typeof taken === "object") {
            await process.step("source");
            const commit: Delivery["commit"] = async (dispositions) => {
              await process.step("source");
              if (isClosed) throw new Error("the source is closed");
              await taken.commit(dispositions);
            };
            return { batch: taken.batch, commit };
          }
          await changed.wait(signal);
          if (!process.isRunning) await process.step("source");
        }
        return EMPTY_DELIVERY;
      },
      close: async () => {
        isClosed = true;
        this.readers.delete(wake);
        subscription.close();
        wake();
      },
    };
  }

  /** Reports the acknowledged entries of a delivery, and returns the nacked ones. */
  protected settle(
    process: Process,
    entries: readonly Entry[],
    dispositions: readonly Disposition[] | undefined,
  ): Entry[] {
    const nacked = entries.filter((_, index) => dispositions?.[index]?.type === "nack");
    process.log(`settles ${idsOf(entries)}${nacked.length > 0 ? `, and nacks ${idsOf(nacked)}` : ""}`);
    for (const entry of entries) if (!nacked.includes(entry)) this.settings.onAck?.(entry.id);
    return nacked;
  }

  protected batchFrom(entries: readonly Entry[]): MessageBatch {
    return batchOf(entries.map(({ id }) => this.settings.messageOf(id)));
  }

  protected wake(): void {
    for (const wake of this.readers) wake();
  }
}

export function idsOf(entries: readonly Entry[]): string {
  return entries.map(({ id }) => `#${id}`).join(" ");
}
