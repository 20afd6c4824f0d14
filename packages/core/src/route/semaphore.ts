/** Admits a fixed number of holders, in the order of their requests. `free` is positive only while no caller waits. */
export class Semaphore {
  private free: number;
  /** A set iterates in insertion order, and removes its first entry without moving the others. */
  private readonly waiting = new Set<() => void>();

  constructor(limit: number) {
    this.free = limit;
  }

  get hasWaiters(): boolean {
    return this.waiting.size > 0;
  }

  /** Returns a promise to await, or `undefined` if the caller is admitted immediately. */
  acquire(): Promise<void> | undefined {
    if (this.free === 0) return new Promise((resolve) => this.waiting.add(resolve));
    this.free -= 1;
    return undefined;
  }

  release(): void {
    const [next] = this.waiting;
    if (!next) {
      this.free += 1;
      return;
    }
    this.waiting.delete(next);
    next();
  }

  /** A task that need not wait starts synchronously. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    const queued = this.acquire();
    if (queued) await queued;
    try {
      return await task();
    } finally {
      this.release();
    }
  }
}
