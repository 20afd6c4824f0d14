/**
 * Limits the concurrent calls of one handler, and runs the tasks of each key one at a time in the order of submission.
 * It outlives connections, because a call that an aborted connection has abandoned may still be running.
 *
 * A task holds its keys across retries, but holds a slot only during a call. `free` is positive only while no call waits.
 */
export class HandlerQueue {
  private free: number;
  /** A set iterates in insertion order, and removes its first entry without moving the others. */
  private readonly waiting = new Set<() => void>();
  /** The latest task of each key that has not ended. */
  private readonly latest = new Map<string | undefined, Promise<void>>();

  constructor(limit: number) {
    this.free = limit;
  }

  /** Runs `task` after the earlier tasks that share one of its keys. The task must not reject. */
  async inOrder(keys: readonly (string | undefined)[], task: () => Promise<void>): Promise<void> {
    const earlier = new Set(keys.flatMap((key) => this.latest.get(key) ?? []));
    const ended = earlier.size === 0 ? task() : Promise.all(earlier).then(task);
    for (const key of keys) this.latest.set(key, ended);
    await ended;
    for (const key of keys) if (this.latest.get(key) === ended) this.latest.delete(key);
  }

  /** Runs `call` when a slot is free. */
  async withSlot<T>(call: () => Promise<T>): Promise<T> {
    if (this.free > 0) this.free -= 1;
    else await new Promise<void>((resolve) => this.waiting.add(resolve));
    try {
      return await call();
    } finally {
      const [next] = this.waiting;
      if (next) {
        this.waiting.delete(next);
        next();
      } else this.free += 1;
    }
  }
}
