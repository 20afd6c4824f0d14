import {
  batchOf,
  type Consumer,
  type Delivery,
  EMPTY_DELIVERY,
  endOfInput,
  type InputCapabilities,
  idFromText,
  Message,
  type MessageBatch,
  Notifier,
  type OpenContext,
  type SourceBacklog,
} from "@mqb/sdk";
import { integer } from "@mqb/testkit";
import type { Reading, Scenario } from "./scenario.ts";
import { type Process, START, type World } from "./world.ts";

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
  protected readonly scenario: Scenario;
  /** The waiting reads. */
  private readonly readers = new Set<() => void>();

  constructor(world: World, scenario: Scenario) {
    this.world = world;
    this.scenario = scenario;
  }

  abstract append(reading: Reading): void;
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

  protected wake(): void {
    for (const wake of this.readers) wake();
  }
}

export function batchFrom(readings: readonly Reading[]): MessageBatch {
  return batchOf(
    readings.map(({ id, kind, time, key, value }) => {
      // An invalid message has either no row, or a row and no usable value.
      const defect = kind === "invalid" && (id % 2 ? { key: undefined } : { value: "none" });
      const payload = JSON.stringify({ id, at: START + time, key, value, ...defect });
      return new Message(payload, undefined, idFromText(String(id + 1)));
    }),
  );
}

export function idsOf(readings: readonly Reading[]): string {
  return readings.map(({ id }) => `#${id}`).join(" ");
}
