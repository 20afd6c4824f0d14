import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { clearFaults, eventKinds, injectEvent } from "./events.ts";
import { verifyLastValues } from "./last-values.ts";
import { MqbProcess } from "./mqb-process.ts";
import type { OpenPair, Pair } from "./pairs/pair.ts";
import { type EventKind, type PlannedRound, plan } from "./plan.ts";
import { type RowCounts, rowText, verifyRows } from "./verify.ts";

const BATCH = 64;
const COMMIT_LIMIT = 2;
const PROGRESS_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 10;
/** On a loaded machine, a process takes seconds to connect. */
const STARTUP_TIMEOUT_MS = 30_000;
/** Maximum time without progress. A server may redeliver in-flight messages only after a delay. */
const STALL_TIMEOUT_MS = 120_000;

export interface ChaosOptions {
  readonly rounds: number;
  readonly seed: number;
  /** No round starts after this many minutes. Default: no limit. */
  readonly minutes?: number;
  /** The events to choose from. Default: all that apply. */
  readonly events?: readonly EventKind[];
  /** An input middleware from `faults/`, whose damage the test must detect. */
  readonly fault?: string;
  /** Keep the working directory and print its path. */
  readonly keep?: boolean;
  readonly log?: (line: string) => void;
}

export interface ChaosResult {
  readonly pair: string;
  readonly seed: number;
  /** Rounds completed. */
  readonly rounds: number;
  readonly rowCounts: RowCounts;
  /** Maximum number of duplicates allowed. */
  readonly maxDuplicates: number;
  /** Event counts by kind. */
  readonly events: Readonly<Record<string, number>>;
  /** Events that occurred while rows were in flight. */
  readonly eventsUnderLoad: number;
  readonly reconnects: number;
  /** Reasons for the failure; empty on success. */
  readonly failures: readonly string[];
  readonly seconds: number;
}

