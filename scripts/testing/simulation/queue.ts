import { type Entry, idsOf, SimulatedSource, type Subscription } from "./source.ts";
import type { Process } from "./world.ts";

/** A queue without positions. The messages that a connection has not acknowledged return to its front. */
export class SimulatedQueue extends SimulatedSource {
  readonly capabilities = {};
  private readonly waiting: Entry[] = [];
  private unacked = 0;

  append(entry: Entry): void {
    this.unacked += 1;
    this.enqueue([entry]);
  }

  backlog(): { readonly messages: number } {
    return { messages: this.unacked };
  }

  protected subscribe(process: Process): Subscription {
    const held = new Set<Entry>();
    const close = (): void => {
      if (held.size > 0) this.world.reached.add("requeued message");
      this.enqueue([...held]);
      held.clear();
    };
    process.onExit.push(close);

    return {
      take: (max) => {
        if (process.isDead) return undefined;
        const entries = this.waiting.splice(0, max);
        if (entries.length === 0) return "end";
        process.log(`reads ${idsOf(entries)}`);
        for (const entry of entries) held.add(entry);

        return {
          batch: this.batchFrom(entries),
          commit: async (dispositions) => {
            const nacked = this.settle(process, entries, dispositions);
            for (const entry of entries) held.delete(entry);
            this.unacked -= entries.length - nacked.length;
            this.enqueue(nacked);
          },
        };
      },
      close,
    };
  }

  private enqueue(entries: readonly Entry[]): void {
    this.waiting.push(...entries);
    this.waiting.sort((a, b) => a.id - b.id);
    this.wake();
  }
}
