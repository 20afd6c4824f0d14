import { createBridge, type Registry, type Route } from "@mqb/core";
import { silentLogger, within } from "@mqb/core/plugin";
import type { HostContext } from "../../context.ts";
import { type DeadLetterQueue, LetterLog, queuesOf, type Tally } from "./queue.ts";

const MIN_CHECK_INTERVAL_MS = 10_000;
/** A count is repeated without a sign of change after this time, for the letters of other replicas and expired ones. */
const MIN_RECOUNT_INTERVAL_MS = 60_000;
/** The pause after a check or a count, as a multiple of its duration. */
const PAUSE_FACTOR = 50;
const MAX_PAUSE_MS = 30 * 60_000;
const STOP_WAIT_MS = 1000;

interface Count extends Tally {
  /** The route's counter of dead-lettered messages before and after the letters were read. */
  readonly writtenBefore: number;
  readonly writtenAfter: number;
  /** Monotonic time. */
  readonly expiresAt: number;
}

interface State {
  count?: Count | undefined;
  /** Monotonic time. Infinite during a check, and if the route has no readable letters. */
  checkAt: number;
}

/**
 * The number of pending dead letters of each supervised route. `get` does no I/O: it adds the letters that the route has
 * written since the last count. When one is due, it starts a check in the background, which reads the journals and counts the
 * letters again only if something has changed or the count has expired.
 */
export class PendingCounts {
  private readonly context: HostContext;
  private readonly states = new WeakMap<Route, State>();
  private readonly checks = new Map<Promise<void>, AbortController>();

  constructor(context: HostContext) {
    this.context = context;
  }

  /** Returns `undefined` before the first count, and while the letters cannot be read. */
  get({ route, registry }: { readonly route?: Route; readonly registry: Registry }): number | undefined {
    if (!route) return undefined;
    const state = this.stateOf(route);
    if (this.context.clock.monotonic() >= state.checkAt) {
      state.checkAt = Number.POSITIVE_INFINITY;
      const controller = new AbortController();
      const check = this.check(route, registry, state, controller.signal).finally(() => this.checks.delete(check));
      this.checks.set(check, controller);
    }
    return state.count && state.count.pending + Math.max(0, writtenBy(route) - state.count.writtenAfter);
  }

  /** Call it before an operation reads all letters of a route, and its result afterward, to use what that has counted. */
  observe(route: Route, queues: readonly DeadLetterQueue[]): () => void {
    const finish = this.startCount(route);
    return () => {
      const state = this.stateOf(route);
      const tallies = queues.flatMap((queue) => (queue instanceof LetterLog && queue.tally) || []);
      if (tallies.length === queues.length) state.count = finish(tallies);
      else if (Number.isFinite(state.checkAt)) state.checkAt = 0;
    };
  }

  /** Aborts the checks in progress. An endpoint that does not respond cannot delay a shutdown. */
  async stop(): Promise<void> {
    for (const controller of this.checks.values()) controller.abort();
    await within(this.context.clock, STOP_WAIT_MS, Promise.all(this.checks.keys()));
  }

  private stateOf(route: Route): State {
    if (!this.states.has(route)) this.states.set(route, { checkAt: 0 });
    return this.states.get(route)!;
  }

  /** Never rejects. */
  private async check(route: Route, registry: Registry, state: State, signal: AbortSignal): Promise<void> {
    const { clock, bridgeOptions, cwd: baseDir } = this.context;
    const startedAt = clock.monotonic();
    const previous = state.count;
    let queues: DeadLetterQueue[] | undefined;
    let count: Count | undefined;
    try {
      const reader = createBridge({ ...bridgeOptions, registry, readOnly: true, log: silentLogger });
      queues = await queuesOf(route.plan, { reader, baseDir, signal }, this.context);
      const isCurrent = previous && (await this.isCurrent(previous, route, queues));
      count = isCurrent ? previous : await this.count(route, queues);
    } catch {
      // Listing the letters reports the error. One of the configuration is permanent.
      if (!queues) return;
    }
    // The count of an operation that has ended meanwhile is more recent.
    if (state.count === previous) state.count = count;
    state.checkAt = this.afterPause(startedAt, MIN_CHECK_INTERVAL_MS);
  }

  private async isCurrent(count: Count, route: Route, queues: readonly DeadLetterQueue[]): Promise<boolean> {
    if (this.context.clock.monotonic() >= count.expiresAt || writtenBy(route) !== count.writtenBefore) return false;
    let journaled = 0;
    for (const queue of queues) {
      if (!(queue instanceof LetterLog)) return false;
      journaled += (await queue.readJournal()).size;
    }
    return journaled === count.journaled;
  }

  private async count(route: Route, queues: readonly DeadLetterQueue[]): Promise<Count | undefined> {
    const finish = this.startCount(route);
    const tallies: Tally[] = [];
    for (const queue of queues) {
      const tally = await queue.count();
      if (!tally) return undefined;
      tallies.push(tally);
    }
    return finish(tallies);
  }

  private startCount(route: Route): (tallies: readonly Tally[]) => Count {
    const startedAt = this.context.clock.monotonic();
    const writtenBefore = writtenBy(route);
    return (tallies) => ({
      pending: tallies.reduce((sum, { pending }) => sum + pending, 0),
      journaled: tallies.reduce((sum, { journaled }) => sum + journaled, 0),
      writtenBefore,
      writtenAfter: writtenBy(route),
      expiresAt: this.afterPause(startedAt, MIN_RECOUNT_INTERVAL_MS),
    });
  }

  private afterPause(startedAt: number, minimumMs: number): number {
    const now = this.context.clock.monotonic();
    return now + Math.min(MAX_PAUSE_MS, Math.max(minimumMs, PAUSE_FACTOR * (now - startedAt)));
  }
}

function writtenBy(route: Route): number {
  return route.status().accounting.deadLettered;
}
