/** The new messages of one delivery, from receipt to commit. Their duplicates wait for it to settle. */
export class Reservation {
  readonly id: number;
  /** The number of its first entry. The others are consecutive. */
  readonly first: number;
  count = 0;
  isSettled = false;
  /** 1 for each new message that failed. Undefined if all were accepted. */
  private failed: Uint8Array | undefined;
  /** Created for the first waiter. */
  private settled: Promise<void> | undefined;
  private wake: (() => void) | undefined;

  constructor(id: number, first: number) {
    this.id = id;
    this.first = first;
  }

  settle(failed: Uint8Array | undefined): void {
    this.failed = failed;
    this.isSettled = true;
    this.wake?.();
  }

  /** Whether an entry's message was accepted. Valid once settled. */
  isAccepted(number: number): boolean {
    return this.failed?.[number - this.first] !== 1;
  }

  /** Call it only while the reservation is not settled. */
  whenSettled(): Promise<void> {
    this.settled ??= new Promise((resolve) => {
      this.wake = resolve;
    });
    return this.settled;
  }
}
