import { batchOf, type Consumer, type Delivery, endOfInput, type Message } from "@mqb/core/plugin";
import type { Random } from "@mqb/testkit";
import { connectionLost, type Faults } from "./faults.ts";
import type { Pipeline } from "./pipeline.ts";
import { type Entry, entriesOf, type Source } from "./source.ts";

/**
 * A source with cumulative commits: a commit covers all earlier messages, and a nack rewinds. Committing out of order
 * or after a nack therefore loses unacknowledged messages.
 */
export class OrderedSource implements Source {
  readonly entries: readonly Entry[];
  readonly violations: string[] = [];
  private readonly faults: Faults;
  private readonly chances: Pipeline["faults"];
  /** All earlier messages are committed. */
  private committed = 0;

  constructor(pipeline: Pipeline, faults: Faults, random: Random) {
    this.entries = entriesOf(pipeline, random);
    this.faults = faults;
    this.chances = pipeline.faults;
  }

  get waiting(): number {
    return this.entries.length - this.committed;
  }

  wasAcked(message: Message): boolean {
    return this.entries.findIndex((one) => one.message === message) < this.committed;
  }

  open(): Consumer {
    let next = this.committed;
    let closed = false;
    /** Incremented by a nack. Later batches in flight are redelivered, and their commits are ignored. */
    let generation = 0;
    return {
      receive: async (max): Promise<Delivery> => {
        if (this.faults.shouldFail(this.chances.brokenRead)) throw connectionLost();
        if (next === this.entries.length) throw endOfInput();
        const from = next;
        const delivered = this.entries.slice(from, from + max);
        next += delivered.length;
        const own = generation;
        return {
          batch: batchOf(delivered.map(({ message }) => message)),
          commitPart: async (dispositions) => {
            if (closed || own !== generation) return;
            while (dispositions[this.committed - from]) this.committed += 1;
          },
          commit: async (dispositions) => {
            if (closed || own !== generation) return;
            if (this.faults.shouldFail(this.chances.lostCommit)) throw connectionLost();
            if (from > this.committed) this.violations.push(`position ${from} was committed before ${this.committed}`);
            const nacked = delivered.findIndex((_, index) => dispositions?.[index]?.type === "nack");
            this.committed = from + (nacked < 0 ? delivered.length : nacked);
            if (nacked < 0) return;
            generation += 1;
            next = this.committed;
          },
        };
      },
      close: async () => {
        closed = true;
      },
    };
  }
}