/** Runs the chaos test for one pair and accounts for every row. */
export async function runChaosTest(pair: Pair, options: ChaosOptions): Promise<ChaosResult> {
  const directory = mkdtempSync(join(tmpdir(), "mqb-chaos-"));
  // Servers that run as other users store their data here.
  chmodSync(directory, 0o711);
  const startedAt = performance.now();
  const cleanups: (() => unknown)[] = [];
  const identity = { pair: pair.name, seed: options.seed, rounds: options.rounds };
  const seconds = (): number => (performance.now() - startedAt) / 1000;
  try {
    const open = await pair.open({ directory, defer: (cleanup) => void cleanups.push(cleanup) });
    const mqb = new MqbProcess(setup(open, directory, options.fault));
    cleanups.push(() => mqb.close());
    const run = new Run(open, mqb, options.log ?? (() => {}));
    const kinds = eventKinds(open.faults).filter((kind) => options.events?.includes(kind) ?? true);
    const until = performance.now() + 60_000 * (options.minutes ?? Number.POSITIVE_INFINITY);
    for (const round of plan(options.seed, options.rounds, kinds)) {
      if (performance.now() > until) break;
      await run.round(round);
    }
    await run.end();
    const stored = await open.sink.readAll();
    const rowCounts =
      open.order === "last value" ? verifyLastValues(run.rows, stored) : verifyRows(run.rows, stored, open.order);
    const maxDuplicates = run.maxDuplicates();
    return {
      ...identity,
      rounds: run.rounds,
      rowCounts,
      maxDuplicates,
      events: run.counts,
      eventsUnderLoad: run.eventsUnderLoad,
      reconnects: mqb.reconnects,
      failures: [
        ...describeViolations(rowCounts, maxDuplicates),
        ...checkCoverage(run.eventsUnderLoad, run.rounds),
        ...mqb.failures,
      ],
      seconds: seconds(),
    };
  } catch (error) {
    // A setup failure, such as a server that does not start.
    const failures = [`the test harness failed: ${(error as Error).message}`];
    return {
      ...identity,
      rowCounts: verifyRows(0, [], "none"),
      maxDuplicates: 0,
      events: {},
      eventsUnderLoad: 0,
      reconnects: 0,
      failures,
      seconds: seconds(),
    };
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup();
    if (options.keep) options.log?.(`kept ${directory}`);
    else rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Describes the violations in the row counts. */
export function describeViolations(rowCounts: RowCounts, maxDuplicates: number): string[] {
  const { lost, corrupt, duplicates, duplicateRange, reordered, examples } = rowCounts;
  const found: string[] = [];
  if (lost > 0) found.push(`${lost} rows lost`);
  if (corrupt > 0) found.push(`${corrupt} corrupt or unknown lines`);
  if (duplicates > maxDuplicates)
    found.push(`${duplicates} duplicates exceed the limit of ${maxDuplicates} (rows ${duplicateRange?.join(" to ")})`);
  if (reordered > 0) found.push(`${reordered} rows out of order`);
  return found.length > 0 ? [...found, ...examples] : found;
}

/** Events on an idle route prove nothing. */
function checkCoverage(eventsUnderLoad: number, rounds: number): string[] {
  return eventsUnderLoad < rounds / 2
    ? [`only ${eventsUnderLoad} of ${rounds} events occurred while rows were in flight`]
    : [];
}

function setup(
  open: OpenPair,
  directory: string,
  fault: string | undefined,
): ConstructorParameters<typeof MqbProcess>[0] {
  const faultPlugins = fault === undefined ? [] : [join(import.meta.dirname, "..", "faults", `${fault}.mjs`)];
  const faultMiddlewares = fault === undefined ? [] : [{ [fault.replaceAll("-", "_")]: {} }];
  return {
    directory,
    plugins: [...open.plugins, ...faultPlugins],
    route: (draining) => ({
      handler: open.handler,
      concurrency: open.concurrency,
      batch_size: BATCH,
      commit_concurrency_limit: COMMIT_LIMIT,
      reconnect_interval_ms: 100,
      startup_timeout_ms: STARTUP_TIMEOUT_MS,
      input: { ...open.input, middlewares: [...(open.inputMiddlewares ?? []), ...faultMiddlewares] },
      output: { ...open.output, middlewares: [...(open.outputMiddlewares ?? []), ...throttle(draining)] },
    }),
  };
}

/** Slows the route so that events occur while rows are in flight. */
function throttle(draining: boolean): object[] {
  return draining ? [] : [{ delay: { delay_ms: 12 } }];
}

class Run {
  rows = 0;
  rounds = 0;
  eventsUnderLoad = 0;
  readonly counts: Record<string, number> = {};
  private readonly open: OpenPair;
  private readonly mqb: MqbProcess;
  private readonly log: (line: string) => void;

  constructor(open: OpenPair, mqb: MqbProcess, log: (line: string) => void) {
    this.open = open;
    this.mqb = mqb;
    this.log = log;
  }

  async round({ rows: planned, event }: PlannedRound): Promise<void> {
    const { open, mqb } = this;
    const rows = Math.ceil(planned * (open.rowScale ?? 1));
    const before = await open.sink.progress();
    await open.source.append(Array.from({ length: rows }, (_, i) => rowText(this.rows + i)));
    this.rows += rows;
    await mqb.start();
    if (await this.waitForProgress(before)) {
      this.eventsUnderLoad++;
      await wait(event.delayMs);
    }
    this.counts[event.kind] = (this.counts[event.kind] ?? 0) + 1;
    await injectEvent(event, mqb, open.faults);
    if (++this.rounds % 20 === 0) this.log(`${this.rounds} rounds, ${this.rows} rows in`);
  }

  /** Clears all faults and drains the source. */
  async end(): Promise<void> {
    const { open, mqb } = this;
    await clearFaults(open.faults);
    const isStalled = this.stallDetector();
    if (!open.source.isEmpty) return mqb.drain(isStalled);
    await mqb.start();
    while (!(await open.source.isEmpty())) {
      if (await isStalled()) {
        mqb.failures.push("the route stalled before the source was empty");
        break;
      }
      await wait(100);
      await mqb.start();
    }
    await mqb.terminate();
  }

  /** Returns a check for a lack of progress. A large backlog alone does not trigger it. */
  private stallDetector(): () => Promise<boolean> {
    let last = { progress: Number.NaN, at: performance.now() };
    return async () => {
      const progress = await this.open.sink.progress();
      if (progress !== last.progress) last = { progress, at: performance.now() };
      return performance.now() - last.at > STALL_TIMEOUT_MS;
    };
  }

  /** Each event and reconnect may duplicate the rows in flight. A graceful shutdown may not. */
  maxDuplicates(): number {
    const { open, mqb, counts } = this;
    if (!open.allowsDuplicates) return open.externalDuplicates?.() ?? 0;
    const shutdowns = counts["terminate"] ?? 0;
    const events = Object.values(counts).reduce((sum, count) => sum + count, 0) - shutdowns;
    return (events + mqb.reconnects) * (open.concurrency + COMMIT_LIMIT) * BATCH + (open.externalDuplicates?.() ?? 0);
  }

  private async waitForProgress(before: number): Promise<boolean> {
    const deadline = performance.now() + PROGRESS_TIMEOUT_MS;
    while ((await this.open.sink.progress()) <= before) {
      if (performance.now() > deadline) return false;
      await wait(POLL_INTERVAL_MS);
    }
    return true;
  }
}
