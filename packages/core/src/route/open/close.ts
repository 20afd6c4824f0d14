import { within } from "../../contract/abort.ts";
import type { Clock } from "../../util/clock.ts";
import type { Consumer, Publisher } from "../../contract/endpoint.ts";
import { describeError } from "../../errors/mqb-error.ts";
import { idleTimer } from "../../util/async.ts";
import type { OpenScope } from "./scope.ts";

/** The writes of dead letters by a source that has the only copy of its messages. */
export interface LetterWrites {
  readonly pending: Set<Promise<unknown>>;
  finished: number;
}

type RouteScope = Pick<OpenScope, "route" | "bridge"> & { readonly letterWrites?: LetterWrites };

export type Closable = Pick<Consumer | Publisher, "close">;

const CLOSE_TIMEOUT_MS = 2000;
const MAX_SAVING_MS = 20_000;

/**
 * Closes an endpoint with a timeout. Logs failures and never rejects. It also waits for `letterWrites`, and renews the timeout
 * for them, because a large buffer or a busy disk takes longer to save.
 */
export async function closeEndpoint(end: Closable, name: string, { bridge, letterWrites }: RouteScope): Promise<void> {
  const { log } = bridge;
  // Count only idle time, because a close can compute for seconds, as SQLite's does with a large heap.
  const clock: Clock = { ...bridge.clock, timer: (ms, callback) => idleTimer(bridge.clock, ms, callback) };
  const closed = (async () => {
    await end.close();
    if (letterWrites) await Promise.allSettled(letterWrites.pending);
  })();
  let waitedMs = 0;
  try {
    for (let isSaving = true; isSaving && waitedMs < MAX_SAVING_MS; waitedMs += CLOSE_TIMEOUT_MS) {
      const finishedBefore = letterWrites?.finished;
      if (await within(clock, CLOSE_TIMEOUT_MS, closed)) return;
      isSaving = Boolean(letterWrites?.pending.size) || letterWrites?.finished !== finishedBefore;
    }
    log.warn(`the ${name} did not close within ${waitedMs} ms`);
  } catch (error) {
    log.warn(`closing the ${name} failed: ${describeError(error)}`);
  }
}

/** Disposes the session values of a route that has ended. */
export async function disposeSessions({ sessions, ...scope }: RouteScope & Pick<OpenScope, "sessions">): Promise<void> {
  for (const [path, session] of sessions) {
    for (const value of session.clear()) {
      await closeEndpoint({ close: async () => await value[Symbol.asyncDispose]() }, path, scope);
    }
  }
}
