/** The new messages of one delivery, from receipt to commit. Their duplicates wait for it to settle. */
export class Reservation {
  readonly id: number;
  /** The number of its first entry. The others are consecutive. */
  readonly first: number;
  count = 0;
  isSettled = false;
  /** 1 for each new message that failed. Undefined if all were accepted. */
  private failed: Uint8Array | undefined;
  private waiting: (() => void)[] | undefined;

  constructor(id: number, first: number) {
    this.id = id;
    this.first = first;
  }

  settle(failed: Uint8Array | undefined): void {
    this.failed = failed;
    this.isSettled = true;
    // Listeners remove themselves.
    for (const wake of [...(this.waiting ?? [])]) wake();
    this.waiting = undefined;
  }

  /** Whether an entry's message was accepted. Valid once settled. */
  isAccepted(number: number): boolean {
    return this.failed?.[number - this.first] !== 1;
  }

  /** Registers a listener and returns a function that removes it. */
  onSettled(wake: () => void): () => void {
    const waiting = (this.waiting ??= []);
    waiting.push(wake);
    return () => {
      const at = waiting.indexOf(wake);
      if (at >= 0) waiting.splice(at, 1);
    };
  }
}
