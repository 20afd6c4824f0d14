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
const MEMORY_TOLERANCE = 4 << 20;
const COUNT_TOLERANCE = 1;

const MEMORY = ["rss", "heapUsed", "external"] as const;
const COUNTS = ["handles", "fds"] as const;

/** The mean of each third. The first includes startup and warm-up. */
export function thirds(samples: readonly Sample[]): readonly Thirds[] {
  const size = Math.floor(samples.length / 3);
  const mean = (metric: keyof Sample, third: number): number => {
    const part = samples.slice(third * size, third === 2 ? undefined : (third + 1) * size);
    return part.reduce((sum, sample) => sum + sample[metric], 0) / part.length;
  };
  return [...MEMORY, ...COUNTS].map((metric) => ({
    metric,
    means: [mean(metric, 0), mean(metric, 1), mean(metric, 2)],
  }));
}

/** Describes each kind of memory that grows. Too few samples also count as a failure. */
export function detectGrowth(samples: readonly Sample[]): string[] {
  if (samples.length < 9) return [`only ${samples.length} samples`];
  const late = samples.slice(Math.floor(samples.length / 3));
  return MEMORY.map((metric) => ({ metric, growth: growthOf(late.map((sample) => sample[metric])) }))
    .filter(({ growth }) => growth > MEMORY_TOLERANCE)
    .map(({ metric, growth }) => `${metric} grew by ${Math.round(growth)} in the last two thirds`);
}

/**
 * Describes the handles and files that an idle process has gained. Under load, the requests in flight and the outages
 * move these counts by more than ten, which would both hide a leak and fake one.
 */
export function detectLeaks(idleBefore: readonly Sample[], idleAfter: readonly Sample[]): string[] {
  return COUNTS.flatMap((metric) => {
    const [before, after] = [lowest(idleBefore, metric), lowest(idleAfter, metric)];
    return after - before > COUNT_TOLERANCE ? [`idle ${metric} grew from ${before} to ${after}`] : [];
  });
}

/** Even an idle process sometimes has a request in flight. */
export function lowest(samples: readonly Sample[], metric: keyof Sample): number {
  return Math.min(...samples.map((sample) => sample[metric]));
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
