/** Coordinates the two sides of a change log: the consumer waits for rows, and the producer waits for capacity. */
export class FlowControl {
  private onRows: (() => void) | undefined;
  private onCapacity: (() => void) | undefined;

  /** Resolves on `notifyRows`, or when the signal aborts. */
  waitForRows(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        signal.removeEventListener("abort", wake);
        resolve();
      };
      this.onRows = wake;
      signal.addEventListener("abort", wake, { once: true });
    });
  }

  waitForCapacity(): Promise<void> {
    return new Promise((resolve) => {
      this.onCapacity = resolve;
    });
  }

  notifyRows(): void {
    const { onRows } = this;
    this.onRows = undefined;
    onRows?.();
  }

  /** Returns whether the producer was waiting. */
  notifyCapacity(): boolean {
    const { onCapacity } = this;
    this.onCapacity = undefined;
    onCapacity?.();
    return onCapacity !== undefined;
  }
}
