import { Semaphore } from "./semaphore.ts";

/**
 * Limits the concurrent calls of one handler, and runs the calls of each key one at a time in the order of submission.
 * It outlives connections, because a call that an aborted connection has abandoned may still be running.
 */
export class HandlerQueue {
  /** The maximum number of calls at a time. */
  readonly limit: number;
  private readonly slots: Semaphore;
  /** The latest call of each key that has not ended. */
  private readonly latest = new Map<string | undefined, Promise<unknown>>();

  constructor(limit: number) {
    this.limit = limit;
    this.slots = new Semaphore(limit);
  }

  /** Runs `call` in a free slot, after the earlier calls that share one of its keys. The call must not reject. */
  async run(keys: readonly (string | undefined)[], call: () => Promise<void>): Promise<void> {
    const start = () => this.slots.run(call);
    const earlier = new Set(keys.flatMap((key) => this.latest.get(key) ?? []));
    const ended = earlier.size === 0 ? start() : Promise.all(earlier).then(start);

    for (const key of keys) this.latest.set(key, ended);
    await ended;
    for (const key of keys) if (this.latest.get(key) === ended) this.latest.delete(key);
  }
}
