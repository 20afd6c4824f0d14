/**
 * Runs tasks one at a time in sequence order. Numbers start at 0 and have no gaps; each task calls `enter`, then
 * `leave`.
 */
export class Sequencer {
  private current = 0;
  private readonly waiting = new Map<number, () => void>();

  /** Returns a promise to await, or `undefined` if the task can run immediately. */
  enter(number: number): Promise<void> | undefined {
    if (number === this.current) return undefined;
    return new Promise((resolve) => this.waiting.set(number, resolve));
  }

  /** Releases the next task. */
  leave(number: number): void {
    if (number !== this.current) throw new Error(`sequencer: ${number} was released while ${this.current} is current`);
    this.current += 1;
    const next = this.waiting.get(this.current);
    if (next) {
      this.waiting.delete(this.current);
      next();
    }
  }
}
