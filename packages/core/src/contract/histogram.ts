/** Counts observations in fixed buckets, like a Prometheus histogram. */
export class Histogram {
  /** The inclusive upper bounds of the buckets, ascending. */
  readonly bounds: readonly number[];
  /** The observations per bucket, not cumulative. The last entry counts those above all bounds. */
  readonly counts: number[];
  count = 0;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Array<number>(bounds.length + 1).fill(0);
  }

  /** Records `value` as many `times`. */
  observe(value: number, times = 1): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > this.bounds[bucket]!) bucket++;
    this.counts[bucket]! += times;
    this.count += times;
    this.sum += value * times;
  }
}
