import type { Reading } from "./scenario.ts";
import { batchFrom, idsOf, SimulatedSource, type Subscription } from "./source.ts";
import type { Process } from "./world.ts";

/** A queue without positions. The messages that a connection has not acknowledged return to its front. */
export class SimulatedQueue extends SimulatedSource {
  readonly capabilities = {};
  private readonly waiting: Reading[] = [];
  private unacked = 0;

  append(reading: Reading): void {
    this.unacked += 1;
    this.enqueue([reading]);
  }

  backlog(): { readonly messages: number } {
    return { messages: this.unacked };
  }

  protected subscribe(process: Process): Subscription {
    const held = new Set<Reading>();
    const close = (): void => {
      if (held.size > 0) this.world.reached.add("requeued message");
      this.enqueue([...held]);
      held.clear();
    };
    process.onExit.push(close);

    return {
      take: (max) => {
        const readings = this.waiting.splice(0, max);
        if (readings.length === 0) return "end";
        process.log(`reads ${idsOf(readings)}`);
        for (const reading of readings) held.add(reading);

        return {
          batch: batchFrom(readings),
          commit: async (dispositions) => {
            const nacked = readings.filter((_, index) => dispositions?.[index]?.type === "nack");
            process.log(`settles ${idsOf(readings)} with ${nacked.length} nacks`);
            for (const reading of readings) held.delete(reading);
            this.unacked -= readings.length - nacked.length;
            this.enqueue(nacked);
          },
        };
      },
      close,
    };
  }

  private enqueue(readings: readonly Reading[]): void {
    this.waiting.push(...readings);
    this.waiting.sort((a, b) => a.id - b.id);
    this.wake();
  }
}
