/** Selects the calls that fail: the nth call, starting at 1, or all of them. */
export class Trigger {
  private readonly number: number | undefined;
  private calls = 0;

  constructor(number: number | undefined) {
    this.number = number;
  }

  /** Counts a call and returns whether it fails. */
  fires(): boolean {
    this.calls += 1;
    return this.number === undefined || this.calls === this.number;
  }
}
