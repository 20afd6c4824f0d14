/** A sample of mqb's resource usage, in bytes and counts. */
export interface Sample {
  readonly rss: number;
  readonly heapUsed: number;
  readonly external: number;
  readonly handles: number;
  readonly fds: number;
  /** CPU seconds since startup. */
  readonly cpu: number;
}

/** The mean of a metric in each third of the run. */
export interface Thirds {
  readonly metric: keyof Sample;
  readonly means: readonly [number, number, number];
}

/** Allowed growth over the last two thirds, by linear regression. */
const TOLERANCE: Partial<Record<keyof Sample, number>> = { rss: 4 << 20, heapUsed: 4 << 20, external: 4 << 20 };
const COUNT_TOLERANCE = 1;

export const METRICS = ["rss", "heapUsed", "external", "handles", "fds"] as const;

/** The mean of each third. The first includes startup and warm-up. */
export function thirds(samples: readonly Sample[]): readonly Thirds[] {
  const size = Math.floor(samples.length / 3);
  const mean = (metric: keyof Sample, third: number): number => {
    const part = samples.slice(third * size, third === 2 ? undefined : (third + 1) * size);
    return part.reduce((sum, sample) => sum + sample[metric], 0) / part.length;
  };
  return METRICS.map((metric) => ({ metric, means: [mean(metric, 0), mean(metric, 1), mean(metric, 2)] }));
}

/** Describes each metric that grows. Too few samples also count as a failure. */
export function detectGrowth(samples: readonly Sample[]): string[] {
  if (samples.length < 9) return [`only ${samples.length} samples`];
  const late = samples.slice(Math.floor(samples.length / 3));
  return METRICS.map((metric) => ({ metric, growth: growthOf(late.map((sample) => sample[metric])) }))
    .filter(({ metric, growth }) => growth > (TOLERANCE[metric] ?? COUNT_TOLERANCE))
    .map(({ metric, growth }) => `${metric} grew by ${Math.round(growth)} in the last two thirds`);
}

/** How much the regression line of values at even intervals rises from the first to the last one. */
function growthOf(values: readonly number[]): number {
  const middle = (values.length - 1) / 2;
  let [sum, squares] = [0, 0];
  for (const [n, value] of values.entries()) {
    sum += (n - middle) * value;
    squares += (n - middle) ** 2;
  }
  return (2 * middle * sum) / squares;
}
