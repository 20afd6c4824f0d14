const LENGTH = 10_000;
const TIMES = 20;
/** The allowed slowdown for 20 times the input. Linear time gives about 20, quadratic time 400. */
export const MAX_GROWTH = 120;

/** CPU time includes other test threads, so the fastest of several runs is used. */
const RUNS = 6;

/** CPU time, which excludes other processes. */
function milliseconds(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return Math.max(1, (user + system) / 1000);
}

/** The slowdown for 20 times the input. Stops measuring once it is below `MAX_GROWTH`. */
export function growth(work: (text: string) => unknown, unit: string, tail: string): number {
  const long = (length: number) => `${unit.repeat(Math.ceil(length / unit.length))}${tail}`;
  const once = () => milliseconds(() => work(long(TIMES * LENGTH)));
  // Run the long input first to warm up the JIT compiler.
  let fastest = once();
  const short = Math.min(...Array.from({ length: RUNS }, () => milliseconds(() => work(long(LENGTH)))));
  for (let run = 1; run < RUNS && fastest / short >= MAX_GROWTH; run++) fastest = Math.min(fastest, once());
  return fastest / short;
}

/** For timing tests on a busy machine. */
export const TIMEOUT_MS = 180_000;
