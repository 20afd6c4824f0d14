import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { eventKinds, happen, settle } from "./events.ts";
import { judge, rowText, type Tally } from "./ledger.ts";
import type { OpenPair, Pair } from "./pairs/pair.ts";
import { type EventKind, type PlannedRound, plan } from "./plan.ts";
import { Product } from "./product.ts";

const BATCH = 64;
const COMMIT_LIMIT = 2;
const MOVES_WITHIN_MS = 60_000;
const LOOK_MS = 10;
/** On a loaded machine, a process takes seconds to connect. */
const OPEN_MS = 30_000;
/** Maximum time without progress. A server may redeliver in-flight messages only after a delay. */
const STANDS_STILL_MS = 120_000;

export interface CampaignOptions {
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

export interface CampaignResult {
  readonly pair: string;
  readonly seed: number;
  /** Rounds completed. */
  readonly rounds: number;
  readonly tally: Tally;
  /** Maximum number of duplicates allowed. */
  readonly bound: number;
  /** Event counts by kind. */
  readonly events: Readonly<Record<string, number>>;
  /** Events that occurred while rows were in flight. */
  readonly hits: number;
  readonly reconnects: number;
  /** Reasons for the failure; empty on success. */
  readonly faults: readonly string[];
  readonly seconds: number;
}

/** Runs the chaos test for one pair and accounts for every row. */
export async function runCampaign(pair: Pair, options: CampaignOptions): Promise<CampaignResult> {
  const folder = mkdtempSync(join(tmpdir(), "mqb-campaign-"));
  // Servers that run as other users store their data here.
  chmodSync(folder, 0o711);
  const began = performance.now();
  const undos: (() => unknown)[] = [];
  const ran = { pair: pair.name, seed: options.seed, rounds: options.rounds };
  const seconds = (): number => (performance.now() - began) / 1000;
  try {
    const open = await pair.open({ folder, defer: (undo) => void undos.push(undo) });
    const product = new Product(setup(open, folder, options.fault));
    undos.push(() => product.close());
    const run = new Run(open, product, options.log ?? (() => {}));
    const kinds = eventKinds(open.faults).filter((kind) => options.events?.includes(kind) ?? true);
    const until = performance.now() + 60_000 * (options.minutes ?? Number.POSITIVE_INFINITY);
    for (const round of plan(options.seed, options.rounds, kinds)) {
      if (performance.now() > until) break;
      await run.round(round);
    }
    await run.end();
    const tally = judge(run.rows, await open.sink.arrivals(), open.order);
    const bound = run.bound();
    return {
      ...ran,
      rounds: run.rounds,
      tally,
      bound,
      events: run.counts,
      hits: run.hits,
      reconnects: product.reconnects,
      faults: [...faultsOf(tally, bound), ...missed(run.hits, run.rounds), ...product.complaints],
      seconds: seconds(),
    };
  } catch (error) {
    // A setup failure, such as a server that does not start.
    const faults = [`the test harness failed: ${(error as Error).message}`];
    return {
      ...ran,
      tally: judge(0, [], "none"),
      bound: 0,
      events: {},
      hits: 0,
      reconnects: 0,
      faults,
      seconds: seconds(),
    };
  } finally {
    for (const undo of undos.reverse()) await undo();
    if (options.keep) options.log?.(`kept ${folder}`);
    else rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Describes the violations in a tally. */
export function faultsOf(tally: Tally, bound: number): string[] {
  const { lost, foreign, doubled, doubledRows, reordered, examples } = tally;
  const found: string[] = [];
  if (lost > 0) found.push(`${lost} rows lost`);
  if (foreign > 0) found.push(`${foreign} corrupt or unknown lines`);
  if (doubled > bound) found.push(`${doubled} rows came twice, ${bound} may (rows ${doubledRows?.join(" to ")})`);
  if (reordered > 0) found.push(`${reordered} rows out of order`);
  return found.length > 0 ? [...found, ...examples] : found;
}

/** Events on an idle route prove nothing. */
function missed(hits: number, rounds: number): string[] {
  return hits < rounds / 2 ? [`only ${hits} of ${rounds} events came while rows were moving`] : [];
}

function setup(open: OpenPair, folder: string, fault: string | undefined): ConstructorParameters<typeof Product>[0] {
  const broken = fault === undefined ? [] : [join(import.meta.dirname, "..", "faults", `${fault}.mjs`)];
  const breaking = fault === undefined ? [] : [{ [fault.replaceAll("-", "_")]: {} }];
  return {
    folder,
    plugins: [...open.plugins, ...broken],
    route: (draining) => ({
      concurrency: open.concurrency,
      batch_size: BATCH,
      commit_concurrency_limit: COMMIT_LIMIT,
      reconnect_interval_ms: 100,
      startup_timeout_ms: OPEN_MS,
      input: { ...open.input, middlewares: [...(open.inputMiddlewares ?? []), ...breaking] },
      output: { ...open.output, middlewares: [...(open.outputMiddlewares ?? []), ...slow(draining)] },
    }),
  };
}

/** Slows the route so that events occur while rows are in flight. */
function slow(draining: boolean): object[] {
  return draining ? [] : [{ delay: { delay_ms: 12 } }];
}

class Run {
  rows = 0;
  rounds = 0;
  hits = 0;
  readonly counts: Record<string, number> = {};
  private readonly open: OpenPair;
  private readonly product: Product;
  private readonly log: (line: string) => void;

  constructor(open: OpenPair, product: Product, log: (line: string) => void) {
    this.open = open;
    this.product = product;
    this.log = log;
  }

  async round({ rows: planned, event }: PlannedRound): Promise<void> {
    const { open, product } = this;
    const rows = Math.ceil(planned * (open.share ?? 1));
    const before = await open.sink.progress();
    await open.source.append(Array.from({ length: rows }, (_, i) => rowText(this.rows + i)));
    this.rows += rows;
    await product.start();
    if (await this.moves(before)) {
      this.hits++;
      await wait(event.afterMs);
    }
    this.counts[event.kind] = (this.counts[event.kind] ?? 0) + 1;
    await happen(event, product, open.faults);
    if (++this.rounds % 20 === 0) this.log(`${this.rounds} rounds, ${this.rows} rows in`);
  }

  /** Clears all faults and drains the source. */
  async end(): Promise<void> {
    const { open, product } = this;
    await settle(open.faults);
    const standsStill = this.standstill();
    if (!open.source.isEmpty) return product.drain(standsStill);
    await product.start();
    while (!(await open.source.isEmpty())) {
      if (await standsStill()) {
        product.complaints.push("the route stalled before the source was empty");
        break;
      }
      await wait(100);
      await product.start();
    }
    await product.terminate();
  }

  /** Returns a check for a lack of progress. A large backlog alone does not trigger it. */
  private standstill(): () => Promise<boolean> {
    let last = { progress: Number.NaN, at: performance.now() };
    return async () => {
      const progress = await this.open.sink.progress();
      if (progress !== last.progress) last = { progress, at: performance.now() };
      return performance.now() - last.at > STANDS_STILL_MS;
    };
  }

  /** Each event and reconnect may duplicate the rows in flight. A graceful shutdown may not. */
  bound(): number {
    const { open, product, counts } = this;
    if (!open.mayDouble) return open.doubledByEnds?.() ?? 0;
    const asked = counts["terminate"] ?? 0;
    const events = Object.values(counts).reduce((sum, count) => sum + count, 0) - asked;
    return (events + product.reconnects) * (open.concurrency + COMMIT_LIMIT) * BATCH + (open.doubledByEnds?.() ?? 0);
  }

  private async moves(before: number): Promise<boolean> {
    const deadline = performance.now() + MOVES_WITHIN_MS;
    while ((await this.open.sink.progress()) <= before) {
      if (performance.now() > deadline) return false;
      await wait(LOOK_MS);
    }
    return true;
  }
}
