/** Ten buckets per power of two keep quantiles within 4 % of the true value. */
const PER_OCTAVE = 10;
const MIN_SECONDS = 1e-9;
const OCTAVES = 44;

/** A fixed-size histogram of durations in seconds, from a nanosecond to hours. */
export class Durations {
  count = 0;
  /** The sum of all observations, in seconds. */
  sum = 0;
  private readonly buckets = new Float64Array(PER_OCTAVE * OCTAVES + 1);

  observe(seconds: number): void {
    this.count++;
    this.sum += seconds;
    this.buckets[bucketOf(seconds)]!++;
  }

  /** Returns the quantile for a fraction from 0 to 1, or 0 if there are no observations. */
  quantile(fraction: number): number {
    const rank = Math.max(1, Math.ceil(fraction * this.count));
    let below = 0;
    for (let i = 0; i < this.buckets.length; i++) {
      below += this.buckets[i]!;
      if (below >= rank) return midpointOf(i);
    }
    return 0;
  }
}

function bucketOf(seconds: number): number {
  if (!(seconds > MIN_SECONDS)) return 0;
  return Math.min(PER_OCTAVE * OCTAVES, Math.ceil(Math.log2(seconds / MIN_SECONDS) * PER_OCTAVE));
}

/** The geometric midpoint of a bucket, rounded because the last digits of powers differ between JavaScript engines. */
function midpointOf(bucket: number): number {
  return Number((bucket === 0 ? MIN_SECONDS : MIN_SECONDS * 2 ** ((bucket - 0.5) / PER_OCTAVE)).toPrecision(6));
}
